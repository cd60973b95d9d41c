"""Writes docs/reference/problems.md from the catalog of health problems. tidy.py fails if the page is stale."""

import itertools
import pathlib
import re
import sys

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools/tables"))
from problems import CATALOG, Problem, parse  # type: ignore[import-not-found]  # noqa: E402

PAGE = "docs/reference/problems.md"
INTRODUCTION = f"""<!-- Generated from {CATALOG} by tests/tidy/problem_catalog.py. -->
# Health problem reference

`troupe inspect problems` prints each [problem](../guide/troubleshooting.md#health-problems) with its fix. The
[catalog](../../{CATALOG}) has all fixes. A reason has one row for each of its causes.
"""


def read_problems(root: pathlib.Path) -> list[Problem]:
    return list(parse((root / CATALOG).read_text()))


def render(problems: list[Problem]) -> str:
    page = INTRODUCTION
    for section, entries in itertools.groupby(problems, lambda problem: problem.section):
        page += f"\n## {section}\n\n| Reason | Cause |\n|---|---|\n"
        for problem in entries:
            cause = re.sub(r"See docs/(\S+)\.", r"[Details](../\1)", problem.cause)
            page += re.sub(r"(?<= )'([^']+)'", r"`\1`", f"| `{problem.reason}` | {cause} |\n")
    return page


def stale_pages(root: pathlib.Path) -> list[str]:
    return [] if (root / PAGE).read_text() == render(read_problems(root)) else [PAGE]


if __name__ == "__main__":
    tree = pathlib.Path(__file__).resolve().parents[2]
    (tree / PAGE).write_text(render(read_problems(tree)))
