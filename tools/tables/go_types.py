"""Reads the types of a Kubernetes API package from its Go files: fields with their tags and marks, named types, enums."""

import re
from dataclasses import dataclass, field
from pathlib import Path

from changes import InputError, read_text

IMPORT = re.compile(r'^\s*(?:import )?(?:(\w+) )?"([^"]+)"$')
TYPE = re.compile(r"^type (\w+) (.+)$")
MEMBER = re.compile(r"^\t(?:(\w+)\s+)?([\w.*\[\]]+)\s+`(.*)`")
CONSTANT = re.compile(r'^\s*(?:const )?(\w+)\s+([\w.]+)?\s*=\s+"([^"]*)"')
CONVERTED = re.compile(r'^\s*(\w+)\s+=\s+([\w.]+)\("?([\w.]*)"?\)')
MARK = re.compile(r"^\s*// ?\+(?:k8s:)?([\w:]+)(?:=(.*))?$")
BLOCK_COMMENT = re.compile(r"^\t*/\*.*?\*/", re.MULTILINE | re.DOTALL)
TAG = re.compile(r'(\w+):"([^"]*)"')


@dataclass
class Member:
    """A field of a struct; an embedded struct has no name."""

    name: str
    type: str
    tags: dict[str, str]
    marks: dict[str, list[str]]
    text: str

    @property
    def json(self) -> tuple[str, list[str]]:
        name, *options = self.tags.get("json", "").split(",")
        return name, options

    @property
    def number(self) -> int:
        parts = self.tags.get("protobuf", "").split(",")
        return int(parts[1]) if len(parts) > 1 else 0


@dataclass
class Struct:
    members: list[Member] = field(default_factory=list)
    marks: dict[str, list[str]] = field(default_factory=dict)
    unparsed: list[str] = field(default_factory=list)  # These lines are an error only if the tables need the struct.


@dataclass
class Package:
    """What one folder declares. `imports` leads from the name that a file uses to the path."""

    structs: dict[str, Struct] = field(default_factory=dict)
    named: dict[str, str] = field(default_factory=dict)
    enums: dict[str, list[str]] = field(default_factory=dict)
    constants: dict[str, str] = field(default_factory=dict)
    imports: dict[str, str] = field(default_factory=dict)


class Comment:
    """The lines before a declaration. A blank line parts a type from remarks that are not its own, but not from marks."""

    def __init__(self) -> None:
        self.marks: dict[str, list[str]] = {}
        self.lines: list[str] = []

    def add(self, line: str) -> None:
        mark = MARK.match(line)
        if mark:
            self.marks.setdefault(mark[1], []).append((mark[2] or "").strip())
        else:
            self.lines.append(line.strip().removeprefix("//").strip())

    def take(self) -> tuple[dict[str, list[str]], str]:
        out = self.marks, " ".join(self.lines)
        self.marks, self.lines = {}, []
        return out


def read_file(path: Path, text: str, into: Package) -> None:
    comment = Comment()
    struct: Struct | None = None
    for line in BLOCK_COMMENT.sub("", text).splitlines():
        if line.strip().startswith("//"):
            comment.add(line)
            continue
        if struct is not None:
            if line.startswith("}"):
                struct = None
            elif member := MEMBER.match(line):
                marks, words = comment.take()
                struct.members.append(Member(member[1] or "", member[2], dict(TAG.findall(member[3])), marks, words))
            elif line.strip():
                struct.unparsed.append(line.strip())
            continue
        if declared := TYPE.match(line):
            marks, _ = comment.take()
            name, what = declared[1], declared[2].split(" //")[0].strip()
            if what.startswith("struct"):
                struct = into.structs[name] = Struct(marks=marks)
                if what.endswith("}"):
                    struct = None
            else:
                into.named[name] = what
                if "enum" in marks:
                    into.enums.setdefault(name, [])
        elif constant := CONSTANT.match(line) or CONVERTED.match(line):
            into.constants[constant[1]] = constant[3]
            into.enums.setdefault(constant[2] or "", []).append(constant[3])
        elif imported := IMPORT.match(line):
            into.imports[imported[1] or imported[2].rsplit("/", 1)[-1]] = imported[2]
        if line.strip():
            comment.take()
    if struct is not None:
        raise InputError(f"{path} ends inside a struct")


def read_package(folder: Path) -> Package:
    """Enums are those types that are marked as such; their constants may stand before or after them."""
    out = Package()
    marked: set[str] = set()
    for path in sorted(path for path in folder.iterdir() if path.suffix == ".go"):
        if path.name.startswith(("zz_", "generated", "types_swagger")) or path.name.endswith("_test.go"):
            continue
        text = read_text(path)
        read_file(path, text, out)
        marked.update(re.findall(r"// \+enum\n(?://.*\n)*type (\w+)", text))
    out.enums = {name: values for name, values in out.enums.items() if name in marked}
    return out
