"""Assembles stand-ins for the images of the e2e suite, and provides images to the test hosts.

The images are stand-ins with the names that `e2e.test --list-images` prints. They share a root file system with Debian's
busybox, bash and network tools. Some images that only other specs need, such as NFS servers, have no stand-in. To test with
the original images, pass a directory of `*.tar` archives as `--images`.

Specs outside the conformance set need more programs in `images --programs DIR`:
- CSI mock and DRA: hostpathplugin, csi-node-driver-registrar, csi-provisioner, csi-attacher and csi-resizer. `hostpathplugin
  --version` must print a version, or the sidecars reject the driver.
- HPA: resource-consumer and consume-cpu. These specs need idle CPUs, so run them with `--jobs 2` and nothing else.
- One DNS spec and one conntrack spec: coredns and regression-issue-74839.
"""

import argparse
import hashlib
import json
import pathlib
import re
import shutil
import tempfile

from fleet import Fleet
from harness import Failure, wait_for
from hosts.network import host_port
from real_images import LIBRARY, run

from .suite import progress

# The programs that each Debian package contributes. Busybox provides all other commands.
PROGRAMS = {
    "busybox-static": ["busybox"],
    "bash": ["bash"],
    "bind9-dnsutils": ["dig", "nslookup"],
    "conntrack": ["conntrack"],
    "coreutils": ["env", "printenv", "timeout"],  # Debian's busybox lacks printenv, and would start its own applets.
    "curl": ["curl"],
    "iperf": ["iperf"],
    "iproute2": ["ip", "ss"],
    "libc-bin": ["getent"],
    "netcat-openbsd": ["nc.openbsd"],
    "nginx": ["nginx"],
    "stress": ["stress"],
    "util-linux": ["nsenter"],  # The applet would start the shell and tools of busybox instead of those of the host.
    "wget": ["wget"],  # The applet of Debian's busybox crashes with -T.
}
FILES = {
    "etc/passwd": "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n",
    "etc/group": "root:x:0:\nnogroup:x:65534:\n",
    "etc/nsswitch.conf": "hosts: files dns\n",
    "etc/nginx/nginx.conf": "daemon off;\npid /tmp/nginx.pid;\nerror_log stderr;\nevents {}\n"
    "http { access_log off; server { listen 80; listen [::]:80; root /usr/share/nginx/html; } }\n",
    "usr/share/nginx/html/index.html": "<h1>Welcome to nginx!</h1>\n",
}
AGNHOST_FILES = {
    "etc/passwd": FILES["etc/passwd"] + "user-defined-in-image:x:1000:1000::/:/bin/sh\n",
    "etc/group": FILES["etc/group"] + "user-defined-in-image:x:1000:\ngroup-defined-in-image:x:50000:user-defined-in-image\n",
    # The image volume specs recognize the mounted image by the name of its distribution.
    "etc/os-release": 'NAME="Stand-in for Alpine Linux"\n',
}
# Specs compare the error messages of busybox's shell. Other specs pass it variables with dashes in their names, which
# busybox 1.35 drops. The busybox image therefore uses bash only if there are such variables.
BUSYBOX_SHELL = """#!/bin/bash
mapfile -d '' variables </proc/$$/environ
for variable in "${variables[@]}"; do
  [[ $variable =~ ^[A-Za-z_][A-Za-z0-9_]*= ]] || exec -a /bin/sh /bin/bash "$@"
done
exec -a /bin/sh /bin/busybox "$@"
"""
# Each of these programs is the entrypoint of an image with the same name.
CSI_PROGRAMS = ("csi-attacher", "csi-node-driver-registrar", "csi-provisioner", "csi-resizer", "hostpathplugin")
# The optional programs of --programs: the image that contains each, and its path there.
OPTIONAL_PROGRAMS = {
    "consume-cpu": "resource-consumer/consume-cpu/consume-cpu",
    "coredns": "agnhost/coredns",
    "regression-issue-74839": "regression-issue-74839/regression-issue-74839",
    "resource-consumer": "resource-consumer/consumer",
    **{name: f"{name}/{name}" for name in CSI_PROGRAMS},
}
MIRROR_PORT = 5000


