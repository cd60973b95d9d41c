"""The help of all commands, and docs/reference/commands.md. TROUPE_REWRITE=1 regenerates that page."""

import os
import pathlib
import re

from harness import expect, expect_equal, run_command
from lifecycle_test import commands

RUNS = "clusters"
PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/commands.md"


def test_the_command_reference_is_current(k):
    generated = run_command([k.cluster.troupe, "manual", "--markdown"], env={"PATH": os.environ["PATH"]}).stdout
    if os.environ.get("TROUPE_REWRITE"):
        PAGE.write_text(generated)
    expect(generated == PAGE.read_text(), f"{PAGE} is out of date; run this test with TROUPE_REWRITE=1")


def test_descriptions_start_with_a_capital_letter(k):
    expect_equal(re.findall(r"^\| `.*?` \| [^A-Z].*", PAGE.read_text(), re.M), [])


def test_help_shows_no_parser_internals(k):
    for path, text in commands(k.cluster.troupe):
        expect_equal((path, re.findall(r"\b(?:TEXT|U?INT|FLOAT|REQUIRED|Excludes:|Needs:|Env:)\b", text)), (path, []))
