"""RuntimeClass handlers that --runtime-handlers adds to the embedded runtime."""

import pathlib
import re
import shutil

from diagnosis_oracle import breaks
from fleet import Fleet
from harness import IDLE, expect, expect_equal, expect_in, expect_not_in, pod, wait_for
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"


def runtime_class(name):
    return {"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": name}, "handler": name}


def check_runtime_log_is_private(k, name):
    """The runtime of this class logs many lines for each call. Only its errors may reach the user."""
    spec = {"runtimeClassName": name, "restartPolicy": "Never"}
    k.apply(
        pod("quiet", f"echo out; {IDLE}", spec=spec, readinessProbe={"exec": {"command": ["sh", "-c", "echo unwell; false"]}}),
        pod("lost-probe", spec=spec, readinessProbe={"exec": {"command": ["nosuch"]}}),
        pod("lost-command", spec=spec, command=["nosuch"]),
    )

    def probe_failure(pod_name):
        events = k.json("get", "events", f"--field-selector=involvedObject.name={pod_name},reason=Unhealthy")["items"]
        return events[0]["message"].strip()

    expect_equal(wait_for("the failed probe", lambda: probe_failure("quiet")), "Readiness probe failed: unwell")
    expect_equal(wait_for("the log", lambda: k.run("logs", "quiet")), "out\n")
    done = k.call("exec", "quiet", "--", "sh", "-c", "echo out; echo err >&2")
    expect_equal((done.stdout, done.stderr), ("out\n", "err\n"))

    def start_error():
        return k.json("get", "pod", "lost-command")["status"]["containerStatuses"][0]["state"]["terminated"]["message"]

    for message in (
        k.fails("exec", "quiet", "--", "nosuch"),
        wait_for("the probe that cannot start", lambda: probe_failure("lost-probe")),
        wait_for("the container that cannot start", start_error),
    ):
        expect(re.fullmatch(r'.*OCI runtime \w+ failed: .*"nosuch": executable file not found in \$PATH.*\n?', message), message)
        expect_not_in("level", message)


@breaks("FailedCreatePodSandBox", "WrongCommand")
def test_a_container_keeps_its_custom_runtime_when_the_handler_is_removed(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        wrapper, calls = pathlib.Path(host.folder, "wrapper"), pathlib.Path(host.folder, "calls")
        wrapper.write_text(f'#!/bin/sh\necho "$@" >>{calls}\nexec {shutil.which("runc")} --debug "$@"\n')
        wrapper.chmod(0o755)
        node = fleet.up(host, "--runtime-handlers", f"wrapped={wrapper},absent={host.folder}/absent")
        fleet.load_image(host)
        k = fleet.kubectl(host)
        expect_in("wrapped", [handler["name"] for handler in k.json("get", "node", host.name)["status"]["runtimeHandlers"]])

        k.apply(runtime_class("wrapped"), runtime_class("absent"))
        k.apply(pod("plain"), *(pod(name, spec={"runtimeClassName": name}) for name in ("wrapped", "absent")))
        k.ready("plain", "wrapped")
        wait_for("the event", lambda: 'no runtime for "absent" is installed' in k.run("get", "events"))

        def container_id(name):
            return k.json("get", "pod", name)["status"]["containerStatuses"][0]["containerID"].partition("://")[2]

        wrapped = container_id("wrapped")
        expect_in(f"start {wrapped}", calls.read_text())
        expect_not_in(container_id("plain"), calls.read_text())
        check_runtime_log_is_private(k, "wrapped")

        node.stop()
        fleet.again(host)
        wait_for("exec", lambda: k.call("exec", "wrapped", "--", "echo", "inside").stdout == "inside\n")
        expect_in(" exec ", calls.read_text())
        expect_equal(container_id("wrapped"), wrapped)
        k.run("delete", "pod", "wrapped", "--timeout=60s")
        wait_for("the removal of the container", lambda: f"delete --force {wrapped}" in calls.read_text())


@long_only("hardened_profile.one_setting_hardens_the_cluster_after_a_preview")
def test_a_node_restarts_while_its_runtime_hangs(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        program = pathlib.Path(host.folder, "hangs")
        program.write_text('#!/bin/sh\ncase "$*" in *create*) touch "$0.called"; exec sleep 100 ;; esac\n')
        program.chmod(0o755)
        node = fleet.up(host, "--runtime-handlers", f"hangs={program}")
        fleet.load_image(host)
        k = fleet.kubectl(host)
        k.apply(runtime_class("hangs"))
        k.apply(pod("stuck", spec={"runtimeClassName": "hangs"}))
        wait_for("the call of the runtime", program.with_suffix(".called").exists)
        host.call(c.troupe, "config", "set", "profile=hardened", "--force", "--kubeconfig", f"{host.data}/kubeconfig")
        node.says("shutdown timed out", 90)
        wait_for("the new setting", lambda: "PodSecurity" in k.call("run", "new", "--image=a", "--dry-run=server").stderr)
