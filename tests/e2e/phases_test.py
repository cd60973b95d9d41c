"""A trace names the parts of a real pod that its start and its deletion wait for."""

import json
from typing import Any

from harness import IDLE, Kubectl, container, expect, expect_in, expect_not_in, pod, run_command

RUNS = "once"


def traced(k: Kubectl, *command: str) -> dict[str, Any]:
    troupe = k.cluster.troupe
    tracer = [troupe, "inspect", "request", "-o", "json", "--timeout=60s", "--"]
    done = run_command([*tracer, troupe, "kubectl", "-n", str(k.namespace), *command], env=k.env)
    expect(done.returncode == 0, done.stderr)
    trace: dict[str, Any] = json.loads(done.stdout)
    expect(trace["finished"], str(trace["pending"]))
    return trace


def phase_seconds(trace: dict[str, Any]) -> dict[str, float]:
    return {phase["name"]: phase["durationNs"] / 1e9 for phase in trace["phases"]}


def test_a_trace_names_init_containers_hooks_probes_and_throttling(k: Kubectl) -> None:
    hook = {"exec": {"command": ["sleep", "1"]}}
    slow = pod(
        "slow",
        f"(while :; do :; done) & {IDLE}",
        spec={"initContainers": [container("sleep 1", name="migrate")]},
        resources={"limits": {"cpu": "100m"}},
        lifecycle={"postStart": hook, "preStop": hook},
        readinessProbe={"exec": {"command": ["true"]}, "timeoutSeconds": 30},
    )
    started = traced(k, "run", "slow", "--image=replaced", f"--overrides={json.dumps(slow)}")
    phases = phase_seconds(started)
    expect(all(phases.get(name, 0) > 0.9 for name in ("Init container migrate", "postStart hook of main")), str(phases))
    expect_in("Readiness probe of main", phases)
    expect_in("by its CPU limit of 100m", str(started["observations"]))
    expect_not_in("respond", [each["detail"] for each in started["contributors"] if each["category"] == "outside"])

    phases = phase_seconds(traced(k, "delete", "pod", "slow"))
    expect(phases.get("preStop hook of main", 0) > 0.9, str(phases))
