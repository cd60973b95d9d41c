"""Unpacks a package of any Debian release, without changing the host's packages or package lists."""

import pathlib
import platform
import subprocess
import tempfile

import mirrors

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"


class Unavailable(Exception):
    """The package cannot be downloaded. The message has apt's reason."""


def apt_get(directory: pathlib.Path, *arguments: str) -> None:
    command = "apt-get", "-q", "-o", "APT::Sandbox::User=root", *arguments
    try:
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=120, check=False)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise Unavailable(str(error)) from None
    if done.returncode:
        raise Unavailable(next((line for line in done.stderr.splitlines() if line.startswith("E:")), done.stderr))


def private_lists(directory: pathlib.Path, codename: str, architecture: str = "") -> list[str]:
    """Downloads the package list of a release, and returns the options with which apt uses it."""
    (directory / "lists/partial").mkdir(parents=True)
    source = f"deb [signed-by={KEYRING} target=Packages] {mirrors.debian_mirror()} {codename} main\n"
    (directory / "sources.list").write_text(source)
    settings = {
        "Dir::Etc::SourceList": directory / "sources.list",
        "Dir::Etc::SourceParts": "/dev/null",
        "Dir::State::Lists": directory / "lists",
        "Dir::State::status": "/dev/null",
        "Dir::Cache": directory,
    }
    options = [f"--option={name}={value}" for name, value in settings.items()]
    if architecture:
        options += [f"--option=APT::{name}={architecture}" for name in ("Architecture", "Architectures")]
    apt_get(directory, *options, "--error-on=any", "update")
    return options


def unpack(codename: str, package: str, target: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        is_own_release = platform.freedesktop_os_release().get("VERSION_CODENAME") == codename
        apt_get(directory, *([] if is_own_release else private_lists(directory, codename)), "download", package)
        subprocess.run(["dpkg-deb", "--extract", *directory.glob("*.deb"), target], check=True)
