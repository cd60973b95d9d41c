"""A node that has lost state does not start, and the recovery steps in its error work."""

import pathlib
import re
import shlex
import shutil

from harness import expect, expect_equal, expect_in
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


def test_a_member_that_has_lost_its_store_joins_again(k):
    with three(k) as nodes:
        data = pathlib.Path(nodes.dir("c"))
        nodes.kill("c")
        shutil.rmtree(data / "store")
        failed_start(nodes, "c", "node", "store")
        (data / "cluster.json").unlink()
        error = failed_start(nodes, "c", "node", "cluster.json")
        nodes.run(*suggested(error, "node remove"), "--data-dir", nodes.dir("a"))
        nodes.run(*suggested(error, "node reset"))
        nodes.join("c")
        nodes.vote("a", "b", "c")
