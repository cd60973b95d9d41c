"""What a tenant's pods and images cannot do to the host.

These are the guarantees behind docs/reference/security.md, with their main tests:

Tenant
  Cannot: Pass options to a host's programs or kernel through a volume. Autoscale a cluster-scoped object. Keep
    containers after their pod is deleted. Change a pod's AppArmor profile. Make the ingress proxy call itself in a
    loop. Block a node's backups after you cancel them.
  Tests: boundaries, boundaries_network, pod_update, static_pods, volume_backup_faults

Pod
  Cannot: Send VXLAN packets to a node. Take a reserved port of its node or of the running ingress proxy as a
    hostPort. Replace /, /dev or /dev/pts with its own volume. Make the kubelet open a device.
  Tests: boundaries, boundaries_network, nested_volumes

Image
  Cannot: Run as root under runAsNonRoot. Make /dev, /proc or /sys a link.
  Tests: boundaries, security_check

Worker
  Cannot: Read other Secrets, also through a mirror pod. Store a malformed object, or have a malformed message
    decoded. Respond in place of another host, or cut it off by reporting its address or key. Get a certificate for a
    cluster IP, or the address of a pod or another machine's node. Stall the scheduled backups of other nodes. Block
    a setting of the control plane.
  Tests: multi_host_security, node_restriction, serving_address, link_judge, link_call_test, worker_frames,
    wireguard_mesh, settings_rollout, volume_backup_queue_test

Host with some components
  Cannot: Get a certificate that a worker cannot get, unless it has store, apiserver or controller-manager.
  Tests: serving_address, placement

Other user of a host
  Cannot: Read Secrets, tokens or logs. Hold the node's lock. Take the dashboard's key from the process list.
  Tests: privacy, data_dir_lock, dashboard_proxy

Web page
  Cannot: Use its login, even from a forwarded port or a pod's proxy path
  Tests: browser, dashboard_proxy
"""

import io
import pathlib
import tarfile

from diagnosis_oracle import breaks
from generated_containers import ImageArchive, add_entry
from harness import IMAGE, container, expect_equal, expect_in, pod, run_command, wait_for

RUNS = "once"


