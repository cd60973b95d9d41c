"""Daemon sets: one pod on each node that is for it, updates node by node, history, taints, drains."""

import json

from harness import expect, expect_equal, expect_in, restoring, wait_for

RUNS = "nodes"
UNTIL = "--timeout=120s"


def node(k, number=0):
    """Four nodes that no other client uses at this time."""
    return f"hollow-{(k.minor + 5 * number) % 20:04}"


def label(k):
    return f"agent-{k.minor}"


def daemon_set(k, name="agent", **spec):
    inner = {
        "terminationGracePeriodSeconds": 1,
        "nodeSelector": {label(k): "yes"},
        "containers": [{"name": "main", "image": f"{name}:1"}],
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": name},
        "spec": {
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": inner},
            **spec,
        },
    }


def pods(k):
    """Images by node."""
    return {
        p["spec"].get("nodeName"): p["spec"]["containers"][0]["image"]
        for p in k.json("get", "pods", "-l", "app=agent")["items"]
        if "deletionTimestamp" not in p["metadata"]
    }


def test_each_chosen_node_has_one(k):
    chosen = [node(k, n) for n in range(4)]
    k.run("label", "node", *chosen[:3], f"{label(k)}=yes", "--overwrite")
    k.apply(daemon_set(k))
    expect_in("successfully rolled out", k.run("rollout", "status", "ds/agent", UNTIL))
    expect_equal(pods(k), dict.fromkeys(chosen[:3], "agent:1"))
    k.run("label", "node", chosen[3], f"{label(k)}=yes", "--overwrite")
    wait_for("a pod on the new node", lambda: pods(k) == dict.fromkeys(chosen, "agent:1"))
    k.run("rollout", "status", "ds/agent", UNTIL)
    wait_for("four pods in the status", lambda: k.run("get", "ds", "agent", "--no-headers").split()[1:6] == ["4"] * 5)
    wait_for("the event", lambda: "SuccessfulCreate" in k.run("describe", "ds", "agent"))
    k.run("label", "node", chosen[3], f"{label(k)}-")
    wait_for("no pod where none is wanted", lambda: chosen[3] not in pods(k))


def test_an_update_and_the_way_back(k):
    k.run("set", "image", "ds/agent", "main=agent:2")
    expect_in("successfully rolled out", k.run("rollout", "status", "ds/agent", UNTIL))
    expect_equal(set(pods(k).values()), {"agent:2"})
    history = k.run("rollout", "history", "ds/agent").splitlines()
    expect_equal([line.split()[0] for line in history[2:] if line], ["1", "2"])
    expect_in("agent:1", k.run("rollout", "history", "ds/agent", "--revision=1"))
    k.run("rollout", "undo", "ds/agent")
    k.run("rollout", "status", "ds/agent", UNTIL)
    expect_equal(set(pods(k).values()), {"agent:1"})
    strategy = {"spec": {"updateStrategy": {"rollingUpdate": {"maxUnavailable": 0, "maxSurge": 1}}}}
    k.run("patch", "ds", "agent", "-p", json.dumps(strategy))
    k.run("rollout", "restart", "ds/agent")
    k.run("rollout", "status", "ds/agent", UNTIL)
    wait_for("the old pods to terminate", lambda: len(k.names("pods", "-l", "app=agent")) <= 3)
    expect_equal(len(k.json("get", "pods", "-l", "app=agent")["items"]), 3)


@restoring(node)
def test_taints_and_drains(k):
    before = k.names("pods", "-l", "app=agent", "--field-selector", f"spec.nodeName={node(k)}")
    expect_equal(len(before), 1)
    expect_in("cannot delete", k.fails("drain", node(k), "--force", "--delete-emptydir-data", "--timeout=5s"))
    done = k.done(
        "drain", node(k), "--ignore-daemonsets", "--force", "--delete-emptydir-data", "--grace-period=1", "--timeout=60s"
    )
    expect_in("gnoring DaemonSet-managed", done.stdout + done.stderr)
    expect_equal(k.names("pods", "-l", "app=agent", "--field-selector", f"spec.nodeName={node(k)}"), before)
    k.run("taint", "node", node(k), f"e2e-{k.minor}=x:NoExecute")
    wait_for("a node that is closed to all", lambda: node(k) not in pods(k))
    expect(len(pods(k)) == 2, "the others stay")
    k.run("taint", "node", node(k), f"e2e-{k.minor}-")
    wait_for("the pod comes back", lambda: node(k) in pods(k))
    k.run("delete", "ds", "agent")
    wait_for("no pod is left", lambda: not pods(k))
    k.run("label", "node", *(node(k, n) for n in range(4)), f"{label(k)}-")
