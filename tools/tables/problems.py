"""Generates one header for each entry of the catalog of health problems. CMake runs this.

python3 tools/tables/problems.py OUTPUT_DIRECTORY
"""

import dataclasses
import json
import re
import sys
import tomllib
from pathlib import Path

from views import write_if_changed

CATALOG = "policies/framework/health/catalog.toml"
HEADERS = "policies/framework/health/problems"
ROOT = Path(__file__).resolve().parents[2]


@dataclasses.dataclass(frozen=True)
class Problem:
    section: str
    name: str
    reason: str
    cause: str
    fix: str
    grace: int = 0
    warning: bool = False


def parse(text: str) -> list[Problem]:
    catalog = tomllib.loads(text)
    fixes, titles = catalog.pop("common_fixes"), catalog.pop("titles")
    problems: dict[str, Problem] = {}
    for section, entries in catalog.items():
        for name, keys in entries.items():
            if name in problems:
                raise ValueError(f"{section}.{name}: another section has this name")
            try:
                fix = keys["fix"] if " " in keys["fix"] else fixes[keys["fix"]]
                problems[name] = Problem(titles[section], name, **keys | {"fix": fix})
            except (KeyError, TypeError) as error:
                raise ValueError(f"{section}.{name}: a key is missing or unknown: {error}") from None
            if not re.fullmatch(r"[A-Z]\w+", problems[name].reason):
                raise ValueError(f"{section}.{name}: the reason must be one word in CamelCase")
    return list(problems.values())


def header(problem: Problem) -> str:
    fields = (
        json.dumps(problem.reason),
        json.dumps(problem.fix),
        f"std::chrono::seconds({problem.grace})",
        json.dumps(problem.warning),
    )
    return f"""// Generated from {CATALOG} by tools/tables/problems.py.
#pragma once
#include "policies/framework/health/problem_kind.hpp"
namespace troupe::policies::health {{
inline constexpr problem_kind {problem.name}{{{", ".join(fields)}}};
}}
"""


def write_headers(problems: list[Problem], directory: Path) -> None:
    headers = {directory / f"{problem.name}.hpp": header(problem) for problem in problems}
    for path, text in headers.items():
        write_if_changed(path, text)
    # The header of a deleted entry would keep its users compiling, but only in this build directory.
    for path in set(directory.glob("*.hpp")) - headers.keys():
        path.unlink()


if __name__ == "__main__":
    try:
        write_headers(parse((ROOT / CATALOG).read_text("utf-8")), Path(sys.argv[1], HEADERS))
    except ValueError as error:
        sys.exit(f"{CATALOG}: {error}")
