"""Lists the files of a full clone, a shallow clone or an unpacked source archive."""

import pathlib
import shutil
import subprocess

SOURCE_DIRECTORIES = ("actors", "docs", "net", "policies", "storage", "tests", "tools")
GENERATED = {"node_modules", "__pycache__"}


def tracked_files(root: pathlib.Path) -> list[str]:
    """Returns nothing if Git cannot read the tree, for example because another user owns it."""
    # Git would also find a repository above an unpacked archive.
    if not (root / ".git").exists() or not shutil.which("git"):
        return []
    listing = subprocess.run(["git", "-C", root, "ls-files", "-z"], capture_output=True, text=True, check=False)
    return listing.stdout.split("\0")[:-1]


def files_on_disk(root: pathlib.Path) -> list[str]:
    """Returns the files of the source directories, whether Git tracks them or not."""
    paths = (path.relative_to(root) for name in SOURCE_DIRECTORIES for path in (root / name).rglob("*"))
    return sorted(str(path) for path in paths if GENERATED.isdisjoint(path.parts) and (root / path).is_file())


def source_files(root: pathlib.Path) -> list[str]:
    """Returns paths relative to the root. Without Git, only the source directories count, because users add files beside them."""
    return sorted(file for file in tracked_files(root) if (root / file).is_file()) or files_on_disk(root)
