"""Builds the LD_PRELOAD libraries in this directory."""

import pathlib
import subprocess


def build_library(name: str, directory: str | pathlib.Path) -> pathlib.Path:
    source, library = pathlib.Path(__file__).with_name(f"{name}.c"), pathlib.Path(directory, f"{name}.so")
    subprocess.run(["cc", "-std=gnu2x", "-shared", "-fPIC", "-O1", "-Wall", "-Werror", "-o", library, source], check=True)
    return library