def short_name(image: str) -> str:
    return re.split("[:@]", image.rpartition("/")[2])[0]


def write_files(root: pathlib.Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def install(source: pathlib.Path, target: pathlib.Path, mode: int = 0o755) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target)
    target.chmod(mode)


def unpack_debian(work: pathlib.Path, root: pathlib.Path) -> None:
    """Fills the root file system that all images share."""
    plan = run("apt-get", "-s", "install", "--no-install-recommends", "-o", "Dir::State::status=/dev/null", *PROGRAMS)
    libraries = {name for name in re.findall(r"^Inst (\S+)", plan, re.M) if re.fullmatch(LIBRARY + "|bind9-libs", name)}
    packages = libraries | set(PROGRAMS)
    run("env", "-C", work, "apt-get", "download", "-o", "APT::Sandbox::User=root", *packages)
    unpacked = work / "unpacked"
    for package in packages:
        run("dpkg-deb", "--extract", next(work.glob(f"{package}_*.deb")), unpacked)
    for directory in ("bin", "lib", "lib64"):
        (root / "usr" / directory).mkdir(parents=True)
        (root / directory).symlink_to(f"usr/{directory}")
    for pattern in ("lib/*-linux-*", "lib/ld-*", "lib64/ld-*"):
        for found in (*unpacked.glob(pattern), *unpacked.glob(f"usr/{pattern}")):
            run("cp", "-a", found, root / "usr" / found.parent.name)
    programs = root / "usr/bin"
    for name in (name for names in PROGRAMS.values() for name in names):
        install(next(path for path in unpacked.glob(f"**/*bin/{name}") if not path.is_symlink()), programs / name)
    # The shell of Debian's busybox would prefer its applets to the programs above.
    links = dict.fromkeys(run(programs / "busybox", "--list").split(), "busybox") | {"sh": "bash", "nc": "nc.openbsd"}
    for name, target in links.items():
        if not (programs / name).exists():
            (programs / name).symlink_to(target)
    for directory in ("root", "var/lib/nginx", "var/log/nginx", "run", "tmp", "var/tmp"):
        (root / directory).mkdir(parents=True)
    (root / "tmp").chmod(0o1777)
    (root / "var/tmp").chmod(0o1777)
    (root / "var/run").symlink_to("../run")
    write_files(root, FILES)


class Layout:
    """An OCI layout whose images are tagged with their short names until `publish`."""

    def __init__(self, path: pathlib.Path, work: pathlib.Path) -> None:
        self.path, self.work = path, work
        run("umoci", "init", "--layout", path)
        run("umoci", "new", "--image", f"{path}:empty")

    def add(self, name: str, parent: str, entrypoint: list[str], command: list[str], *flags: str) -> None:
        """Adds an image. The directory `work/name`, if it exists, becomes its top layer."""
        image = f"{self.path}:{name}"
        flags += (*(f"--config.entrypoint={word}" for word in entrypoint), *(f"--config.cmd={word}" for word in command))
        run("umoci", "config", "--image", f"{self.path}:{parent}", "--tag", name, f"--config.label=stand-in={name}", *flags)
        if (self.work / name).exists():
            run("tar", "--create", "--owner=0", "--group=0", "-f", self.work / "layer.tar", "-C", self.work / name, ".")
            run("umoci", "raw", "add-layer", "--image", image, self.work / "layer.tar")

    def publish(self, wanted: list[str]) -> list[str]:
        """Gives the images the names that the suite uses. Returns these names."""
        built = run("umoci", "list", "--layout", self.path).split()
        published = [image for image in wanted if short_name(image) in built]
        for image in published:
            # Rollout specs need two versions of an image to have different IDs.
            label = f"--config.label=version={image.rpartition(':')[2]}"
            run("umoci", "config", "--image", f"{self.path}:{short_name(image)}", "--tag", image, label)
        for name in built:
            run("umoci", "remove", "--image", f"{self.path}:{name}")
        run("umoci", "gc", "--layout", self.path)
        return published


