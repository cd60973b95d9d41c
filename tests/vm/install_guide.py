"""Reads the commands of the install guide, so that the checks run exactly what users run."""

import pathlib
import re

GUIDE = pathlib.Path(__file__).resolve().parents[2] / "docs/guide/install.md"


def code_block(word: str) -> str:
    """Returns the only code block that contains `word`."""
    [block] = (block for block in re.findall(r"^```\w*\n(.*?)^```", GUIDE.read_text(), re.M | re.S) if word in block)
    return str(block)
