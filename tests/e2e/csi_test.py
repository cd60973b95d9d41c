"""Volumes of a driver (CSI): attached, staged and published for a pod, kept while others use them, and given back."""

import base64
import contextlib
import json
import os
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from harness import Kubectl, Skipped, container, expect, expect_equal, expect_in, pod, wait_for

RUNS = "alone"
DRIVER = "folders.test"


@contextlib.contextmanager
def driver(k: Kubectl, **spec: Any) -> Iterator[str]:
    """Runs the driver on the node; gives its folder, where it writes down what it is asked."""
    program = pathlib.Path(k.cluster.troupe).parent / "tests/support/csi/troupe_csi_driver"
    if not program.exists():
        raise Skipped(f"{program} is not built (target troupe_drivers)")
    about = {"attachRequired": False, "podInfoOnMount": False, "fsGroupPolicy": "File", **spec}
    k.apply({"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": {"name": DRIVER}, "spec": about})
    with k.folder() as home:
        command = [str(program), DRIVER, "node-7", home, os.path.join(k.cluster.dir, "plugins_registry"), "5"]
        process = subprocess.Popen(command, stdout=subprocess.PIPE)
        try:
            wait_for("its registration", lambda: DRIVER in k.run("get", "csinodes", "-o", "yaml"))
            yield home
        finally:
            process.terminate()
            process.wait(30)
            # For a registered driver without a CSIDriver, the next test's pod would wait for an attachment.
            wait_for("its removal", lambda: DRIVER not in k.run("get", "csinodes", "-o", "yaml"))
            k.run("delete", "csidriver", DRIVER)


def calls(home: str) -> list[str]:
    with open(os.path.join(home, "calls")) as f:
        return f.read().splitlines()


def storage(k: Kubectl, name: str, **source: Any) -> list[dict[str, Any]]:
    """A volume of the driver with its claim."""
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
    size = {"storage": "1Gi"}
    csi = {"driver": DRIVER, "volumeHandle": f"handle-{name}", **source}
    return [
        {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": name},
            "spec": {**common, "capacity": size, "csi": csi, "claimRef": {"namespace": k.namespace, "name": name}},
        },
        {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": name},
            "spec": {**common, "resources": {"requests": size}, "volumeName": name},
        },
    ]


def using(name: str, claim: str, **spec: Any) -> dict[str, Any]:
    return pod(
        name,
        spec={"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": claim}}], **spec},
        containers=[container(volumeMounts=[{"name": "v", "mountPath": "/v"}])],
    )


def test_a_volume_is_attached_used_and_detached(k: Kubectl) -> None:
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "key"}, "stringData": {"word": "open"}}
    with driver(k, attachRequired=True) as home:
        k.apply(secret, *storage(k, "disk", nodeStageSecretRef={"name": "key", "namespace": k.namespace}))
        k.apply(using("db", "disk", securityContext={"fsGroup": 4321}))
        attachment = wait_for("its attachment", lambda: k.names("volumeattachments"))[0]
        made = k.json("get", "volumeattachment", attachment)
        expect_equal(made["spec"]["source"], {"persistentVolumeName": "disk"})
        # What an attacher says when it is done.
        made["status"] = {"attached": True, "attachmentMetadata": {"device": "x"}}
        path = f"/apis/storage.k8s.io/v1/volumeattachments/{attachment}/status"
        k.run("replace", "--raw", path, "-f", "-", stdin=json.dumps(made))
        k.ready("db")
        k.run("exec", "db", "--", "sh", "-c", "echo kept > /v/f")
        with open(os.path.join(home, "volumes/handle-disk/f")) as f:
            expect_equal(f.read(), "kept\n")
        expect_equal(os.stat(os.path.join(home, "volumes/handle-disk")).st_gid, 4321)
        expect_in("stage handle-disk fs= mode=1 secret.word=open attached.device=x", calls(home))
        node = k.json("get", "nodes")["items"][0]["status"]
        expect_equal(node["volumesInUse"], ["kubernetes.io/csi/folders.test^handle-disk"])
        expect_equal(node["volumesAttached"], [{"name": "kubernetes.io/csi/folders.test^handle-disk", "devicePath": ""}])
        # A node that was killed knows what it has to give back.
        k.cluster.kill()
        k.cluster.start()
        wait_for("the node", lambda: k.run("exec", "db", "--", "cat", "/v/f") == "kept\n")
        wait_for("the driver", lambda: DRIVER in k.run("get", "csinodes", "-o", "yaml"))
        # The driver is asked again, as after a restart of a kubelet.
        wait_for("its volume", lambda: sum(line.startswith("publish handle-disk") for line in calls(home)) > 1)
        k.run("delete", "pod", "db", "--timeout=60s")
        expect_equal(calls(home)[-2:], ["unpublish handle-disk", "unstage handle-disk"])
        wait_for("the end of the attachment", lambda: not k.names("volumeattachments"))
        with open(os.path.join(home, "volumes/handle-disk/f")) as f:
            expect_equal(f.read(), "kept\n")
        k.run("delete", "secret/key", "pvc/disk", "pv/disk", "--timeout=60s")


