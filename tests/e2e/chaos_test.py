"""`troupe chaos` with real processes on hosts made of namespaces."""
import json
import os
import pathlib
import signal
import subprocess

from harness import expect, expect_equal, expect_in, wait_for
from long_tests import release_only

RUNS = "machine"
NEEDS = ("chaos",)

SCENARIO = """
name: short
description: One of each.
cluster: {controlPlane: 3, workers: 1}
run: 26s
ready: 180s
converge: 180s
workload:
  registers: {keys: 3, clients: 4, every: 100ms}
  rollouts: {deployments: 1, replicas: 3, every: 5s}
  namespaces: {every: 6s, objects: 2}
  guards: {every: 3s}
  strangers: {pods: 1}
faults:
  schedule:
    - {at: 1s, for: 6s, fault: crash, node: master1}
    - {at: 10s, for: 6s, fault: cut, node: master2, other: master3}
    - {at: 18s, for: 3s, fault: pause, node: master3}
    - {at: 22s, for: 2s, fault: skew, node: master1, by: 5s}
    - {at: 22s, for: 2s, fault: slowDisk, node: master2, by: 100ms}
    - {at: 24s, for: 1s, fault: bitRot, node: master1}
"""
CONTAINERS = """
name: containers
description: Each end that a container can have.
cluster: {controlPlane: 1, workers: 1, runtime: embedded}
run: 30s
ready: 180s
converge: 240s
workload:
  registers: {keys: 2, clients: 2, every: 300ms}
  rollouts: {deployments: 1, replicas: 3, every: 60s}
faults:
  schedule:
    - {at: 8s, fault: containerKill, node: worker2}
    - {at: 9s, fault: containerKill, node: master1}
    - {at: 12s, for: 3s, fault: crash, node: worker2}
    - {at: 20s, for: 4s, fault: power, node: worker2}
"""


def traces(c):
    """Whatever of live runs is on this machine. Other programs may have left anything in the shared temporary directory."""
    found = [str(p) for where, what in (("/run/netns", "troupe-chaos-*"), ("/run/troupe-chaos", "*.json"),
                                        (c.home, "troupe-chaos-*")) for p in pathlib.Path(where).glob(what)]
    for entry in pathlib.Path("/proc").iterdir():
        try:
            command = (entry / "cmdline").read_bytes() if entry.name.isdigit() else b""
        except OSError:
            continue
        if b"troupe-chaos" in command:
            found.append(f"process {entry.name}: {command.replace(bytes(1), b' ').decode(errors='replace')[:200]}")
    return found


def groups():
    """Control groups of containers are the machine's, whoever has made them."""
    return {p.name for p in pathlib.Path("/sys/fs/cgroup").glob("**/kubepods-*")}


def live_run(c, text=SCENARIO):
    """The command of a live run, whose temporary directory is that of the tests."""
    return ["env", f"TMPDIR={c.home}", c.troupe, "chaos", "run", scenario(c, text), "--engine", "live"]


def scenario(c, text=SCENARIO):
    file = os.path.join(c.home, "short.yaml")
    pathlib.Path(file).write_text(text)
    return file


def begun(c):
    """A live run whose second host has begun to work."""
    run = subprocess.Popen(live_run(c), stdout=subprocess.DEVNULL)
    wait_for("a process on the second host", lambda: any("master2" in t for t in traces(c)), 180)
    return run


def for_live_runs(c, *args):
    """The empty kubeconfig keeps the command away from any cluster on this machine."""
    env = dict(os.environ, KUBECONFIG="/dev/null", KUBERNETES_SERVICE_HOST="", TMPDIR=c.home)
    return subprocess.run([c.troupe, "chaos", *args], capture_output=True, text=True, timeout=180, env=env)


def status(c):
    shown = for_live_runs(c, "status", "-o", "json")
    expect(shown.returncode == 0, shown.stderr)
    return json.loads(shown.stdout)["runs"]


def gone(c):
    wait_for("the end of everything", lambda: not traces(c))


