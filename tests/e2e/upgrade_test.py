"""Releases of the program that differ by one minor version work together, so that a cluster is upgraded node by node."""
import time

from cluster_settings_test import DENY, accepts_external_ips, config, host_states, restart, status
from fleet import Fleet
from harness import Skipped, deployment, expect, expect_equal, expect_in, run_command, service, wait_for
from hosts import Hosts
from long_tests import needs_previous_release, previous_is_first_release
from multi_host_network_test import PAGE, fetch
from register_load import Writers
from watch_load import Watcher

RUNS = "hosts"
NEEDS = ("node", "token")


def releases(k):
    """What each node says that it runs."""
    return {n["metadata"]["name"]: n["status"]["nodeInfo"]["kubeletVersion"] for n in k.json("get", "nodes")["items"]}


def upgrade(fleet, host, program, *voters):
    """Ends the node as its service manager would, and starts another release on its data."""
    expect_equal(fleet.processes[host].stop(), 0)
    fleet.programs[host] = program
    fleet.again(host)
    fleet.grown(*voters)


def test_a_cluster_is_upgraded_and_back_node_by_node_under_load(c):
    following = c.ahead(1)
    with Hosts(4) as hosts:
        fleet = Fleet(c, hosts)
        *voters, worker = hosts
        fleet.up(voters[0])
        for host in voters[1:]:
            fleet.join(host)
        fleet.join(worker, roles="worker")
        fleet.grown(*voters)
        k = fleet.kubectl(voters[0])
        k.apply(deployment("web", 4))
        k.run("rollout", "status", "deploy/web", "--timeout=120s")
        uids = sorted(p["metadata"]["uid"] for p in k.json("get", "pods")["items"])
        before = set(releases(k).values())
        expect_equal(len(before), 1)
        with Writers(fleet, voters, "upgrade") as load:
            since = time.monotonic()
            for program in (following, c.troupe):
                for host in hosts:
                    load.after(time.monotonic())
                    upgrade(fleet, host, program, *voters)
                k = fleet.kubectl(voters[0])
                if program == following:
                    wait_for("all nodes to tell the new release",
                             lambda: len(set(releases(k).values())) == 1 and set(releases(k).values()) != before)
            load.after(time.monotonic())
        load.verify(*voters)
        # Each hand-over of the leadership holds writes back for a moment; on a quiet machine a twentieth of this.
        expect(load.gap(since) < 4, f"{load.gap(since):.2f} s without an acknowledged write")
        expect_equal(sorted(p["metadata"]["uid"] for p in k.json("get", "pods")["items"]), uids)


def container_processes(host):
    """Returns the host PID and the command line of every process that is PID 1 in a container."""
    script = r"for s in $(grep -slP '^NSpid:\t\d+\t1$' /proc/[0-9]*/status); do echo $s $(tr '\0' ' ' <${s%/*}/cmdline); done"
    return run_command(host.inside("sh", "-c", script)).stdout


def workload_identity(k, hosts):
    """Returns the values that change if a pod is recreated, a container restarts or a rollout starts."""
    pods = {p["metadata"]["uid"]: [(s["containerID"], s["restartCount"]) for s in p["status"]["containerStatuses"]]
            for p in k.json("get", "pods")["items"]}
    return {"pods": pods, "processes": {h.name: container_processes(h) for h in hosts}, "replicasets": k.names("replicasets")}


def check_service(k, pods):
    """Every pod must resolve the Service's name and reach all pods through it."""
    for caller in pods:
        reached = set()
        wait_for(f"{caller} to reach all pods through the Service",
                 lambda: reached.add(fetch(k, caller, "http://web/").split()[-1]) or reached == set(pods), 180)


