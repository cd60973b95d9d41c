"""Generates one header for each entry of the catalog of health problems. CMake runs this.

python3 tools/tables/problems.py OUTPUT_DIRECTORY
"""

import dataclasses
import json
import re
import sys
import tomllib
from pathlib import Path
from typing import Any

from views import write_if_changed

CATALOG = "policies/framework/health/catalog.toml"
HEADERS = "policies/framework/health/problems"
ROOT = Path(__file__).resolve().parents[2]
KEYS = {"reason": str, "cause": str, "fix": str, "grace": int, "warning": bool}


@dataclasses.dataclass(frozen=True)
class Problem:
    section: str
    name: str
    reason: str
    cause: str
    fix: str
    grace: int = 0
    warning: bool = False


def parse_entry(title: str, name: str, keys: Any, fixes: dict[str, str]) -> Problem:
    if not isinstance(keys, dict) or not re.fullmatch(r"[a-z]\w*", name):
        raise ValueError("an entry must be a table [SECTION.NAME], and NAME a C++ identifier")
    for key, value in keys.items():
        if key not in KEYS:
            raise ValueError(f"unknown key {key}; use {', '.join(KEYS)}")
        if type(value) is not KEYS[key]:
            raise ValueError(f"{key} must have the type {KEYS[key].__name__}")
    if missing := [key for key in ("reason", "cause", "fix") if key not in keys]:
        raise ValueError(f"the key {missing[0]} is missing")
    if not re.fullmatch(r"[A-Z]\w+", keys["reason"]):
        raise ValueError("the reason must be one word in CamelCase")
    if " " not in keys["fix"] and keys["fix"] not in fixes:
        raise ValueError(f"[common_fixes] has no key {keys['fix']}")
    return dataclasses.replace(Problem(title, name, **keys), fix=fixes.get(keys["fix"]) or keys["fix"])


def parse(text: str) -> list[Problem]:
    catalog = tomllib.loads(text.removeprefix("\ufeff"))
    fixes, titles = catalog.pop("common_fixes", {}), catalog.pop("titles", {})
    problems: dict[str, Problem] = {}
    for section, entries in catalog.items():
        if section not in titles:
            raise ValueError(f"[titles] has no section {section}")
        for name, keys in entries.items():
            try:
                if name in problems:
                    raise ValueError("another section has this name")
                problems[name] = parse_entry(titles[section], name, keys, fixes)
            except ValueError as error:
                raise ValueError(f"{section}.{name}: {error}") from None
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
