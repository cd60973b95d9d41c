"""One node on a host of its own: power failures, kills and pauses. What was acknowledged is there, and pods run again."""
import json
import pathlib
import time

from fleet import Fleet
from harness import deployment, expect, expect_equal, service, wait_for
from hosts import Hosts
from long_tests import NIGHTLY, release_only
from register_load import RegisterLoad, Writers
from rotation_test import rotated, secret_text
from watch_load import Watcher

RUNS = "hosts"
ROUNDS = 3 if NIGHTLY else 1


def test_pods_run_again_after_a_power_failure(c, file_system="ext4"):
    with Hosts(1, disks=True, file_system=file_system) as hosts:
        node = hosts[0]
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(node)
        expect_equal(node.start(c.troupe, "image", "load", "--data-dir", node.data, c.image()).wait(180), 0)
        k = fleet.kubectl(node)
        k.apply(deployment("web", 2), service("outside", "web", type="NodePort"))
        k.run("rollout", "status", "deploy/web", "--timeout=120s")
        pods = k.names("pods")
        port = k.json("get", "svc", "outside")["spec"]["ports"][0]["nodePort"]
        def page():
            return hosts.outside.call("timeout", "10", "busybox", "wget", "-qO-", f"http://{node.address}:{port}/").stdout
        wait_for("an answer", lambda: "Hello from web-" in page())
        node.crash()
        node.boot("10.77.0.50")
        fleet.again(node)
        wait_for("an answer at the new address", lambda: "Hello from web-" in page())
        expect_equal(k.names("pods"), pods)
        counts = "jsonpath={.items[*].status.containerStatuses[0].restartCount}"
        wait_for("the restarts to be counted", lambda: set(k.run("get", "pods", "-o", counts).split()) == {"1"})
        wait_for("the node to tell its new address", lambda: "10.77.0.50" in k.run("get", "node", "-o", "wide"))


def test_registers_are_linearizable_over_kills_and_pauses(c):
    with Hosts(1) as hosts:
        node = hosts[0]
        fleet = Fleet(c, hosts)
        fleet.up(node)
        with RegisterLoad(fleet, [node], seed=1) as load:
            for _ in range(3):
                load.moves()
                fleet.processes[node].kill()
                fleet.again(node)
                load.moves()
                fleet.processes[node].pause()
                hosts.network.cut([node], [hosts.outside])
                fleet.processes[node].resume()
                hosts.network.heal()
            load.moves()
        load.verify()


def test_acknowledged_writes_survive_power_failures_and_watches_go_on(c, file_system="ext4"):
    with Hosts(1, disks=True, file_system=file_system) as hosts:
        node = hosts[0]
        fleet = Fleet(c, hosts)
        fleet.up(node)
        with Watcher(fleet, [node], "power") as watch:
            with Writers(fleet, [node], "power") as load:
                for _ in range(ROUNDS):
                    node.crash()
                    node.boot()
                    fleet.again(node)
                    load.after(time.monotonic())
            load.verify(node)
            watch.verify([name for _, name in load.acknowledged], load.there(node))
        expect(watch.resumed >= ROUNDS, "the watch was interrupted")
        expect(len(load.acknowledged) > 20 * ROUNDS, "writes went on")


def test_nodes_start_after_a_power_failure_that_follows_a_first_start_a_join_or_a_rotation(c, file_system="ext4"):
    with Hosts(3, disks=True, file_system=file_system) as hosts:
        fleet = Fleet(c, hosts)
        first, second, worker = hosts

        def saved_files(host):
            data = pathlib.Path(host.data)
            patterns = "cluster.json", "kubeconfig", "pki/*.crt", "pki/*.key", "pki/version"
            return {str(path): path.read_bytes() for pattern in patterns for path in data.glob(pattern)}

        def has_saved_placement(host):
            # A new node saves this shortly after it is ready. It makes the copy only when that write is complete.
            copy = pathlib.Path(host.data, "recovery-cluster.json")
            return copy.exists() and json.loads(copy.read_text())["generation"] > 0

        def power_cycle(*victims):
            for host in victims:
                wait_for(f"{host.name} to save its placement", lambda host=host: has_saved_placement(host))
                before = saved_files(host)
                host.crash()
                # The comparison precedes the start, which would repair some losses.
                expect_equal([name for name, _ in before.items() - saved_files(host).items()], [])
            for host in victims:
                fleet.start(host.boot(), fleet.begun[host])
            for host in victims:
                fleet.ready(host)

        fleet.up(first)
        power_cycle(first)
        fleet.kubectl(first).run("create", "secret", "generic", "kept", "--from-literal=a=b")
        for host, roles in (second, "control-plane,worker"), (worker, "worker"):
            fleet.join(host, roles=roles)
            power_cycle(host)
        rotated(fleet, first, "ca")
        power_cycle(*hosts)
        expect_equal(secret_text(fleet.kubectl(second), "kept", "a"), "b")


def check_power_failures(c, file_system):
    test_pods_run_again_after_a_power_failure(c, file_system)
    test_acknowledged_writes_survive_power_failures_and_watches_go_on(c, file_system)
    test_nodes_start_after_a_power_failure_that_follows_a_first_start_a_join_or_a_rotation(c, file_system)


@release_only("power.pods_run_again_after_a_power_failure")
def test_power_failures_on_xfs(c):
    check_power_failures(c, "xfs")


@release_only("power.pods_run_again_after_a_power_failure")
def test_power_failures_on_btrfs(c):
    check_power_failures(c, "btrfs")
