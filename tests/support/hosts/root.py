"""Gives some of a host's programs another root file system, such as a newer distribution."""

import copy
import os
import pathlib
from collections.abc import Iterable

from .host import Host

# The upper layer is on a tmpfs, because it must not be inside the lower one, which can be the machine's root.
SET_UP = """cd "$1"; lower=$2 shared=$3; shift 3
mount -t tmpfs -o mode=755 tmpfs .; cd "$PWD"
mkdir hidden upper work root
for path in "$@"; do mkdir -p "hidden${path%/*}"; mknod "hidden$path" c 0 0; done
mount -t overlay -o "lowerdir=hidden:$lower,upperdir=upper,workdir=work" overlay root
for path in /dev /proc /run /sys; do mount --rbind $path root$path; done
IFS=:; for path in $shared; do mkdir -p "root$path"; mount --bind "$path" "root$path"; done
for name in hostname hosts machine-id resolv.conf; do rm -f root/etc/$name; cat /etc/$name >root/etc/$name; done
exec 3<upper
cd root; pivot_root . .; umount -l .; cd /
mount --make-rshared /
echo ready; exec sleep infinity
"""


def with_root(host: Host, lower: pathlib.Path, shared: Iterable[str] = (), hidden: Iterable[str] = ()) -> Host:
    """Returns the same host with a writable copy of `lower` as its root. It keeps its network, processes and /run.

    The `shared` directories of the machine appear at the same paths. The `hidden` paths of `lower` do not exist.
    """
    other = copy.copy(host)
    other.folder = os.path.join(host.folder, f"root-{host.started}")
    layers = os.path.join(other.folder, "layers")
    os.makedirs(layers)
    script = pathlib.Path(other.folder, "set-up.sh")
    script.write_text(SET_UP)
    holder = host.start("unshare", "--mount", "sh", "-e", script, layers, lower, ":".join(shared), *hidden)
    holder.says("ready")
    other.pid = holder.pid
    return other


def upper_layer(host: Host) -> pathlib.Path:
    """Returns the directory with all files that were changed in the root of `with_root`."""
    return pathlib.Path(f"/proc/{host.pid}/fd/3")