def layer(**entries):
    """A value is the content of a file, the target of a link if it is a path, or None for a named pipe."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, value in entries.items():
            if isinstance(value, pathlib.Path):
                add_entry(archive, name, type=tarfile.SYMTYPE, linkname=str(value))
            elif value is None:
                add_entry(archive, name, type=tarfile.FIFOTYPE)
            else:
                add_entry(archive, name, value, mode=0o755)
    return out.getvalue()


def waits_with(k, name, text):
    def message():
        expect_in(text, k.json("get", "pod", name)["status"]["containerStatuses"][0]["state"]["waiting"]["message"])
        return True

    wait_for(f"{name} to be rejected", message)


def test_images_and_volumes_cannot_redirect_system_directories_or_become_root(k):
    with k.folder() as folder:
        host = pathlib.Path(folder, "host")
        host.mkdir()
        (host / "ptmx").write_text("marker")
        images = {name: ([layer(**{name: host})], {}) for name in ("dev", "proc", "sys")}
        images["large"] = [layer(**{"etc/passwd": b"4294967296:x:0:0::/:/\n"})], {"User": "4294967296"}
        images["unchanged"] = [layer(a=b"")], {"User": "4294967295"}
        images["link"] = [layer(data=pathlib.Path("/dev"))], {}
        images["pipe"] = [layer(**{"etc/passwd": None})], {}
        images["groups"] = [layer(**{"etc/group": b"#" * (4 << 20) + b"\n1000:x:0:\n"})], {}
        archive = ImageArchive()
        for name, (layers, config) in images.items():
            archive.add(f"localhost/boundary-{name}:1", layers, config)
        pathlib.Path(folder, "images.tar").write_bytes(archive.content())
        k.cluster.load(f"{folder}/images.tar")
        volume = {"volumes": [{"name": "v", "emptyDir": {}}]}
        fields = {
            "large": {"securityContext": {"runAsNonRoot": True}},
            "link": {"spec": volume, "volumeMounts": [{"name": "v", "mountPath": "/data"}]},
        }
        outer = {"name": "v", "mountPath": "/v"}
        linker = container(f"cd /v; ln -s /dev devices; ln -s / root; ln -s {host} dev", "linker", volumeMounts=[outer])
        nested = {"spec": volume | {"initContainers": [linker]}}
        k.apply(
            *(pod(name, image=f"localhost/boundary-{name}:1", **fields.get(name, {})) for name in images),
            pod("volume", image=IMAGE, spec=volume, volumeMounts=[{"name": "v", "mountPath": "/dev/pts"}]),
            *(pod(name, volumeMounts=[outer, outer | {"mountPath": f"/v/{name}"}], **nested) for name in ("devices", "root")),
        )
        for name in ("dev", "proc", "sys"):
            waits_with(k, name, f"/{name} in the image must be a directory")
        waits_with(k, "large", "runAsNonRoot")
        waits_with(k, "unchanged", "not a valid UID")
        waits_with(k, "pipe", "/etc/passwd must be a regular file")
        waits_with(k, "groups", "/etc/group must not be larger than 4 MiB")
        waits_with(k, "link", "can replace /dev")
        waits_with(k, "devices", "can replace /dev")
        waits_with(k, "root", "the volume at /v/root would replace /")
        waits_with(k, "volume", "can replace /dev/pts")
        expect_equal([(each.name, each.read_text()) for each in host.iterdir()], [("ptmx", "marker")])
        k.run("delete", "pods", "--all")
        names = [f"localhost/boundary-{name}:1" for name in images]
        run_command([k.cluster.troupe, "image", "rm", "--data-dir", k.cluster.dir, *names])


@breaks("FailedMount")
def test_the_server_of_an_nfs_volume_is_no_option_of_mount(k):
    volumes = [{"name": "v", "nfs": {"server": "--fstab=/none", "path": "/table"}}]
    k.apply(pod("reader", spec={"volumes": volumes}, volumeMounts=[{"name": "v", "mountPath": "/v"}]))
    wait_for("the event", lambda: "must not start with a dash" in k.run("get", "events"))


@breaks("FailedMount")
def test_the_medium_of_an_empty_dir_is_no_mount_option(k):
    volumes = [{"name": "v", "emptyDir": {"medium": "HugePages-2M,uid=4242,nr_inodes=7i"}}]
    k.apply(pod("pages", spec={"volumes": volumes}, volumeMounts=[{"name": "v", "mountPath": "/v"}]))
    wait_for("the event", lambda: "unknown storage medium" in k.run("get", "events"))


@breaks("CreateContainerConfigError")
def test_the_kubelet_opens_no_device_that_a_pod_has_created(k):
    maker = container("busybox mknod /v/null c 1 3", "maker", volumeMounts=[{"name": "v", "mountPath": "/v"}])
    spec = {"volumes": [{"name": "v", "emptyDir": {}}], "initContainers": [maker]}
    source = {"fileKeyRef": {"volumeName": "v", "path": "null", "key": "K"}}
    k.apply(pod("device", spec=spec, env=[{"name": "K", "valueFrom": source}]))
    waits_with(k, "device", "not a regular file")


@breaks("FailedGetScale")
def test_an_autoscaler_cannot_scale_a_cluster_scoped_object(k):
    group = "boundaries.example.com"
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
        "subresources": {"scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}},
    }
    spec = {"group": group, "scope": "Cluster", "names": {"plural": "pools", "kind": "Pool"}, "versions": [version]}
    kind = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
    k.apply(kind | {"metadata": {"name": f"pools.{group}"}, "spec": spec})
    k.run("wait", "--for=condition=Established", f"crd/pools.{group}")
    pool = {"apiVersion": f"{group}/v1", "kind": "Pool"}
    k.apply(pool | {"metadata": {"name": "shared"}, "spec": {"replicas": 5}})
    spec = {"scaleTargetRef": pool | {"name": "shared"}, "maxReplicas": 1}
    k.apply({"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "a"}, "spec": spec})
    wait_for("a decision", lambda: k.json("get", "hpa", "a")["status"]["conditions"])
    expect_equal(k.json("get", f"pools.{group}", "shared")["spec"]["replicas"], 5)
    k.run("delete", "crd", f"pools.{group}")