def test_a_live_run_holds(c):
    expect_equal(traces(c), [])
    report = os.path.join(c.home, "chaos-report")
    done = subprocess.run([*live_run(c), "--report", report, "-o", "json"],
                          capture_output=True, text=True, timeout=600)
    expect(done.returncode == 0, done.stdout[-2000:] + done.stderr)
    document = json.loads(done.stdout)
    run = document["runs"][0]
    expect(document["held"] and document["engine"] == "live", run["violation"])
    expect_equal([line.split(": ")[1].split()[0] for line in run["timeline"]], ["crash", "cut", "pause", "skew", "slowDisk"])
    expect(any("fault bitRot" in line for line in run["skipped"]), f"what is not possible is said: {run['skipped']}")
    expect(not any("skew" in line or "slowDisk" in line for line in run["skipped"]), f"nodes do it to themselves: {run['skipped']}")
    expect(not any("guards" in line or "strangers" in line or "finalizers" in line for line in run["skipped"]), f"{run['skipped']}")
    counts = run["counts"]
    expect(counts["acknowledged"] > 30 and counts["reads"] > 20 and counts["podsBound"] >= 3, f"hardly anything happened: {counts}")
    expect_in("</html>", pathlib.Path(report, "report.html").read_text())
    expect_equal(json.loads(pathlib.Path(report, "report.json").read_text())["held"], True)
    expect_equal(traces(c), [])


@release_only("chaos.a_live_run_holds")
def test_containers_come_back_and_no_others_stay(c):
    before = groups()
    done = subprocess.run([*live_run(c, CONTAINERS), "--image", c.image(), "-o", "json"],
                          capture_output=True, text=True, timeout=600)
    expect(done.returncode == 0, done.stdout[-2000:] + done.stderr)
    run = json.loads(done.stdout)["runs"][0]
    expect_equal([line.split(": ")[1].split()[0] for line in run["timeline"]], ["containerKill", "containerKill", "crash", "power"])
    expect(not any("containerKill" in line for line in run["skipped"]), f"a container was there: {run['skipped']}")
    expect(run["counts"]["podsBound"] >= 3, f"hardly anything happened: {run['counts']}")
    expect_equal((traces(c), groups()), ([], before))


@release_only("chaos.a_live_run_holds")
def test_status_tells_what_is_broken_right_now(c):
    expect_equal(status(c), [])
    run = begun(c)
    wait_for("a fault under way", lambda: any("crash" in f for r in status(c) for f in r["faults"]), 270)
    shown = status(c)
    expect_equal([(r["goesOn"], r["harness"], r["hosts"]) for r in shown], [(True, run.pid, 4)])
    wait_for("a fault later", lambda: any("cut" in f for r in status(c) for f in r["faults"]))
    expect(not any("crash" in f for r in status(c) for f in r["faults"]), "what has healed is shown no more")
    run.kill()
    run.wait()
    gone(c)
    expect_equal(status(c), [])


def test_a_harness_that_is_killed_leaves_nothing(c):
    run = begun(c)
    run.kill()
    run.wait()
    gone(c)


def test_what_a_dead_keeper_has_left_is_healed(c):
    run = begun(c)
    healed = for_live_runs(c, "heal", "-o", "json")
    expect(not json.loads(healed.stdout)["healed"], "a run that goes on is left alone")
    keeper = next(int(t.split()[1].rstrip(":")) for t in traces(c) if " chaos keep " in t)
    os.kill(keeper, signal.SIGKILL)
    run.kill()
    run.wait()
    expect(any("/run/netns/" in t for t in traces(c)), "nobody clears up")
    healed = for_live_runs(c, "heal", "-o", "json")
    expect(healed.returncode == 0, healed.stderr)
    expect(len(json.loads(healed.stdout)["healed"]) == 1, healed.stdout)
    gone(c)
    healed = for_live_runs(c, "heal")
    expect_in("nothing to clean up", healed.stdout)
