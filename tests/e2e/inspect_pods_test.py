"""`troupe inspect` names the pods that are slow, throttled or short of memory."""

import pathlib
import re
import sys
from typing import Any

from cluster_settings_test import problems
from fleet import Fleet
from harness import container, expect_not_in, pod, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("inspect",)
SLEEP = {"exec": {"command": ["sleep", "60"]}}
SILENT_REGISTRY = "import signal, socket; s = socket.create_server(('127.0.0.1', 5999)); print('up', flush=True); signal.pause()"
GREEDY_CHILD = "dd if=/dev/zero of=/dev/null bs=64M count=1; sleep 600"


def test_top_names_slow_steps_and_limits_and_oom_kills_are_a_problem(c: Any) -> None:
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts, "embedded"), hosts[0]
        fleet.up(host)
        fleet.load_image(host)
        host.start(sys.executable, "-c", SILENT_REGISTRY).says("up", 30)
        k = fleet.kubectl(host)
        pods = [
            pod("hook", lifecycle={"postStart": SLEEP}),
            pod("init", spec={"initContainers": [container(name="migrate")]}),
            pod("probe", readinessProbe={**SLEEP, "timeoutSeconds": 2}),
            pod("pull", image="127.0.0.1:5999/slow:1"),
            pod("stop", lifecycle={"preStop": SLEEP}),
            pod("hot", "while :; do :; done", resources={"limits": {"cpu": "50m"}}),
            pod("greedy", GREEDY_CHILD, resources={"limits": {"memory": "24Mi"}}),
        ]
        wait_for("the pods", lambda: k.apply(*pods) is None)
        k.ready("stop")
        k.run("delete", "pod", "stop", "--wait=false")

        def top() -> str:
            return str(fleet.of(host, "inspect", "top", "--rounds", "1", "--rows", "1", "--interval", "0.1"))

        for line in (
            "SLOW preStop hook of pod default/stop .*; container main",
            "SLOW postStart hook of pod default/hook .*; container main",
            "SLOW init container of pod default/init .*; container migrate",
            "SLOW readiness probe of pod default/probe .*; container main",
            "SLOW wait for the readiness probe of pod default/probe ",
            "SLOW image pull of pod default/pull .*; container main, image 127.0.0.1:5999/slow:1",
            "THROTTLED pod default/hot .*; container main, limit 50m",
        ):
            wait_for(line, lambda line=line: re.search(line, top()))
        expect_not_in("SLOW runtime_worker", top())
        k.run("delete", "pod", "probe")  # On a slow host, it would be diagnosed as unhealthy before the test ends.

        # With cgroup v2, the kernel kills the whole container, and the pod's status says so.
        if not pathlib.Path("/sys/fs/cgroup/cgroup.controllers").exists():
            killed = "OOM-killed 1 process in container main, which keeps running with a memory limit of 24Mi"
            wait_for("the OOM kill", lambda: killed in problems(fleet, host))
            k.run("delete", "pod", "greedy")
            wait_for("the end of the problem", lambda: top() and "OOM" not in problems(fleet, host))
