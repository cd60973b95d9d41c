"""Generated images and pods look the same on the embedded runtime and on containerd.

TROUPE_SEEDS=n sets the number of seeds (4; 500 with TROUPE_NIGHTLY=1). TROUPE_SEED=n replays one.
"""

import hashlib
import os
import pathlib
import random
import stat
import subprocess
import uuid

from cri_test import in_containerd
from generated_containers import ImageArchive, image_config, layers_of, pod_spec
from harness import expect, run_command, wait_for

RUNS = "clusters"

COUNT = int(os.environ.get("TROUPE_SEEDS", 500 if os.environ.get("TROUPE_NIGHTLY") == "1" else 4))
SEEDS = [int(os.environ["TROUPE_SEED"])] if "TROUPE_SEED" in os.environ else list(range(1, COUNT + 1))
BATCH = 10
MARKER = "DIFFERENTIAL_POD"
STATUS = ("Umask", "Uid", "Gid", "Groups", "Cap", "NoNewPrivs", "Seccomp")
# Known difference: with cgroup v1 the embedded runtime does not set memory.memsw.limit_in_bytes.
CGROUP_FILES = """memory.limit_in_bytes cpu.shares cpu.cfs_quota_us cpu.cfs_period_us
    devices.list pids.max memory.max cpu.max cpu.weight""".split()
# These contain addresses and the name of the node.
CLUSTER_FILES = (b"/etc/hosts", b"/etc/resolv.conf")
# Both sides must use the same OCI runtime. The embedded runtime would prefer crun, which mounts /proc paths with other flags.
RUNTIME_CLASS = {"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": "differential"}, "handler": "runc"}


def waiting_program(folder):
    """A static program that ignores its arguments and exits on SIGTERM."""
    source = "#include <signal.h>\n#include <unistd.h>\nint main() { signal(SIGTERM, _exit); for (;;) pause(); }"
    out = pathlib.Path(folder, "wait")
    done = run_command(["cc", "-static", "-s", "-o", str(out), "-xc", "-"], stdin=source)
    expect(done.returncode == 0, done.stderr)
    return out.read_bytes()


def digest(content):
    return hashlib.sha256(content).hexdigest()[:12]


def file_tree(root, describe=digest, unread=CLUSTER_FILES):
    out, pending = {}, [b"/"]
    while pending:
        path = pending.pop()
        full = root + path
        if not os.path.lexists(full):  # An overlay lists the whiteouts of a directory that only one layer has.
            continue
        s = os.lstat(full)
        facts = [stat.filemode(s.st_mode), s.st_uid, s.st_gid, s.st_rdev]
        names = sorted(set(os.listxattr(full, follow_symlinks=False)) - {"security.selinux"})
        facts += [(name, os.getxattr(full, name, follow_symlinks=False)) for name in names]
        if stat.S_ISLNK(s.st_mode):
            facts.append(os.readlink(full))
        elif stat.S_ISREG(s.st_mode) and path not in unread:
            with open(full, "rb") as file:
                facts += [s.st_nlink, describe(file.read())]
            if s.st_mtime < 10**9:  # Later times are those of the run, not of the image.
                facts.append(s.st_mtime)
        elif stat.S_ISDIR(s.st_mode) and path not in (b"/proc", b"/sys", b"/dev/shm", b"/dev/mqueue"):
            pending += [os.path.join(path, name) for name in os.listdir(full)]
        out[f"file {path!r}"] = facts
    return out


def mounts(process):
    out = {}
    for line in (process / "mountinfo").read_text().splitlines():
        before, after = (part.split() for part in line.split(" - "))
        propagation = sorted(tag.split(":")[0] for tag in before[6:])
        size = [option for option in after[-1].split(",") if option.startswith("size=")]
        # Known difference: containerd clears nosuid and nodev when it mounts a memory volume read-only.
        facts = [after[0], before[5].replace("ro,nosuid,nodev,noatime", "ro,noatime"), *propagation, *size]
        if before[4] in ("/etc/hostname", "/etc/resolv.conf"):  # Each runtime keeps these on a file system of its choice.
            facts = [before[5][:2], *propagation]
        out.setdefault(f"mount {before[4]}", []).append(facts)
    return out


