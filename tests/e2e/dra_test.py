"""Dynamic resource allocation with a driver of its own. With TROUPE_NIGHTLY=1 also restarts and a driver that dies."""

import contextlib
import json
import os
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from cluster import sample_image
from cluster_test import beside
from harness import IDLE, Kubectl, Skipped, container, expect_equal, expect_in, pod, run_command, wait_for
from long_tests import long_only

RUNS = "once"
DRIVER = "things.example.com"
API = "resource.k8s.io/v1"
CDI = pathlib.Path("/var/run/cdi")
Object = dict[str, Any]


class Driver:
    def __init__(self, process: subprocess.Popen[bytes], home: str) -> None:
        self.process, self.home = process, pathlib.Path(home)

    def calls(self) -> list[str]:
        file = self.home / "calls"
        return file.read_text().splitlines() if file.exists() else []


@contextlib.contextmanager
def driver(k: Kubectl, health_version: str = "") -> Iterator[Driver]:
    program = pathlib.Path(k.cluster.troupe).parent / "tests/support/devices/troupe_dra_driver"
    if not program.exists():
        raise Skipped(f"{program} is not built (target troupe_drivers)")
    registry = pathlib.Path(k.cluster.dir) / "plugins_registry"
    for folder in (registry, CDI):
        folder.mkdir(exist_ok=True)
    with k.folder() as home:
        if health_version:
            pathlib.Path(home, f"health-{health_version}").write_text("ok")
        running = Driver(subprocess.Popen([str(program), DRIVER, str(registry), home, str(CDI)]), home)
        try:
            yield running
        finally:
            running.process.terminate()
            running.process.wait(30)
            for left in CDI.glob(f"{DRIVER}-*.json"):
                left.unlink()


def offer(k: Kubectl) -> None:
    """A class, and a slice with a small and a large device."""
    node = k.names("nodes")[0]
    devices = [{"name": name, "capacity": {"memory": {"value": size}}} for name, size in (("small", "1Gi"), ("large", "8Gi"))]
    pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
    of_driver = [{"cel": {"expression": f'device.driver == "{DRIVER}"'}}]
    k.apply(
        {"apiVersion": API, "kind": "DeviceClass", "metadata": {"name": "things"}, "spec": {"selectors": of_driver}},
        {
            "apiVersion": API,
            "kind": "ResourceSlice",
            "metadata": {"name": "things"},
            "spec": {"driver": DRIVER, "nodeName": node, "pool": pool, "devices": devices},
        },
    )


def wanting(expression: str = "true", **more: Any) -> Object:
    exactly = {"deviceClassName": "things", "selectors": [{"cel": {"expression": expression}}], **more}
    return {"devices": {"requests": [{"name": "thing", "exactly": exactly}]}}


def claim(name: str, spec: Object) -> Object:
    return {"apiVersion": API, "kind": "ResourceClaim", "metadata": {"name": name}, "spec": spec}


def user(name: str, script: str = IDLE, restart: str = "Never", **source: str) -> Object:
    first = container(f"echo x > /dev/claimed && [ -c /dev/claimed ] && echo $CLAIM; {script}")
    first["resources"] = {"claims": [{"name": "thing"}]}
    made: Object = pod(name, containers=[first], spec={"restartPolicy": restart, "resourceClaims": [{"name": "thing", **source}]})
    return made


def why(k: Kubectl, name: str) -> str:
    done = run_command([k.cluster.troupe, "inspect", "why", f"pod/{name}", "-n", k.namespace, "--data-dir", k.cluster.dir])
    return str(done.stdout + done.stderr)


def waits_for(k: Kubectl, name: str, cause: str) -> None:
    def told() -> bool:
        expect_in(cause, why(k, name))
        return True

    wait_for(f"the cause for {name}", told)


def said(k: Kubectl, name: str) -> str:
    return str(wait_for(f"the words of {name}", lambda: k.run("logs", name)).strip())


