"""A node that has lost state does not start, and the recovery steps in its error work."""

import http.server
import json
import pathlib
import re
import shlex
import shutil
import threading

from harness import expect, expect_equal, expect_in, run_command, wait_for
from members_test import Nodes, three

RUNS = "clusters"


def failed_start(nodes, name, verb, lost):
    nodes.there.add(name)
    done = nodes.call(verb, "--detach", "--runtime", "hollow", "--api-port", "0", "--data-dir", nodes.dir(name))
    expect_equal(done.returncode, 1)
    expect_in(f"/{name}/{lost}", done.stderr)
    return done.stderr


def suggested(error, command):
    return shlex.split(re.findall(f"'troupe ({command}[^']*)'", error)[0])


def test_a_single_node_recovers_from_the_loss_of_each_part(k):
    with k.folder() as folder, Nodes(k.cluster.troupe, folder) as nodes:
        data, backup = pathlib.Path(nodes.dir("a")), nodes.dir("backup")
        nodes.start("a", "up")
        expect(nodes.write(k, "a", "kept"), "the write failed")
        for command in ("shards", "add"), ("snapshot", "save", backup):
            nodes.run("store", *command, "--data-dir", str(data))
        for lost in "store-1", "store", "roster.json", "cluster.json", "pki/ca.key":
            nodes.run("down", "--data-dir", str(data))
            if (data / lost).is_dir():
                shutil.rmtree(data / lost)
            else:
                (data / lost).write_text("")
            error = failed_start(nodes, "a", "up", lost)
            recovery = suggested(error, "store recover" if lost == "roster.json" else "store snapshot restore")
            nodes.run(*[backup if word == "FILE" else word for word in recovery])
            nodes.start("a", "up")
            nodes.run("kubectl", "--kubeconfig", str(data / "kubeconfig"), "get", "configmap", "kept")


def test_a_single_node_that_has_lost_its_identity_keeps_its_name(k):
    with k.folder() as folder, Nodes(k.cluster.troupe, folder) as nodes:
        data = pathlib.Path(nodes.dir("a"))
        nodes.start("a", "up")
        cluster_id = json.loads((data / "cluster.json").read_text())["clusterID"]
        backup = data / f"scheduled-backups/troupe-{cluster_id[:8]}-a-20260101T120000Z.backup"
        backup.parent.mkdir(exist_ok=True)
        nodes.run("store", "snapshot", "save", str(backup), "--data-dir", str(data))
        nodes.kill("a")
        for path in (*data.glob("*.json"), *data.glob("pki/*")):
            path.unlink()
        nodes.run(*suggested(failed_start(nodes, "a", "up", "cluster.json"), "store snapshot restore"))
        expect_equal(json.loads((data / "cluster.json").read_text())["nodeName"], "a")


def test_a_store_that_is_deleted_while_the_node_runs_can_still_be_saved(k):
    with k.folder() as folder, Nodes(k.cluster.troupe, folder) as nodes:
        data, backup = nodes.dir("a"), nodes.dir("backup")
        nodes.start("a", "up")
        expect(nodes.write(k, "a", "kept"), "the write failed")
        # The node recreates its disk reserve until FORMAT is gone, so one pass may leave the directory behind.
        wait_for("the deletion", lambda: run_command(["rm", "-rf", f"{data}/store"]).returncode == 0)
        wait_for("the problem", lambda: "StateLost" in nodes.call("status", "--data-dir", data).stdout)
        rejected = nodes.call("kubectl", "--kubeconfig", f"{data}/kubeconfig", "create", "configmap", "lost")
        expect("the only copy of the store" in rejected.stderr, f"the write was not rejected: {rejected}")
        nodes.run("store", "snapshot", "save", backup, "--data-dir", data)
        nodes.kill("a")
        nodes.run("store", "snapshot", "restore", backup, "--replace", "--data-dir", data)
        nodes.start("a", "up")
        nodes.run("kubectl", "--kubeconfig", f"{data}/kubeconfig", "get", "configmap", "kept")


def test_a_member_that_has_lost_its_store_joins_again(k):
    with three(k) as nodes:
        data = pathlib.Path(nodes.dir("c"))
        nodes.kill("c")
        shutil.rmtree(data / "store")
        for name in "cluster.json", "recovery-cluster.json":
            (data / name).unlink()
        error = failed_start(nodes, "c", "node", "cluster.json")
        nodes.run(*suggested(error, "node remove"), "--data-dir", nodes.dir("a"))
        nodes.run(*suggested(error, "node reset"))
        nodes.join("c")
        nodes.vote("a", "b", "c")


def test_inspect_why_names_a_lost_quorum_after_one_failed_read(k):
    """A mock replaces the API server, because a real one takes many seconds to give up a read."""
    reads = []
    health = {"nodes": [{"name": "a", "problems": [{"reason": "QuorumLost", "subject": "store/0", "ongoing": True}]}]}

    class WithoutQuorum(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            needs_store = self.path.startswith(("/api/", "/apis/"))
            if needs_store:
                reads.append(self.path)
            body = json.dumps({"kind": "Status", "message": "no leader"} if needs_store else health).encode()
            self.send_response_only(503 if needs_store else 200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with k.folder() as folder, http.server.ThreadingHTTPServer(("127.0.0.1", 0), WithoutQuorum) as server:
        config = pathlib.Path(folder, "kubeconfig")
        config.write_text(
            f"clusters: [{{name: c, cluster: {{server: 'http://127.0.0.1:{server.server_port}'}}}}]\n"
            "contexts: [{name: c, context: {cluster: c}}]\ncurrent-context: c\n"
        )
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        done = run_command([k.cluster.troupe, "inspect", "why", "-A", "--kubeconfig", str(config)])
        server.shutdown()
    expect_in("QuorumLost", done.stderr)
    expect_equal((done.returncode, len(reads)), (1, 1))
