"""A health problem appears wherever an administrator looks, and disappears when it is resolved."""

import json
import signal

from fleet import Fleet
from harness import expect_equal, expect_in, expect_not_in, wait_for
from hosts import Hosts

RUNS = "hosts"


def check_unknown_condition(c, fleet, k, server, worker):
    def set_condition(status):
        patch = {"status": {"conditions": [{"type": "KernelDeadlock", "status": status, "reason": "TaskHung"}]}}
        k.run("patch", "node", worker.name, "--subresource=status", "-p", json.dumps(patch))

    set_condition("True")
    wait_for("the condition", lambda: "KernelDeadlock" in fleet.of(worker, "status"))
    for command in ("inspect problems", f"inspect why node/{worker.name}", "inspect why -A"):
        expect_equal(fleet.of(server, *command.split()).count("TaskHung"), 1)
    doctor = server.call(c.troupe, "doctor", "--data-dir", server.data, "--skip", "host,pod-traffic")
    expect_in("NodeConditionFailing", doctor.stdout)
    metrics = k.run("get", "--raw", f"/api/v1/nodes/{worker.name}/proxy/metrics")
    expect_in('troupe_health_problems{reason="NodeConditionFailing"} 1', metrics)
    set_condition("False")
    wait_for("the end of the condition", lambda: "KernelDeadlock" not in fleet.of(worker, "status"))


def test_a_problem_is_shown_by_every_command(c):
    with Hosts(2) as hosts:
        server, worker = hosts
        fleet = Fleet(c, hosts)
        fleet.up(server)
        fleet.join(worker, roles="worker")
        k = fleet.kubectl(server)
        wait_for("both nodes to be checked", lambda: "Nodes checked: 2 of 2." in fleet.of(server, "inspect", "problems"))
        expect_in("No health problems reported. Nodes checked: 2 of 2.", fleet.of(server, "inspect", "problems"))
        expect_equal(json.loads(fleet.of(worker, "status", "-o", "json"))["problems"], [])

        # The kubelet rejects these pods, because the node lacks the label.
        placement = {"nodeName": worker.name, "nodeSelector": {"disk": "none"}}
        k.run("create", "deployment", "web", "--image=web", "--replicas=0")
        k.run("patch", "deploy/web", "-p", json.dumps({"spec": {"replicas": 1, "template": {"spec": placement}}}))
        wait_for("the problem", lambda: "PodsKeepFailing" in fleet.of(server, "status"))
        for command in ("inspect problems", "inspect why deploy/web", "inspect why -A"):
            expect_in("PodsKeepFailing", fleet.of(server, *command.split()))
        doctor = server.call(c.troupe, "doctor", "--data-dir", server.data, "--skip", "host,pod-traffic")
        expect_in("PodsKeepFailing", doctor.stdout)
        expect_in("PodsKeepFailing", k.run("get", "--raw", "/troupe/v1/inspect/why?object=deploy/web"))
        expect_in('troupe_health_problems{reason="PodsKeepFailing"} 1', k.run("get", "--raw", "/metrics"))
        expect_in("health: problem reason=PodsKeepFailing", fleet.processes[server].text())

        k.run("delete", "deploy/web")
        wait_for("the end of the problem", lambda: "PodsKeepFailing" not in fleet.of(server, "status"))

        check_unknown_condition(c, fleet, k, server, worker)

        fleet.processes[worker].signal(signal.SIGSTOP)
        status = fleet.of(worker, "status")
        fleet.processes[worker].signal(signal.SIGCONT)
        expect_in(f"The health of {worker.name} is unknown", status)
        expect_not_in("No health problems", status)
