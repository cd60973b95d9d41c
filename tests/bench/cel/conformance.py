"""Runs the conformance tests of CEL and prints the results for docs/reference/conformance.md.

    conformance.py BUILD/tests/bench/cel/cel_evaluate CEL-SPEC/tests/simple/testdata [--verbose]

Every test is run. One that fails is counted under the first reason that fits it; the exit status is 1 if none does.
"""

import base64
import codecs
import collections
import pathlib
import re
import sys
from collections.abc import Iterator
from typing import Any

from evaluation import Document, evaluate

Message = dict[str, list[Any]]
TOKEN = re.compile(rb"""#[^\n]*|("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\[[\w./]+\]|[\w.+-]+|[{}<>\[\]])""")
PROTOBUF = r"TestAllTypes|google\.protobuf\.(?!Timestamp|Duration)|protobuf\.\w+\{|Value\{|Enum|proto[23]|object_value"
# Each is looked for in "file/section/name", the expression and the test's text.
REASONS = {
    "library that Kubernetes lacks": r"^(bindings|block|encoders|math|proto2)_ext/|^string_ext/reverse|cel\.bind",
    "protobuf messages": PROTOBUF,
    "containers, custom functions": r"'container'|'function'|abstract_type",
    "names in backquotes": r"^fields/quoted_map_fields",
    "Kubernetes differs": r"^string_ext/(format/|value_errors/\w*indexof)|ipv4_\w*equals_ipv6|is_ip_cidr_compile_error"
    r"|^optionals/optionals/map_(null_entry_no_such_key|present_key_invalid_field)",
}
PRIMITIVES = {"BOOL": "bool", "INT64": "int", "UINT64": "uint", "DOUBLE": "double", "STRING": "string", "BYTES": "bytes"}
KINDS = {name.lower() + "_value": kind for name, kind in PRIMITIVES.items()}
KINDS |= {"null_value": "null", "list_value": "list", "map_value": "map", "type_value": "type"}


def unquoted(token: bytes) -> bytes:
    def replacement(escape: re.Match[bytes]) -> bytes:
        if escape[0][1:2] in b"uU":
            return chr(int(escape[0][2:], 16)).encode()
        return b"?" if escape[0] == b"\\?" else codecs.decode(escape[0], "unicode_escape").encode("latin-1")

    return re.sub(rb"\\(u\w{4}|U\w{8}|x[0-9a-fA-F]{1,2}|[0-7]{1,3}|.)", replacement, token[1:-1])


def read_value(tokens: collections.deque[bytes]) -> Any:
    """A message as a dictionary of lists, a string as bytes, and any other scalar as text."""
    if tokens[0][:1] in b"\"'":
        text = b""
        while tokens[0][:1] in b"\"'":
            text += unquoted(tokens.popleft())
        return text
    first = tokens.popleft()
    if first not in (b"{", b"<", b"["):
        return first.decode()
    fields: Message = {}
    while tokens[0] not in (b"}", b">", b"]"):
        name = "" if first == b"[" else tokens.popleft().decode()
        fields.setdefault(name, []).append(read_value(tokens))
    tokens.popleft()
    return fields


def read_tests(path: pathlib.Path) -> Iterator[tuple[str, Message]]:
    tokens = [token for token in TOKEN.findall(path.read_bytes()) if token]
    for section in read_value(collections.deque([b"{", *tokens, b"}"])).get("section", []):
        for test in section.get("test", []):
            yield f"{path.stem}/{section['name'][0].decode()}/{test['name'][0].decode()}", test


def only(message: Message) -> tuple[str, Any]:
    return next(((name, values[0]) for name, values in message.items()), ("", None))


