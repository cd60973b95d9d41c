"""Combines source files into translation units, and prints the paths of the units as a CMake list.

  python3 tools/cmake/units.py OUTPUT_DIRECTORY MAX_FILES FILE...

The files of a unit share their anonymous namespaces, so two files that declare the same name go into different units.
Declarations are recognized by the project's layout: they start in the first column.

CMake's `UNITY_BUILD` writes absolute paths, and does not separate conflicting files.

Clones share only GCC's objects in ccache, and only if their build directories have the same depth, as `build/PRESET` does.
CMake writes the clone's absolute path into each precompiled header and into Clang's command lines. So a second clone gets no
hit for these headers, or for the files that use them in `dev`, `asan` and `tsan`. Files that embed data by path miss too.
"""

import functools
import pathlib
import re
import sys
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
    parts = file.parts[1:] if file.parts[0] == "tests" else file.parts
    return parts[1] if parts[0] in ("actors", "policies") else "all"


def main() -> None:
    output, max_files = pathlib.Path(sys.argv[1]), int(sys.argv[2])
    groups: dict[str, list[Unit]] = defaultdict(list)
    for file in map(pathlib.Path, sorted(sys.argv[3:])):
        groups[group_of(file)].append(Unit.of(file))
    units = [unit for group in groups.values() for unit in pack(group, max_files)]
    large = [unit for unit in units if len(unit.files) > max_files // 2]
    small = [unit for unit in units if len(unit.files) <= max_files // 2]

    output.mkdir(parents=True, exist_ok=True)
    paths = []
    for unit in large + pack(small, max_files):
        path = output / "-".join(unit.files[0].parts[-3:])
        text = "".join(f'#include "{file}"\n' for file in unit.files)
        if not path.exists() or path.read_text() != text:
            path.write_text(text)
        paths.append(str(path))
    print(";".join(paths), end="")


if __name__ == "__main__":
    main()
