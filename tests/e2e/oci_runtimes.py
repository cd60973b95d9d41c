"""Makes the nodes of a test run select crun or runc, whatever the machine's cgroups are."""

import os
import pathlib
import shutil
import subprocess

from harness import Skipped, run_command
from hosts import kernel

VARIABLE = "TROUPE_TEST_OCI_RUNTIME"
# Nodes avoid crun on a host that mounts both cgroup versions. The result is a host with only cgroup v1.
WITHOUT_HYBRID_CGROUPS = """test -d /sys/fs/cgroup/unified || exit 0
mount --make-rprivate /sys
mkdir "$1"
mount --bind "$1" "$1"
mount --make-private "$1"
mount --rbind /sys/fs/cgroup "$1"
umount --lazy /sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
for entry in "$1"/*; do
  target=/sys/fs/cgroup/${entry##*/}
  if [ -L "$entry" ]; then cp -P "$entry" "$target"
  elif [ "${entry##*/}" != unified ]; then mount --bind -o X-mount.mkdir "$entry" "$target"; fi
done
umount --lazy "$1"
umount "$1"
"""
# Nodes also avoid an old crun, but still use it for pods that request it.
OLD_CRUN = '#!/bin/sh\n[ "$1" != --version ] || exec echo crun version 1.7\nexec {} "$@"\n'
# As a slave, the mount that contains the file does not pass the new mount on to the machine.
COVER_FILE = """parent=$(stat -c %m "$2")
propagation=$(findmnt --noheadings --output PROPAGATION --mountpoint "$parent")
mount --make-slave "$parent"
mount --bind "$1" "$2"
case $propagation in *shared*) mount --make-shared "$parent" ;; esac
"""
# This makes crun the default on one of the `Hosts`, even in a run with runc.
PREFER_CRUN = "! mountpoint -q $(command -v crun) || umount $(command -v crun)"


def select(runtime: str, home: str) -> None:
    """Moves this process into a mount namespace of its own. Call it as root, before any thread starts."""
    os.environ[VARIABLE] = runtime
    try:
        kernel.unshare(kernel.NEWNS)
    except PermissionError as error:  # Containers cannot run either, but hollow nodes can.
        print(f"cannot select {runtime}: {error}", flush=True)
        return
    subprocess.run(["sh", "-ec", WITHOUT_HYBRID_CGROUPS, "sh", f"{home}/cgroups"], check=True)
    if runtime == "runc" and (crun := shutil.which("crun")):
        script = pathlib.Path(home, "old-crun")
        script.write_text(OLD_CRUN.format(shutil.copy(crun, home)))
        script.chmod(0o755)
        subprocess.run(["sh", "-ec", COVER_FILE, "sh", script, os.path.realpath(crun)], check=True)


def require_crun() -> None:
    """A run with another container runtime stays in the machine's mount namespace, where crun may not work."""
    if os.path.exists("/sys/fs/cgroup/unified/cgroup.controllers"):
        raise Skipped("crun does not support hybrid cgroups")


def runtime_class(handler: str, name: str = "") -> dict[str, object]:
    return {"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": name or handler}, "handler": handler}


def runtime_of(k, pod: str) -> str:
    """The program that conmon has started for the pod's first container, which must be running."""
    identity = k.json("get", "pod", pod)["status"]["containerStatuses"][0]["containerID"].partition("://")[2]
    words = run_command(["pgrep", "-af", f"conmon .*-c {identity}"]).stdout.split()
    return os.path.basename(words[words.index("-r") + 1])
