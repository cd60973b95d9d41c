"""Faults of application scenarios follow their selectors, and heal whichever process dies."""

import json

from app_chaos_test import PAGE, run_scenario, web_cluster, write_scenario
from harness import IDLE, deployment, expect, expect_equal, expect_in, wait_for
from long_tests import long_only

RUNS = "hosts"
NEEDS = ("node", "token")
BLIND = [{"command": "true"}]
KILL_TREE = """tree() { kill -STOP $1; echo $1; for child in $(ps -o pid= --ppid $1); do tree $child; done; }
kill -KILL $(tree $0); true"""


def abandon(m, *faults):
    """Kills all processes of a run while its faults are active, as the removal of a CI job's container does."""
    command = [*m.command, "chaos", "run", write_scenario(m, faults, BLIND), "--cluster", "dev"]
    pid = m.host.run("sh", "-c", '"$@" >/dev/null 2>&1 & echo $!', "sh", *command).strip()
    try:
        wait_for("the faults", lambda: all(each["fault"] in m.run("chaos", "status") for each in faults))
    finally:
        m.host.run("sh", "-c", KILL_TREE, pid)


def responds(m):
    address = m.run("kubectl", "get", "service", "web", "-o", "jsonpath={.spec.clusterIP}")
    return m.host.call(*m.command, "cluster", "exec", "dev", "--", "curl", "-sf", "-m", "1", address).returncode == 0


def is_clean(m):
    nodes = m.run("kubectl", "get", "nodes", "-o", "json")
    status = json.loads(m.run("chaos", "status", "-o", "json", "--kubeconfig", str(m.kubeconfig)))
    no_faults = all(each.get("faults") == [] for each in status["nodes"])
    return no_faults and "unschedulable" not in nodes and "chaos.troupe.dev" not in nodes and responds(m)


def helpers(m):
    """Returns the PIDs of the helper processes for the web pod, and that of their node."""
    uid = m.run("kubectl", "get", "pods", "-l", "app=web", "-o", "jsonpath={.items[0].metadata.uid}")
    pids = m.host.run("pgrep", "-f", f"chaos [d]isturb.*{uid}").split()
    return pids, m.host.run("ps", "-o", "ppid=", "-p", pids[0]).strip()


@long_only("app_chaos.everything_heals_when_the_harness_is_killed", "app_chaos.node_faults_have_their_effect_and_heal")
def test_drains_and_node_faults_end_without_the_harness(c):
    with web_cluster(c) as m:
        drain = {"fault": "drain", "pods": "app=client"}
        abandon(m, {**drain, "for": "8s"}, {"fault": "powerLoss", "node": 2, "for": "8s"})
        wait_for("the deadlines", lambda: is_clean(m))
        for fault in (drain, {"fault": "nodePartition", "node": "dev-2"}, {"fault": "controlPlaneOutage"}):
            abandon(m, {**fault, "for": "10m"})
            if fault is drain:
                expect_in("FaultInjected", m.run("inspect", "why", "node/dev-1", "-o", "json"))
            if fault["fault"] == "controlPlaneOutage":
                wait_for("the outage", lambda: "controlPlaneOutage" in m.host.call(*m.command, "inspect", "why").stderr)
            expect_in(f"{fault['fault']} was stopped", m.run("chaos", "heal", "--cluster", "dev"))
            wait_for("the healing", lambda: is_clean(m))


@long_only("app_chaos.everything_heals_when_the_harness_is_killed")
def test_pod_faults_end_without_their_helper_or_node(c):
    with web_cluster(c) as m:
        faults = [{"fault": each, "pods": "app=web", "for": "10m"} for each in ("pause", "partition")]
        for signal, with_node in (("-KILL", False), ("-STOP", False), ("-KILL", True)):
            abandon(m, *(faults[:1] if signal == "-STOP" else faults))
            expect_in("FaultInjected", m.run("inspect", "why", "deployment/web", "-o", "json"))
            pids, node = helpers(m)
            m.host.run("kill", signal, *pids)
            expect(not responds(m), "the fault has no effect")
            if with_node:
                m.host.run("kill", "-KILL", node)
                wait_for("the restarted node to undo the faults", lambda: responds(m))
                wait_for("the node's link", lambda: "none" in m.run("chaos", "status", "--node", "dev-2"))
            m.run("chaos", "heal")
            wait_for("the healing", lambda: is_clean(m))


@long_only("app_chaos.each_pod_fault_has_its_effect_and_heals", "chaos_verdict.a_run_tests_the_given_build_and_configuration")
def test_a_fault_hits_new_pods_and_needs_evidence(c):
    with web_cluster(c) as m:
        script = "timeout 1 nslookup web.default.svc.cluster.local >/dev/null 2>&1 && echo found || echo failed; "
        m.apply(deployment("once", command=["sh", "-c", script + IDLE]))
        dns = {"fault": "dns", "pods": "app=once", "for": "1s"}
        result = run_scenario(m, write_scenario(m, [dns], [PAGE], run="1s"), "--cluster", "dev", status=3)
        expect_in("no DNS query", result["faults"][0]["error"])

        faults = [{**dns, "for": "12s"}, {"fault": "delete", "pods": "app=once", "at": "3s"}]
        rejected, deleted = run_scenario(m, write_scenario(m, faults, [PAGE], run="1s"), "--cluster", "dev", status=0)["faults"]
        expect_equal((len(rejected["targets"]), m.run("kubectl", "logs", "deploy/once").strip()), (2, "failed"))
        expect_in("rejected", rejected["evidence"][0])
        expect_in("replaced by pod once-", deleted["evidence"][-1])


@long_only("app_chaos.everything_heals_when_the_harness_is_killed")
def test_commands_and_temporary_clusters_end_with_the_run(c):
    with web_cluster(c) as m:
        lock = str(m.home / "command.lock")

        def is_running():
            return m.host.call("flock", "-n", lock, "true").returncode != 0

        def start(*flags):
            faults = [{"fault": "command", "command": f"setsid flock {lock} env -i sleep 600 & wait"}]
            command = [*m.command, "chaos", "run", write_scenario(m, faults, BLIND, cluster={"nodes": 1}), *flags]
            pid = m.host.run("sh", "-c", '"$@" >/dev/null 2>&1 & echo $!', "sh", *command).strip()
            wait_for("the command", is_running)
            return pid

        for signal in ("-KILL", "-TERM"):
            m.host.run("kill", signal, start("--cluster", "dev"))
            wait_for("the end of the command", lambda: not is_running())
        m.host.run("sh", "-c", KILL_TREE, start())
        wait_for("the temporary cluster to stop", lambda: "stopped" in str(m.statuses()).lower())
        m.run("chaos", "heal")
        expect_equal(list(m.statuses()), ["dev"])
