"""A disk that loses unsynced data when its power fails: ext4 in a sparse file.

The kernel releases the loop device with the last mount, so only the mount needs to be cleaned up.
"""

import fcntl
import os
import pathlib
import struct
import subprocess

EXT4_IOC_SHUTDOWN = 0x8004587D
FIFREEZE, FITHAW = 0xC0045877, 0xC0045878
NO_LOG_FLUSH = 2
SIZE = 32 << 30
# The image needs no flushes, because the machine keeps its power. The other options stop ext4 from writing data that
# was never synced, which would hide a missing fsync.
MOUNT_OPTIONS = "loop,nobarrier,noinit_itable,noauto_da_alloc,commit=600"


def run(*command: str | pathlib.Path) -> None:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode:
        raise OSError(f"{' '.join(map(str, command))}: {done.stderr.strip()}")


class Disk:
    def __init__(self, host_directory: str) -> None:
        self.image = pathlib.Path(host_directory, "disk.img")
        self.mount_point = pathlib.Path(host_directory, "disk")

    def create(self) -> None:
        with open(self.image, "xb") as image:
            image.truncate(SIZE)
        features = "-O", "sparse_super2,^resize_inode", "-E", "lazy_itable_init,lazy_journal_init,nodiscard"
        run("mkfs.ext4", "-q", "-m", "0", "-J", "size=16", *features, self.image)
        self.mount()

    def mount(self) -> None:
        self.mount_point.mkdir()
        run("mount", "-t", "ext4", "-o", MOUNT_OPTIONS, self.image, self.mount_point)

    def unmount(self) -> None:
        if self.mount_point.is_mount():
            run("umount", "--lazy", self.mount_point)

    def cut_power(self) -> None:
        self.control(EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH)

    def set_frozen(self, frozen: bool) -> None:
        self.control(FIFREEZE if frozen else FITHAW, 0)

    def control(self, request: int, argument: int) -> None:
        descriptor = os.open(self.mount_point, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
        try:
            # On a plain directory, the call would affect the machine's own file system.
            device = os.fstat(descriptor).st_dev
            backing = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file")
            if not backing.exists() or not self.image.samefile(backing.read_text().rstrip("\n")):
                raise OSError(f"{self.mount_point} is not a mount of {self.image}")
            fcntl.ioctl(descriptor, request, struct.pack("I", argument))
        finally:
            os.close(descriptor)

    def restore_power(self) -> None:
        """Mounts a copy of the image, because an open file can keep the failed file system alive."""
        self.unmount()
        self.mount_point.rmdir()  # This also detaches the mounts that other hosts have inherited.
        copy = self.image.with_suffix(".copy")
        run("cp", "--sparse=always", self.image, copy)
        self.image.unlink()
        copy.rename(self.image)
        self.mount()
