"""cordon, drain, taint on the node with the real containers: nobody else may be there."""
import os
import pathlib
import re
import signal

from harness import deployment, expect, expect_equal, expect_in, pod, restoring, wait_for

RUNS = "alone"


def node(k):
    return k.names("nodes")[0]


@restoring(node)
def test_drain_and_uncordon(k):
    k.apply(deployment("web", 2), pod("alone"), pod("keeper", spec={"volumes": [{"name": "v", "emptyDir": {}}]},
                                                   volumeMounts=[{"name": "v", "mountPath": "/v"}]))
    k.run("rollout", "status", "deploy/web", "--timeout=120s")
    k.ready("alone", "keeper")
    before = k.names("pods", "-l", "app=web")
    err = k.fails("drain", node(k), "--ignore-daemonsets", "--timeout=5s")
    expect_in("local storage (use --delete-emptydir-data to override)", err)
    k.run("drain", node(k), "--ignore-daemonsets", "--delete-emptydir-data", "--force", "--grace-period=1", "--timeout=180s", timeout=240)
    expect_in("SchedulingDisabled", k.run("get", "node", node(k)))
    left = set(k.names("pods"))
    expect(not left & set(before + ["alone", "keeper"]), f"still there: {left}")
    wait_for("new pods that nobody may run", lambda: len(k.names("pods", "--field-selector=status.phase=Pending")) == 2)
    k.run("uncordon", node(k))
    k.run("rollout", "status", "deploy/web", "--timeout=120s")


@restoring(node)
def test_eviction_spares_what_a_budget_protects(k):
    k.apply({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "guard"},
             "spec": {"maxUnavailable": 1, "selector": {"matchLabels": {"app": "none"}}}})
    # For a server-side dry run, kubectl 1.20 needs the kind of each pod, which the items of a list do not have.
    dry_run = "client" if k.minor == 20 else "server"
    k.run("drain", node(k), "--pod-selector=app=web", f"--dry-run={dry_run}", "--timeout=60s")
    expect_equal(len(k.names("pods", "-l", "app=web", "--field-selector=status.phase=Running")), 2)
    k.apply({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "web"},
             "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}})
    wait_for("a pod that may go", lambda: k.json("get", "pdb", "web")["status"].get("disruptionsAllowed") == 1)
    before = set(k.names("pods", "-l", "app=web"))
    err = k.fails("drain", node(k), "--pod-selector=app=web", "--timeout=5s")
    expect_in("Cannot evict pod as it would violate the pod's disruption budget", err)
    wait_for("the evicted pod to terminate", lambda: before - set(k.names("pods", "-l", "app=web")))
    expect_equal(len(before & set(k.names("pods", "-l", "app=web", "--field-selector=status.phase=Running"))), 1)
    k.run("uncordon", node(k))
    k.run("delete", "pdb", "web", "guard")
    k.run("rollout", "status", "deploy/web", "--timeout=120s")


@restoring(node)
def test_no_execute(k):
    key = f"e2e-{k.minor}"
    k.apply(pod("tough", spec={"tolerations": [{"key": key, "operator": "Exists"}]}))
    k.ready("tough")
    before = set(k.names("pods", "-l", "app=web"))
    k.run("taint", "node", node(k), f"{key}=x:NoExecute")
    wait_for("the eviction", lambda: not before & set(k.names("pods", "-l", "app=web")))
    expect_equal(k.names("pods", "-l", "app=tough", "--field-selector=status.phase=Running"), ["tough"])
    k.run("taint", "node", node(k), f"{key}-")
    k.run("rollout", "status", "deploy/web", "--timeout=180s", timeout=240)


def test_adoption_after_sigkill(k):
    before = {p["metadata"]["uid"]: p["status"]["containerStatuses"][0] for p in k.json("get", "pods", "--field-selector=status.phase=Running")["items"]}
    expect(len(before) >= 3, f"{len(before)} pods run")
    k.cluster.kill()
    # The port is chosen anew, so the kubeconfig is, too.
    k.cluster.start()
    k.ready("tough")
    wait_for("its container to answer", lambda: k.run("exec", "tough", "--", "echo", "alive") == "alive\n")
    after = {p["metadata"]["uid"]: p["status"]["containerStatuses"][0] for p in k.json("get", "pods")["items"]}
    for uid, status in before.items():
        expect_equal((after[uid]["containerID"], after[uid]["restartCount"]), (status["containerID"], status["restartCount"]))
    k.apply(pod("fresh"))
    k.ready("fresh")
    k.run("delete", "pod", "tough", "fresh", "--timeout=90s")


def main_process(pod_name):
    """The first process of the one pod of that name whose containers carry it as a mark, as the host counts."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            marked = f"E2E_POD={pod_name}".encode() in (process / "environ").read_bytes().split(b"\0")
            if marked and re.search(r"^NSpid:.*\t1$", (process / "status").read_text(), re.MULTILINE):
                return int(process.name)
        except OSError:
            continue  # It has ended meanwhile.
    raise AssertionError(f"no process of {pod_name}")


def test_what_ended_while_troupe_was_dead_is_restarted(k):
    mark = f"orphan-{k.minor}"
    k.apply(pod("orphan", env=[{"name": "E2E_POD", "value": mark}]))
    k.ready("orphan")
    k.cluster.kill()
    os.kill(main_process(mark), signal.SIGKILL)
    k.cluster.start()
    wait_for("its second run", lambda: k.json("get", "pod", "orphan")["status"]["containerStatuses"][0]["restartCount"] == 1)
    k.ready("orphan")
    k.run("delete", "deploy,pod", "--all", "--timeout=180s", timeout=240)
