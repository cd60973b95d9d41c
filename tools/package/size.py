"""Stores identical files of a bundle once, and rejects a bundle that exceeds the size limit."""

from pathlib import Path

from archive import sha256
from sysroot import DebianRoot, ReleaseError

MEGABYTE = 10**6
# Published releases are built on Debian 12. Other versions have other programs, so the limits do not apply there.
INSTALLED_MAX = {("12", "amd64"): 152 * MEGABYTE, ("12", "arm64"): 151 * MEGABYTE}


def files_below(directory: Path) -> list[Path]:
    return sorted(path for path in directory.rglob("*") if path.is_file() and not path.is_symlink())


def link_duplicates(bundle: Path) -> None:
    """Uses hard links, so that a copy of any directory is still complete.

    Links stay within one directory of share/, because dpkg can be told to skip the documentation. Launchers stay
    separate files, because install.sh recognizes a running node by the inode of its launcher.
    """
    for directory in (bundle / "share").iterdir():
        first: dict[tuple[str, int], Path] = {}
        for file in files_below(directory):
            original = first.setdefault((sha256(file), file.stat().st_mode), file)
            if original != file:
                file.unlink()
                file.hardlink_to(original)


def limit_for(root: DebianRoot, binary: Path) -> int | None:
    """The tests also package unoptimized binaries, which have no limit."""
    cache = binary.with_name("CMakeCache.txt")
    if cache.exists() and "CMAKE_BUILD_TYPE:STRING=Debug" in cache.read_text().splitlines():
        return None
    return INSTALLED_MAX.get((root.version, root.architecture.name))


def check(directory: Path, limit: int | None) -> int:
    """Returns the installed size in bytes, in which a file with several names counts once."""
    distinct = {file.stat().st_ino: file for file in files_below(directory)}.values()
    sizes = sorted(((file.stat().st_size, file.relative_to(directory)) for file in distinct), reverse=True)
    total = sum(size for size, _ in sizes)
    if limit is not None and total > limit:
        largest = "".join(f"\n{size / MEGABYTE:6.1f} MB  {file}" for size, file in sizes[:10])
        raise ReleaseError(
            f"the installed release takes {total / MEGABYTE:.1f} MB, and the limit is {limit / MEGABYTE:.0f} MB; "
            f"make it smaller, or raise INSTALLED_MAX in tools/package/size.py. The largest files are:{largest}"
        )
    return total