def test_a_device_goes_from_pod_to_pod(k: Kubectl) -> None:
    offer(k)
    k.apply(user("first", resourceClaimTemplateName="large"))
    waits_for(k, "first", "has not been created from the template large")
    large = wanting(f'device.capacity["{DRIVER}"].memory.isGreaterThan(quantity("4Gi"))')
    k.apply({"apiVersion": API, "kind": "ResourceClaimTemplate", "metadata": {"name": "large"}, "spec": {"spec": large}})
    waits_for(k, "first", f"DRA driver {DRIVER} is not registered")
    with driver(k) as things:
        name = k.json("get", "pod", "first")["status"]["resourceClaimStatuses"][0]["resourceClaimName"]
        expect_equal(said(k, "first"), name)
        results = k.json("get", "resourceclaim", name)["status"]["allocation"]["devices"]["results"]
        expect_equal([r["device"] for r in results], ["large"])

        k.apply(claim("own", large), user("second", "exit 0", resourceClaimName="own"))
        waits_for(k, "second", "a matching device of class things is in use")
        k.run("delete", "pod", "first")
        wait_for("the second one's end", lambda: k.json("get", "pod", "second")["status"]["phase"] == "Succeeded")
        expect_equal(said(k, "second"), "own")
        expect_equal(things.calls(), ["registered", f"prepare {name}", f"unprepare {name}", "prepare own", "unprepare own"])
        wait_for("the free claim", lambda: not k.json("get", "resourceclaim", "own").get("status"))
        k.run("delete", "resourceclaim", "own")
        wait_for("the end of the pod's claim", lambda: not k.names("resourceclaims"))


def test_the_pod_status_shows_device_health(k: Kubectl) -> None:
    def shows(**health: str) -> None:
        def matches() -> bool:
            status = k.json("get", "pod", "watched")["status"]["containerStatuses"][0].get("allocatedResourcesStatus")
            expect_equal(status, [{"name": "claim:thing", "resources": [{"resourceID": f"{DRIVER}/claim={uid}", **health}]}])
            return True

        wait_for(f"the health {health}", matches)

    offer(k)
    k.apply(claim("watched", wanting()))
    uid = k.json("get", "resourceclaim", "watched")["metadata"]["uid"]
    for version in ("v1", "v1alpha1"):
        with driver(k, version) as things:
            wait_for("its registration", things.calls)
            k.apply(user("watched", resourceClaimName="watched"))
            k.ready("watched")
            shows(health="Healthy")
            (things.home / f"health-{version}").write_text("too hot")
            shows(health="Unhealthy", message="too hot")
            (things.home / f"health-{version}").unlink()
            shows(health="Unknown")
            k.run("delete", "pod", "watched")
    k.run("delete", "resourceclaim", "watched")


def test_pods_share_a_claim(k: Kubectl) -> None:
    offer(k)
    with driver(k) as things:
        wait_for("its registration", things.calls)
        k.apply(claim("shared", wanting()), claim("refused", wanting()), user("third", resourceClaimName="refused"))
        k.apply(*(user(name, resourceClaimName="shared") for name in ("one", "two")))
        expect_equal([said(k, "one"), said(k, "two")], ["shared", "shared"])
        waits_for(k, "third", "NodePrepareResources failed for ResourceClaim refused: it does not want to")
        k.run("delete", "pod", "one", "third")
        expect_equal([call for call in things.calls() if call.startswith("un")], ["unprepare refused"])
        k.run("delete", "pod", "two")
        expect_equal(things.calls()[-1], "unprepare shared")
        k.run("delete", "resourceclaims", "--all")


@contextlib.contextmanager
def published(k: Kubectl, *parts: Object) -> Iterator[None]:
    """A pool with one slice for each part, and a class of its devices. Both are named after the namespace."""
    name = k.namespace
    pool = {"name": name, "generation": 1, "resourceSliceCount": len(parts)}
    common = {"driver": f"{name}.io", "nodeName": k.names("nodes")[0], "pool": pool}
    objects = [resource("DeviceClass", name, {"selectors": [{"cel": {"expression": f'device.driver == "{name}.io"'}}]})]
    objects += [resource("ResourceSlice", f"{name}-{i}", common | part) for i, part in enumerate(parts)]
    k.apply(*objects)
    try:
        yield
    finally:
        k.run("delete", "pods,resourceclaims", "--all")
        k.run("delete", f"deviceclass/{name}", *(f"resourceslice/{name}-{i}" for i in range(len(parts))))


