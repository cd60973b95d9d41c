"""Identifies the source that a result belongs to."""

import dataclasses
import hashlib
import pathlib
import re
import shutil
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tidy"))
from source_tree import files_on_disk  # type: ignore[import-not-found]  # noqa: E402

TOP_FILES = (
    "CMakeLists.txt",
    "CMakePresets.json",
    "LICENSE",
    ".ci/run",
    ".clang-format",
    ".clang-tidy",
    ".gitattributes",
    ".ruff.toml",
)
EDITOR_FILE = re.compile(r"/(\.[^/]*\.sw.|\.#[^/]*|#[^/]*#|[^/]*~)$")


@dataclasses.dataclass(frozen=True)
class Source:
    digest: str  # Of all files except the documentation.
    commit: str  # Ends with "-dirty" if one of these files differs from the commit.
    modified: dict[str, int] = dataclasses.field(default_factory=dict, compare=False)  # The time of each file.

    def touched_files(self, later: "Source") -> list[str]:
        """Includes files whose edit was reverted, because a build or a test may have read the edit."""
        return sorted({file for file, _ in self.modified.items() ^ later.modified.items()})

    @property
    def is_committed(self) -> bool:
        return self.commit != "unknown" and not self.commit.endswith("-dirty")


def is_source(file: str) -> bool:
    is_documentation = file.startswith("docs/") or (file.endswith(".md") and not file.startswith("tests/data/"))
    return file in TOP_FILES or (
        "/" in file and not file.startswith(".") and not is_documentation and not EDITOR_FILE.search(file)
    )


def git(root: pathlib.Path, *arguments: str) -> str | None:
    """Returns None if the command fails, or if `root` is not a repository."""
    if not (root / ".git").exists() or not shutil.which("git"):
        return None
    done = subprocess.run(["git", "-C", root, *arguments], capture_output=True, text=True, check=False)
    return None if done.returncode else done.stdout.rstrip("\n")


def read_source(root: pathlib.Path) -> Source:
    # The build and the test runners also find the files that Git does not track yet.
    files = [file for file in (*TOP_FILES, *files_on_disk(root)) if is_source(file) and (root / file).is_file()]
    digest, modified = hashlib.sha256(), {file: (root / file).stat().st_mtime_ns for file in files}
    for file in files:
        is_executable = bool((root / file).stat().st_mode & 0o100)
        digest.update(f"{file} {is_executable} {hashlib.sha256((root / file).read_bytes()).hexdigest()}\n".encode())
    commit = git(root, "rev-parse", "--short=8", "HEAD")
    if not commit:
        return Source(digest.hexdigest(), "unknown", modified)
    changed = set((git(root, "diff", "--name-only", "--no-renames", "-z", "HEAD") or "").split("\0"))
    changed |= set(files) - set((git(root, "ls-files", "-z") or "").split("\0"))
    return Source(digest.hexdigest(), commit + "-dirty" * any(map(is_source, changed)), modified)
