"""Manifests that users copy from the guides for k3s and for Docker Compose images."""

import pathlib

from boundaries_test import layer
from generated_containers import ImageArchive
from harness import expect_equal, pod

RUNS = "once"


def test_a_secret_can_be_mounted_above_the_token_through_the_link_var_run(k):
    busybox = {f"bin/{name}": pathlib.Path("/bin/busybox").read_bytes() for name in ("sh", "cat", "sleep")}
    archive = ImageArchive()
    archive.add("localhost/linked-run:1", [layer(**busybox, **{"run/a": b"", "var/run": pathlib.Path("/run")})], {})
    with k.folder() as folder:
        pathlib.Path(folder, "image.tar").write_bytes(archive.content())
        k.cluster.load(f"{folder}/image.tar")
    k.run("create", "secret", "generic", "s", "--from-literal=password=swordfish")
    spec = {"volumes": [{"name": "v", "secret": {"secretName": "s"}}], "automountServiceAccountToken": True}
    k.apply(pod("app", image="localhost/linked-run:1", spec=spec, volumeMounts=[{"name": "v", "mountPath": "/run/secrets"}]))
    k.ready("app", seconds=60)
    files = ("/run/secrets/password", "/var/run/secrets/kubernetes.io/serviceaccount/namespace")
    expect_equal(k.run("exec", "app", "--", "/bin/cat", *files), f"swordfish{k.namespace}")


def test_a_copy_of_the_local_path_class_gives_a_writable_volume(k):
    kind = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": k.namespace}}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}}
    request = {"storageClassName": k.namespace, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    spec = {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}], "securityContext": {"runAsUser": 1000}}
    k.apply(
        kind | {"provisioner": "rancher.io/local-path", "volumeBindingMode": "WaitForFirstConsumer"},
        claim | {"spec": request},
        pod("writer", spec=spec, volumeMounts=[{"name": "v", "mountPath": "/v"}]),
    )
    try:
        k.ready("writer", seconds=60)
        k.run("exec", "writer", "--", "touch", "/v/file")
    finally:
        k.run("delete", "storageclass", k.namespace)
