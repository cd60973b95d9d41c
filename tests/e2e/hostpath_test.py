"""The public host-path driver with the provisioner, attacher and resizer that others use, beside a cluster: claims get
volumes, grow, and give them back. TROUPE_CSI_PROGRAMS names the folder with their programs.

It needs hostpathplugin, csi-node-driver-registrar, csi-provisioner, csi-attacher and csi-resizer. For snapshots, add
`csi-snapshotter`, `snapshot-controller` and `snapshot-crds/`.
"""

import contextlib
import json
import os
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from harness import Kubectl, Skipped, container, expect, expect_equal, expect_in, pod, wait_for
from long_tests import long_only

RUNS = "alone"
DRIVER = "hostpath.csi.k8s.io"
BASICS = ("hostpathplugin", "csi-node-driver-registrar", "csi-provisioner")


def given(*names: str) -> pathlib.Path:
    """The folder that has all of these."""
    home = pathlib.Path(os.environ.get("TROUPE_CSI_PROGRAMS", "/nowhere"))
    if lacking := [name for name in names if not (home / name).exists()]:
        raise Skipped(f"TROUPE_CSI_PROGRAMS has no {', '.join(lacking)}")
    return home


@contextlib.contextmanager
def driver(k: Kubectl, *more: str) -> Iterator[pathlib.Path]:
    """Runs the driver and these programs beside it; gives the folder with the driver's volumes."""
    home, attaches = given(*BASICS, *more), "csi-attacher" in more
    node = k.names("nodes")[0]
    with k.folder() as folder, contextlib.ExitStack() as running:
        socket, registry = f"{folder}/csi.sock", os.path.join(k.cluster.dir, "plugins_registry")
        state = pathlib.Path(folder, "state")
        state.mkdir()
        os.makedirs(registry, exist_ok=True)
        control = ["--csi-address=" + socket, "--kubeconfig=" + k.cluster.kubeconfig]
        flags = {
            "hostpathplugin": [f"--drivername={DRIVER}", f"--endpoint=unix://{socket}", f"--nodeid={node}"]
            + [f"--statedir={state}", f"--enable-attach={attaches}", "--capacity=fast=100Mi"]
            + ["--enable-controller-modify-volume=true"],
            "csi-node-driver-registrar": [f"--csi-address={socket}", f"--kubelet-registration-path={socket}"]
            + [f"--plugin-registration-path={registry}"],
            "csi-provisioner": [*control, "--enable-capacity", "--capacity-ownerref-level=-1"],
            "csi-attacher": control,
            "csi-resizer": control,
            "csi-snapshotter": control,
            "snapshot-controller": control[1:],
        }
        about = {"attachRequired": attaches, "podInfoOnMount": True, "fsGroupPolicy": "File", "storageCapacity": True}
        k.apply({"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": {"name": DRIVER}, "spec": about})
        for program in (*BASICS, *more):
            with open(f"{folder}/{program}.log", "w") as log:
                env = {**os.environ, "NAMESPACE": k.namespace, "POD_NAME": "test"}
                process = subprocess.Popen([str(home / program), *flags[program]], stdout=log, stderr=log, env=env)
            running.callback(process.wait, 30)
            running.callback(process.terminate)
            if program == "hostpathplugin":
                wait_for("the driver's socket", lambda: os.path.exists(socket))
        wait_for("its registration", lambda: DRIVER in k.run("get", "csinodes", "-o", "yaml"))
        yield state


def claim(name: str, size: str, mode: str = "Filesystem") -> dict[str, Any]:
    spec = {"accessModes": ["ReadWriteOnce"], "storageClassName": "fast", "volumeMode": mode}
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name},
        "spec": {**spec, "resources": {"requests": {"storage": size}}},
    }


def quality(name: str) -> dict[str, Any]:
    about = {"driverName": DRIVER, "parameters": {"quality": name}}
    return {"apiVersion": "storage.k8s.io/v1", "kind": "VolumeAttributesClass", "metadata": {"name": name}, **about}


def using(name: str, mounts: dict[str, Any]) -> dict[str, Any]:
    source = {"name": "v", "persistentVolumeClaim": {"claimName": name}}
    return pod(name, spec={"volumes": [source]}, containers=[container(**mounts)])


STORAGE_CLASS = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {"name": "fast"},
    "provisioner": DRIVER,
    "volumeBindingMode": "WaitForFirstConsumer",
    "allowVolumeExpansion": True,
    "parameters": {"kind": "fast"},
}
FILES = {"volumeMounts": [{"name": "v", "mountPath": "/v"}]}


