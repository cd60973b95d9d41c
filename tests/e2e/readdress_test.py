"""troupe node readdress: a cluster moves to another network."""

from fleet import Fleet
from harness import expect_equal, wait_for
from hosts import Hosts

RUNS = "hosts"


def test_a_cluster_recovers_after_all_addresses_change(c):
    with Hosts(4, disks=True) as hosts:
        fleet = Fleet(c, hosts)
        *voters, worker = hosts
        fleet.up(voters[0])
        for host in hosts[1:]:
            fleet.join(host, roles="worker" if host is worker else "control-plane,worker")
        fleet.grown(*voters)
        fleet.kubectl(voters[0]).run("create", "configmap", "kept")
        for host in hosts:
            host.crash()
        for host in hosts:
            subnet, _, last = host.address.rpartition(".")
            host.boot(f"{subnet}.{int(last) + 100}")

        for host in hosts:
            fleet.of(host, "node", "readdress", *(f"{each.name}={each.address}" for each in voters))
        # The first voter returns last, when the store has only its old address.
        for host in (worker, *voters[1:]):
            fleet.start(host, fleet.begun[host])
        fleet.processes[worker].says("ready in")
        fleet.again(voters[0])
        k = fleet.kubectl(voters[0])
        k.run("get", "configmap", "kept")

        def addresses():
            return sorted(node["status"]["addresses"][0]["address"] for node in k.json("get", "nodes")["items"])

        wait_for("the new addresses", lambda: addresses() == sorted(host.address for host in hosts))
        expect_equal(fleet.voters(voters[0]), sorted(host.name for host in voters))
