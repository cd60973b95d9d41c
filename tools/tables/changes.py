"""The differences between the schema tables and a release, and their output formats."""

import json
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

Table = dict[str, Any]


class InputError(Exception):
    """The release is missing, incomplete or unreadable, or cannot be merged."""


@dataclass
class Change:
    change: str  # new, changed, removed or disabled
    kind: str  # type, field or resource
    name: str
    detail: str = ""
    action: str = ""  # Set if the tables do not simply follow the release.
    gates: list[str] = field(default_factory=list)


def compact(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def read_text(path: Path) -> str:
    try:
        return path.read_text("utf-8")
    except (OSError, UnicodeError) as error:
        raise InputError(f"cannot read {path}: {error}") from error


def read_json(path: Path) -> Any:
    try:
        return json.loads(read_text(path))
    except ValueError as error:
        raise InputError(f"{path} is not valid JSON: {error}") from error


def difference(old: Table, new: Table) -> str:
    """Describes the keys that differ, or returns an empty string."""

    def value(table: Table, key: str) -> str:
        return compact(table[key]) if key in table else "unset"

    keys = [key for key in old | new if old.get(key, ...) != new.get(key, ...)]
    return ", ".join(f"{key}: {value(old, key)} -> {value(new, key)}" for key in keys)


def render(changes: list[Change], output: str) -> str:
    if output == "json":
        return json.dumps([asdict(change) for change in changes], indent=2)
    if output == "yaml":
        items = ("- " + "\n  ".join(f"{key}: {json.dumps(value)}" for key, value in asdict(c).items()) for c in changes)
        return "\n".join(items) or "[]"
    lines = []
    for c in changes:
        parts = (c.name, c.detail, ", ".join(c.gates) and f"[{', '.join(c.gates)}]", c.action and f"({c.action})")
        lines.append(f"{c.change:8} {c.kind:8} {' '.join(filter(None, parts))}")
    return "\n".join(lines) or "The tables match the release."
