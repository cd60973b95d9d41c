"""Brings the tables of API types and resources up to a Kubernetes release, from its published Go types and discovery.

  python3 tools/tables/update.py --types DIR [--discovery DIR] [--write]

DIR of --types holds the published modules (`staging/src/k8s.io` of a Kubernetes checkout), that of
--discovery the files of `api/discovery` there. Without --write it only says what would change. What people add to the
tables by hand (selectors, rules, descriptions, `off.json`) stays. docs/internals/extending.md says what comes next.
"""

import argparse
import json
import sys
from pathlib import Path
from typing import Any

from api_types import Release, Table
from resources import update_resources

TABLES = Path(__file__).resolve().parents[2] / "policies/api/schema/tables"
NOT_OF_THE_API = ("resources", "off", "metrics")  # Those of metrics.k8s.io are published apart.
BY_HAND = ("kind",)  # Marks of types that the source does not have.


def table_files() -> dict[str, Path]:
    """By the first word of the names of types: "core", "apps", "meta"."""
    return {p.stem: p for p in sorted(TABLES.glob("*.json")) if p.stem not in NOT_OF_THE_API}


def merged(old: Table, new: Table) -> Table:
    """The new facts in the old order of members, so that a change of the tables shows what the release changed."""
    kept = {k: new.get(k, v) for k, v in old.items() if k in new or k in BY_HAND}
    return kept | new


def merged_type(old: Table, new: Table) -> Table:
    fields = {name: merged(old["fields"].get(name, {}), value) for name, value in new["fields"].items()}
    return merged(old, new) | {"fields": fields}


def references(kind: Table) -> set[str]:
    plain = {f["type"].removeprefix("map ").lstrip("[]") for f in kind["fields"].values()}
    return {t for t in plain if t.count(".") == 2} | {name for _, name in kind.get("embedded", [])}


def update_types(release: Release, old: dict[str, Table]) -> dict[str, Table]:
    """All known types, and those that they have come to refer to."""
    out: dict[str, Table] = {}
    waiting = sorted(old)
    while waiting:
        name = waiting.pop()
        if name in out or not release.has(name):
            continue
        known = old.get(name, {"fields": {}})
        # What is one of several shapes in JSON has no names for them in the source.
        out[name] = known if known.get("choice") else merged_type(known, release.type(name))
        waiting.extend(references(out[name]))
    return out


def report_types(old: dict[str, Table], new: dict[str, Table]) -> None:
    for name in sorted(old.keys() | new.keys()):
        if name not in new:
            print(f"gone: {name}")
            continue
        before = old.get(name, {"fields": {}})["fields"]
        for field, value in new[name]["fields"].items():
            if before.get(field) != value:
                print(f"{'changed' if field in before else 'new'}: {name}.{field} {json.dumps(value)}")
        for field in before.keys() - new[name]["fields"].keys():
            print(f"gone: {name}.{field}")


def line(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def write_types(types: dict[str, Table]) -> None:
    for group, path in table_files().items():
        own = {name: kind for name, kind in sorted(types.items()) if name.split(".")[0] == group}
        path.write_text("{\n" + ",\n".join(f"{line(name)}:{line(kind)}" for name, kind in own.items()) + "\n}\n")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--types", type=Path, required=True, help="directory with the Go modules, such as api and apimachinery")
    parser.add_argument("--discovery", type=Path, help="directory with the release's discovery documents")
    parser.add_argument("--write", action="store_true", help="write the tables")
    options = parser.parse_args()
    old: dict[str, Table] = {}
    for path in table_files().values():
        old |= json.loads(path.read_text())
    new = update_types(Release(options.types), old)
    report_types(old, new)
    if options.write:
        write_types(new)
    if options.discovery:
        update_resources(TABLES / "resources.json", options.discovery, write=options.write)
    return 0


if __name__ == "__main__":
    sys.exit(main())
