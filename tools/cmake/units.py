"""Combines source files into translation units, and prints the paths to compile as a CMake list.

The files of a unit share their anonymous namespaces, so two files that declare the same name go into different units.
Declarations are recognized by the project's layout: they start in the first column.

CMake's `UNITY_BUILD` writes absolute paths, and does not separate conflicting files.

Clones share objects in ccache only if their build directories have the same depth, as `build/PRESET` does.
"""

import argparse
import functools
import hashlib
import pathlib
import re
from collections import defaultdict
from dataclasses import dataclass, field

Name = tuple[str, str]  # A namespace and an identifier.

INCLUDE = re.compile(r'^#include "([^"]+)"', re.M)
OPEN_NAMESPACE = re.compile(r"(?:inline )?namespace ?([\w:]*) ?\{ *(//.*)?$")
DECORATION = re.compile(r"^template <[^>]*>|\[\[\w+\]\]|<[^<>]*>")
TYPE = re.compile(r" *(?:struct|class|union|concept|enum class|enum) (\w+)(?!\w|::)")
FUNCTION_OR_VARIABLE = re.compile(r"[^(={]*?[ *&](\w+)(?:\[\w*\])? ?[(={;]")
# These are meant to be declared many times: hooks that CAF and the inspector find by argument, and common aliases.
OVERLOADED = {"describe", "inspect", "clock", "done", "failure", "outcome"}
# This header changes often, and each component has one file that needs it. These files share a unit.
SETTINGS_TABLE = pathlib.Path("actors/framework/settings/table.hpp")
# More edits in one unit, as after a pull, are compiled faster together.
MAX_EDITED_PER_UNIT = 8


def declared_by(line: str) -> list[str]:
    """Returns the identifiers that a line in the first column declares."""
    if line.startswith("using ") and "=" not in line or line.startswith("namespace "):
        return []
    for _ in range(3):  # Template arguments nest.
        line = DECORATION.sub("", line)
    found = TYPE.match(line) or FUNCTION_OR_VARIABLE.match(line)
    if not found:
        return []
    more = re.findall(r", (\w+) ?[={]", line) if "(" not in line[: found.end()] else []
    return [name for name in (found[1], *more) if name not in OVERLOADED]


@functools.cache
def scan(path: pathlib.Path) -> tuple[set[Name], list[pathlib.Path]]:
    """Returns the names that a file declares, and the project headers that it includes."""
    text = path.read_text("utf-8")
    names: set[Name] = set()
    scopes: list[str] = []
    for line in re.findall(r"^[A-Za-z\[}].*", re.sub(r",\n +", ", ", text), re.M):  # A comma continues the line.
        if opened := OPEN_NAMESPACE.match(line):
            scopes.append(opened[1])
        elif line.startswith("} // namespace"):
            scopes = scopes[:-1]
        elif not line.startswith("}"):
            names.update(("::".join(filter(None, scopes)), name) for name in declared_by(line))
    headers = [pathlib.Path(h) if "/" in h else path.parent / h for h in INCLUDE.findall(text)]
    return names, [h for h in headers if h.exists()]


def included_by(path: pathlib.Path) -> set[pathlib.Path]:
    found: set[pathlib.Path] = set()
    pending = [path]
    while pending:
        new = set(scan(pending.pop())[1]) - found
        found |= new
        pending += new
    return found


@dataclass
class Unit:
    files: list[pathlib.Path] = field(default_factory=list)
    private: set[Name] = field(default_factory=set)
    visible: set[Name] = field(default_factory=set)

    @staticmethod
    def of(file: pathlib.Path) -> "Unit":
        own = scan(file)[0]
        from_headers = {name for header in included_by(file) for name in scan(header)[0]}
        return Unit([file], own - from_headers, own | from_headers)

    def conflicts_with(self, other: "Unit") -> bool:
        return bool(self.private & other.visible or other.private & self.visible)

    def add(self, other: "Unit") -> None:
        self.files += other.files
        self.private |= other.private
        self.visible |= other.visible


def pack(parts: list[Unit], max_files: int) -> list[Unit]:
    """Puts each part into the first unit that has room and no conflict."""
    units: list[Unit] = []
    for part in parts:
        room = max_files - len(part.files)
        home = next((u for u in units if len(u.files) <= room and not u.conflicts_with(part)), None)
        if home:
            home.add(part)
        else:
            units.append(part)
    return units


def group_of(file: pathlib.Path) -> str:
    """Components are packed one by one, so that a new file leaves the large units of other components unchanged."""
    if SETTINGS_TABLE in scan(file)[1]:
        return "settings"
    parts = file.parts[1:] if file.parts[0] == "tests" else file.parts
    return parts[1] if parts[0] in ("actors", "policies") else "all"


def combine(files: list[pathlib.Path], max_files: int) -> list[Unit]:
    groups: dict[str, list[Unit]] = defaultdict(list)
    for file in sorted(files):
        groups[group_of(file)].append(Unit.of(file))
    units = [unit for group in groups.values() for unit in pack(group, max_files)]
    large = [unit for unit in units if len(unit.files) > max_files // 2]
    small = [unit for unit in units if len(unit.files) <= max_files // 2]
    return large + pack(small, max_files)


def find_edited(units: list[Unit], record: pathlib.Path) -> set[pathlib.Path]:
    """Returns the files that were added or changed since their unit took them in.

    `record` has the digest and the path of each file in a unit. An edited file has none, so it stays out when the edit is reverted.
    """
    lines = {file: f"{hashlib.sha256(file.read_bytes()).hexdigest()} {file}" for unit in units for file in unit.files}
    edited: set[pathlib.Path] = set()
    if record.exists():
        recorded = set(record.read_text().splitlines())
        for unit in units:
            changed = [file for file in unit.files if lines[file] not in recorded]
            edited.update(changed if len(changed) <= MAX_EDITED_PER_UNIT else ())
    draft = record.with_suffix(".new")
    draft.write_text("".join(f"{line}\n" for file, line in lines.items() if file not in edited))
    draft.replace(record)
    return edited


def write_unit(path: pathlib.Path, files: list[pathlib.Path]) -> pathlib.Path:
    # -Wshadow would compare names across the files of a unit.
    text = '#pragma clang diagnostic ignored "-Wshadow"\n' + "".join(f'#include "{file}"\n' for file in files)
    if not path.exists() or path.read_text() != text:
        path.write_text(text)
    return path


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--split-edited", action="store_true", help="Compile files that changed since an earlier run by themselves"
    )
    parser.add_argument("output", type=pathlib.Path)
    parser.add_argument("max_files", type=int)
    parser.add_argument("files", type=pathlib.Path, nargs="*")
    options = parser.parse_args()

    options.output.mkdir(parents=True, exist_ok=True)
    units = combine(options.files, options.max_files)
    edited = find_edited(units, options.output / "digests") if options.split_edited else set()
    paths = [write_unit(options.output / "-".join(("edited", *file.parts)), [file]) for file in sorted(edited)]
    for unit in units:
        if files := [file for file in unit.files if file not in edited]:
            paths.append(write_unit(options.output / "-".join(unit.files[0].parts[-3:]), files))
    print(*paths, sep=";", end="")


if __name__ == "__main__":
    main()
