"""Compares the schema tables with OpenAPI v2 or v3 documents. These lack protobuf numbers and feature gates."""

from collections.abc import Iterator
from pathlib import Path

from changes import Change, InputError, Table, difference, read_json
from merge import KEPT
from resources import resource_name

SCALAR_TYPES = {
    "Time": "time",
    "MicroTime": "microtime",
    "Duration": "duration",
    "Quantity": "quantity",
    "IntOrString": "intorstring",
    "RawExtension": "any RawExtension",
    "FieldsV1": "any FieldsV1",
    "JSON": "any JSON",
}
FORMATS = {"int32": "int32", "int64": "int64", "byte": "bytes"}
EXTENSIONS = {"patch": "patch-strategy", "key": "patch-merge-key", "list": "list-type", "keys": "list-map-keys"}


def find_documents(path: Path) -> list[Path]:
    if path.is_file():
        return [path]
    if (path / "staging").is_dir() or (path / "api/core").is_dir():
        return []
    return sorted(path.glob("v3/*.json")) or sorted(path.glob("*.json"))


def table_name(reference: str) -> str:
    return ".".join(reference.split(".")[-3:])


def expression(schema: Table) -> str:
    if reference := schema.get("allOf", [schema])[0].get("$ref"):
        return SCALAR_TYPES.get(reference.rpartition(".")[2], table_name(reference))
    if "items" in schema:
        return "[]" + expression(schema["items"])
    if "additionalProperties" in schema:
        return "map " + expression(schema["additionalProperties"])
    return FORMATS.get(schema.get("format", ""), str(schema["type"]))


def read_fields(schema: Table) -> Table:
    fields: Table = {}
    for name, value in schema.get("properties", {}).items():
        fields[name] = {"type": expression(value)} | ({"required": True} if name in schema.get("required", []) else {})
        fields[name] |= {key: value[f"x-kubernetes-{x}"] for key, x in EXTENSIONS.items() if f"x-kubernetes-{x}" in value}
        if "enum" in value:
            fields[name]["enum"] = sorted(value["enum"])
    return fields


def read_resources(paths: Table) -> Iterator[str]:
    for path, operations in paths.items():
        for method in ("get", "post"):
            kind = operations.get(method, {}).get("x-kubernetes-group-version-kind")
            if kind and "{name}" not in path:
                yield f"{kind['group']}/{kind['version']}/{path.rpartition('/')[2]}"


def compare_fields(owner: str, old: Table, new: Table) -> Iterator[Change]:
    yield from (Change("removed", "field", f"{owner}.{key}", action=KEPT) for key in old if key not in new)
    for key, field in new.items():
        if key not in old:
            yield Change("new", "field", f"{owner}.{key}", field["type"])
            continue
        own = {fact: value for fact, value in old[key].items() if fact in ("type", "required", *EXTENSIONS)}
        if "enum" in field:  # Only the documents of a running server have enums.
            own["enum"] = sorted(old[key].get("enum", []))
        if detail := difference(own, field):
            yield Change("changed", "field", f"{owner}.{key}", detail)


class Documents:
    def __init__(self, paths: list[Path]) -> None:
        self.types: dict[str, Table] = {}
        self.resources: set[str] = set()
        for path in paths:
            document = read_json(path)
            try:
                schemas = document["definitions"] if "swagger" in document else document["components"].get("schemas", {})
                self.resources.update(read_resources(document.get("paths") or {}))
                for name, schema in schemas.items():
                    if name.startswith("io.k8s.") and name.rpartition(".")[2] not in SCALAR_TYPES:
                        self.types[table_name(name)] = read_fields(schema)
            except (AttributeError, LookupError, TypeError) as error:
                raise InputError(f"{path} is not an OpenAPI document of Kubernetes: {error!r}") from error
        if not self.types:
            raise InputError(f"{paths[0]} defines no Kubernetes types")

    def compare(self, types: dict[str, Table], resources: list[Table]) -> Iterator[Change]:
        for name, fields in self.types.items():
            if name not in types:
                yield Change("new", "type", name)
            elif not types[name].get("choice"):
                yield from compare_fields(name, types[name]["fields"], fields)
        served = {resource_name(row) for row in resources}
        yield from (Change("new", "resource", name, action="not served") for name in self.resources - served)
        groups = {name.partition("/")[0] for name in self.resources}
        covered = [row for row in resources if row["group"] in groups]
        yield from (Change("removed", "resource", n, action=KEPT) for n in map(resource_name, covered) if n not in self.resources)
        # The documents omit request options and embedded types, so only the types of resources can count as removed.
        kinds = {f"{row['group']}/{row['version']}/{row['kind']}" for row in covered}
        expected = [name for name, table in types.items() if table.get("kind") in kinds or name in self.types]
        for name in expected:
            used = {field["type"].split()[-1].lstrip("[]") for field in types[name]["fields"].values()}
            expected.extend((used & types.keys()).difference(expected))
        yield from (Change("removed", "type", name, action=KEPT) for name in expected if name not in self.types)