def as_json(value: Message) -> Any:
    name, content = only(value)
    if name == "list_value":
        return [as_json(each) for each in content.get("values", [])]
    if name == "map_value":
        pairs = [(as_json(each["key"][0]), as_json(each["value"][0])) for each in content.get("entries", [])]
        return {str(key).lower() if isinstance(key, bool) else str(key): each for key, each in pairs}
    if name == "bytes_value":
        return base64.b64encode(content).decode()
    if name in ("int64_value", "uint64_value", "double_value"):
        return float(content) if name == "double_value" else int(content, 0)
    if name in ("string_value", "type_value"):
        return content.decode()
    return content == "true" if name == "bool_value" else None


def as_type(declared: Message) -> Document:
    name, content = only(declared)
    if name == "list_type":
        return {"kind": "list", "items": as_type(content["elem_type"][0])}
    if name == "map_type":
        return {"kind": "map", "keys": as_type(content["key_type"][0]), "items": as_type(content["value_type"][0])}
    if name == "abstract_type" and content["name"] == [b"optional_type"]:
        return {"kind": "optional", "items": as_type(content["parameter_types"][0])}
    if name in ("primitive", "well_known"):
        return {"kind": PRIMITIVES.get(content, content.lower())}
    return {"kind": name if name in ("null", "dyn") else "unknown"}


def type_text(described: Document) -> str:
    parts = ", ".join(type_text(described[part]) for part in ("keys", "items") if part in described)
    return str(described["kind"]).replace("optional", "optional_type") + (f"({parts})" if parts else "")


def question_of(test: Message) -> Document:
    variables: Document = {}
    for declared in test.get("type_env", []):
        if "ident" in declared:
            variables[declared["name"][0].decode()] = {"type": as_type(declared["ident"][0]["type"][0])}
    for binding in test.get("bindings", []):
        variable = variables.setdefault(binding["key"][0].decode(), {"type": {"kind": "dyn"}})
        variable["value"] = as_json(binding["value"][0]["value"][0])
    checked = test.get("disable_check") != ["true"]
    return {"expression": test["expr"][0].decode(), "variables": variables, "strict": False, "checked": checked}


def holds(test: Message, answer: Document) -> bool:
    """As in the reference runners, the words of an error do not count. Nothing holds by the lack of a message."""
    if "eval_error" in test or "any_eval_errors" in test:
        return "error" in answer and not answer["error"].startswith("unknown type")
    expected = test.get("value", [{"bool_value": ["true"]}])[0]
    if "typed_result" in test:
        typed = test["typed_result"][0]
        if answer.get("type") != type_text(as_type(typed["deduced_type"][0])):
            return False
        if "check_only" in test:
            return True
        expected = typed["result"][0]
    if "object_value" in str(test) or "kind" not in answer or answer["kind"] != KINDS.get(only(expected)[0]):
        return False
    if answer["kind"] == "double":
        return repr(float(answer["value"]) + 0.0) == repr(as_json(expected) + 0.0)
    return bool(answer["value"] == as_json(expected))


def main() -> int:
    tests = [test for path in sorted(pathlib.Path(sys.argv[2]).glob("*.textproto")) for test in read_tests(path)]
    counts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for (name, test), answer in zip(tests, evaluate(sys.argv[1], [question_of(test) for _, test in tests]), strict=True):
        reasons = (reason for reason, sign in REASONS.items() if re.search(sign, f"{name} {test}"))
        outcome = "hold" if holds(test, answer) else next(reasons, "unexplained")
        for file in (name.split("/")[0], "~all"):
            counts[file][outcome] += 1
        if outcome == "unexplained" or (outcome != "hold" and "--verbose" in sys.argv):
            print(f"{outcome}: {name}: {test['expr'][0].decode()} -> {answer}", file=sys.stderr)
    print("| file | tests | hold | why the others do not |\n|---|--:|--:|---|")
    for file, count in sorted(counts.items()):
        others = "; ".join(f"{reason}: {number}" for reason, number in count.most_common() if reason != "hold")
        print(f"| {file.lstrip('~')} | {count.total()} | {count['hold']} | {others} |")
    return int(counts["~all"]["unexplained"] > 0)


if __name__ == "__main__":
    sys.exit(main())
