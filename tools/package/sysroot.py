"""Finds files and their packages in a Debian system: this host, or the sysroot of another architecture."""

import functools
import platform
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]


class ReleaseError(Exception):
    """The message tells the user what failed."""


def output_of(*command: str | Path) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise ReleaseError(f"{' '.join(map(str, command))} failed: {done.stderr.strip()}")
    return done.stdout


@dataclass(frozen=True)
class Architecture:
    name: str  # As Debian and OCI call it
    machine: str  # As `uname -m` prints it
    elf_machine: int
    loader: str

    @property
    def triplet(self) -> str:
        return f"{self.machine}-linux-gnu"

    @property
    def is_native(self) -> bool:
        return self.machine == platform.machine()


ARCHITECTURES = {
    "amd64": Architecture("amd64", "x86_64", 62, "ld-linux-x86-64.so.2"),
    "arm64": Architecture("arm64", "aarch64", 183, "ld-linux-aarch64.so.1"),
}


def architecture_of(binary: Path) -> Architecture:
    with binary.open("rb") as file:
        header = file.read(20)
    for each in ARCHITECTURES.values():
        if header.startswith(b"\x7fELF") and int.from_bytes(header[18:], "little") == each.elf_machine:
            return each
    raise ReleaseError(f"{binary} is not a Linux binary for {' or '.join(ARCHITECTURES)}")


def needed_libraries(files: list[Path]) -> set[str]:
    return set(re.findall(r"\(NEEDED\).*\[(.+)\]", output_of("readelf", "--dynamic", "--wide", *files)))


@dataclass(frozen=True, order=True)
class Package:
    name: str
    version: str
    source: str  # NAME=VERSION
    built_using: tuple[str, ...]  # The source packages that are linked into it statically, as NAME=VERSION


class DebianRoot:
    def __init__(self, architecture: Architecture) -> None:
        self.architecture = architecture
        self.path = Path("/") if architecture.is_native else TREE / f"build/{architecture.name}-sysroot"
        self.database = self.path / "var/lib/dpkg"
        if not self.database.is_dir():
            raise self.missing("the package database")

    @property
    def version(self) -> str:
        """Returns Debian's major version."""
        return (self.path / "etc/debian_version").read_text().strip().split(".")[0]

    def missing(self, subject: str) -> ReleaseError:
        group = "release" if self.architecture.is_native else self.architecture.name
        return ReleaseError(f"{subject} is not in {self.path}; run 'tools/packages {group}' on Debian")

    def find(self, name: str, *directories: str) -> Path:
        """Looks both below /usr and below /, because a sysroot has no links between them."""
        for directory in directories:
            for prefix in ("usr", ""):
                if (path := self.path / prefix / directory / name).exists():
                    return path.resolve()
        raise self.missing(name)

    def program(self, name: str) -> Path:
        return self.find(name, "sbin", "bin")

    def library(self, name: str) -> Path:
        """ldconfig links a name to its newest version, which may come from outside Debian, such as another GCC's libstdc++."""
        found = self.find(name, f"lib/{self.architecture.triplet}")
        versions = (file for file in found.parent.glob(f"{name}.*") if not file.is_symlink())
        return next(filter(self._owner_of, (found, *versions)), found)

    @functools.cached_property
    def _owners(self) -> dict[str, str]:
        owners = {}
        for listing in self.database.glob("info/*.list"):
            name = listing.stem.split(":")[0]
            owners.update(dict.fromkeys((line.removeprefix("/usr") for line in listing.read_text().splitlines()), name))
        return owners

    def _owner_of(self, file: Path) -> str | None:
        return self._owners.get(f"/{file.relative_to(self.path)}".removeprefix("/usr"))

    def packages_of(self, files: set[Path]) -> list[Package]:
        names = set()
        for file in files:
            if not (owner := self._owner_of(file)):
                raise ReleaseError(f"{file} belongs to no Debian package, so its license is unknown")
            names.add(owner)
        fields = "${Package}\t${Version}\t${source:Package}=${source:Version}\t${Built-Using} ${Static-Built-Using}\n"
        packages = set()
        for line in output_of("dpkg-query", f"--admindir={self.database}", "--show", "-f", fields, *names).splitlines():
            name, version, source, embedded = line.split("\t")
            sources = {f"{found[0]}={found[1]}" for found in re.findall(r"([\w.+-]+) \(= ([^)]+)\)", embedded)}
            packages.add(Package(name, version, source, tuple(sorted(sources))))
        return sorted(packages)
