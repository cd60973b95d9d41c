"""A machine in QEMU that runs shell scripts for the host. Its network reaches no other host.

Software emulation is 10 to 20 times slower than the host, so timeouts are long and no check measures speed.
"""

import dataclasses
import itertools
import os
import pathlib
import signal
import socket
import subprocess
import time

# The host sends a number. The agent runs the script with that number from the shared directory, and returns its status.
AGENT = """#!/bin/sh
until [ -e /dev/vport*p1 ]; do sleep 0.2; done
exec 3<>"$(echo /dev/vport*p1)"
while read -r number <&3; do
  "$SHELL" -l "/mnt/$number.sh" </dev/null >"/mnt/$number.out" 2>&1 3>&-
  echo "$number $?" >&3
done
"""
# With random addresses, QEMU would translate each program and its libraries again whenever they start.
FAST_EMULATION = "norandmaps mitigations=off cryptomgr.notests quiet"


class MachineFailure(Exception):
    """A script failed or timed out, or its result was wrong."""


@dataclasses.dataclass(frozen=True)
class Image:
    emulator: str
    kernel: pathlib.Path
    initramfs: pathlib.Path
    disk: pathlib.Path
    kernel_arguments: str
    wait_for_boot: str = "true"


def expect(condition: bool, message: str) -> None:
    if not condition:
        raise MachineFailure(message)


def write(path: pathlib.Path, text: str, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)


def create_disk(root: pathlib.Path, directory: pathlib.Path) -> pathlib.Path:
    disk = directory / "disk.img"
    disk.unlink(missing_ok=True)
    subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", root, disk, "8G"], stdout=subprocess.DEVNULL, check=True)
    return disk


class Machine:
    def __init__(self, directory: pathlib.Path, image: Image, cpus: int) -> None:
        self.directory, self.image, self.cpus, self.share = directory, image, cpus, directory / "share"
        self.qemu: subprocess.Popen[bytes] | None = None
        self.orders: socket.socket | None = None
        self.numbers = itertools.count(1)
        self.cpu_seconds = 0.0

    def start(self, kernel_arguments: str = "") -> None:
        """Returns when the machine has booted."""
        image = self.image
        command = f"""{image.emulator} -accel tcg,thread=multi -smp {self.cpus} -m 3072 -nodefaults -display none
            -kernel {image.kernel} -initrd {image.initramfs} -serial file:{self.directory}/console.log
            -drive file={image.disk},if=virtio,format=raw,cache=unsafe -device virtio-rng-pci
            -netdev user,id=lan,restrict=on -device virtio-net-pci,netdev=lan,romfile=
            -virtfs local,path={self.share},mount_tag=share,security_model=none
            -device virtio-serial-pci -chardev socket,id=orders,path={self.directory}/orders,server=on,wait=off
            -device virtserialport,chardev=orders,name=orders""".split()
        command += ["-append", f"root=/dev/vda rw {FAST_EMULATION} {image.kernel_arguments} {kernel_arguments}"]
        with open(self.directory / "qemu.log", "w") as log:
            self.qemu = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        self.orders = self._connect()
        self.run(image.wait_for_boot, 900)

    def _connect(self) -> socket.socket:
        end = time.monotonic() + 60
        while time.monotonic() < end and self.qemu and self.qemu.poll() is None:
            line = socket.socket(socket.AF_UNIX)
            try:
                line.connect(str(self.directory / "orders"))
                return line
            except OSError:
                line.close()
                time.sleep(0.1)
        raise MachineFailure("qemu: " + (self.directory / "qemu.log").read_text())

    def call(self, script: str, seconds: float = 600) -> tuple[int, str]:
        """Runs a script there as root; its status and output."""
        number = next(self.numbers)
        (self.share / f"{number}.sh").write_text(script + "\n")
        status = self._order(number, seconds)
        out = self.share / f"{number}.out"
        return status, out.read_text(errors="replace") if out.exists() else ""

    def _order(self, number: int, seconds: float) -> int:
        """Answers to orders that nobody waited for any more are passed over."""
        assert self.orders
        self.orders.sendall(f"{number}\n".encode())
        heard, end = b"", time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            self.orders.settimeout(left)
            try:
                heard += self.orders.recv(4096)
            except TimeoutError:
                break
            for line in heard.split(b"\n")[:-1]:
                if line.startswith(b"%d " % number):
                    return int(line.split()[1])
        raise MachineFailure(f"no answer in {seconds} s; see {self.directory}/console.log")

    def run(self, script: str, seconds: float = 600) -> str:
        """The same for a script that must succeed; its output."""
        status, out = self.call(script, seconds)
        if status:
            raise MachineFailure(f"{script}\nended with {status}:\n{out}")
        return out

    def wait_for(self, condition: str, seconds: float = 900) -> str:
        """Asks there until a script succeeds; its output."""
        return self.run(
            f"end=$((SECONDS + {int(seconds)}))\n"
            f'until out=$({condition}\n); do [ $SECONDS -lt $end ] || {{ echo "$out"; exit 1; }}; sleep 1; done\n'
            'echo "$out"',
            seconds + 120,
        )

    def reboot(self) -> None:
        """As a user does it. What is asked while it goes down may be lost, so it is asked again."""
        identity = "cat /proc/sys/kernel/random/boot_id"
        before = self.run(identity)
        self.run("if [ -d /run/systemd/system ]; then systemctl reboot --no-block; else reboot; fi")
        end = time.monotonic() + 1800
        while time.monotonic() < end:
            try:
                if self.run(identity, 30) != before:
                    self.run(self.image.wait_for_boot, 1800)
                    return
            except MachineFailure:
                continue
        raise MachineFailure(f"it did not come back; see {self.directory}/console.log")

    def stop(self) -> None:
        if self.orders:
            self.orders.close()
        if self.qemu:
            before = os.times()
            self.qemu.send_signal(signal.SIGTERM)
            self.qemu.wait()
            after = os.times()
            self.cpu_seconds += after.children_user + after.children_system - before.children_user - before.children_system
