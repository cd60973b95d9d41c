"""Variations of a manifest, and the differences between the responses of two API servers."""

import copy
import dataclasses
import random
import re
from collections.abc import Iterator
from typing import Any

Path = tuple[str | int, ...]
GENERATED_FIELDS = {"uid", "creationTimestamp", "resourceVersion", "managedFields"}
ALLOCATED_FIELDS = {"clusterIP", "clusterIPs", "nodePort", "healthCheckNodePort"}
GENERATED_TEXT = re.compile(r"kube-api-access-\w{5}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
ABSENT = "(absent)"


@dataclasses.dataclass(frozen=True)
class Response:
    status: int
    body: dict[str, Any]
    warnings: list[str]


def paths(value: Any, prefix: Path = ()) -> Iterator[Path]:
    children = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for key, child in children:
        yield (*prefix, key)
        yield from paths(child, (*prefix, key))


def vary(manifest: dict[str, Any], source: random.Random) -> tuple[str, dict[str, Any]]:
    """A copy of the manifest with one changed field, and a description of the change."""
    varied = copy.deepcopy(manifest)
    path = source.choice([p for p in paths(varied) if p[0] not in ("kind", "apiVersion") and p != ("metadata", "namespace")])
    parent: Any = varied
    for key in path[:-1]:
        parent = parent[key]
    value = parent[path[-1]]
    replacements = {
        "removed": None,
        "negative": -1,
        "empty": type(value)(),
        "wrong type": ["x"] if isinstance(value, dict) else {"a": "b"},
        "too long": "x" * 300,
        "too large": 2**40 if isinstance(value, int) else "99999999999",
        "invalid name": "Bad_Name!",
    }
    if isinstance(value, list) and value:
        replacements["duplicate item"] = [*value, value[0]]
    change = source.choice(list(replacements))
    if change == "removed":
        del parent[path[-1]]
    else:
        parent[path[-1]] = replacements[change]
    return f"{'.'.join(map(str, path))} {change}", varied


def normalize(value: Any) -> Any:
    """Masks the values that a server chooses at random. A field that only one server sets is still a difference."""
    if isinstance(value, dict):
        masked = GENERATED_FIELDS | ALLOCATED_FIELDS
        return {key: "(generated)" if key in masked and child else normalize(child) for key, child in value.items()}
    if isinstance(value, list):
        return [normalize(child) for child in value]
    return GENERATED_TEXT.sub("(generated)", value) if isinstance(value, str) else value


def field_differences(ours: Any, theirs: Any, path: str) -> Iterator[tuple[str, Any, Any]]:
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for key in sorted(ours.keys() | theirs.keys()):
            yield from field_differences(ours.get(key, ABSENT), theirs.get(key, ABSENT), f"{path}.{key}")
    elif isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        for index, (our_item, their_item) in enumerate(zip(ours, theirs, strict=True)):
            yield from field_differences(our_item, their_item, f"{path}[{index}]")
    elif ours != theirs:
        yield path, ours, theirs


def differences(ours: Response, theirs: Response) -> list[str]:
    messages = normalize(ours.body.get("message", "")), normalize(theirs.body.get("message", ""))
    if ours.status != theirs.status:
        found = [("status", f"{ours.status} {messages[0]}".strip(), f"{theirs.status} {messages[1]}".strip())]
    elif ours.status >= 400:
        found = list(field_differences(*messages, "message"))
    else:
        found = list(field_differences(normalize(ours.body), normalize(theirs.body), "object"))
        found += field_differences(sorted(ours.warnings), sorted(theirs.warnings), "warnings")
    return [f"{path}: Troupe has {our_value!r}, kube-apiserver has {their_value!r}" for path, our_value, their_value in found]
