"""An arm64 machine that has only a kernel of Debian 13, busybox and the release.

Its files are only unpacked, because installing packages would need emulation.
"""

import pathlib
import shutil
import subprocess
import tempfile

import debian_packages
import debian_root
from machine import AGENT, Image, create_disk, write

RELEASE = "/opt/troupe"
KERNELS = {4: "linux-image-arm64", 16: "linux-image-arm64-16k"}  # By page size in KiB.
EMULATOR = "qemu-system-aarch64 -machine virt -cpu cortex-a76"  # The CPU of the Raspberry Pi 5.
# busybox reads the whole index for each module that it loads, so the drivers of real hardware are left out.
MODULES = "arch crypto lib net fs drivers/block drivers/char drivers/virtio".split()
NETWORK_DRIVERS = "virtio_net", "net_failover", "veth", "tun", "dummy", "vxlan", "wireguard"
# A container cannot use pivot_root while the host's root is the initramfs.
INITRAMFS_INIT = """#!/bin/sh -e
mount -t proc proc /proc
mount -t devtmpfs dev /dev
modprobe -a virtio_pci virtio_blk crc32c_generic ext4
mount -t ext4 /dev/vda /mnt
umount /proc
exec switch_root /mnt /sbin/init
"""
INIT = f"""#!/bin/sh -e
export PATH={RELEASE}/bin:/bin HOME=/root SHELL=/bin/sh
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t devtmpfs dev /dev
mkdir -p /dev/pts /dev/shm
mount -t devpts devpts /dev/pts
mount -t tmpfs tmpfs /dev/shm
mount -t tmpfs tmpfs /run
modprobe -a virtio_net virtio_console virtio_rng 9pnet_virtio 9p
mount -t 9p -o trans=virtio,version=9p2000.L share /mnt
hostname arm64
ip link set lo up
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
ip route add default via 10.0.2.2
# This shell stays process 1 and reaps orphans.
/sbin/orders &
wait
"""


def unpack_packages(kernel: str, target: pathlib.Path) -> None:
    """`kernel` is a metapackage, which depends on the current kernel."""
    options = debian_packages.private_lists(target, debian_root.CODENAMES["13"], "arm64")
    debian_packages.apt_get(target, *options, "download", kernel, "busybox-static")
    depends = subprocess.check_output(["dpkg-deb", "--field", *target.glob(f"{kernel}_*.deb"), "Depends"], text=True)
    debian_packages.apt_get(target, *options, "download", *(relation.split()[0] for relation in depends.split(",")))
    for package in target.glob("*.deb"):
        subprocess.run(["dpkg-deb", "--extract", package, target], check=True)


def add_modules(unpacked: pathlib.Path, root: pathlib.Path) -> None:
    [source] = unpacked.glob("usr/lib/modules/*")
    wanted = [*source.glob("modules.*"), *(source / "kernel" / name for name in MODULES)]
    wanted += [path for path in source.glob("kernel/drivers/net/*") if path.name.partition(".")[0] in NETWORK_DRIVERS]
    for path in wanted:
        target = root / path.relative_to(unpacked / "usr")
        target.parent.mkdir(parents=True, exist_ok=True)
        path.rename(target)
    subprocess.run(["depmod", "--basedir", root, source.name], check=True)


def create_system(unpacked: pathlib.Path, root: pathlib.Path) -> None:
    for name in ("bin", "dev", "mnt", "proc", "root", "run", "sbin", "sys", "tmp", "var/log"):
        (root / name).mkdir(parents=True)
    (root / "var/run").symlink_to("../run")
    (unpacked / "usr/bin/busybox").rename(root / "bin/busybox")
    for applet in {*subprocess.check_output(["busybox", "--list"], text=True).split()} - {"busybox"}:
        (root / "bin" / applet).symlink_to("busybox")
    (root / "sbin/modprobe").symlink_to("../bin/busybox")  # The kernel loads modules through this path.
    add_modules(unpacked, root)


def configure(root: pathlib.Path) -> None:
    write(root / "init", INITRAMFS_INIT, 0o755)
    write(root / "sbin/init", INIT, 0o755)
    write(root / "sbin/orders", AGENT, 0o755)
    write(root / "etc/passwd", "root:x:0:0:root:/root:/bin/sh\n")
    write(root / "etc/hosts", "127.0.0.1 localhost\n")
    write(root / "etc/resolv.conf", "nameserver 127.0.0.1\n")


def create_image(directory: pathlib.Path, page_kib: int, tarball: pathlib.Path) -> Image:
    """Creates a new disk in `directory`. The kernel and busybox of an earlier run are used again."""
    root, kernel, initramfs = directory / "root", directory / "vmlinuz", directory / "initramfs"
    if not kernel.exists():
        shutil.rmtree(root, ignore_errors=True)
        with tempfile.TemporaryDirectory(dir=directory) as name:
            unpacked = pathlib.Path(name)
            unpack_packages(KERNELS[page_kib], unpacked)
            create_system(unpacked, root)
            next(unpacked.glob("boot/vmlinuz-*")).rename(kernel)
    release = root / RELEASE[1:]
    shutil.rmtree(release, ignore_errors=True)
    configure(root)
    with open(initramfs, "wb") as archive:
        subprocess.run("find . | busybox cpio -o -H newc", shell=True, cwd=root, stdout=archive, check=True)
    release.mkdir(parents=True)
    subprocess.run(["tar", "-xf", tarball, "-C", release, "--strip-components=1"], check=True)
    return Image(EMULATOR, kernel, initramfs, create_disk(root, directory), "console=ttyAMA0")
