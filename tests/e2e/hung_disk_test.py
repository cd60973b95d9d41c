"""A worker whose disk hangs reports it, gets no new pods, and returns by itself."""

from fleet import Fleet
from harness import expect_equal, wait_for
from hosts import Hosts

RUNS = "hosts"


def test_a_worker_reports_the_hung_disk_that_has_its_log(c):
    with Hosts(3, disks=True) as hosts:
        fleet = Fleet(c, hosts)
        server, worker, late = hosts
        fleet.up(server)
        fleet.of(worker, "node", "--detach", "--runtime", "hollow", "--join", fleet.token("--roles", "worker"))
        k = fleet.kubectl(server)

        def output(host, *command):
            return host.call(fleet.bench.troupe, *command, "--data-dir", host.data).stdout

        def taints():
            return [each["key"] for each in k.json("get", "node", worker.name)["spec"].get("taints", [])]

        worker.set_disk_frozen(True)
        try:
            fleet.join(late, roles="worker")  # The worker now has a new roster to save.
            wait_for("the taint", lambda: taints() == ["node.kubernetes.io/disk-pressure"])
            for host, command in ((worker, ["status"]), (server, ["inspect", "problems"])):
                expect_equal("DiskUnresponsive" in output(host, *command), True)
            expect_equal("has not returned" in output(worker, "doctor", "--skip", "pod-traffic"), True)
        finally:
            worker.set_disk_frozen(False)
        wait_for("the worker's return", lambda: not taints())
