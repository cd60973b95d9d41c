"""Writes docs/reference/problems.md from the catalog of health problems. tidy.py fails if the page is stale."""

import pathlib
import re

CATALOG = "policies/framework/health/catalog.hpp"
PAGE = "docs/reference/problems.md"
INTRODUCTION = f"""<!-- Generated from {CATALOG} by tests/tidy/problem_catalog.py. -->
# Health problem reference

`troupe inspect problems` prints each [problem](../guide/troubleshooting.md#health-problems) with its fix. The
[catalog](../../{CATALOG}) has all fixes. A reason has one row for each of its causes.
"""
ENTRY = re.compile(r'((?:^/// .*\n)+)inline constexpr problem_kind (\w+)\{\s*(?:"(\w+)"|(\w+)\.reason),\s*["\w]', re.M)


def render(source: str) -> str:
    if len(ENTRY.findall(source)) != source.count("constexpr problem_kind"):
        raise ValueError(f"each entry of {CATALOG} needs a comment, a reason and a fix")
    reasons: dict[str, str] = {}
    page = INTRODUCTION
    for section in source.split("\n// -- ")[1:]:
        page += f"\n## {section.splitlines()[0]}\n\n| Reason | Cause |\n|---|---|\n"
        for comment, name, reason, original in ENTRY.findall(section):
            reasons[name] = reason or reasons[original]
            cause = re.sub(r"See docs/(\S+)\.", r"[Details](../\1)", " ".join(comment.replace("///", "").split()))
            page += re.sub(r"(?<= )'([^']+)'", r"`\1`", f"| `{reasons[name]}` | {cause} |\n")
    return page


def stale_pages(root: pathlib.Path) -> list[str]:
    return [] if (root / PAGE).read_text() == render((root / CATALOG).read_text()) else [PAGE]


if __name__ == "__main__":
    tree = pathlib.Path(__file__).resolve().parents[2]
    (tree / PAGE).write_text(render((tree / CATALOG).read_text()))
