"""Compares the table of resources with the Go types or the discovery documents of a release, and adds rows to it."""

import base64
import hashlib
import re
from collections.abc import Iterator
from pathlib import Path

from api_types import Release
from changes import Change, InputError, Table, difference, read_json
from merge import KEPT

ALL = "create,delete,deletecollection,get,list,patch,update,watch"


def resource_name(row: Table) -> str:
    return f"{row['group']}/{row['version']}/{row['plural']}"


def published(folder: Path) -> dict[str, Table]:
    """Resources and subresources as "group/version/name"."""
    out: dict[str, Table] = {}
    for path in sorted(folder.glob("api*__v*.json")):
        document = read_json(path)
        try:
            prefix = "" if "/" in document["groupVersion"] else "/"
            out |= {f"{prefix}{document['groupVersion']}/{resource['name']}": resource for resource in document["resources"]}
        except (KeyError, TypeError) as error:
            raise InputError(f"{path} is not a discovery document: {error!r}") from error
    if not out:
        raise InputError(f"{folder} contains no discovery documents")
    return out


def kind_of(resource: Table, where: str) -> str:
    group, version = where.split("/")[:2]
    return f"{resource.get('group', group)}/{resource.get('version', version)}/{resource['kind']}"


def facts(own: Table, where: str, found: dict[str, Table]) -> Table:
    """What discovery says of a resource, in the words of the table."""
    resource = found[where]
    verbs = ",".join(sorted(resource["verbs"]))
    out: Table = {"kind": resource["kind"], "singular": resource["singularName"], "namespaced": resource["namespaced"]}
    out["verbs"] = "*" if verbs == ALL else verbs
    for key, name in (("short", "shortNames"), ("categories", "categories"), ("hash", "storageVersionHash")):
        if name in resource:
            out[key] = resource[name]
    main = kind_of(resource, where)
    subresources: Table = {}
    for name, sub in found.items():
        if name.startswith(where + "/"):
            subresources[name.removeprefix(where + "/")] = {"verbs": ",".join(sorted(sub["verbs"]))}
            if kind_of(sub, where) != main:
                subresources[name.removeprefix(where + "/")]["kind"] = kind_of(sub, where)
    if subresources:
        out["subresources"] = subresources
    return {key: out.get(key, value) for key, value in own.items()} | out


def merge_discovery(rows: list[Table], folder: Path) -> Iterator[Change]:
    """Adds short names and categories to `rows`. Other differences need code, so they are only reported."""
    found = published(folder)
    for row in rows:
        name, old = resource_name(row), dict(row)
        if name not in found:  # compare_kinds reports removals. A checkout's discovery lacks metrics.k8s.io.
            continue
        new = facts(row, name, found)
        row.update({key: list(dict.fromkeys(row.get(key, []) + new[key])) for key in ("short", "categories") if key in new})
        if detail := difference(old, row):
            yield Change("changed", "resource", name, detail)
        if detail := difference(row, new):
            yield Change("changed", "resource", name, detail, "not applied")


def new_row(release: Release, name: str) -> Table:
    """The row that follows from a kind's Go type."""
    group, version, kind = release.kind(name).split("/")
    marks = release.struct(name).marks
    plural = re.sub(r"(?<![aeiou])y$", "ie", re.sub(r"s$", "se", kind.lower())) + "s"
    row: Table = {"group": group, "version": version, "kind": kind, "plural": marks.get("resourceName", [plural])[0]}
    row |= {"singular": kind.lower(), "namespaced": "genclient:nonNamespaced" not in marks}
    row["verbs"] = marks.get("genclient:onlyVerbs", ["get,list" if "genclient:readonly" in marks else "*"])[0]
    if row["verbs"] == "*":
        row["hash"] = base64.b64encode(hashlib.sha256(release.kind(name).encode()).digest()[:8]).decode()
        if any(member.json[0] == "status" for member in release.struct(name).members):
            row["subresources"] = {"status": {"verbs": "get,patch,update"}}
            row |= {"statusClearedOnCreate": True, "statusKeptOnUpdate": True}
    return row


def add_row(rows: list[Table], row: Table) -> None:
    """Keeps the rows of a group and version together, and puts a new version first in its group."""
    group = [i for i, other in enumerate(rows) if other["group"] == row["group"]]
    version = [i for i in group if rows[i]["version"] == row["version"]]
    later = [i for i in version if rows[i]["plural"] > row["plural"]]
    rows.insert([*later, *(i + 1 for i in version[-1:]), *group, len(rows)][0], row)


def compare_kinds(release: Release, types: dict[str, Table], rows: list[Table]) -> Iterator[Change]:
    """Omits the alpha and beta versions of kinds that are served in another version, and the obsolete group extensions."""
    served = {table["kind"]: name for name, table in types.items() if "kind" in table}
    kinds = {tuple(name.split(".")[::2]) for name in served.values()}
    for row in rows:
        if not release.has(served[f"{row['group']}/{row['version']}/{row['kind']}"]):
            yield Change("removed", "resource", resource_name(row), action=KEPT)
    for name in release.resource_types():
        group, version, kind = name.split(".")
        if name not in served.values() and group != "extensions" and (version[1:].isdigit() or (group, kind) not in kinds):
            yield Change("new", "resource", resource_name(new_row(release, name)), name, "not served")
