"""Pods in a container runtime of the host's own: Debian's containerd."""

import base64
import os
import tempfile

from block_test import disk, only_on, storage, using, write_and_read
from cluster import Cluster, sample_image
from containerd import Containerd
from file_limits_test import disk_usage
from harness import Kubectl, Skipped, expect, expect_equal, expect_in, pod, run_command, wait_for
from long_tests import release_only

RUNS = "clusters"


def in_containerd(k, work):
    """Does `work` with a client of a cluster whose node uses a containerd of its own."""
    if os.geteuid() != 0:
        raise Skipped("running containers needs root")
    # These tests expect Debian's containerd 1, but the `peers` suite runs with containerd 2 first on the PATH.
    path = f"/usr/sbin:/usr/bin:{os.environ['PATH']}"
    with k.folder() as folder, Containerd(os.path.join(folder, "containerd"), path) as runtime:
        cluster = Cluster(k.cluster.troupe, folder, "cri", runtime.endpoint)
        cluster.start()
        try:
            cluster.load(sample_image(folder))
            work(Kubectl(k.binary, k.minor, cluster, folder, "default"), runtime)
        finally:
            cluster.stop()
        expect_equal(runtime.ctr("containers", "ls", "-q").stdout, "")


def test_pods_live_in_containerd(k):
    def work(c, runtime):
        c.apply(pod("web", "echo $WORD; exec serve", env=[{"name": "WORD", "value": "hello"}]))
        c.apply(pod("ends", "echo bye > /dev/termination-log; exit 3", spec={"restartPolicy": "Never"}))
        c.ready("web")
        server_version = runtime.ctr("version").stdout.partition("Server:")[2].split()[1]
        expect_in(f"containerd://{server_version}", c.run("get", "nodes", "-o", "wide"))
        # Nodes are measured alike, whatever runs their pods. Only this cluster's own node knows its administrator.
        port = c.json("get", "nodes")["items"][0]["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]
        user = c.json("config", "view", "--raw")["users"][0]["user"]
        with tempfile.NamedTemporaryFile() as identity_file:
            identity_file.write(b"".join(base64.b64decode(user[f"client-{part}-data"]) for part in ("certificate", "key")))
            identity_file.flush()
            page = run_command(["curl", "-sk", "--cert", identity_file.name, f"https://127.0.0.1:{port}/pods"]).stdout
        expect_in('"web"', page)
        status = c.json("get", "pod", "web")["status"]
        identity = status["containerStatuses"][0]["containerID"].removeprefix("containerd://")
        expect_in(identity, runtime.ctr("tasks", "ls").stdout)
        expect_equal(wait_for("the log", lambda: c.run("logs", "web")).splitlines()[0], "hello")
        expect_equal(c.run("exec", "web", "--", "hostname"), "web\n")
        expect_equal(c.run("exec", "-i", "web", "--", "cat", stdin="through\n"), "through\n")
        failed = c.call("exec", "web", "--", "sh", "-c", "exit 5")
        expect_equal(failed.returncode, 5)
        curl = ["curl", "-s", "--max-time", "5", f"http://{status['podIP']}:8080/"]
        page = wait_for("the server to listen", lambda: run_command(curl).stdout)
        expect_equal(page, "Hello from web\n")

        wait_for("its end", lambda: c.json("get", "pod", "ends")["status"]["phase"] == "Failed")
        ended = c.json("get", "pod", "ends")["status"]["containerStatuses"][0]["state"]["terminated"]
        expect_equal((ended["exitCode"], ended["message"]), (3, "bye\n"))

        # Neither the end of containerd nor that of the node ends a container.
        runtime.stop()
        runtime.start()
        c.cluster.kill()
        c.cluster.start()
        wait_for("the kubelet to adopt the pod", lambda: c.run("exec", "web", "--", "hostname") == "web\n")
        wait_for("the same container", lambda: identity in c.run("get", "pod", "web", "-o", "yaml"))
        expect_equal(c.json("get", "pod", "web")["status"]["containerStatuses"][0]["restartCount"], 0)
        c.run("delete", "pod", "web", "ends")
        expect(identity not in runtime.ctr("containers", "ls").stdout, "its container is gone")

    in_containerd(k, work)


@release_only("file_limits.logs_and_writable_host_files_stay_within_their_limits")
def test_a_burst_of_logs_in_containerd_is_cut_to_the_limit(k):
    def work(c, _):
        burst = 'yes "$(seq -s " " 200)" | head -c 120000000; echo; echo last'
        c.apply(pod("stays", f"{burst}; sleep 999"), pod("exits", burst, spec={"restartPolicy": "Never"}))
        for name in ("stays", "exits"):
            wait_for("the last line", lambda name=name: c.call("logs", name, "--tail=1").stdout == "last\n")
            files = f"{c.cluster.dir}/logs/pods/default_{name}_*/main/*"
            wait_for("the cleanup", lambda files=files: disk_usage(files) < 51 << 20, 10)
            expect(len(c.run("logs", name)) > 30 << 20, "the rotated files are not shown")

    in_containerd(k, work)


def test_a_container_gets_its_device_from_containerd(k):
    def work(c, _):
        node = c.names("nodes")[0]
        with c.folder() as home, disk(home) as (device, file):
            c.apply(*storage(c, "raw", local={"path": device}, nodeAffinity=only_on(node)), using("holder", "raw"))
            c.ready("holder")
            write_and_read(c, "holder", file)
            c.run("delete", "pod/holder", "pvc/raw", "--timeout=60s")

    in_containerd(k, work)
