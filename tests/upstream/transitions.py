"""The fields of the API, the states of a field, and the requests that take a field from one state to another."""

import collections
import dataclasses
import functools
import json
from collections.abc import Iterator
from typing import Any

import yaml  # type: ignore[import-untyped]

from . import TESTS
from .responses import ABSENT, Path

TABLES = TESTS.parent / "policies/api/schema/tables"
CONTENT_TYPES = {
    "update": "application/json",
    "json-patch": "application/json-patch+json",
    "merge-patch": "application/merge-patch+json",
    "strategic-patch": "application/strategic-merge-patch+json",
    "apply": "application/apply-patch+yaml",
}
# The zero value of each scalar type, and another value.
SCALARS: dict[str, tuple[Any, Any]] = {
    "string": ("", "a"),
    "boolean": (False, True),
    "bytes": ("", "YQ=="),
    "quantity": ("0", "1"),
    "duration": ("0s", "1s"),
    "time": (None, "2020-01-01T00:00:00Z"),
    "microtime": (None, "2020-01-01T00:00:00.000000Z"),
    **dict.fromkeys(("int32", "int64", "number", "intorstring"), (0, 1)),
}
IDENTITY = {("kind",), ("apiVersion",), *(("metadata", name) for name in ("name", "namespace", "resourceVersion"))}
CUSTOM_TYPES: dict[str, tuple[str, dict[str, Any]]] = {
    "string": ("string", {}),
    "boolean": ("boolean", {}),
    "integer": ("int64", {}),
    "number": ("number", {}),
    "array": ("[]string", {"items": {"type": "string"}}),
    "object": ("map string", {"additionalProperties": {"type": "string"}}),
}


@dataclasses.dataclass(frozen=True)
class Field:
    base: dict[str, Any]  # A valid object.
    with_parents: dict[str, Any]  # The same object with the structs and lists that contain the field.
    path: Path
    states: dict[str, Any]

    def manifest(self, state: str) -> Any:
        return replaced(self.with_parents, self.path, self.states[state])


@functools.cache
def types() -> dict[str, Any]:
    tables = (json.loads(file.read_text()) for file in sorted(TABLES.glob("*.json")) if file.stem not in ("off", "resources"))
    return {name: entry for table in tables for name, entry in table.items()}


def value_at(document: Any, path: Path) -> Any:
    for key in path:
        try:
            document = document[key]
        except (LookupError, TypeError):
            return ABSENT
    return document


def replaced(document: Any, path: Path, value: Any) -> Any:
    """Returns a copy that shares the unchanged parts. Lists on the path have one item."""
    if not path:
        return value
    child = replaced(value_at(document, path[:1]), path[1:], value)
    if isinstance(document, list):
        return [child]
    return {key: each for key, each in {**document, path[0]: child}.items() if each is not ABSENT}


def zero(name: str) -> Any:
    return SCALARS[name][0] if name in SCALARS else [] if name.startswith("[]") else {}


def sample(name: str, choices: list[str] | None = None) -> Any:
    """A value that is not zero. A struct has only its required fields."""
    if name.startswith("[]"):
        return [sample(name[2:], choices)]
    if name.startswith("map "):
        return {"cpu": sample(name[4:])}
    if name in SCALARS:
        return choices[-1] if choices else SCALARS[name][1]
    if name.startswith("any "):
        return {"a": {}}
    return {key: sample(each["type"], each.get("enum")) for key, each in types()[name]["fields"].items() if each.get("required")}


def states_of(name: str, value: Any) -> dict[str, Any]:
    states = {"absent": ABSENT, "null": None, "empty": zero(name), "set": value}
    if name.startswith(("[]", "map ")):
        states["zero"] = [zero(name[2:])] if name.startswith("[]") else {"cpu": zero(name[4:])}
    return states