def write_private_image(work: pathlib.Path, repository: pathlib.Path) -> None:
    """Writes the image `pause:testing` in the file layout that agnhost's fake registry serves."""

    def store(directory: str, media_type: str, content: bytes) -> dict[str, str | int]:
        digest = hashlib.sha256(content).hexdigest()
        path = repository / directory / "sha256" / digest[:2] / digest / "data"
        path.parent.mkdir(parents=True)
        path.write_bytes(content)
        return {"mediaType": media_type, "digest": f"sha256:{digest}", "size": len(content)}

    oci = "application/vnd.oci.image"
    run("tar", "--create", "-f", work / "private.tar", "-C", work / "base/usr/bin", "busybox")
    layer = store("blobs", f"{oci}.layer.v1.tar", (work / "private.tar").read_bytes())
    config = {
        "os": "linux",
        "architecture": run("dpkg", "--print-architecture").strip(),
        "config": {"Cmd": ["/busybox", "sleep", "2147483647"]},
        "rootfs": {"type": "layers", "diff_ids": [layer["digest"]]},
    }
    stored_config = store("blobs", f"{oci}.config.v1+json", json.dumps(config).encode())
    manifest = {"schemaVersion": 2, "mediaType": f"{oci}.manifest.v1+json", "config": stored_config, "layers": [layer]}
    stored = store("manifests", f"{oci}.manifest.v1+json", json.dumps(manifest).encode())
    write_files(repository, {"manifests/testing": str(stored["digest"])})


def add_images(layout: Layout, options: argparse.Namespace) -> None:
    work, data = layout.work, options.source / "test/images"
    layout.add("base", "empty", [], ["sh"], "--config.env=PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
    write_files(work / "busybox", {"usr/bin/sh": BUSYBOX_SHELL})
    (work / "busybox/usr/bin/sh").chmod(0o755)
    layout.add("busybox", "base", [], ["sh"])
    layout.add("distroless-iptables", "base", [], ["sh"])
    layout.add("glibc-dns-testing", "base", [], ["sh"])
    layout.add("nginx", "base", [], ["nginx"])
    layout.add("nonroot", "base", [], ["sh"], "--config.user=1234")
    layout.add("pause", "base", ["/bin/sh", "-c", "trap 'exit 0' TERM INT; sleep 2147483647 & wait"], [])
    shutil.copytree(data / "agnhost/porter", work / "agnhost", ignore=lambda _, names: [n for n in names if "localhost" not in n])
    install(options.agnhost, work / "agnhost/agnhost")
    (work / "agnhost/agnhost-2").symlink_to("agnhost")
    (work / "agnhost/uploads").mkdir()
    write_files(work / "agnhost", AGNHOST_FILES)
    write_private_image(work, work / "agnhost/var/registry/pause")
    for program, target in OPTIONAL_PROGRAMS.items():
        if options.programs and (options.programs / program).exists():
            install(options.programs / program, work / target)
    layout.add("agnhost", "base", ["/agnhost"], ["pause"])
    for name in ("regression-issue-74839", "resource-consumer", *CSI_PROGRAMS):
        if (work / name).exists():
            layout.add(name, "base", [OPTIONAL_PROGRAMS[name].removeprefix(name)], [])
    for name in ("kitten", "nautilus"):
        for file in (data / name / "html").iterdir():
            install(file, work / name / file.name, 0o644)
        layout.add(name, "agnhost", [], ["test-webserver"])
    install(work / "base/usr/bin/bash", work / "nonewprivs/setuid-bash", 0o4755)
    layout.add("nonewprivs", "base", [], ["/setuid-bash", "-p", "-c", "echo Effective uid: $EUID"])
    if options.etcd:
        install(options.etcd, work / "etcd/usr/local/bin/etcd")
        layout.add("etcd", "base", [], ["etcd"])
    if options.sample_apiserver:
        install(options.sample_apiserver, work / "sample-apiserver/sample-apiserver")
        # The spec grants only the permissions that version 1.29 needs, and this plugin is newer.
        plugin = "MutatingAdmissionPolicy"
        flags = [f"--disable-admission-plugins={plugin}"] if plugin in run(options.sample_apiserver, "--help") else []
        layout.add("sample-apiserver", "base", ["/sample-apiserver", *flags], [])


def assemble(options: argparse.Namespace) -> dict[str, list[str]]:
    """Writes an OCI layout to the new directory `options.images`."""
    if options.images.exists():
        raise Failure(f"{options.images} exists; remove it or pass another --images")
    options.images.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=options.images.parent) as directory:
        work = pathlib.Path(directory)
        wanted = sorted(set(run("env", f"TMPDIR={work}", options.e2e_test, "--list-images").split()))
        progress("Downloading and unpacking Debian packages")
        unpack_debian(work, work / "base")
        progress("Assembling images")
        layout = Layout(work / "layout", work)
        add_images(layout, options)
        published = layout.publish(wanted)
        layout.path.rename(options.images)
    return {"assembled": published, "without_stand_in": [image for image in wanted if image not in published]}