def resource(kind: str, name: str, spec: Object) -> Object:
    return {"apiVersion": API, "kind": kind, "metadata": {"name": name}, "spec": spec}


def request(k: Kubectl, name: str, expression: str = "true", **more: Any) -> None:
    k.apply(claim(name, wanting(expression, deviceClassName=k.namespace, **more)), user(name, resourceClaimName=name))


def allocated(k: Kubectl, name: str) -> Object:
    """Waits until the pod is bound, and returns the device of its claim."""
    wait_for(f"the node of {name}", lambda: k.json("get", "pod", name)["spec"].get("nodeName"))
    return dict(k.json("get", "resourceclaim", name)["status"]["allocation"]["devices"]["results"][0])


def test_extended_resources_and_their_quota(k: Kubectl) -> None:
    explicit, implicit = "example.com/dra-thing", "deviceclass.resource.kubernetes.io/things"
    offer(k)
    k.run("patch", "deviceclass", "things", "-p", json.dumps({"spec": {"extendedResourceName": explicit}}))
    k.run("create", "quota", "devices", f"--hard=requests.{explicit}=2")

    def used() -> Any:
        return k.json("get", "quota", "devices")["status"].get("used", {}).get(f"requests.{explicit}")

    wait_for("the quota's status", used)
    with driver(k) as things:
        wait_for("its registration", things.calls)
        script = f"echo claim=$CLAIM; {IDLE}"
        for name, wanted in (("implicit", implicit), ("explicit", explicit)):
            k.apply(pod(name, containers=[container(script, resources={"limits": {wanted: "1"}}), container(script, "plain")]))
        k.ready("implicit", "explicit")
        for name in ("implicit", "explicit"):
            status = k.json("get", "pod", name)["status"]["extendedResourceClaimStatus"]
            expect_equal(said(k, name), f"claim={status['resourceClaimName']}")
        expect_equal(wait_for("the log", lambda: k.run("logs", "explicit", "-c", "plain")).strip(), "claim=")
        wait_for("the quota to count each device once", lambda: used() == "2")
        expect_in("exceeded quota", k.fails("create", "-f", "-", stdin=claim("third", wanting())))
        k.run("delete", "pods", "--all")
        wait_for("the release of the quota", lambda: used() == "0" and not k.names("resourceclaims"))
        expect_equal(sum(call.startswith("unprepare") for call in things.calls()), 2)
    k.run("delete", "quota", "devices")


def test_partitions_and_shares(k: Kubectl) -> None:
    def partition(name: str, cores: list[int], **more: Any) -> Object:
        counters = [{"counterSet": "gpu", "counters": {"cores": {"value": str(len(cores))}}}]
        return {"name": name, "attributes": {"cores": {"ints": cores}}, "consumesCounters": counters, **more}

    policy = {"default": "200m", "validRange": {"min": "200m", "step": "200m"}}
    half = partition("half", [0], allowMultipleAllocations=True, capacity={"time": {"value": "1", "requestPolicy": policy}})
    shared = {"sharedCounters": [{"name": "gpu", "counters": {"cores": {"value": "2"}}}]}
    with published(k, shared, {"devices": [partition("whole", [0, 1]), half]}):
        for name in ("one", "two"):
            request(k, name, capacity={"requests": {"time": "300m"}})
            expect_equal(allocated(k, name)["consumedCapacity"], {"time": "400m"})
        request(k, "three", capacity={"requests": {"time": "300m"}})
        waits_for(k, "three", "has too little capacity left")
        request(k, "whole", f'device.attributes["{k.namespace}.io"].cores.includes(1)')
        waits_for(k, "whole", "needs shared counters that are not available")
        k.run("delete", "pod", "three", "one", "two")
        expect_equal(allocated(k, "whole")["device"], "whole")