def builtin_fields() -> Iterator[Field]:
    """Visits each type once, and the spec and status of every kind, because their update rules depend on the kind."""
    roots = {entry["kind"].lstrip("/"): name for name, entry in types().items() if "kind" in entry}
    seen = set()
    for title, content in yaml.safe_load((TESTS / "upstream/update_objects.yaml").read_text()).items():
        version, kind = title.split()
        base = {"apiVersion": version, "kind": kind, **content, "metadata": {"name": "NAME", **content.get("metadata", {})}}
        queue: collections.deque[tuple[str, Path, Any]] = collections.deque([(roots[f"{version}/{kind}"], (), base)])
        while queue:
            owner, prefix, document = queue.popleft()
            if (owner in seen and prefix not in ((), ("spec",), ("status",))) or types()[owner].get("choice"):
                continue
            seen.add(owner)
            for key, entry in types()[owner]["fields"].items():
                path, name = (*prefix, key), entry["type"]
                if path in IDENTITY or key == "managedFields":
                    continue
                given = value_at(document, path)
                value = sample(name, entry.get("enum")) if given is ABSENT else given
                if path != ("metadata",):
                    yield Field(base, document, path, states_of(name, value))
                if (inner := name.removeprefix("[]").removeprefix("map ")) in types():
                    item: Path = () if inner == name else (0,) if name.startswith("[]") else ("cpu",)
                    # The types of containers are tested where the object has a valid one.
                    (queue.append if given is ABSENT else queue.appendleft)((inner, path + item, replaced(document, path, value)))


def custom_definition() -> dict[str, Any]:
    properties = {}
    for kind, (name, details) in CUSTOM_TYPES.items():
        properties[f"{kind}Plain"] = {"type": kind, **details}
        properties[f"{kind}Nullable"] = {"type": kind, "nullable": True, **details}
        properties[f"{kind}Defaulted"] = {"type": kind, "default": sample(name), **details}
    spec = {"type": "object", "x-kubernetes-preserve-unknown-fields": True, "properties": properties}
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
    # v2 has other defaults than the storage version, and a field that the storage version drops.
    other = {name: {key: value for key, value in each.items() if key != "default"} for name, each in properties.items()}
    other["stringPlain"]["default"] = "b"
    second = {"type": "object", "properties": {"spec": {**spec, "properties": other}, "unstored": {"type": "string"}}}
    return {
        "metadata": {"name": "samples.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Cluster",
            "names": {"plural": "samples", "kind": "Sample"},
            "versions": [
                {"name": "v1", "served": True, "storage": True, "schema": schema},
                {"name": "v2", "served": True, "storage": False, "schema": {"openAPIV3Schema": second}},
            ],
        },
    }


def custom_fields() -> Iterator[Field]:
    base = {"apiVersion": "example.com/v1", "kind": "Sample", "metadata": {"name": "NAME"}, "spec": {"other": 1}}
    second = {**base, "apiVersion": "example.com/v2"}
    yield Field(second, second, ("unstored",), states_of("string", "a"))
    for kind, (name, _) in CUSTOM_TYPES.items():
        for variant in ("Plain", "Nullable", "Defaulted", "Undeclared"):
            for each in (base, second):
                yield Field(each, each, ("spec", kind + variant), states_of(name, sample(name)))


def request_body(method: str, field: Field, state: str, current: dict[str, Any]) -> Any:
    """The body of the request that brings the field of the `current` object into the state."""
    manifest = field.manifest(state)
    if method == "update":
        return replaced(manifest, ("metadata", "resourceVersion"), current["metadata"]["resourceVersion"])
    if method != "json-patch":
        # In a merge patch, null removes a field.
        return field.manifest("null") if state == "absent" and method != "apply" else manifest
    prefixes = (field.path[:length] for length in range(1, len(field.path)))
    path = next((prefix for prefix in prefixes if value_at(current, prefix) in (ABSENT, None)), field.path)
    pointer, value = "".join(f"/{key}" for key in path), value_at(manifest, path)
    if value is not ABSENT:
        return [{"op": "add", "path": pointer, "value": value}]
    return [] if value_at(current, path) is ABSENT else [{"op": "remove", "path": pointer}]
