"""A pod to compare, the objects that it needs, and the image of its containers."""

import dataclasses
import io
import pathlib
import tarfile

from generated_containers import GROUP, PASSWD, ImageArchive, add_entry
from harness import expect, run_command

IMAGE = "example.test/busybox:1"
PROBES = ("startupProbe", "readinessProbe", "livenessProbe")
# Each node has its own directory here. No volume refers to another path of the machine.
HOST_PATHS = "/var/lib/host-paths"


@dataclasses.dataclass
class Workload:
    namespace: str
    pod: dict
    # Both copies of the pod share these objects.
    objects: list = dataclasses.field(default_factory=list)
    # These shell commands prepare each node.
    host_setup: list = dataclasses.field(default_factory=list)
    # The test applies these merge patches, as (resource, name, patch), while the pod runs.
    updates: list = dataclasses.field(default_factory=list)
    # The pod has settled when it is ready, when it has finished, or after a warning with this reason.
    expected_warning: str = ""

    @property
    def name(self):
        return f"{self.namespace}/{self.pod['metadata']['name']}"


def api_object(kind, name, **fields):
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields}


def containers_of(spec):
    return [*spec.get("initContainers", []), *spec["containers"]]


def add_variables(container, **variables):
    container["env"] = [*container.get("env", []), *({"name": name, "value": str(value)} for name, value in variables.items())]


def build_image(directory):
    """Writes an archive of an image with busybox and stub.c, and returns its path."""
    stub, path = pathlib.Path(directory, "stub"), pathlib.Path(directory, "busybox.tar")
    done = run_command(["cc", "-static", "-s", "-o", str(stub), str(pathlib.Path(__file__).with_name("stub.c"))])
    expect(done.returncode == 0, done.stderr)
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as files:
        add_entry(files, "bin/busybox", pathlib.Path("/bin/busybox").read_bytes(), mode=0o755)
        add_entry(files, "bin/stub", stub.read_bytes(), mode=0o755)
        add_entry(files, "etc/passwd", PASSWD, mode=0o644)
        add_entry(files, "etc/group", GROUP, mode=0o644)
        add_entry(files, "run", type=tarfile.DIRTYPE, mode=0o755)
        for name, target in {"bin/sh": "busybox", "bin/report": "stub", "var/run": "/run"}.items():
            add_entry(files, name, type=tarfile.SYMTYPE, linkname=target)
    archive = ImageArchive()
    archive.add(IMAGE, [layer.getvalue()], {"Entrypoint": ["/bin/stub"], "Env": ["PATH=/bin"]})
    path.write_bytes(archive.content())
    return str(path)