def cgroup_limits(process, relative="."):
    out = {}
    for line in (process / "cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        for name in CGROUP_FILES:
            file = pathlib.Path(f"/sys/fs/cgroup/{controllers}{path}/{relative}/{name}")
            if file.exists():
                out[f"cgroup {name}"] = sorted(file.read_text().splitlines())
    return out


def process_facts(process, host="self"):
    """Describes a process, except for its files. `host` is the ID of a process in the node's namespaces."""
    variables = (process / "environ").read_bytes().split(b"\0")
    out = {
        "command line": (process / "cmdline").read_bytes().split(b"\0"),
        "environment": [v for v in variables if not v.startswith((b"KUBERNETES_", MARKER.encode()))],
        "working directory": os.readlink(process / "cwd"),
        "oom_score_adj": (process / "oom_score_adj").read_text(),
    }
    for name, _, value in (line.partition(":") for line in (process / "status").read_text().splitlines()):
        if name.startswith(STATUS):
            out[name] = sorted(set(value.split())) if name == "Groups" else value.split()
        elif name == "NSpid":
            out["is process 1"] = value.split()[-1] == "1"
    for line in (process / "limits").read_text().splitlines():
        # Containers inherit the limit of open files, and each daemon raises its own.
        out[f"limit {line[:25].strip()}"] = line[25:].split()[1 if "open files" in line else 0 :]
    for name in ("cgroup", "ipc", "mnt", "net", "pid", "user", "uts"):
        out[f"host's {name} namespace"] = os.readlink(process / "ns" / name) == os.readlink(f"/proc/{host}/ns/{name}")
    return out | mounts(process) | cgroup_limits(process)


def observe(process):
    """All that is compared, as seen from the host."""
    return process_facts(process) | file_tree(os.fsencode(process / "root"))


def process_with(variable):
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if variable.encode() in (process / "environ").read_bytes().split(b"\0"):
                return process
        except OSError:  # The process has exited, or is a kernel thread.
            continue
    return None


def start(k, archive, specs):
    """Loads the images from a pipe and creates the pods. Returns the variable that identifies each pod's process."""
    command = [k.cluster.troupe, "image", "load", "--data-dir", k.cluster.dir, "-"]
    loaded = subprocess.run(command, input=archive, capture_output=True, timeout=600)
    expect(loaded.returncode == 0, f"{k.cluster.runtime} did not load {list(specs)}: {loaded.stderr!r}")
    markers, pods = {}, []
    for name, spec in specs.items():
        value = uuid.uuid4().hex
        markers[name] = f"{MARKER}={value}"
        container = {**spec["containers"][0]}
        container["env"] = [*container["env"], {"name": MARKER, "value": value}]
        metadata = {"name": name, "labels": {"test": "differential"}}
        pods.append({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {**spec, "containers": [container]}})
    k.run("create", "-f", "-", stdin=pods)
    return markers


def observe_pods(k, markers):
    def states():
        pods = k.json("get", "pods", "-l", "test=differential")["items"]
        found = {p["metadata"]["name"]: p["status"]["containerStatuses"][0]["state"] for p in pods}
        return all(s.get("waiting", {}).get("reason") != "ContainerCreating" for s in found.values()) and found

    out = {}
    for name, state in wait_for("the start of the pods", states, 300).items():
        if "running" not in state:
            out[name] = {f"failure on {k.cluster.name}": state}
            continue
        out[name] = observe(wait_for(f"the process of {name}", lambda name=name: process_with(markers[name])))
    return out


def differing_keys(ours, theirs):
    keys = sorted({*ours, *theirs})
    failures = [key for key in keys if key.startswith("failure")]
    return failures or [key for key in keys if ours.get(key) != theirs.get(key)]


def compare_batch(embedded, reference, seeds, program):
    archive, specs, user_from_image = ImageArchive(), {}, []
    for seed in seeds:
        source, image = random.Random(seed), f"example.test/differential:{seed}"
        config = image_config(source)
        specs[f"seed-{seed}"] = pod_spec(source, image, config) | {"runtimeClassName": "differential"}
        security = specs[f"seed-{seed}"]["containers"][0]["securityContext"]
        if config["User"].partition(":")[0] not in ("", "root", "0") and not {"runAsUser", "runAsGroup"} & {*security}:
            user_from_image.append(f"seed-{seed}")
        archive.add(image, layers_of(source, program), config)
    started = [(k, start(k, archive.content(), specs)) for k in (embedded, reference)]
    ours, theirs = [observe_pods(k, markers) for k, markers in started]
    # Known difference: containerd 1.6 gives a user that only the image names the supplementary groups of root.
    for name in user_from_image:
        ours[name].pop("Groups", None)
        theirs[name].pop("Groups", None)
    for k in (embedded, reference):
        k.run("delete", "pods", "-l", "test=differential")
    images = [spec["containers"][0]["image"] for spec in specs.values()]
    run_command([embedded.cluster.troupe, "image", "rm", "--data-dir", embedded.cluster.dir, *images])
    return [
        f"{name}: {key}: embedded {ours[name].get(key)}, containerd {theirs[name].get(key)}"
        for name in specs
        for key in differing_keys(ours[name], theirs[name])
    ]


def test_containers_match_containerd(k):
    def compare(reference, _):
        for client in (k, reference):
            client.apply(RUNTIME_CLASS)
        with k.folder() as folder:
            program = waiting_program(folder)
        differences = []
        for at in range(0, len(SEEDS), BATCH):
            differences += compare_batch(k, reference, SEEDS[at : at + BATCH], program)
        expect(not differences, "\n".join([f"{len(differences)} differences; replay with TROUPE_SEED", *differences[:200]]))

    in_containerd(k, compare)
