"""An ordinary Debian 12 machine in qemu: stock kernel, systemd, cgroup v2, AppArmor, and no network but its own.

It runs under software emulation, 10 to 20 times slower than the machine below it: limits are long, and speed is no test.
"""

import itertools
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import time

SYSTEM = """linux-image-amd64 systemd-sysv udev dbus kmod procps iproute2 apparmor nftables ca-certificates less man-db
bash-completion libpam-systemd ufw firewalld containerd wireguard-tools""".split()

# Runs what the host asks for: a number comes in, the script of that number lies in the shared folder, its status goes out.
AGENT = """#!/bin/bash
exec 3<>/dev/virtio-ports/orders
while read -r number <&3; do
  bash -l "/mnt/$number.sh" </dev/null >"/mnt/$number.out" 2>&1
  echo "$number $?" >&3
done
"""
AGENT_UNIT = """[Unit]
RequiresMountsFor=/mnt
[Service]
ExecStart=/usr/local/sbin/orders
Environment=HOME=/root
KillMode=process
[Install]
WantedBy=multi-user.target
"""


class MachineFailure(Exception):
    """The machine did not do what it was told; the text says what it said."""


def mirror() -> str:
    """Where this machine has its Debian packages from."""
    sources = [pathlib.Path("/etc/apt/sources.list"), *pathlib.Path("/etc/apt/sources.list.d").glob("*")]
    lines = [line for f in sources if f.is_file() for line in f.read_text().splitlines() if not line.startswith("#")]
    found = re.findall(r"https?://\S*debian\S*", "\n".join(lines))
    return next((url for url in found if "security" not in url), "http://deb.debian.org/debian")


def dependencies(package: pathlib.Path) -> list[str]:
    """Names of what a package depends on and recommends, without versions and other choices. Some are names that other
    packages provide, which apt knows."""
    fields = subprocess.run(
        ["dpkg-deb", "-f", package, "Depends", "Recommends"], capture_output=True, text=True, check=True
    ).stdout
    relations = re.sub(r"^\w+: ", "", fields, flags=re.MULTILINE).replace("\n", ",").split(",")
    return sorted({match[0] for relation in relations if (match := re.search(r"[a-z0-9][a-z0-9+.-]+", relation))})


class Machine:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.root, self.share = folder, folder / "root", folder / "share"
        self.qemu: subprocess.Popen[bytes] | None = None
        self.orders: socket.socket | None = None
        self.numbers = itertools.count(1)

    def build(self, packages: list[str]) -> None:
        """Its disk, with these packages beside those of the system: later it has no network to get them from."""
        shutil.rmtree(self.root, ignore_errors=True)
        self.folder.mkdir(parents=True, exist_ok=True)
        self._make(["debootstrap", "--variant=minbase", f"--include={','.join(SYSTEM)}", "bookworm", str(self.root), mirror()])
        within = ["chroot", str(self.root), "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-q"]
        self._make([*within, "install", "-y", "--no-install-recommends", *packages])
        self._make([*within, "clean"])
        self._put("etc/fstab", "/dev/vda / ext4 defaults 0 1\nshare /mnt 9p trans=virtio,version=9p2000.L 0 0\n")
        self._put("etc/hostname", "debian\n")
        self._put("etc/hosts", "127.0.0.1 localhost\n127.0.1.1 debian\n")
        self._put("etc/resolv.conf", "nameserver 127.0.0.1\n")  # debootstrap copies the host's file.
        self._put("etc/systemd/network/lan.network", "[Match]\nName=en* eth*\n[Network]\nDHCP=ipv4\n")
        self._put("etc/systemd/system/orders.service", AGENT_UNIT)
        self._put("usr/local/sbin/orders", AGENT).chmod(0o755)
        within = ["chroot", str(self.root), "systemctl"]
        subprocess.run([*within, "enable", "systemd-networkd", "orders"], check=True, capture_output=True)
        subprocess.run([*within, "disable", "firewalld", "containerd"], check=True, capture_output=True)  # Checks start them.
        subprocess.run(["mke2fs", "-q", "-F", "-t", "ext4", "-d", self.root, self.folder / "disk.img", "8G"], check=True)

    def _make(self, command: list[str]) -> None:
        log = self.folder / "build.log"
        with open(log, "a") as out:
            if subprocess.run(command, check=False, stdout=out, stderr=out, stdin=subprocess.DEVNULL).returncode:
                raise MachineFailure(f"{command[0]}: " + "\n".join(log.read_text().splitlines()[-5:]))

    def _put(self, path: str, text: str) -> pathlib.Path:
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def start(self, kernel_arguments: str = "") -> None:
        """Returns when it takes orders."""
        self.share.mkdir(exist_ok=True)
        kernel, initrd = (max((self.root / "boot").glob(f"{name}-*")) for name in ("vmlinuz", "initrd.img"))
        command = f"""qemu-system-x86_64 -machine pc -accel tcg,thread=multi -cpu max -smp 2 -m 3072 -display none -kernel {kernel}
            -initrd {initrd} -append root=/dev/vda,rw,console=ttyS0 -serial file:{self.folder}/console.log
            -drive file={self.folder}/disk.img,if=virtio,format=raw,cache=unsafe -device virtio-rng-pci
            -netdev user,id=lan,restrict=on -device virtio-net-pci,netdev=lan
            -virtfs local,path={self.share},mount_tag=share,security_model=none
            -device virtio-serial-pci -chardev socket,id=orders,path={self.folder}/orders,server=on,wait=off
            -device virtserialport,chardev=orders,name=orders"""
        words = [w.replace("root=/dev/vda,rw,", f"root=/dev/vda rw {kernel_arguments} ") for w in command.split()]
        with open(self.folder / "qemu.log", "w") as log:
            self.qemu = subprocess.Popen(["nice", "-n", "10", *words], stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        self.orders = self._connect()
        self.run("systemctl is-system-running --wait || true", 1800)

    def _connect(self) -> socket.socket:
        end = time.monotonic() + 60
        while time.monotonic() < end and self.qemu and self.qemu.poll() is None:
            line = socket.socket(socket.AF_UNIX)
            try:
                line.connect(str(self.folder / "orders"))
                return line
            except OSError:
                line.close()
                time.sleep(0.1)
        raise MachineFailure("qemu: " + (self.folder / "qemu.log").read_text())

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
        raise MachineFailure(f"no answer in {seconds} s; see {self.folder}/console.log")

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
        self.run("systemctl reboot --no-block")
        end = time.monotonic() + 1800
        while time.monotonic() < end:
            try:
                if self.run(identity, 30) != before:
                    self.run("systemctl is-system-running --wait || true", 1800)
                    return
            except MachineFailure:
                continue
        raise MachineFailure(f"it did not come back; see {self.folder}/console.log")

    def stop(self) -> None:
        if self.orders:
            self.orders.close()
        if self.qemu:
            self.qemu.send_signal(signal.SIGTERM)
            self.qemu.wait()

    def missing_tools(self) -> list[str]:
        return [t for t in ("qemu-system-x86_64", "debootstrap", "mke2fs") if not shutil.which(t)] + (
            [] if os.geteuid() == 0 else ["root"]
        )
