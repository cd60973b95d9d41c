"""Identifies the source that a result belongs to."""

import dataclasses
import hashlib
import pathlib
import shutil
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tidy"))
from source_tree import files_on_disk  # type: ignore[import-not-found]  # noqa: E402

BUILD_FILES = "CMakeLists.txt", "CMakePresets.json", ".clang-format", ".clang-tidy", ".ruff.toml"


@dataclasses.dataclass(frozen=True)
class Source:
    digest: str  # Of all files except the documentation.
    commit: str  # Ends with "-dirty" if one of these files differs from the commit.

    @property
    def is_committed(self) -> bool:
        return self.commit != "unknown" and not self.commit.endswith("-dirty")


def is_source(file: str) -> bool:
    is_documentation = file.startswith("docs/") or (file.endswith(".md") and not file.startswith("tests/data/"))
    return file in BUILD_FILES or ("/" in file and not file.startswith(".") and not is_documentation)


def git(root: pathlib.Path, *arguments: str) -> str | None:
    """Returns None if the command fails, or if `root` is not a repository."""
    if not (root / ".git").exists() or not shutil.which("git"):
        return None
    done = subprocess.run(["git", "-C", root, *arguments], capture_output=True, text=True, check=False)
    return None if done.returncode else done.stdout.rstrip("\n")


def read_source(root: pathlib.Path) -> Source:
    # The build and the test runners also find the files that Git does not track yet.
    files = [file for file in (*BUILD_FILES, *files_on_disk(root)) if is_source(file) and (root / file).is_file()]
    digest = hashlib.sha256()
    for file in files:
        is_executable = bool((root / file).stat().st_mode & 0o100)
        digest.update(f"{file} {is_executable} {hashlib.sha256((root / file).read_bytes()).hexdigest()}\n".encode())
    commit = git(root, "rev-parse", "--short=8", "HEAD")
    if not commit:
        return Source(digest.hexdigest(), "unknown")
    changed = set((git(root, "diff", "--name-only", "--no-renames", "-z", "HEAD") or "").split("\0"))
    changed |= set(files) - set((git(root, "ls-files", "-z") or "").split("\0"))
    return Source(digest.hexdigest(), commit + "-dirty" * any(map(is_source, changed)))
