"""`troupe chaos inject`: nodes of a running cluster that break themselves for a while."""
import json
import pathlib
import time

from fleet import Fleet
from harness import expect, expect_equal, expect_in, wait_for
from hosts import Hosts
from long_tests import release_only

RUNS = "hosts"
NEEDS = ("node", "token", "chaos")
SCENARIO = """
name: given
description: A cluster that was there before.
cluster: {controlPlane: 1, workers: 1}
run: 12s
workload:
  registers: {keys: 2, clients: 2, every: 200ms}
  rollouts: {deployments: 1, replicas: 2, every: 5s}
faults:
  schedule:
    - {at: 1s, for: 2s, fault: pause, node: worker2}
    - {at: 4s, for: 3s, fault: slowDisk, node: master1, by: 50ms}
    - {at: 8s, for: 3s, fault: cut, node: worker2, other: master1}
    - {at: 9s, for: 1s, fault: power, node: worker2}
"""


def inject(fleet, at, *args):
    return fleet.of(at, "chaos", "inject", *args)


def faults(fleet, at):
    """What is under way, by node."""
    nodes = json.loads(fleet.of(at, "chaos", "status", "-o", "json"))["nodes"]
    return {n["name"]: [f["fault"] for f in n.get("faults", [])] for n in nodes}


def stands_still(process):
    return pathlib.Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()[0] == "T"


def refused(fleet, at, *args):
    done = at.call(fleet.bench.troupe, "chaos", "inject", *args, "--data-dir", at.data)
    expect(done.returncode != 0, f"it was not refused: {done.stdout}")
    return done.stderr


def test_a_node_breaks_itself_and_heals(c):
    with Hosts(3) as hosts:
        one, two, worker = hosts
        fleet = Fleet(c, hosts, flags=["--allow-chaos"])
        fleet.up(one)
        fleet.join(two)
        fleet.join(worker, roles="worker")
        k = fleet.kubectl(one)
        wait_for("all nodes to be asked", lambda: faults(fleet, one) == {h.name: [] for h in hosts})
        a_process_stands_still_and_is_woken(fleet, one, worker)
        ways_are_cut_and_mended(fleet, one, two, worker)
        the_kernel_ends_what_a_dead_process_began(fleet, one, two, worker)
        disks_and_actors_are_slow(fleet, one, two)
        inject(fleet, one, "crash", "--node", worker.name)
        expect_equal(fleet.processes[worker].wait(30), -9)
        fleet.again(worker)
        seen = lambda: [e for e in k.json("get", "events")["items"] if e["reason"] == "Chaos"]
        wait_for("an Event about each node", lambda: {e["involvedObject"]["name"] for e in seen()} == {two.name, worker.name})
        expect_in("inspector: audit", fleet.processes[one].text())
        only_who_may(fleet, k, one, worker)


def a_process_stands_still_and_is_woken(fleet, one, worker):
    """Its client is gone long before."""
    expect_in("pause for 3s", inject(fleet, one, "pause", "--node", worker.name, "--for", "3s"))
    process = fleet.processes[worker]
    wait_for("a process that stands still", lambda: stands_still(process), 10)
    begun = time.monotonic()
    wait_for("the process to go on", lambda: not stands_still(process), 10)
    expect(time.monotonic() - begun > 1, "it was still for a while")
    process.resume()  # What stands before the host has stopped with it.
    wait_for("its answer", lambda: faults(fleet, one).get(worker.name) == [])


def lost(a, b):
    """Whether b does not hear a."""
    try:
        return not a.sends_to(b, 0.3)
    except PermissionError:  # A packet filter tells it to who sends datagrams; connections just get no answer.
        return True


def ways_are_cut_and_mended(fleet, one, two, worker):
    inject(fleet, one, "cut", "--node", worker.name, "--other", two.name, "--for", "5m")
    wait_for("them to lose each other", lambda: lost(worker, two) and lost(two, worker), 10)
    expect(worker.reaches(one), "only that way is cut")
    expect_in("cut from", faults(fleet, one)[worker.name][0])
    expect_in("1 fault was stopped", fleet.of(one, "chaos", "heal", "--node", worker.name))
    expect(worker.reaches(two), "it is healed")


def the_kernel_ends_what_a_dead_process_began(fleet, one, two, worker):
    inject(fleet, one, "isolate", "--node", worker.name, "--for", "6s")
    wait_for("the cut", lambda: lost(worker, two), 5)
    fleet.processes[worker].kill()
    expect(lost(worker, two), "nobody has mended it")
    wait_for("the end of the cut", lambda: not lost(worker, two) and not lost(two, worker), 20)
    fleet.again(worker)


def disks_and_actors_are_slow(fleet, one, two):
    inject(fleet, one, "slowDisk", "--node", two.name, "--by", "50ms", "--for", "6s")
    inject(fleet, one, "slowActor", "--node", two.name, "--actor", "watch_cache", "--by", "20ms", "--for", "6s")
    expect_equal(len(faults(fleet, one)[two.name]), 2)
    wait_for("the end of both", lambda: faults(fleet, one)[two.name] == [], 20)


def only_who_may(fleet, k, one, worker):
    expect_in("is not a known fault", refused(fleet, one, "fire", "--node", worker.name))
    expect_in("there is no node", refused(fleet, one, "pause", "--node", "nobody"))
    expect_in("no container is running", refused(fleet, one, "containerKill", "--node", worker.name))
    path = "/troupe/v1/chaos/faults"
    expect_in("forbidden", k.call("get", "--raw", path, "--as", "jane").stderr.lower())
    k.run("create", "clusterrole", "chaos", "--verb=get,post", "--non-resource-url=/troupe/v1/chaos/*")
    k.run("create", "clusterrolebinding", "chaos", "--clusterrole=chaos", "--user=jane")
    wait_for("her permission", lambda: "faults" in k.call("get", "--raw", path, "--as", "jane").stdout, 20)
    expect_in("forbidden", k.call("get", "--raw", "/troupe/v1/inspect/store", "--as", "jane").stderr.lower())
    fleet.processes[worker].stop()
    fleet.flags = []
    fleet.again(worker)
    wait_for("its refusal", lambda: "without --allow-chaos" in refused(fleet, one, "pause", "--node", worker.name, "--for", "1s"))


@release_only("inject.a_node_breaks_itself_and_heals")
def test_a_scenario_runs_on_a_cluster_that_is_there(c):
    with Hosts(2) as hosts:
        one, worker = hosts
        fleet = Fleet(c, hosts, flags=["--allow-chaos"])
        fleet.up(one)
        fleet.join(worker, roles="worker")
        file = pathlib.Path(hosts.home, "given.yaml")
        file.write_text(SCENARIO)
        done = one.call(c.troupe, "chaos", "run", file, "--engine", "live", "--kubeconfig", f"{one.data}/kubeconfig", "-o", "json")
        expect(done.returncode == 0, done.stdout[-2000:] + done.stderr)
        run = json.loads(done.stdout)["runs"][0]
        expect_equal([line.split(": ")[1].split()[0] for line in run["timeline"]], ["pause", "slowDisk", "cut"])
        expect(any("fault power" in line for line in run["skipped"]), f"a node can't do that to itself: {run['skipped']}")
        expect(run["counts"]["acknowledged"] > 10 and run["counts"]["podsBound"] >= 2, f"hardly anything happened: {run['counts']}")
        names = [n["metadata"]["name"] for n in fleet.kubectl(one).json("get", "namespaces")["items"]]
        expect("chaos-load" not in names, f"it leaves nothing: {names}")
