"""Generated images and pods look the same on the embedded runtime, under crun and runc, and on containerd.

TROUPE_SEEDS=n sets the number of seeds (4; 500 with TROUPE_NIGHTLY=1). TROUPE_SEED=n replays one.
"""

import hashlib
import itertools
import os
import pathlib
import random
import re
import stat
import subprocess
import uuid

from cri_test import in_containerd
from generated_containers import ImageArchive, image_config, layers_of, pod_spec
from harness import expect, run_command, wait_for
from oci_runtimes import require_crun, runtime_class

RUNS = "clusters"

COUNT = int(os.environ.get("TROUPE_SEEDS", 500 if os.environ.get("TROUPE_NIGHTLY") == "1" else 4))
SEEDS = [int(os.environ["TROUPE_SEED"])] if "TROUPE_SEED" in os.environ else list(range(1, COUNT + 1))
BATCH = 10
HANDLERS = "crun", "runc"
MARKER = "DIFFERENTIAL_POD"
STATUS = ("Umask", "Uid", "Gid", "Groups", "Cap", "NoNewPrivs", "Seccomp")
# Known difference: with cgroup v1 the embedded runtime does not set memory.memsw.limit_in_bytes.
CGROUP_FILES = """memory.limit_in_bytes cpu.shares cpu.cfs_quota_us cpu.cfs_period_us
    devices.list pids.max memory.max cpu.max cpu.weight""".split()
# These contain addresses and the name of the node.
CLUSTER_FILES = (b"/etc/hosts", b"/etc/resolv.conf")
KERNEL_PATHS = re.compile(r"mount /(proc/.+|sys/firmware|sys/devices/.+)")


def waiting_program(folder):
    """A static program that ignores its arguments and exits on SIGTERM."""
    source = "#include <signal.h>\n#include <unistd.h>\nint main() { signal(SIGTERM, _exit); for (;;) pause(); }"
    out = pathlib.Path(folder, "wait")
    done = run_command(["cc", "-static", "-s", "-o", str(out), "-xc", "-"], stdin=source)
    expect(done.returncode == 0, done.stderr)
    return out.read_bytes()


def digest(content):
    return hashlib.sha256(content).hexdigest()[:12]


def file_tree(root, describe=digest, unread=CLUSTER_FILES, top=b"/"):
    out, pending = {}, [top]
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
        facts = [after[0], before[5], *propagation, *size]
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


def observe(process, host="self", top=b"/"):
    """All that is compared, as seen from the host. Of the files, that is those below `top`."""
    cgroups = {"all users can write /sys/fs/cgroup": bool((process / "root/sys/fs/cgroup").stat().st_mode & stat.S_IWOTH)}
    return process_facts(process, host) | file_tree(os.fsencode(process / "root"), top=top) | cgroups


def without_crun_differences(facts):
    """Removes the details in which crun differs from runc, and which no configuration changes."""
    out = dict(facts)
    out.pop("file b'/dev/core'", None)  # crun links to /proc/kcore even if the kernel lacks that file.
    for key, value in facts.items():
        if key == "file b'/dev/null'":  # crun gives it to the container's user.
            out[key] = [value[0], *value[3:]]
        elif key.startswith("file") and value[0] == "drwxr-xr-t":  # crun gives the parents of mount points this mode.
            out[key] = ["drwxr-xr-x", *value[1:]]
        elif key == "mount /":  # Under crun, it does not receive the host's mounts in the runtime's directory.
            out[key] = [[fact for fact in mount if fact != "master"] for mount in value]
        elif key == "mount /dev/console":  # These flags have no effect on a terminal.
            out[key] = [[kind, flags.replace("nosuid,noexec,", ""), *others] for kind, flags, *others in value]
        elif key == "mount /sys/fs/cgroup":  # With cgroup v1, crun limits the size of this tmpfs.
            out[key] = [[fact for fact in mount if fact != "size=1024k"] for mount in value]
        elif KERNEL_PATHS.fullmatch(key):  # crun masks paths with other mounts, and sets only "ro" on read-only paths.
            out[key] = [[kind, flags[:2]] if kind in ("proc", "sysfs") else "masked" for kind, flags, *_ in value]
    return out


def with_restricted_memory_volumes(facts, spec):
    """containerd clears nosuid and nodev when it mounts a memory volume read-only. The embedded runtime must keep them."""
    for mount in spec["containers"][0]["volumeMounts"]:
        key = f"mount {mount['mountPath'].rstrip('/')}"
        if mount["name"] == "memory" and mount.get("readOnly") and key in facts:
            [(kind, flags, *others)] = facts[key]
            facts = facts | {key: [[kind, flags.replace("ro,", "ro,nosuid,nodev,"), *others]]}
    return facts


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
        spec = specs[f"seed-{seed}"] = pod_spec(source, image, config)
        spec.setdefault("hostname", f"seed-{seed}")  # The names of the pods differ.
        security = spec["containers"][0]["securityContext"]
        if config["User"].partition(":")[0] not in ("", "root", "0") and not {"runAsUser", "runAsGroup"} & {*security}:
            user_from_image.append(f"seed-{seed}")
        archive.add(image, layers_of(source, program), config)
    under_each = {
        f"{name}-{handler}": spec | {"runtimeClassName": handler} for name, spec in specs.items() for handler in HANDLERS
    }
    started = [(k, start(k, archive.content(), pods)) for k, pods in ((embedded, under_each), (reference, specs))]
    all_ours, all_theirs = [observe_pods(k, markers) for k, markers in started]
    for k in (embedded, reference):
        k.run("delete", "pods", "-l", "test=differential")
    images = [spec["containers"][0]["image"] for spec in specs.values()]
    run_command([embedded.cluster.troupe, "image", "rm", "--data-dir", embedded.cluster.dir, *images])
    differences = []
    for name, handler in itertools.product(specs, HANDLERS):
        ours, theirs = all_ours[f"{name}-{handler}"], with_restricted_memory_volumes(all_theirs[name], specs[name])
        if handler == "crun":
            ours, theirs = without_crun_differences(ours), without_crun_differences(theirs)
        for key in differing_keys(ours, theirs):
            # Known difference: containerd 1.6 gives a user that only the image names the supplementary groups of root.
            if key != "Groups" or name not in user_from_image:
                differences.append(f"{name}: {key}: {handler} {ours.get(key)}, containerd {theirs.get(key)}")
    return differences


def test_containers_match_containerd(k):
    require_crun()

    def compare(reference, _):
        k.apply(*map(runtime_class, HANDLERS))
        with k.folder() as folder:
            program = waiting_program(folder)
        differences = []
        for at in range(0, len(SEEDS), BATCH):
            differences += compare_batch(k, reference, SEEDS[at : at + BATCH], program)
        expect(not differences, "\n".join([f"{len(differences)} differences; replay with TROUPE_SEED", *differences[:200]]))

    in_containerd(k, compare)