def start_previous_release(c, hosts):
    """Starts three voters with the earlier binary, and a Service with one pod on each host."""
    fleet = Fleet(c, hosts, "embedded")
    fleet.programs = dict.fromkeys(hosts, c.previous)
    fleet.up(hosts[0])
    for host in hosts[1:]:
        fleet.join(host)
    fleet.grown(*hosts)
    for host in hosts:
        load = host.start(c.previous, "image", "load", "--data-dir", host.data, c.image())
        expect(load.wait(180) == 0, load.text())
    one_per_host = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
        {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}}]}}
    k = fleet.kubectl(hosts[0])
    k.apply(deployment("web", 3, template={"affinity": one_per_host}, readinessProbe=PAGE), service("web", "web"))
    k.run("rollout", "status", "deploy/web", "--timeout=170s")
    return fleet


@needs_previous_release("upgrade.a_cluster_is_upgraded_and_back_node_by_node_under_load")
def test_the_previous_release_upgrades_without_lost_writes_or_pod_restarts(c):
    with Hosts(3) as hosts:
        fleet = start_previous_release(c, hosts)
        k = fleet.kubectl(hosts[0])
        pods = k.names("pods")
        check_service(k, pods)
        before = workload_identity(k, hosts)
        expect(all("/bin/serve" in found for found in before["processes"].values()), f"a host runs no web server: {before}")
        with Watcher(fleet, list(hosts), "upgrade") as watch:
            with Writers(fleet, list(hosts), "upgrade", clients=3) as load:
                for host in hosts:
                    upgrade(fleet, host, c.troupe, *hosts)
                    load.after(time.monotonic())
                    check_service(k, pods)
            load.verify(*hosts)
            watch.verify([name for _, name in load.acknowledged], load.there(hosts[0]))
        # A scale-up proves that an upgraded controller has synced the Deployment. The fourth pod fits on no host.
        k.run("scale", "deploy/web", "--replicas=4")
        wait_for("a fourth pod", lambda: len(k.names("pods")) == 4)
        k.run("scale", "deploy/web", "--replicas=3")
        wait_for("only the original pods", lambda: k.names("pods") == pods)
        expect_equal(workload_identity(k, hosts), before)
        for host in reversed(list(hosts)):
            down = host.start(c.troupe, "down", "--data-dir", host.data, "--purge")
            expect(down.wait(180) == 0, down.text())


@needs_previous_release("upgrade.a_cluster_is_upgraded_and_back_node_by_node_under_load")
def test_each_release_adopts_and_stops_the_pods_of_the_other(c):
    with Hosts(1) as hosts:
        host = hosts[0]
        fleet = Fleet(c, hosts, "embedded")
        fleet.programs = {host: c.previous}
        fleet.up(host)
        load = host.start(c.previous, "image", "load", "--data-dir", host.data, c.image())
        expect(load.wait(180) == 0, load.text())
        k = fleet.kubectl(host)

        def ready_pods():
            def found():
                pods = {p["metadata"]["name"]: (p["status"]["podIP"], s["containerID"]) for p in k.json("get", "pods")["items"]
                        for s in p["status"].get("containerStatuses", []) if s["ready"]}
                return len(pods) == 3 and pods
            return wait_for("three ready pods", found, 180)

        k.apply(deployment("web", 3, readinessProbe=PAGE), service("web", "web"))
        pods = ready_pods()
        newest = min(pods)
        for program in (c.troupe, c.previous, c.troupe):
            upgrade(fleet, host, program, host)
            check_service(k, list(pods))
            expect_equal(ready_pods(), pods)
            k.run("delete", "pod", newest, "--grace-period=1")
            before, pods = pods, ready_pods()
            (newest,) = pods.keys() - before.keys()
            leases = host.inside("sh", "-c", "cd /run/troupe*/ipam/* && ls 10.*")
            addresses = sorted(address for address, _ in pods.values())
            wait_for("one lease for each pod", lambda: sorted(run_command(leases).stdout.split()) == addresses)
        down = host.start(c.troupe, "down", "--data-dir", host.data, "--purge")
        expect(down.wait(180) == 0, down.text())


