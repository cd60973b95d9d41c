"""An ordinary Debian 13 machine for amd64, with the stock kernel, systemd, cgroup v2 and AppArmor, and its variants."""

import dataclasses
import fcntl
import os
import pathlib
import shutil
import subprocess
from collections.abc import Callable

import debian_root
from machine import AGENT, Image, create_disk, write

SYSTEM = "linux-image-amd64 systemd-sysv udev dbus kmod procps iproute2 apparmor ca-certificates".split()
AGENT_UNIT = """[Unit]
RequiresMountsFor=/mnt
[Service]
ExecStart=/usr/local/sbin/orders
Environment=HOME=/root SHELL=/bin/bash
KillMode=process
[Install]
WantedBy=multi-user.target
"""
# Compiling all of Debian's AppArmor profiles would add two minutes to the boot. These are the ones that concern containers.
PROFILES = "busybox", "crun", "podman", "runc", "slirp4netns", "unprivileged_userns"
UNUSED_UNITS = "getty.target", "timers.target", "modprobe@drm.service", "e2scrub_reap.service"
KERNEL_ARGUMENTS = "console=ttyS0 systemd.default_timeout_start_sec=900 systemd.default_device_timeout_sec=900"
KERNEL_ARGUMENTS += " modprobe.blacklist=ata_piix,ata_generic,floppy,i2c_piix4,pcspkr,psmouse"  # These devices are unused.
# This CPU has no AVX, which is slow to emulate and which the release must not need.
EMULATOR = "qemu-system-x86_64 -machine pc -cpu Nehalem"
OPENRC_AGENT = """#!/sbin/openrc-run
command=/usr/local/sbin/orders
command_background=yes
pidfile=/run/orders.pid
export HOME=/root SHELL=/bin/bash
depend() { after '*'; }
"""
# The agent has the context of a root login. It mounts the shared directory, because the policy denies that to systemd.
SELINUX_AGENT = """[Service]
SELinuxContext=unconfined_u:unconfined_r:unconfined_t:s0-s0:c0.c1023
ExecStart=
ExecStart=/bin/sh -ec 'busybox mount -t 9p -o trans=virtio,context=system_u:object_r:nfs_t:s0 share /mnt; exec orders'
"""
# The container's root is this user on the host.
LXC_FIRST_ID, LXC_IDS = 100000, 65536


@dataclasses.dataclass(frozen=True)
class Boot:
    kernel_arguments: str = ""
    wait: str = "systemctl is-system-running --wait || true"


# Finishes a root file system, and returns how it boots.
Variant = Callable[[pathlib.Path], Boot]


def run_inside(root: pathlib.Path, *command: str) -> None:
    unshare = "unshare", "--pid", "--fork", "--mount-proc", f"--root={root}"
    subprocess.run([*unshare, "env", "DEBIAN_FRONTEND=noninteractive", *command], stdin=subprocess.DEVNULL, check=True)


def install(root: pathlib.Path, packages: list[str]) -> None:
    """A name that ends with a minus sign removes the package."""
    options = "-qq", "--no-install-recommends", "--allow-remove-essential", "--option=Dpkg::Options::=--force-unsafe-io"
    run_inside(root, "apt-get", *options, "install", *packages)
    run_inside(root, "apt-get", "clean")


def create_base(root: pathlib.Path) -> None:
    debian_root.create(root, "13")
    # An initramfs with all drivers takes long to create, and to unpack under emulation.
    write(root / "etc/initramfs-tools/conf.d/vm", "MODULES=list\n")
    write(root / "usr/share/initramfs-tools/modules.d/vm", "virtio_pci\nvirtio_blk\next4\ncrc32c_generic\n")
    run_inside(root, "apt-get", "-qq", "update")
    install(root, SYSTEM)


def configure(root: pathlib.Path) -> None:
    write(root / "etc/fstab", "/dev/vda / ext4 defaults 0 0\nshare /mnt 9p trans=virtio,version=9p2000.L 0 0\n")
    write(root / "etc/hostname", "debian\n")
    write(root / "etc/hosts", "127.0.0.1 localhost\n127.0.1.1 debian\n")
    write(root / "etc/resolv.conf", "nameserver 127.0.0.1\n")  # debootstrap copies the host's file.
    write(root / "usr/local/sbin/orders", AGENT, 0o755)
    for profile in (root / "etc/apparmor.d").iterdir():
        if profile.is_file() and profile.name not in PROFILES:
            profile.unlink()
    (root / "usr/sbin/policy-rc.d").unlink(missing_ok=True)
    # The machine cannot reach a mirror, and apt would spend minutes on reading the lists.
    for path in (*root.glob("var/lib/apt/lists/*_*"), *root.glob("var/cache/apt/*.bin")):
        path.unlink()


