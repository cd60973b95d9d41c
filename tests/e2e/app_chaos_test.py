"""`troupe chaos run` with scenarios that test an application, on local clusters."""

import contextlib
import json
import pathlib
import shutil
import subprocess
from xml.etree import ElementTree

from harness import IDLE, deployment, expect, expect_equal, expect_in, manifest, service, wait_for
from hosts import Hosts
from local_cluster_test import SERVER, Machine
from long_tests import release_only

RUNS = "hosts"
NEEDS = ("node", "token")
SAMPLE = pathlib.Path(__file__).resolve().parents[2] / "tools/sample/chaos"
PAGE = {"name": "page", "http": "http://web/", "contains": "hello", "timeout": "500ms"}
ROBOT = "system:serviceaccount:default:default"
FAKE_TC = """#!/bin/sh
case $* in
  "qdisc add "*) echo "qdisc netem $7 root Sent 60 bytes 1 pkt (dropped 0)" >{state} ;;
  "qdisc del "*) : >{state} ;;
  *) cat {state} ;;
esac
"""
# The API server cannot reach it, which it ignores. A call that is delayed still takes its time.
WEBHOOK = {
    "apiVersion": "admissionregistration.k8s.io/v1",
    "kind": "ValidatingWebhookConfiguration",
    "metadata": {"name": "hook"},
    "webhooks": [
        {
            "name": "hook.example.com",
            "clientConfig": {"url": "https://127.0.0.1:1/"},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}],
            "failurePolicy": "Ignore",
            "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
        }
    ],
}


def write_scenario(m, faults, checks, **more):
    file = m.home / "scenario.json"
    file.write_text(json.dumps({"name": "test", "app": {}, "settle": "0s", "faults": faults, "checks": checks, **more}))
    return str(file)


def run_scenario(m, file, *flags, status):
    done = m.host.call(*m.command, "chaos", "run", file, "-o", "json", *flags)
    expect(done.returncode == status, f"status {done.returncode}: {done.stdout}{done.stderr}")
    return json.loads(done.stdout)["runs"][0]


def outages_by_check(result):
    return {check["name"]: check["outages"] for check in result["checks"]}


def expect_outage(result, check, fault, error=""):
    hit = next(each for each in result["faults"] if each["fault"].startswith(fault))
    during = [o for o in outages_by_check(result)[check] if o["fromMs"] <= hit["toMs"] and o["toMs"] >= hit["fromMs"]]
    expect(any(error in outage["error"] for outage in during), f"{fault} did not break {check}: {result}")


@contextlib.contextmanager
def web_cluster(bench):
    with Hosts(1) as hosts:
        m = Machine(bench, hosts)
        m.run("cluster", "create", "dev", "--nodes", "2")
        try:
            m.run("image", "load", str(bench.image()), "--cluster", "dev")
            limits = {"limits": {"cpu": "100m"}}
            volume = {"volumes": [{"name": "data", "emptyDir": {"medium": "Memory", "sizeLimit": "4Mi"}}], "nodeName": "dev-1"}
            mounts = [{"name": "data", "mountPath": "/data"}]
            m.apply(
                deployment("web", template={"nodeName": "dev-2"}, command=["sh", "-c", SERVER], resources=limits),
                deployment("client", template=volume, command=["sh", "-c", IDLE], volumeMounts=mounts),
                service("web", "web"),
            )
            yield m
        finally:
            m.run("cluster", "delete", "dev")


def in_pod(name, app, script):
    command = f"kubectl exec deploy/{app} -- sh -c '{script}'"
    return {"name": name, "command": command, "every": "200ms", "errorBudget": "100%"}


@release_only("app_chaos.each_pod_fault_has_its_effect_and_heals", "chaos_verdict.a_run_tests_the_given_build_and_configuration")
def test_the_shop_needs_both_fixes(c):
    with Hosts(1) as hosts:
        m = Machine(c, hosts)
        sample, report = m.home / "sample", m.home / "report"
        shutil.copytree(SAMPLE, sample)
        shutil.copy(c.image(), sample / "web.tar")
        (sample / "drain.yaml").write_text((SAMPLE / "drain.yaml").read_text() + "run: 1s\nsettle: 1s\n")
        before, shop = m.state(), (SAMPLE / "shop.yaml").read_text()

        def run(fixes, *flags, status):
            text = shop
            for fix in fixes:
                text = text.replace(f"\n#{fix} ", "\n")
            (sample / "shop.yaml").write_text(text)
            return run_scenario(m, str(sample / "drain.yaml"), *flags, status=status)

        expect_in("during [drain: node chaos-", run(["budget"], status=1)["checks"][0]["failure"])
        result = run(["prestop"], "--report", str(report), "--keep", status=1)
        expect_in("Pod default/shop-", result["podChanges"])
        (cause,) = result["checks"][0]["possibleCauses"]
        expect_in("PodDisruptionBudget", cause)
        expect_equal(ElementTree.parse(report / "junit.xml").getroot()[0].get("failures"), "1")
        expect_in("probes failed", (report / "report.html").read_text())
        (kept,) = m.statuses()
        m.run("cluster", "delete", kept)
        result = run(["budget", "prestop"], "--keep", status=0)
        expect_equal(sum(target.startswith("evicted shop-") for target in result["faults"][0]["targets"]), 2)
        expect_equal((m.statuses(), m.state()), ({}, before))


