"""Pulls an image from a registry on the host's loopback address. The peer is containerd, through the CRI."""

import gzip
import hashlib
import io
import json
import pathlib
import random
import tarfile

from systems import Json, KubernetesNode  # type: ignore[import-not-found]
from testbed import Rows, Testbed

REGISTRY = "127.0.0.1:5000"
LAYER_MEGABYTES = (80, 40, 20, 8, 2)  # Unpacked
FILE_BYTES, FILE_WEIGHTS = (2_000, 20_000, 200_000, 2_000_000), (700, 250, 45, 5)


def layer_archive(generator: random.Random, megabytes: int) -> bytes:
    """Most files are small, and they compress to less than half, as in a distribution's image."""
    words = [generator.randbytes(generator.randint(3, 12)) for _ in range(1000)]
    text = b" ".join(generator.choices(words, k=max(FILE_BYTES) // 4))
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as files:
        while out.tell() < megabytes * 1_000_000:
            entry = tarfile.TarInfo(f"{megabytes}/{out.tell() >> 19}/{out.tell()}")
            entry.size = generator.choices(FILE_BYTES, FILE_WEIGHTS)[0]
            content = io.BytesIO(text)
            content.seek(generator.randrange(len(text) - entry.size))
            files.addfile(entry, content)
    return out.getvalue()


def write_oci_layout(layout: pathlib.Path) -> None:
    blobs = layout / "blobs/sha256"
    blobs.mkdir(parents=True)

    def store(content: bytes, kind: str) -> Json:
        digest = hashlib.sha256(content).hexdigest()
        (blobs / digest).write_bytes(content)
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": f"sha256:{digest}", "size": len(content)}

    archives = [layer_archive(random.Random(size), size) for size in LAYER_MEGABYTES]
    ids = [f"sha256:{hashlib.sha256(archive).hexdigest()}" for archive in archives]
    config = {"architecture": "amd64", "os": "linux", "config": {}, "rootfs": {"type": "layers", "diff_ids": ids}}
    manifest = {
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": store(json.dumps(config).encode(), "config.v1+json"),
        "layers": [store(gzip.compress(archive, 6, mtime=0), "layer.v1.tar+gzip") for archive in archives],
    }
    index = {"schemaVersion": 2, "manifests": [store(json.dumps(manifest).encode(), "manifest.v1+json")]}
    (layout / "oci-layout").write_text('{"imageLayoutVersion":"1.0.0"}')
    (layout / "index.json").write_text(json.dumps(index))


def serve_image(bed: Testbed) -> str:
    """Returns the image's name. The registry keeps its files between runs."""
    name, layout = f"{REGISTRY}/large:1", bed.files / "layout"
    config = {"version": "0.1", "storage": {"filesystem": {"rootdirectory": f"{bed.files}/registry"}}, "http": {"addr": REGISTRY}}
    file = bed.write("registry.json", json.dumps(config))
    bed.node.host.start("docker-registry", "serve", file, env={"OTEL_TRACES_EXPORTER": "none"}).says("listening on")
    if not layout.exists():
        write_oci_layout(layout)
        bed.node.run("skopeo", "copy", "--insecure-policy", "--dest-tls-verify=false", f"oci:{layout}", f"docker://{name}")
    return name


def pull_rows(bed: Testbed) -> Rows:
    node, image = bed.node, serve_image(bed)
    if isinstance(node, KubernetesNode):  # `troupe image` then sends the same request as the kubelet.
        (node.data / "cluster.json").write_text(json.dumps({"runtime": f"unix://{node.socket}"}))
    node.run("sync", "--file-system", node.data, bed.files)
    with bed.cost("containerd", "troupe") as cost:
        node.run(bed.troupe, "image", "pull", "--data-dir", node.data, image)
    name = f"Pull: {sum(LAYER_MEGABYTES)} MB unpacked"
    yield f"{name}, s", cost.seconds
    yield f"{name}, CPU s", cost.server_cpu + (0 if bed.is_peer else cost.client_cpu)
