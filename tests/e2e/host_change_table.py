"""Compares the changes to a host with the table in docs/reference/files.md#changes-to-the-host."""

import dataclasses
import fnmatch
import pathlib
import re
from collections.abc import Iterable

from host_state import Key

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/files.md"
STAGES = ("up", "down", "down --purge")


@dataclasses.dataclass(frozen=True)
class Row:
    kind: str
    patterns: tuple[str, ...]
    removed_by: str  # A command, or "" if the change stays

    def covers(self, kind: str, name: str) -> bool:
        """A pattern matches a whole name, or a part of a rule, route or address."""
        if kind != self.kind:
            return False
        around = "*" if kind in ("Rule", "Route", "Address") else ""
        return any(fnmatch.fnmatchcase(name, around + pattern + around) for pattern in self.patterns)

    def has_parent(self, kind: str, name: str) -> bool:
        return kind == self.kind == "File" and name.endswith("/") and any(each.startswith(name) for each in self.patterns)

    def is_removed(self, stage: str) -> bool:
        return self.removed_by in STAGES[: STAGES.index(stage) + 1]


def read_rows(placeholders: dict[str, str]) -> list[Row]:
    section = PAGE.read_text().partition("## Changes to the host")[2].partition("\n## ")[0]
    for name, value in placeholders.items():
        section = section.replace(f"<{name}>", value)
    return [
        Row(kind, tuple(re.findall(r"`(.+?)`", change)), removal.split("`")[1] if "`" in removal else "")
        for kind, change, removal in re.findall(r"^\| (.+?) \| (.+?) \| (.+?) \|$", section, re.MULTILINE)[1:]
    ]


def violations(rows: list[Row], stage: str, changes: Iterable[Key]) -> list[str]:
    found = []
    for kind, name in changes:
        # The pattern DIRECTORY/* describes the content. The directory itself may stay, unless it is named after the instance.
        is_shared_parent = any(row.has_parent(kind, name) for row in rows) and "/troupe-" not in name
        covering = [] if is_shared_parent else [row for row in rows if row.covers(kind, name)]
        if not covering and not is_shared_parent:
            found.append(f"after `{stage}`, the table does not list: {kind} {name}")
        elif any(row.is_removed(stage) for row in covering):
            found.append(f"`{stage}` did not remove: {kind} {name}")
    return found