@long_only("csi.a_volume_is_provisioned_and_expanded", "csi.a_volume_is_attached_used_and_detached")
def test_claims_get_volumes_and_give_them_back(k: Kubectl) -> None:
    with driver(k, "csi-attacher", "csi-resizer") as state:
        k.apply(STORAGE_CLASS)
        wait_for("its room", lambda: k.names("csistoragecapacities"))
        k.apply(claim("data", "10Mi"), claim("raw", "10Mi", "Block"), claim("large", "1Gi"))
        k.apply(using("data", FILES), using("large", FILES))
        k.apply(using("raw", {"volumeDevices": [{"name": "v", "devicePath": "/dev/xvda"}]}))
        k.ready("data", "raw")
        for script in ("echo kept > /v/f", "grep kept /v/f"):
            k.run("exec", "data", "--", "sh", "-c", script)
            k.run("delete", "pod", "data", "--timeout=60s")
            k.apply(using("data", FILES))
            k.ready("data")
        k.run("exec", "raw", "--", "sh", "-c", "test -b /dev/xvda && echo x | dd of=/dev/xvda")
        k.apply(quality("gold"))
        k.run("patch", "pvc", "data", "-p", json.dumps({"spec": {"volumeAttributesClassName": "gold"}}))
        current = "jsonpath={.status.currentVolumeAttributesClassName}"
        wait_for("its quality", lambda: k.run("get", "pvc", "data", "-o", current) == "gold")
        more = {"spec": {"resources": {"requests": {"storage": "20Mi"}}}}
        k.run("patch", "pvc", "data", "-p", json.dumps(more))
        wait_for("the new size", lambda: k.json("get", "pvc", "data")["status"]["capacity"] == {"storage": "20Mi"})
        wait_for("the event", lambda: "FileSystemResizeSuccessful" in k.run("get", "events"))
        wait_for("the reason", lambda: "did not have enough free storage" in k.run("describe", "pod", "large"))
        expect_equal(len(k.names("volumeattachments")), 2)
        expect_in(DRIVER, k.run("get", "nodes", "-o", "jsonpath={.items[0].status.volumesAttached}"))
        k.run("delete", "pod,pvc", "data", "raw", "large", "--timeout=90s")
        wait_for("the end of all volumes", lambda: not k.names("pv,volumeattachments"))
        expect([p.name for p in state.iterdir()] == ["state.json"], "the driver still has volumes")
        k.run("delete", "storageclass/fast", "volumeattributesclass/gold", f"csidriver/{DRIVER}")


@long_only("csi.a_volume_is_provisioned_and_expanded")
def test_a_claim_is_restored_from_a_snapshot(k: Kubectl) -> None:
    programs = ("csi-snapshotter", "snapshot-controller")
    definitions = str(given(*BASICS, *programs, "snapshot-crds") / "snapshot-crds")
    k.run("apply", "-f", definitions)
    k.run("wait", "--for=condition=Established", "-f", definitions)
    version = {"apiVersion": "snapshot.storage.k8s.io/v1"}
    kept = {**version, "kind": "VolumeSnapshotClass", "metadata": {"name": "kept"}, "driver": DRIVER, "deletionPolicy": "Delete"}
    of_data = {"volumeSnapshotClassName": "kept", "source": {"persistentVolumeClaimName": "data"}}
    copy = claim("copy", "10Mi")
    copy["spec"]["dataSource"] = {"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": "before"}
    with driver(k, *programs) as state:
        k.apply(STORAGE_CLASS, kept, claim("data", "10Mi"), using("data", FILES))
        k.ready("data")
        k.run("exec", "data", "--", "sh", "-c", "echo before > /v/f")
        k.apply({**version, "kind": "VolumeSnapshot", "metadata": {"name": "before"}, "spec": of_data})
        wait_for("the snapshot", lambda: k.json("get", "volumesnapshot", "before")["status"]["readyToUse"])
        other = '{"spec":{"source":{"persistentVolumeClaimName":"other"}}}'
        expect_in("is immutable", k.fails("patch", "volumesnapshot", "before", "--type=merge", "-p", other))
        k.run("exec", "data", "--", "sh", "-c", "echo after > /v/f")
        k.apply(copy, using("copy", FILES))
        k.ready("copy")
        expect_equal(k.run("exec", "copy", "--", "cat", "/v/f"), "before\n")
        k.run("delete", "pod,pvc", "data", "copy", "--timeout=90s")
        k.run("delete", "volumesnapshot", "before", "--timeout=90s")
        wait_for("the end of volumes and snapshots", lambda: not k.names("pv,volumesnapshotcontents"))
        expect([p.name for p in state.iterdir()] == ["state.json"], "the driver still has volumes or snapshots")
        k.run("delete", "storageclass/fast", f"csidriver/{DRIVER}")
    k.run("delete", "-f", definitions)