@needs_previous_release("upgrade.a_cluster_is_upgraded_and_back_node_by_node_under_load")
def test_hosts_of_the_previous_release_keep_their_differing_flags(c):
    if not previous_is_first_release(c):
        raise Skipped("releases after 0.1.0 share their settings")
    with Hosts(3) as hosts:
        fleet = Fleet(c, hosts)
        fleet.programs = dict.fromkeys(hosts, c.previous)
        flags = {hosts[0]: [f"--{DENY}", "--backup-retention=3"], hosts[1]: ["--backup-retention=7"], hosts[2]: []}
        fleet.up(hosts[0], *flags[hosts[0]])
        for host in hosts[1:]:
            fleet.add(host, "control-plane,worker", *flags[host])
        fleet.grown(*hosts)

        def switch(host, program):
            fleet.programs[host] = program
            restart(fleet, host, *flags[host])
            fleet.grown(*hosts)
            expect_equal([accepts_external_ips(fleet, each) for each in hosts], [False, True, True])

        for host in hosts:
            switch(host, c.troupe)
        differences = [[], ["backup-retention", "enable-admission-plugins"], ["backup-retention", "enable-admission-plugins"]]
        wait_for("the differences", lambda: [h["differs"] for h in status(fleet, hosts[0])["hosts"]] == differences)
        expect_equal(set(host_states(fleet, hosts[0]).values()), {"Current"})
        expect(not any("troupe: restarting" in p.text() for p in fleet.processes.values()), "a host restarted by itself")
        for program, state in ((c.previous, "Unsupported"), (c.troupe, "Current")):
            switch(hosts[2], program)
            wait_for(f"the state {state}", lambda state=state: host_states(fleet, hosts[0])[hosts[2].name] == state)
        expect_in("Settings applied", config(fleet, hosts[0], "set", DENY).stdout)
        expect_equal([accepts_external_ips(fleet, each) for each in hosts], [False] * 3)


@needs_previous_release("upgrade.a_cluster_is_upgraded_and_back_node_by_node_under_load")
def test_controllers_work_with_an_api_server_of_another_release(c):
    with Hosts(2) as hosts:
        fleet, server, manager = Fleet(c, hosts), hosts[0], hosts[1]
        fleet.programs = dict.fromkeys(hosts, c.previous)
        fleet.up(server)
        fleet.add(manager, "scheduler,controller-manager")
        fleet.of(server, "component", "remove", "scheduler,controller-manager", "--from", server.name)
        k = fleet.kubectl(server, "shop")
        for host, program in ((manager, c.troupe), (server, c.troupe), (manager, c.previous)):
            expect_equal(fleet.processes[host].stop(), 0)
            fleet.programs[host] = program
            fleet.start(host, fleet.begun[host]).says("ready in", 120)
            k.run("create", "namespace", "shop")
            k.run("create", "quota", "pods", "--hard=pods=5")
            k.apply(deployment("web"))
            wait_for("the quota", lambda: k.json("get", "quota", "pods")["status"].get("used") == {"pods": "1"})
            k.run("delete", "deployment", "web", "--cascade=foreground", "--timeout=60s")
            k.run("delete", "namespace", "shop", "--timeout=60s")


def test_a_release_that_is_too_new_is_refused(c):
    with Hosts(2) as hosts:
        fleet = Fleet(c, hosts)
        fleet.up(hosts[0])
        fleet.programs[hosts[1]] = c.ahead(2)
        expect_in("too new", fleet.refused(hosts[1], "--join", fleet.token()))
        expect_equal(fleet.kubectl(hosts[0]).names("nodes"), [hosts[0].name])
        # One that is a single release ahead may come.
        fleet.programs[hosts[1]] = c.ahead(1)
        fleet.join(hosts[1], roles="worker")


def test_an_upgraded_worker_that_starts_before_its_server_is_listed_with_its_release(c):
    following = c.ahead(1)
    version = run_command([following, "version"]).stdout.split()[1]
    with Hosts(2) as hosts:
        fleet = Fleet(c, hosts)
        server, worker = hosts
        fleet.up(server)
        fleet.join(worker, roles="worker")
        for host in hosts:
            expect_equal(fleet.processes[host].stop(), 0)
        fleet.programs[worker] = following
        fleet.start(worker, "node").says("link: not_reached", 30)
        fleet.again(server)
        wait_for("the worker's new release in the list of nodes", lambda: version in fleet.of(server, "node", "list"))
