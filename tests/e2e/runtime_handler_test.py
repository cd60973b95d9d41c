"""RuntimeClass handlers that --runtime-handlers adds to the embedded runtime."""

import pathlib
import shutil

from fleet import Fleet
from harness import expect_equal, expect_in, expect_not_in, pod, wait_for
from hosts import Hosts

RUNS = "hosts"


def runtime_class(name):
    return {"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": name}, "handler": name}


def test_a_container_keeps_its_custom_runtime_when_the_handler_is_removed(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        wrapper, calls = pathlib.Path(host.folder, "wrapper"), pathlib.Path(host.folder, "calls")
        wrapper.write_text(f'#!/bin/sh\necho "$@" >>{calls}\nexec {shutil.which("runc")} "$@"\n')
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

        node.stop()
        fleet.again(host)
        wait_for("exec", lambda: k.call("exec", "wrapped", "--", "echo", "inside").stdout == "inside\n")
        expect_in(" exec ", calls.read_text())
        expect_equal(container_id("wrapped"), wrapped)
        k.run("delete", "pod", "wrapped", "--timeout=60s")
        wait_for("the removal of the container", lambda: f"delete --force {wrapped}" in calls.read_text())