def with_systemd(root: pathlib.Path) -> Boot:
    write(root / "etc/systemd/network/lan.network", "[Match]\nName=en* eth*\n[Network]\nDHCP=ipv4\n")
    write(root / "etc/systemd/system/orders.service", AGENT_UNIT)
    # The checks start the services that they need.
    for unit in ("firewalld", "containerd"):
        if (root / f"usr/lib/systemd/system/{unit}.service").exists():
            run_inside(root, "systemctl", "--quiet", "disable", unit)
    run_inside(root, "systemctl", "--quiet", "enable", "systemd-networkd", "orders")
    run_inside(root, "systemctl", "--quiet", "mask", *UNUSED_UNITS)
    return Boot()


def with_openrc(root: pathlib.Path) -> Boot:
    # QEMU's DHCP server would assign the same address.
    write(root / "etc/network/interfaces", "auto lo eth0\niface eth0 inet static\naddress 10.0.2.15/24\ngateway 10.0.2.2\n")
    write(root / "etc/init.d/orders", OPENRC_AGENT, 0o755)
    run_inside(root, "ln", "-sf", "/etc/init.d/orders", "/etc/runlevels/default")
    return Boot("net.ifnames=0", "until [ -e /run/openrc/started/orders ] && [ ! -e /run/openrc/rc.starting ]; do sleep 1; done")


def with_selinux(root: pathlib.Path) -> Boot:
    """Labels the files on the host, because that is slow under emulation."""
    boot = with_systemd(root)
    write(root / "etc/selinux/config", "SELINUX=enforcing\nSELINUXTYPE=default\n")
    write(root / "etc/fstab", "/dev/vda / ext4 defaults 0 0\n")
    write(root / "etc/systemd/system/orders.service.d/selinux.conf", SELINUX_AGENT)
    run_inside(root, "setfiles", "-F", "/etc/selinux/default/contexts/files/file_contexts", "/")
    return dataclasses.replace(boot, kernel_arguments="security=selinux")


def with_lxc_container(root: pathlib.Path) -> Boot:
    """Adds the files of an unprivileged container with Debian 13 and systemd. The checks configure and start it."""
    guest = root / "var/lib/lxc/node/rootfs"
    shutil.rmtree(guest, ignore_errors=True)
    guest.parent.mkdir(exist_ok=True)
    subprocess.run(["cp", "--archive", root.parents[1] / "debian-base", guest], check=True)
    for unused in ("boot", "usr/lib/modules", "var/lib/apt/lists"):
        shutil.rmtree(guest / unused)
    shutil.copy(root / "usr/bin/busybox", guest / "usr/bin")
    write(guest / "etc/hostname", "node\n")
    write(guest / "etc/resolv.conf", "nameserver 10.0.3.1\n")
    write(guest / "etc/systemd/network/lan.network", "[Match]\nName=eth0\n[Network]\nDHCP=ipv4\n")
    run_inside(guest, "systemctl", "--quiet", "enable", "systemd-networkd")
    run_inside(guest, "systemctl", "--quiet", "mask", "apparmor", *UNUSED_UNITS)
    for path in (guest, *guest.rglob("*")):
        status = path.lstat()
        if status.st_uid < LXC_FIRST_ID:  # A file can have several links.
            os.lchown(path, status.st_uid + LXC_FIRST_ID, status.st_gid + LXC_FIRST_ID)
    for name in ("subuid", "subgid"):
        write(root / "etc" / name, f"root:{LXC_FIRST_ID}:{LXC_IDS}\n")
    return with_systemd(root)


def create_unless_cached(root: pathlib.Path, packages: list[str], create: Callable[[pathlib.Path], None]) -> None:
    """A root is used again while its package list stays the same. A parallel run waits until it is complete."""
    stamp = root.with_suffix(".packages")
    with open(root.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if stamp.exists() and stamp.read_text().split() == packages:
            return
        stamp.unlink(missing_ok=True)
        shutil.rmtree(root, ignore_errors=True)
        create(root)
        write(stamp, "\n".join(packages))


def cached_base(cache: pathlib.Path) -> pathlib.Path:
    base = cache / "debian-base"
    create_unless_cached(base, SYSTEM, create_base)
    return base


def create_image(cache: pathlib.Path, directory: pathlib.Path, packages: list[str], variant: Variant) -> Image:
    """Creates a new disk in `directory`."""
    base, root = cached_base(cache), directory / "root"

    def extend_base(target: pathlib.Path) -> None:
        subprocess.run(["cp", "--archive", base, target], check=True)
        install(target, packages)

    create_unless_cached(root, SYSTEM + packages, extend_base)
    configure(root)
    boot = variant(root)
    kernel, initramfs = (max((root / "boot").glob(f"{name}-*")) for name in ("vmlinuz", "initrd.img"))
    disk = create_disk(root, directory)
    return Image(EMULATOR, kernel, initramfs, disk, f"{KERNEL_ARGUMENTS} {boot.kernel_arguments}", boot.wait)
