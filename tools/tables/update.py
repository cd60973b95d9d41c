"""Compares the schema tables with a Kubernetes release, and updates them.

It lists new, changed and removed types, fields and resources. An update never removes or restricts anything that is
served, and does not touch descriptions. See docs/internals/kubernetes-releases.md for the whole procedure.
"""

import argparse
import sys
from pathlib import Path

from api_types import Release
from changes import Change, InputError, Table, compact, read_json, render
from merge import Merge
from modules import Modules, gate_states
from openapi import Documents, find_documents
from resources import add_row, compare_kinds, merge_discovery, new_row, resource_name

TABLES = Path(__file__).resolve().parents[2] / "policies/api/schema/tables"
EXAMPLES = """examples:
  # Compare with a checkout, which also shows the state of each feature gate
  %(prog)s ~/src/kubernetes

  # Compare with an OpenAPI document
  %(prog)s swagger.json -o json

  # Update the tables from the Go module cache, add a resource and enable the fields of a feature
  %(prog)s ~/go/pkg/mod --release v0.38.0 --add resource.v1.DeviceTaintRule --enable VolumeLimitScaling --write
"""


class Tables:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.resources: list[Table] = read_json(directory / "resources.json")
        self.off: dict[str, list[str]] = read_json(directory / "off.json")
        self.types: dict[str, Table] = {}
        for path in sorted(directory.glob("*.json")):
            if path.stem not in ("resources", "off"):
                self.types |= read_json(path)

    def write(self) -> None:
        files: dict[str, Table] = {"off": self.off}
        for name, table in self.types.items():
            files.setdefault(name.partition(".")[0], {})[name] = table
        for stem, entries in files.items():
            self.write_file(stem, "{}", [f"{compact(name)}:{compact(entries[name])}" for name in sorted(entries)])
        self.write_file("resources", "[]", [compact(row) for row in self.resources])

    def write_file(self, stem: str, brackets: str, lines: list[str]) -> None:
        path, text = self.directory / f"{stem}.json", "\n".join([brackets[0], ",\n".join(lines), brackets[1], ""])
        if not path.exists() or path.read_text("utf-8") != text:
            path.write_text(text, "utf-8")
            print(f"Wrote {path}", file=sys.stderr)


def merge_modules(tables: Tables, options: argparse.Namespace) -> list[Change]:
    release = Release(Modules(options.path, options.release))
    if unknown := set(options.add).difference(release.resource_types()):
        raise InputError(f"--add: the release has no resource of the type {', '.join(sorted(unknown))}")
    added = [name for name in dict.fromkeys(options.add) if "kind" not in tables.types.get(name, {})]
    kinds = added + [name + "List" for name in added if release.has(name + "List")]
    merge = Merge(release, tables.types, tables.off, set(options.enable))
    merge.run(kinds)
    tables.types = merge.types | {name: {"kind": release.kind(name)} | merge.types[name] for name in kinds}
    tables.off = {name: sorted(fields) for name, fields in merge.off.items() if fields}
    changes = merge.changes
    for name in added:
        row = new_row(release, name)
        add_row(tables.resources, row)
        changes.append(Change("new", "resource", resource_name(row), name))
    changes += compare_kinds(release, tables.types, tables.resources)
    if options.discovery or (options.path / "staging").is_dir():
        changes += merge_discovery(tables.resources, options.discovery or options.path / "api/discovery")
    states = gate_states(options.path)
    for change in changes:
        change.gates = [f"{gate}: {states[gate]}" if gate in states else gate for gate in change.gates]
    return changes


def compare_openapi(tables: Tables, paths: list[Path], options: argparse.Namespace) -> list[Change]:
    if options.write or options.add or options.enable or options.release or options.discovery:
        raise InputError("OpenAPI documents lack protobuf numbers and can only be compared; use the Go modules or a checkout")
    documents = Documents(paths)
    if missing := {row["group"] for row in tables.resources} - {name.partition("/")[0] for name in documents.resources}:
        names = ", ".join(sorted(group or "core" for group in missing))
        print(f"warning: the documents have no resources of these groups: {names}", file=sys.stderr)
    return list(documents.compare(tables.types, tables.resources))


def parse_arguments(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, epilog=EXAMPLES, formatter_class=argparse.RawDescriptionHelpFormatter)
    add, source = parser.add_argument, parser.add_mutually_exclusive_group(required=True)
    path_help = "Kubernetes checkout, Go module cache, directory of Go modules, or OpenAPI file or directory"
    source.add_argument("path", nargs="?", type=Path, metavar="PATH", help=path_help)
    source.add_argument("--types", type=Path, metavar="PATH", help="Same as PATH")
    add("--release", default="", metavar="VERSION", help="Module version, if the module cache has several")
    add("--discovery", type=Path, metavar="DIR", help="Directory of discovery documents (default: that of a checkout)")
    add("--add", action="append", default=[], metavar="TYPE", help="Type of a new resource to serve; repeatable")
    add("--enable", action="append", default=[], metavar="GATE", help="Feature gate whose fields to accept; repeatable")
    add("--write", action="store_true", help="Update the tables")
    add("--tables", type=Path, default=TABLES, metavar="DIR", help="Directory of the tables (default: this repository's)")
    add("-o", "--output", choices=("text", "json", "yaml"), default="text", help="Output format")
    options = parser.parse_args(arguments)
    options.path = options.path or options.types
    return options


def main(arguments: list[str]) -> int:
    options = parse_arguments(arguments)
    try:
        options.path.stat()
        tables, documents = Tables(options.tables), find_documents(options.path)
        changes = compare_openapi(tables, documents, options) if documents else merge_modules(tables, options)
        if options.write:
            tables.write()
    except (InputError, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    print(render(sorted(changes, key=lambda c: (c.action, c.kind != "resource", c.name)), options.output))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
