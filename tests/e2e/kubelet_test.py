"""What a node gives pods beyond containers: pods from files, devices, users of their own, huge pages, restarts of all."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
from collections.abc import Iterator
from typing import Any

from cluster import sample_image
from cluster_test import beside
from harness import Kubectl, Skipped, container, expect, expect_equal, expect_in, manifest, pod, wait_for

RUNS = "alone"
RESOURCE = "example.com/thing"


@contextlib.contextmanager
def plugin(k: Kubectl, *devices: str) -> Iterator[tuple[subprocess.Popen[str], str]]:
    program = pathlib.Path(k.cluster.troupe).parent / "tests/support/devices/troupe_device_plugin"
    if not program.exists():
        raise Skipped(f"{program} is not built (target troupe_drivers)")
    with k.folder() as home:
        command = [str(program), RESOURCE, os.path.join(k.cluster.dir, "device-plugins"), home, *devices]
        process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        try:
            yield process, home
        finally:
            process.terminate()
            process.wait(30)


def offered(k: Kubectl) -> tuple[str | None, str | None]:
    status = k.json("get", "nodes")["items"][0]["status"]
    return status["allocatable"].get(RESOURCE), status["capacity"].get(RESOURCE)


def device_health(k: Kubectl, name: str) -> str:
    devices = ".status.containerStatuses[0].allocatedResourcesStatus[*].resources[*]"
    return k.run("get", "pod", name, "-o", f"jsonpath={{{devices}.resourceID}} {{{devices}.health}}")


def test_device_plugins(k: Kubectl) -> None:
    """Containers get the devices of a plugin with what it says of them; broken ones are not given."""
    with plugin(k, "one", "two") as (process, home):
        wait_for("its devices", lambda: offered(k) == ("2", "2"))
        limits = {"limits": {RESOURCE: "1"}}
        script = "echo $DEVICE_one$DEVICE_two; echo x > /dev/two && cat /plugin/calls; sleep 1000"
        k.apply(pod("user", spec={"containers": [container(script, resources=limits)]}))
        k.ready("user")
        wait_for("three lines", lambda: len(k.run("logs", "user").splitlines()) >= 3)
        said = k.run("logs", "user")
        expect_equal(said.split("\n")[:3], ["yes", "allocate two", "start two"])
        wait_for("the pod to report its device", lambda: device_health(k, "user") == "two Healthy")
        process.send_signal(signal.SIGUSR1)
        wait_for("the broken one", lambda: offered(k) == ("1", "2"))
        k.apply(
            pod(
                "second",
                spec={
                    "nodeName": k.json("get", "nodes")["items"][0]["metadata"]["name"],
                    "containers": [container(resources=limits)],
                },
            )
        )
        wait_for("its refusal", lambda: k.json("get", "pod", "second")["status"].get("phase") == "Failed")
        expect_in(
            "Allocate failed due to requested number of devices unavailable for example.com/thing",
            k.json("get", "pod", "second")["status"]["message"],
        )
        process.terminate()
        wait_for("the pod to report the lost device", lambda: device_health(k, "user") == "two Unhealthy")
        k.run("delete", "pod", "user", "second", "--grace-period=1")
    wait_for("its end", lambda: offered(k) == ("0", "2"))


def test_users_of_their_own(k: Kubectl) -> None:
    """Root of a pod with hostUsers: false is nobody on the node, and still owns its files."""
    handlers = k.json("get", "nodes")["items"][0]["status"]["runtimeHandlers"]
    if not any(h["features"]["userNamespaces"] for h in handlers):
        raise Skipped("this machine has no idmapped mounts")
    script = "id -u; touch /data/mine /own && ls -ln /data | grep -c ' 0 '; cat /proc/self/uid_map; sleep 1000"
    mount = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    volumes = [{"name": "data", "emptyDir": {}}]
    k.apply(pod("rootless", spec={"hostUsers": False, "volumes": volumes, "containers": [container(script, **mount)]}))
    k.ready("rootless")
    wait_for("the user mapping", lambda: len(k.run("logs", "rootless").split()) >= 4)
    said = k.run("logs", "rootless").split()
    expect_equal(said[:3], ["0", "1", "0"])
    expect(int(said[3]) >= 65536, "the users are others on the node")
    expect_equal(k.run("exec", "rootless", "--", "id", "-u").strip(), "0")
    expect_in("127.0.0.1", k.run("exec", "rootless", "--", "cat", "/etc/hosts"))
    k.run("delete", "pod", "rootless", "--grace-period=1")


def test_restart_of_all_containers(k: Kubectl) -> None:
    """A rule of one container lets the pod begin anew, with variables that its init container writes to a file."""
    script = "n=$(cat /shared/n || echo 0); echo $((n + 1)) > /shared/n; echo \"RUN='$((n + 1))'\" > /shared/env"
    writer = container(script, name="writer", volumeMounts=[{"name": "shared", "mountPath": "/shared"}])
    from_file = {"name": "RUN", "valueFrom": {"fileKeyRef": {"volumeName": "shared", "path": "env", "key": "RUN"}}}
    rules = [{"action": "RestartAllContainers", "exitCodes": {"operator": "In", "values": [42]}}]
    app = container(
        "[ $RUN = 1 ] && exit 42; echo run $RUN; sleep 1000", env=[from_file], restartPolicy="Never", restartPolicyRules=rules
    )
    k.apply(
        pod(
            "again",
            spec={
                "restartPolicy": "Never",
                "initContainers": [writer],
                "containers": [app],
                "volumes": [{"name": "shared", "emptyDir": {}}],
            },
        )
    )
    wait_for("the second run", lambda: "run 2" in k.call("logs", "again").stdout)
    wait_for("its status", lambda: k.json("get", "pod", "again")["status"]["containerStatuses"][0]["restartCount"])
    status = k.json("get", "pod", "again")["status"]
    counts = [s["restartCount"] for s in status["initContainerStatuses"] + status["containerStatuses"]]
    expect_equal(counts, [1, 1])
    k.run("delete", "pod", "again", "--grace-period=1")


def test_huge_pages(k: Kubectl) -> None:
    """A node says how many huge pages it has; what it lacks is not given."""
    capacity = k.json("get", "nodes")["items"][0]["status"]["capacity"]
    pages = pathlib.Path("/sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages")
    count = int(pages.read_text()) if pages.exists() else 0
    expect_equal(capacity["hugepages-2Mi"], f"{2 * count}Mi" if count else "0")


def test_resize_that_waits(k: Kubectl) -> None:
    """A pod that asks for more than its node has left goes on with what it has, and gets the rest when others end."""
    if k.minor < 32:
        return
    room = k.json("get", "nodes")["items"][0]["status"]["allocatable"]["cpu"]
    cores = int(room[:-1]) if room.endswith("m") else 1000 * int(room)
    for name, part in (("greedy", 0.1), ("other", 0.5)):
        k.apply(pod(name, spec={"containers": [container(resources={"requests": {"cpu": f"{int(cores * part)}m"}})]}))
        k.ready(name)
    wish = {"spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": f"{int(cores * 0.7)}m"}}}]}}
    k.run("patch", "pod", "greedy", "--subresource=resize", "-p", json.dumps(wish))

    def given() -> str:
        return str(k.json("get", "pod", "greedy")["status"]["containerStatuses"][0]["resources"]["requests"]["cpu"])

    def pending() -> dict[str, Any] | None:
        found = k.json("get", "pod", "greedy")["status"]["conditions"]
        return next((c for c in found if c["type"] == "PodResizePending"), None)

    condition = wait_for("the condition", pending)
    expect_equal(condition["reason"], "Deferred")
    expect_in("Node didn't have enough resource: cpu, requested: ", condition["message"])
    expect_equal(given(), f"{int(cores * 0.1)}m")
    k.run("delete", "pod", "other", "--grace-period=1")
    wait_for("the rest", lambda: given() == f"{int(cores * 0.7)}m" and not pending())
    k.run("delete", "pod", "greedy", "--grace-period=1")


def test_static_pods(k: Kubectl) -> None:
    """Files of a node are pods, with a mirror in the API that comes back, also after the node's process has started anew."""
    with k.folder() as folder:
        os.chmod(folder, 0o755)
        manifests = pathlib.Path(folder) / "manifests"
        manifests.mkdir()
        other, second = beside(k, folder, "static", "--pod-manifest-path", str(manifests))
        try:
            other.load(sample_image(os.path.dirname(k.cluster.dir)))
            (manifests / "web.yaml").write_text(manifest(pod("web", "echo one; sleep 1000")))
            name = wait_for("its mirror", lambda: next(iter(second.names("pods", "-l", "app=web")), None))
            node = second.json("get", "nodes")["items"][0]["metadata"]["name"]
            expect_equal(name, f"web-{node}")
            second.ready(name)
            first = second.json("get", "pod", name)
            expect_equal(wait_for("its log", lambda: second.run("logs", name)), "one\n")
            second.run("delete", "pod", name, "--wait=false")
            old = first["metadata"]["uid"]
            wait_for("another mirror", lambda: second.json("get", "pod", name)["metadata"]["uid"] != old)
            second.ready(name)
            again = second.json("get", "pod", name)
            container_id = again["status"]["containerStatuses"][0]["containerID"]
            expect_equal(container_id, first["status"]["containerStatuses"][0]["containerID"])
            other.kill()
            other.start()
            second.ready(name)
            expect_equal(second.json("get", "pod", name)["status"]["containerStatuses"][0]["containerID"], container_id)
            (manifests / "web.yaml").write_text(manifest(pod("web", "echo two; sleep 1000")))
            wait_for("the new version", lambda: second.call("logs", name).stdout == "two\n")
            (manifests / "web.yaml").unlink()
            wait_for("its end", lambda: not second.names("pods", "-l", "app=web"))
        finally:
            other.stop()
