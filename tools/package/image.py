"""Builds the container image as an OCI archive. It also has the index that `docker load` reads.

umoci and skopeo cannot write it, because they drop the health check, which the OCI specification only reserves.
"""

import json
import time
from pathlib import Path

import contents
from archive import Packer, link_tree, sha256, symlink
from bundle import DOCUMENTS, SAMPLE_IMAGE, Bundle, copy, write
from sysroot import output_of

HOME = "usr/local/lib/troupe"
# Podman ignores the health check of an image that has OCI's own media types. An OCI layout may also have Docker's.
MANIFEST_TYPE = "application/vnd.docker.distribution.manifest.v2+json"
CONFIG_TYPE = "application/vnd.docker.container.image.v1+json"
LAYER_TYPE = "application/vnd.docker.image.rootfs.diff.tar.gzip"
SECOND = 10**9


def configuration(version: str) -> dict[str, object]:
    return {
        "Entrypoint": ["troupe"],
        "Cmd": ["service"],
        "Env": ["PATH=/usr/local/bin:/bin", "KUBECONFIG=/var/lib/troupe/kubeconfig"],
        "ExposedPorts": {"80/tcp": {}, "443/tcp": {}, "6443/tcp": {}},
        "Volumes": {"/var/lib/troupe": {}},
        "StopSignal": "SIGTERM",
        "Healthcheck": {
            "Test": ["CMD", "troupe", "status", "--ready"],
            "Interval": 30 * SECOND,
            "StartInterval": SECOND,
            "Timeout": 15 * SECOND,
            "StartPeriod": 60 * SECOND,
            "Retries": 3,
        },
        "Labels": {
            "org.opencontainers.image.title": "Troupe",
            "org.opencontainers.image.version": version,
            "org.opencontainers.image.licenses": "Apache-2.0",
        },
    }


def create_root(bundle: Bundle, root: Path) -> None:
    link_tree(bundle.path, root / HOME)
    for name in ("troupe", "kubectl"):
        symlink(root / "usr/local/bin" / name, f"/{HOME}/bin/troupe")
    copy(bundle.root.program("busybox"), root / "bin/busybox")
    # A node would prefer the applets to the bundle's own mount and modprobe.
    for applet in set(output_of("busybox", "--list").split()) - {"busybox"}:
        is_bundled = applet in contents.FALLBACKS and applet != "sh"
        symlink(root / "bin" / applet, f"/{HOME}/fallback/{applet}" if is_bundled else "busybox")
    for directory in ("dev", "lib/modules", "proc", "root", "run", "sys", "tmp", "var/log"):
        (root / directory).mkdir(parents=True)
    (root / "tmp").chmod(0o1777)
    symlink(root / "var/run", "../run")
    symlink(root / "examples", f"{HOME}/{DOCUMENTS}/examples")
    write(root / "etc/passwd", "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n")
    write(root / "etc/group", "root:x:0:\nnobody:x:65534:\n")
    write(root / "etc/os-release", f'ID=troupe\nNAME=Troupe\nPRETTY_NAME="Troupe {bundle.version} image"\n')
    # A new volume gets these files, and the node loads the images in this directory.
    copy(bundle.path / SAMPLE_IMAGE, root / "var/lib/troupe/import/sample-image.tar")


def store_blob(layout: Path, file: Path, media_type: str) -> tuple[str, dict[str, object]]:
    """Moves the file into the layout. Returns its path there, and its descriptor."""
    digest, size = sha256(file), file.stat().st_size
    file.rename(layout / "blobs/sha256" / digest)
    return f"blobs/sha256/{digest}", {"mediaType": media_type, "digest": f"sha256:{digest}", "size": size}


def store_document(layout: Path, document: dict[str, object], media_type: str) -> tuple[str, dict[str, object]]:
    write(layout / "document", json.dumps(document))
    return store_blob(layout, layout / "document", media_type)


def build(bundle: Bundle, work: Path, target: Path, packer: Packer) -> None:
    root, layout, layer = work / "root", work / "layout", work / "layer.tar"
    create_root(bundle, root)
    (layout / "blobs/sha256").mkdir(parents=True)
    packer.pack(root, sorted(entry.name for entry in root.iterdir()), layer)
    platform = {"architecture": bundle.architecture.name, "os": "linux"}
    created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(packer.timestamp))
    image: dict[str, object] = {
        **platform,
        "created": created,
        "config": configuration(bundle.version),
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{sha256(layer)}"]},
        "history": [{"created": created, "created_by": "tools/release"}],
    }
    output_of("gzip", f"-{packer.gzip_level}", "--no-name", layer)
    layer_path, layer_descriptor = store_blob(layout, work / "layer.tar.gz", LAYER_TYPE)
    config_path, config = store_document(layout, image, CONFIG_TYPE)
    manifest = {"schemaVersion": 2, "mediaType": MANIFEST_TYPE, "config": config, "layers": [layer_descriptor]}
    # With this prefix, Docker and Podman use the same name, and never look for it in a public registry.
    name = f"localhost/troupe:{bundle.version}"
    annotations = {"io.containerd.image.name": name, "org.opencontainers.image.ref.name": name}
    descriptor = store_document(layout, manifest, MANIFEST_TYPE)[1] | {"platform": platform, "annotations": annotations}
    write(layout / "index.json", json.dumps({"schemaVersion": 2, "manifests": [descriptor]}))
    write(layout / "oci-layout", json.dumps({"imageLayoutVersion": "1.0.0"}))
    write(layout / "manifest.json", json.dumps([{"Config": config_path, "RepoTags": [name], "Layers": [layer_path]}]))
    packer.pack(layout, ["oci-layout", "index.json", "manifest.json", "blobs"], target)