def sources_in(directory: pathlib.Path) -> list[pathlib.Path]:
    sources = [directory] if (directory / "index.json").exists() else sorted(directory.glob("*.tar"))
    if not sources:
        raise Failure(f"{directory} is not an OCI layout and has no *.tar archives; create one with the images command")
    return sources


def load(fleet: Fleet, sources: list[pathlib.Path]) -> list[str]:
    """Loads the images on every host that runs pods, and returns their names."""
    hosts = [host for host in fleet.hosts if host in fleet.processes]
    for process in [host.start(fleet.bench.troupe, "image", "load", "--data-dir", host.data, *sources) for host in hosts]:
        if process.wait(900):
            raise Failure(f"cannot load the images on {process.host.name}: {process.tail()}")
    listed = json.loads(fleet.of(fleet.hosts[0], "image", "ls", "-o", "json"))
    return [name for image in listed for name in image["tags"]]


def serve_mirror(fleet: Fleet, sources: list[pathlib.Path], loaded: list[str]) -> None:
    """Serves the images that specs always pull from a registry on the test network."""
    outside = fleet.hosts.outside
    address, home = host_port(outside.address, MIRROR_PORT), pathlib.Path(outside.folder)
    storage = {"filesystem": {"rootdirectory": str(home / "registry")}}
    config = {"version": "0.1", "storage": storage, "http": {"addr": f":{MIRROR_PORT}"}}
    write_files(home, {"registry.json": json.dumps(config)})
    outside.start("docker-registry", "serve", home / "registry.json")
    wait_for("the start of the registry", lambda: outside.call("curl", "-sfg", "--noproxy", "*", address).returncode == 0)
    for host in fleet.hosts:
        write_files(pathlib.Path(host.data), {"certs.d/_default/hosts.toml": f'[host."http://{address}"]\n'})
    for image in (name for name in loaded if short_name(name) in ("agnhost", "kitten")):
        target = f"docker://127.0.0.1:{MIRROR_PORT}/{image.partition('/')[2]}"
        origins = (
            f"{transport}:{source}:{image}"
            for source in sources
            for transport in (["oci"] if source.is_dir() else ["docker-archive", "oci-archive"])
        )
        copy = ("env", "no_proxy=*", "NO_PROXY=*", "skopeo", "copy", "--insecure-policy", "--dest-tls-verify=false")
        if all(outside.call(*copy, origin, target).returncode for origin in origins):
            raise Failure(f"skopeo cannot copy {image} from --images to the test registry")
