"""Compiles every rule of the CustomResourceDefinitions in YAML files against its schema. Needs PyYAML.

    definitions.py BUILD/tests/bench/cel/cel_evaluate FILE...

The exit status is 1 if a rule is refused, is no bool, or is estimated above Kubernetes' limit.
"""

import pathlib
import sys
from collections.abc import Iterator

import yaml  # type: ignore[import-untyped]
from evaluation import Document, evaluate

REQUEST_BYTES = 3 * 1024 * 1024
RULE_COST_LIMIT = 10_000_000
SCALARS = {"boolean": "bool", "integer": "int", "number": "double"}
FORMATS = {"byte": "bytes", "date": "timestamp", "date-time": "timestamp", "duration": "duration"}


def type_of(schema: Document, name: str) -> Document:
    kind = schema.get("type")
    if kind == "array":
        items = type_of(schema["items"], name + ".@idx")
        return {"kind": "list", "items": items, "size": schema.get("maxItems", REQUEST_BYTES // 3)}
    if isinstance(schema.get("additionalProperties"), dict):
        items = type_of(schema["additionalProperties"], name + ".@elem")
        size = schema.get("maxProperties", REQUEST_BYTES // 8)
        return {"kind": "map", "keys": {"kind": "string"}, "items": items, "size": size}
    if kind == "object":
        fields = {key: type_of(each, f"{name}.{key}") for key, each in schema.get("properties", {}).items()}
        return {"kind": "object", "name": name, "fields": fields}
    if kind == "string":
        longest = max(map(len, schema.get("enum", [])), default=REQUEST_BYTES)
        size = 4 * schema["maxLength"] if "maxLength" in schema else longest
        return {"kind": FORMATS.get(schema.get("format", ""), "string"), "size": size}
    return {"kind": SCALARS.get(str(kind), "dyn"), "size": REQUEST_BYTES}


def questions_of(schema: Document, occurrences: int) -> Iterator[Document]:
    for rule in schema.get("x-kubernetes-validations", []):
        own = type_of(schema, "self")
        old = {"kind": "optional", "items": own} if rule.get("optionalOldSelf") else own
        variables = {"self": {"type": own}, "oldSelf": {"type": old}}
        yield {"expression": rule["rule"], "variables": variables, "occurrences": occurrences}
    for each in schema.get("properties", {}).values():
        yield from questions_of(each, occurrences)
    for part, bound in (("items", "maxItems"), ("additionalProperties", "maxProperties")):
        if isinstance(schema.get(part), dict):
            yield from questions_of(schema[part], occurrences * schema.get(bound, 1))


def main() -> int:
    questions: list[Document] = []
    for path in sys.argv[2:]:
        for document in yaml.safe_load_all(pathlib.Path(path).read_text()):
            if not document or document.get("kind") != "CustomResourceDefinition":
                continue
            for version in document["spec"]["versions"]:
                root = version["schema"]["openAPIV3Schema"]
                root["properties"]["metadata"] = {"type": "object", "properties": {"name": {"type": "string"}}}
                questions += questions_of(root, 1)
    failed = dearest = 0
    for question, answer in zip(questions, evaluate(sys.argv[1], questions), strict=True):
        cost = answer.get("estimate", 0) * question["occurrences"]
        dearest = max(dearest, cost)
        if answer.get("type") != "bool" or cost > RULE_COST_LIMIT:
            failed += 1
            print(question["expression"], answer)
    print(f"{len(questions) - failed} of {len(questions)} rules compile within the limit; the dearest costs {dearest}")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
