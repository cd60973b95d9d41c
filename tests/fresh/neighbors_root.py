"""Installs Debian 13 with the programs of the suite `neighbors` into build/neighbors, unless they are already there."""

import pathlib
import subprocess

import mirrors
from debian_root import CODENAMES

DIRECTORY = pathlib.Path(__file__).resolve().parents[2] / "build/neighbors"
PACKAGES = (
    "busybox dbus docker-cli docker.io fail2ban firewalld iproute2 iptables network-manager nftables procps systemd-resolved ufw "
    "wireguard-go wireguard-tools"
)


def create() -> None:
    root, marker = DIRECTORY / "root", DIRECTORY / "complete"
    if marker.exists() and marker.read_text() == PACKAGES:
        return
    subprocess.run(["rm", "-rf", "--one-file-system", DIRECTORY], check=True)
    DIRECTORY.mkdir(parents=True)
    options = [f"--aptopt={option}" for option in mirrors.apt_options().splitlines()]
    options += ["--variant=essential", f"--include={PACKAGES}", "--dpkgopt=force-unsafe-io"]
    # The mounts of an interrupted mmdebstrap disappear with its namespace.
    subprocess.run(["unshare", "--mount", "mmdebstrap", *options, CODENAMES["13"], root, mirrors.debian_mirror()], check=True)
    marker.write_text(PACKAGES)


if __name__ == "__main__":
    create()
