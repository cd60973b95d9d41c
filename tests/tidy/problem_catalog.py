"""Writes docs/reference/problems.md from the catalog of health problems. tidy.py fails if the page is stale."""

import pathlib
import re

CATALOG = "policies/framework/health/catalog.hpp"
PAGE = "docs/reference/problems.md"
INTRODUCTION = f"""<!-- Generated from {CATALOG} by tests/tidy/problem_catalog.py. -->
# Health problem reference

These are the reasons of [health problems](../guide/health.md). A reason has one row for each of its causes.
"""
TEXT = r'(?:"[^"]*"\s*)+'
ENTRY = re.compile(rf'((?:^/// .*\n)+)inline constexpr problem_kind (\w+)\{{\s*(?:"(\w+)"|(\w+)\.reason),\s*({TEXT}|\w+)', re.M)


def render(source: str) -> str:
    if len(ENTRY.findall(source)) != source.count("constexpr problem_kind"):
        raise ValueError(f"each entry of {CATALOG} needs a comment, a reason and a fix")
    shared_fixes = dict(re.findall(rf"const char\* (\w+) =\s*({TEXT})", source))
    reasons: dict[str, str] = {}
    page = INTRODUCTION
    for section in source.split("\n// -- ")[1:]:
        page += f"\n## {section.splitlines()[0]}\n\n| Reason | Cause | Fix |\n|---|---|---|\n"
        for comment, name, reason, original, fix in ENTRY.findall(section):
            reasons[name] = reason or reasons[original]
            cause = re.sub(r"See docs/(\S+)\.", r"[Details](../\1)", " ".join(comment.replace("///", "").split()))
            advice = "".join(shared_fixes.get(fix, fix).split('"')[1::2])
            page += re.sub(r"(?<= )'([^']+)'", r"`\1`", f"| `{reasons[name]}` | {cause} | {advice} |\n")
    return page


def stale_pages(root: pathlib.Path) -> list[str]:
    return [] if (root / PAGE).read_text() == render((root / CATALOG).read_text()) else [PAGE]


if __name__ == "__main__":
    tree = pathlib.Path(__file__).resolve().parents[2]
    (tree / PAGE).write_text(render((tree / CATALOG).read_text()))