def test_device_taints_evict_pods(k: Kubectl) -> None:
    name = k.namespace

    def rule(effect: str, **selector: Any) -> Object:
        spec = {"deviceSelector": {"pool": name, **selector}, "taint": {"key": "repair", "effect": effect}}
        return resource("DeviceTaintRule", name, spec)

    def reports(text: str) -> None:
        wait_for(text, lambda: text in json.dumps(k.json("get", "devicetaintrule", name).get("status")))

    expect_in("spec.deviceSelector.pool: Forbidden", k.fails("create", "-f", "-", stdin=rule("None", all=True)))
    with published(k, {"devices": [{"name": "a"}, {"name": "b"}]}):
        request(k, "tolerant", tolerations=[{"key": "repair", "operator": "Exists"}])
        expect_equal(allocated(k, "tolerant")["device"], "a")
        request(k, "evicted")
        allocated(k, "evicted")
        k.apply(rule("None"))
        reports("2 published devices selected.")
        k.apply(rule("NoExecute"))
        reports("Completed")
        wait_for("the eviction", lambda: k.names("pods") == ["tolerant"])
        request(k, "later")
        waits_for(k, "later", "has a taint that is not tolerated: repair")
        expect_in("kubectl get devicetaintrules", why(k, "later"))
        k.run("delete", "devicetaintrule", name)
        expect_equal(allocated(k, "later")["device"], "b")
        taint = [{"op": "add", "path": "/spec/devices/0/taints", "value": [{"key": "hot", "effect": "NoExecute"}]}]
        k.run("patch", "resourceslice", f"{name}-0", "--type=json", "-p", json.dumps(taint))
        wait_for("the eviction by the driver's taint", lambda: k.names("pods") == ["later"])


def test_binding_conditions(k: Kubectl) -> None:
    def report(condition: str) -> None:
        wait_for("the allocation", lambda: k.json("get", "resourceclaim", "remote")["status"]["allocation"])
        waits_for(k, "remote", "has not reported Attached")
        expect_equal(k.json("get", "pod", "remote")["spec"].get("nodeName"), None)
        conditions = [{"type": condition, "status": "True", "reason": "Test", "lastTransitionTime": "2026-01-01T00:00:00Z"}]
        status = {"devices": [{"driver": f"{k.namespace}.io", "pool": k.namespace, "device": "a", "conditions": conditions}]}
        k.run("patch", "resourceclaim", "remote", "--subresource=status", "--type=merge", "-p", json.dumps({"status": status}))

    with published(k, {"devices": [{"name": "a", "bindingConditions": ["Attached"], "bindingFailureConditions": ["Failed"]}]}):
        request(k, "remote")
        report("Failed")
        wait_for("the deallocation", lambda: "devices" not in k.json("get", "resourceclaim", "remote").get("status", {}))
        report("Attached")
        expect_equal(allocated(k, "remote")["device"], "a")


def test_what_is_refused(k: Kubectl) -> None:
    expect_in("compilation failed", k.fails("create", "-f", "-", stdin=claim("bad", wanting("device.colour == 1"))))
    expect_in("admin-access: true", k.fails("create", "-f", "-", stdin=claim("bad", wanting(adminAccess=True))))


@long_only("dra.a_device_goes_from_pod_to_pod")
def test_restarts_and_a_driver_that_dies(k: Kubectl) -> None:
    with k.folder() as folder:
        os.chmod(folder, 0o755)
        other, own = beside(k, folder, "dra")
        try:
            other.load(sample_image(os.path.dirname(k.cluster.dir)))
            offer(own)
            with driver(own) as things:
                own.apply(claim("kept", wanting()), user("lasting", restart="Always", resourceClaimName="kept"))
                expect_equal(said(own, "lasting"), "kept")
                other.kill()
                other.start()
                wait_for("the container's end", lambda: own.run("exec", "lasting", "--", "kill", "1") == "")
                wait_for(
                    "its next run", lambda: own.json("get", "pod", "lasting")["status"]["containerStatuses"][0]["restartCount"]
                )
                expect_equal(said(own, "lasting"), "kept")
                own.run("delete", "pod", "lasting")
                expect_equal([call for call in things.calls() if call != "registered"], ["prepare kept", "unprepare kept"])
                things.process.kill()
                wait_for("the end of its slices", lambda: not own.names("resourceslices"))
        finally:
            other.stop()