def test_each_pod_fault_has_its_effect_and_heals(c):
    web, client = {"pods": "app=web", "for": "2500ms"}, {"pods": {"app": "client"}, "for": "2500ms"}
    throttled = "cat /sys/fs/cgroup/cpu.stat /sys/fs/cgroup/cpu/cpu.stat 2>/dev/null | grep nr_throttled"
    with web_cluster(c) as m:
        faults = [
            {"fault": "pause", **web},
            {"fault": "pause", **web, "for": "200ms"},
            {"fault": "partition", "at": "4s", "from": "app=web", **client},
            {"fault": "dns", "at": "7s", **client},
            {"fault": "disk", "at": "7s", "by": "8Mi", "path": "/data", **client},
            {"fault": "loss", "at": "10s", "by": "100%", **web},
            {"fault": "cpu", "at": "13s", **web},
        ]
        checks = [
            {**PAGE, "recoverWithin": "10s"},
            in_pod("call", "client", "timeout 0.5 wget -qO- http://$WEB_SERVICE_HOST || exit 1"),
            in_pod("lookup", "client", "timeout 1 nslookup web.default.svc.cluster.local"),
            in_pod("space", "client", "! df /data | grep 100%"),
            {"object": "deployment/web", "for": "condition=Available"},
        ]
        m.run("kubectl", "rollout", "restart", "deploy/client")  # It then has the Service's variables.
        result = run_scenario(m, write_scenario(m, faults, checks, run="1s"), "--cluster", "dev", status=0)
        for check, fault in (("page", "pause"), ("call", "partition"), ("lookup", "dns"), ("space", "disk"), ("page", "loss")):
            expect_outage(result, check, fault)
        expect(outages_by_check(result)["page"][0]["probes"] >= 5, f"the shorter pause ended the longer one: {result}")
        expect_in(" on dev-2", result["faults"][0]["targets"][0])
        expect(int(m.run("kubectl", "exec", "deploy/web", "--", "sh", "-c", throttled).split()[1]) >= 5, "no CPU load")

        faults = [{"fault": "kill", "pods": "app=web"}, {"fault": "delete", "pods": "app=client"}]
        run_scenario(m, write_scenario(m, faults, [{**PAGE, "recoverWithin": "1m"}], run="1s"), "--cluster", "dev", status=0)
        expect_equal(m.run("kubectl", "get", "pods", "-l", "app=web", "-o", "jsonpath={..restartCount}"), "1")


@release_only("app_chaos.each_pod_fault_has_its_effect_and_heals")
def test_a_delay_is_undone(c):
    """A script stands in for tc, because some kernels lack netem."""
    fake, qdisc, real = pathlib.Path(c.home, "fake-tc"), pathlib.Path(c.home, "qdisc"), shutil.which("tc")
    fake.write_text(FAKE_TC.format(state=qdisc))
    fake.chmod(0o755)
    subprocess.run(["mount", "--bind", fake, real], check=True)  # This module has its own mount namespace.
    try:
        with web_cluster(c) as m:
            file = write_scenario(m, [{"fault": "delay", "pods": "app=web", "by": "1s", "for": "1s"}], [PAGE], run="1s")
            run_scenario(m, file, "--cluster", "dev", status=0)
            expect_equal(qdisc.read_text(), "")
    finally:
        subprocess.run(["umount", "--lazy", real], check=True)


def test_node_faults_have_their_effect_and_heal(c):
    with web_cluster(c) as m:
        faults = [
            {"fault": "nodePartition", "node": "dev-2", "for": "2s"},
            {"fault": "powerLoss", "node": "dev-2", "at": "3s", "for": "1s"},
        ]
        checks = [{**PAGE, "recoverWithin": "2m"}]
        result = run_scenario(m, write_scenario(m, faults, checks, run="1s"), "--cluster", "dev", status=0)
        for fault in faults:
            expect_outage(result, "page", fault["fault"])


