"""Writes tar files whose bytes depend only on their content and on a timestamp."""

import hashlib
from dataclasses import dataclass
from pathlib import Path

from sysroot import output_of


def sha256(file: Path) -> str:
    with file.open("rb") as stream:
        return hashlib.file_digest(stream, "sha256").hexdigest()


@dataclass(frozen=True)
class Packer:
    timestamp: int
    gzip_level: int

    def pack(self, directory: Path, names: list[str], target: Path) -> None:
        """Compresses the file if its name ends with .gz."""
        compression = [f"--use-compress-program=gzip -{self.gzip_level}"] if target.suffix == ".gz" else []
        metadata = "--sort=name", "--owner=0", "--group=0", "--numeric-owner", f"--mtime=@{self.timestamp}"
        output_of("tar", "--create", "--file", target, *compression, *metadata, "--directory", directory, "--", *names)


def link_tree(source: Path, target: Path) -> None:
    """Copies a directory as hard links, so its files must not be changed afterwards."""
    target.parent.mkdir(parents=True, exist_ok=True)
    output_of("cp", "--archive", "--link", "--no-target-directory", source, target)


def symlink(path: Path, target: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.symlink_to(target)
