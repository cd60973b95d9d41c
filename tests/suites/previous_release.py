"""Builds the previous release from Git, unless build/releases already has its binary."""

import os
import pathlib
import subprocess
import tempfile

from source import git

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMMIT = "bab35c97e3d35b8238ac2d9f1bd5e75bb44b665a"  # Release 0.3.0
BINARY = ROOT / "build/releases" / COMMIT[:8] / "troupe"


def obstacle() -> str:
    if BINARY.exists() or git(ROOT, "cat-file", "-e", f"{COMMIT}^{{commit}}") is not None:
        return ""
    return f"commit {COMMIT[:8]} of the previous release is missing; use a full clone"


def build() -> None:
    BINARY.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=BINARY.parent) as tree:
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", COMMIT])
        subprocess.run(["tar", "-x", "-C", tree], input=archive, check=True)
        for command in (
            ["tools/packages", "build"],
            # That release was built with Debian's GCC, and another one may come first in PATH.
            ["cmake", "--preset", "release", "-DTROUPE_TESTS=OFF", "-DCMAKE_CXX_COMPILER=/usr/bin/g++"],
            ["cmake", "--build", "--preset", "release", "--target", "troupe"],
        ):
            subprocess.run(command, cwd=tree, check=True)
        os.replace(f"{tree}/build/release/troupe", BINARY)


if __name__ == "__main__" and not BINARY.exists():
    build()