def test_a_volume_is_provisioned_and_expanded(k: Kubectl) -> None:
    """The test takes the parts of the external provisioner and resizer."""
    volume, claim = storage(k, "growing")
    del claim["spec"]["volumeName"]
    claim["spec"]["dataSource"] = {"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": "before"}
    volume["spec"]["storageClassName"] = claim["spec"]["storageClassName"] = "folders"
    storage_class = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "folders"}}
    storage_class |= {"provisioner": DRIVER, "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": True}

    def annotation(name: str) -> str:
        return k.json("get", "pvc", "growing")["metadata"]["annotations"][f"volume.kubernetes.io/{name}"]

    with driver(k) as home:
        k.apply(storage_class, claim, using("grower", "growing"))
        expect_equal(wait_for("the provisioner", lambda: annotation("storage-provisioner")), DRIVER)
        expect_equal([wait_for("the node", lambda: annotation("selected-node"))], k.names("nodes"))
        expect_equal(k.json("get", "pvc", "growing")["spec"]["dataSourceRef"], claim["spec"]["dataSource"])
        k.apply(volume)
        k.ready("grower")

        size = {"storage": "2Gi"}
        k.run("patch", "pvc", "growing", "-p", json.dumps({"spec": {"resources": {"requests": size}}}))
        k.run("patch", "pv", "growing", "-p", json.dumps({"spec": {"capacity": size}}))
        status = {"allocatedResources": size, "allocatedResourceStatuses": {"storage": "NodeResizePending"}}
        status["conditions"] = [{"type": "FileSystemResizePending", "status": "True"}]
        k.run("patch", "pvc", "growing", "--subresource=status", "-p", json.dumps({"status": status}))
        wait_for("the new size", lambda: k.json("get", "pvc", "growing")["status"]["capacity"] == size)
        expect_in(f"expand handle-growing {2 << 30}", calls(home))
        k.run("delete", "pod/grower", "pvc/growing", "pv/growing", "storageclass/folders", "--timeout=60s")


def test_a_pod_may_have_a_volume_of_its_own(k: Kubectl) -> None:
    with driver(k, podInfoOnMount=True, volumeLifecycleModes=["Ephemeral"]) as home:
        source = {"driver": DRIVER, "volumeAttributes": {"size": "small"}}
        k.apply(
            pod(
                "scratch",
                spec={"volumes": [{"name": "v", "csi": source}]},
                containers=[container(volumeMounts=[{"name": "v", "mountPath": "/v"}])],
            )
        )
        k.ready("scratch")
        k.run("exec", "scratch", "--", "sh", "-c", "echo x > /v/f")
        told = calls(home)[0]
        for part in ("publish csi-", "about.size=small", "pod.name=scratch", "ephemeral=true"):
            expect_in(part, told)
        k.run("delete", "pod", "scratch", "--timeout=60s")
        expect(calls(home)[-1].startswith("unpublish csi-"), calls(home))


def test_a_driver_gets_a_token_of_the_pod(k: Kubectl) -> None:
    requests = [{"audience": "vault", "expirationSeconds": 3600}]
    with driver(k, tokenRequests=requests) as home:
        k.apply(*storage(k, "vaulted"), using("holder", "vaulted"))
        k.ready("holder")
        told = next(line for line in calls(home) if line.startswith("publish handle-vaulted"))
        tokens = json.loads(told.split("serviceAccount.tokens=")[1])
        payload = tokens["vault"]["token"].split(".")[1]
        claims = json.loads(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4)))
        expect_equal((claims["aud"], claims["kubernetes.io"]["pod"]["name"]), (["vault"], "holder"))
        k.run("delete", "pod/holder", "pvc/vaulted", "pv/vaulted", "--timeout=60s")


def test_a_pod_without_its_driver_waits(k: Kubectl) -> None:
    k.apply(*storage(k, "lonely"), using("waits", "lonely"))
    reason = "driver name folders.test not found in the list of registered CSI drivers"
    wait_for("the reason", lambda: reason in k.run("describe", "pod", "waits"))
    with driver(k):
        k.ready("waits")
        k.run("delete", "pod/waits", "pvc/lonely", "pv/lonely", "--timeout=60s")
