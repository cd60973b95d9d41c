"""Dynamic resource allocation with a driver of its own. With TROUPE_NIGHTLY=1 also restarts and a driver that dies."""

import contextlib
import os
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from cluster import sample_image
from cluster_test import beside
from harness import IDLE, Kubectl, Skipped, container, expect_equal, expect_in, pod, run_command, wait_for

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
def driver(k: Kubectl) -> Iterator[Driver]:
    program = pathlib.Path(k.cluster.troupe).parent / "tests/support/devices/troupe_dra_driver"
    if not program.exists():
        raise Skipped(f"{program} is not built (target troupe_drivers)")
    registry = pathlib.Path(k.cluster.dir) / "plugins_registry"
    for folder in (registry, CDI):
        folder.mkdir(exist_ok=True)
    with k.folder() as home:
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

    wait_for(f"the cause for {name}", told, 30)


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


def test_what_is_refused(k: Kubectl) -> None:
    expect_in("compilation failed", k.fails("create", "-f", "-", stdin=claim("bad", wanting("device.colour == 1"))))
    expect_in("admin-access: true", k.fails("create", "-f", "-", stdin=claim("bad", wanting(adminAccess=True))))


def test_restarts_and_a_driver_that_dies(k: Kubectl) -> None:
    if os.environ.get("TROUPE_NIGHTLY") != "1":
        raise Skipped("nightly only: the slices of a driver stay for half a minute")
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