def test_faults_for_operators(c):
    with web_cluster(c) as m:
        m.apply(WEBHOOK)
        m.run("kubectl", "create", "clusterrolebinding", "robot", "--clusterrole=cluster-admin", f"--user={ROBOT}")
        robot = f"kubectl --as {ROBOT}"
        commands = {
            "write": f"{robot} annotate service web --overwrite at=$(date +%N)",
            # No check times a whole process, whose start alone can take a second on a busy machine.
            "read": f"log=$({robot} get services -v=6 2>&1) && ! echo \"$log\" | grep -o '429 Too Many Requests' >&2",
            "watch": f"{robot} get --raw '/api/v1/services?watch=1&timeoutSeconds=1' >/dev/null",
            "webhook": "kubectl create secret generic s --dry-run=server --request-timeout=3s",
        }
        checks = [{"name": name, "command": each, "every": "200ms", "errorBudget": "100%"} for name, each in commands.items()]
        faults = [
            {"fault": "conflict", "for": "3s", "by": "100%", "pods": "app=client"},
            {"fault": "dropWatches", "for": "3s", "user": ROBOT},
            {"fault": "throttle", "at": "4s", "for": "3s", "by": "100%", "user": ROBOT},
            # No fault may follow this one: a probe that is still waiting when a fault begins is attributed to that fault.
            {"fault": "slowWebhook", "at": "4s", "for": "3s", "by": "4s", "webhook": "hook.example.com"},
        ]
        result = run_scenario(m, write_scenario(m, faults, checks, run="1s"), "--cluster", "dev", status=0)
        expect_outage(result, "write", "conflict", "injected by a chaos test")
        expect_outage(result, "watch", "dropWatches", "injected by a chaos test")
        expect_outage(result, "webhook", "slowWebhook")
        expect_outage(result, "read", "throttle", "429")


@release_only("chaos_verdict.a_run_tests_the_given_build_and_configuration")
def test_a_run_never_passes_by_accident(c):
    with web_cluster(c) as m:
        file = write_scenario(m, [{"fault": "kill", "pods": "app=absent"}], [PAGE], run="1s")
        expect_in("no running pod", run_scenario(m, file, "--cluster", "dev", status=3)["faults"][0]["error"])

        file = write_scenario(m, [], [{**PAGE, "contains": "goodbye"}], ready="2s")
        expect_in("not ready before the first fault", run_scenario(m, file, "--cluster", "dev", status=2)["error"])

        m.run("kubectl", "create", "pdb", "web", "--selector=app=web", "--min-available=1")
        file = write_scenario(m, [{"fault": "drain", "for": "1s", "pods": "app=web"}], [PAGE], run="1s")
        expect_in("none of the selected pods", run_scenario(m, file, "--cluster", "dev", status=3)["faults"][0]["error"])


def test_a_failed_run_is_minimized(c):
    with web_cluster(c) as m:
        harmless, harmful = (
            {"fault": "command", "command": each} for each in ("true", "kubectl scale deploy/client --replicas=0")
        )
        setup = {"setup": "kubectl scale deploy/client --replicas=1"}
        file = write_scenario(m, [harmless, harmful], [{"command": "true"}], run="500ms", converge="1s", app=setup)
        result = run_scenario(m, file, "--cluster", "dev", "--minimize", "--report", str(m.home / "report"), status=1)
        expect_in("Deployment default/client was scaled to zero", result["checks"][1]["failure"])
        minimized = (m.home / "report/scenario-minimized-1.yaml").read_text()
        expect_equal((minimized.count("fault: command"), "--replicas=0" in minimized), (1, True))


def test_everything_heals_when_the_harness_is_killed(c):
    def kill_harness(m, file, condition, *flags):
        pid = m.host.run("sh", "-c", '"$@" >/dev/null 2>&1 & echo $!', "sh", *m.command, "chaos", "run", file, *flags).strip()
        try:
            wait_for("the faults", condition)
        finally:
            m.host.run("kill", "-KILL", pid)

    with web_cluster(c) as m:
        cordoned = lambda: "SchedulingDisabled" in m.run("kubectl", "get", "nodes")  # noqa: E731
        faults = [{"fault": "pause", "pods": "app=web", "for": "4s"}, {"fault": "drain", "pods": "app=client", "for": "5m"}]
        kill_harness(
            m, write_scenario(m, faults, [PAGE]), lambda: cordoned() and "pause" in m.run("chaos", "status"), "--cluster", "dev"
        )
        wait_for("the node to be uncordoned", lambda: not cordoned())
        address = m.run("kubectl", "get", "service", "web", "-o", "jsonpath={.spec.clusterIP}")
        expect_equal(m.run("cluster", "exec", "dev", "--", "curl", "-s", "-m", "60", f"http://{address}/"), "hello\n")

        (m.home / "objects.json").write_text(manifest([service("web", "web")]))
        file = write_scenario(m, [], [PAGE], cluster={"nodes": 1}, app={"manifests": "objects.json", "setup": "touch installed"})
        kill_harness(m, file, (m.home / "installed").exists)
        wait_for("the deletion of the temporary cluster", lambda: list(m.statuses()) == ["dev"])
        wait_for("the removal of the temporary kubeconfigs", lambda: not list(m.home.glob("troupe-chaos-*")))
