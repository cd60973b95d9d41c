"""The ways in which users get the sources."""

import pathlib
import subprocess

KINDS = ("full", "shallow", "archive")


def create(kind: str, repository: pathlib.Path, target: pathlib.Path) -> None:
    """Checks out the repository's HEAD. Uncommitted changes are left out."""
    if kind == "archive":
        target.mkdir(parents=True)
        archive = subprocess.check_output(["git", "-C", repository, "archive", "HEAD"])
        subprocess.run(["tar", "-x", "-C", target], input=archive, check=True)
    else:
        # Git ignores the depth for a plain path.
        depth = ["--depth=1"] if kind == "shallow" else []
        subprocess.run(["git", "clone", "--quiet", *depth, repository.as_uri(), target], check=True)
