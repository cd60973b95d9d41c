"""Generates typed views and editors of API objects from the schema tables. CMake runs this.

  python3 tools/tables/views.py OUTPUT_DIRECTORY

policies/api/view.hpp and policies/api/editor.hpp have their base classes. Field views, which carry their path for
validation, are based on policies/apiserver/validation/field_view.hpp.
"""

import functools
import graphlib
import json
import re
import sys
from collections import defaultdict
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

Table = dict[str, Any]

TABLES = Path(__file__).resolve().parents[2] / "policies/api/schema/tables"
# CustomResourceDefinitions contain recursive schemas, which only the generic engine reads.
SKIPPED = ("apiextensions", "off", "resources")
RESERVED = {"bool", "continue", "default", "int", "linux", "namespace", "operator", "stdin", "stdout", "template", "union"}
# Fields of a type that contains itself are plain JSON values.
RECURSIVE = {"authorization.v1.ConditionsAwareDecision"}

STRING, INT = "std::string_view", "std::int64_t"
# For each scalar: the type that a view returns, the type that an editor takes, and how the editor encodes it.
SCALARS = {
    "string": (STRING, STRING, "api::json::value(value)"),
    "bytes": (STRING, STRING, "api::json::value(value)"),
    "duration": (STRING, STRING, "api::json::value(value)"),
    "int32": (INT, INT, "value"),
    "int64": (INT, INT, "value"),
    "boolean": ("bool", "bool", "value"),
    "quantity": ("api::quantity", "const api::quantity&", "api::json::string(value.text())"),
    "time": ("api::time_point", "api::time_point", "api::json::string(api::format_time(value))"),
    "microtime": ("api::time_point", "api::time_point", "api::json::string(api::format_micro_time(value))"),
    "intorstring": ("api::int_or_string", "api::json::value", "std::move(value)"),
}
ANY = ("const api::json::value*", "api::json::value", "std::move(value)")
READERS = {STRING: "string_field", INT: "int_field", "bool": "bool_field"}
VALIDATION = "policies::validation"
# The capacity of a field_path.
DEPTH_MAX = 19


def snake_case(name: str) -> str:
    name = re.sub(r"([A-Z])([A-Z]+)s(?![a-z])", lambda m: m[1] + m[2].lower() + "s", name)  # podIPs
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", name).lower()


def group_of(type_name: str) -> str:
    return type_name.rpartition(".")[0]


def class_of(type_name: str, suffix: str = "") -> str:
    """core.v1.PodSpec becomes corev1::pod_spec."""
    name = snake_case(type_name.rpartition(".")[2]) + suffix
    return f"{group_of(type_name).replace('.', '')}::{name}{'_' if name in RESERVED else ''}"


def is_struct(type_name: str) -> bool:
    return re.fullmatch(r"\w+\.\w+\.\w+", type_name) is not None and type_name not in RECURSIVE


def conversions(type_name: str) -> tuple[str, str, str]:
    """Extends SCALARS to all types."""
    if type_name.startswith("[]"):
        name = f"api::list_view<{conversions(type_name[2:])[0]}>"
    elif type_name.startswith("map "):
        name = f"api::map_view<{conversions(type_name[4:])[0]}>"
    elif is_struct(type_name):
        name = class_of(type_name)
    else:
        return SCALARS.get(type_name, ANY)
    return name, name, "value.document()"


def accessor(key: str, owner: str) -> str:
    name = "ns" if key == "namespace" else snake_case(key)
    return name + "_" if name in RESERVED or class_of(owner).endswith("::" + name) else name


def getter(key: str, field: Table, owner: str) -> str:
    result = conversions(field["type"])[0]
    if field["type"] not in SCALARS:
        body = f'field("{key}")'
    elif field.get("ptr") or result == "api::time_point":
        result, body = f"std::optional<{result}>", f'api::internal::read_optional<{result}>(field("{key}"))'
    elif result in READERS:
        body = f'{READERS[result]}("{key}")'
    else:
        body = f'api::internal::read<{result}>(field("{key}"))'
    return f"[[nodiscard]] {result} {accessor(key, owner)}() const noexcept {{ return {body}; }}"


def view_class(name: str, table: Table) -> Iterator[str]:
    has_metadata = table["fields"].get("metadata", {}).get("type") == "meta.v1.ObjectMeta"
    base = "object_view" if has_metadata else "view"
    yield f"struct {class_of(name).partition('::')[2]} : api::{base} {{"
    yield f"  using api::{base}::{base};"
    yield from ("  " + getter(key, field, name) for key, field in table["fields"].items())
    yield "};"


def mutators(key: str, type_name: str, owner: str) -> Iterator[str]:
    name, chained = snake_case(key), f"const {class_of(owner, '_editor')}&"
    _, parameter, encoded = conversions(type_name)
    yield f'{chained} set_{name}({parameter} value) const {{ set("{key}", {encoded}); return *this; }}'
    yield f'{chained} clear_{name}() const noexcept {{ erase("{key}"); return *this; }}'
    if is_struct(type_name):
        child = class_of(type_name, "_editor")
        yield f'{child} {accessor(key, owner)}() const {{ return {child}(child("{key}")); }}'
    elif type_name.startswith("[]"):
        _, parameter, encoded = conversions(type_name[2:])
        yield f'{chained} add_to_{name}({parameter} value) const {{ append("{key}", {encoded}); return *this; }}'
        if is_struct(type_name[2:]):
            child = class_of(type_name[2:], "_editor")
            yield f'{child} add_to_{name}() const {{ return {child}(append("{key}", api::json::object()).get_object()); }}'
    elif type_name.startswith("map "):
        _, parameter, encoded = conversions(type_name[4:])
        body = f'set_entry("{key}", key, {encoded}); return *this;'
        yield f"{chained} set_in_{name}({STRING} key, {parameter} value) const {{ {body} }}"
        yield f'{chained} erase_from_{name}({STRING} key) const noexcept {{ erase_entry("{key}", key); return *this; }}'


def editor_class(name: str, table: Table) -> Iterator[str]:
    yield f"struct {class_of(name, '_editor').partition('::')[2]} : api::editor {{"
    yield "  using api::editor::editor;"
    yield f"  [[nodiscard]] {class_of(name)} view() const noexcept {{ return document(); }}"
    for key, field in table["fields"].items():
        yield from ("  " + line for line in mutators(key, field["type"], name))
    yield "};"


def field_type(type_name: str) -> str:
    if type_name.startswith("[]"):
        return f"{VALIDATION}::list_field<{field_type(type_name[2:])}>"
    if type_name.startswith("map "):
        return f"{VALIDATION}::object_field"
    if is_struct(type_name):
        return class_of(type_name, "_field")
    # Validation reads quantities and times as text, because they may be malformed.
    result = STRING if type_name in ("quantity", "time", "microtime") else conversions(type_name)[0]
    return f"{VALIDATION}::{READERS.get(result, 'any_field')}"


def field_class(ids: dict[str, int], name: str, table: Table) -> Iterator[str]:
    yield f"struct {class_of(name, '_field').partition('::')[2]} : {VALIDATION}::object_field {{"
    yield "  using object_field::object_field;"
    for key, field in table["fields"].items():
        body = f'return {{*this, "{key}", {ids.setdefault(key, len(ids))}}};'
        yield f"  [[nodiscard]] {field_type(field['type'])} {accessor(key, name)}() const noexcept {{ {body} }}"
    yield "};"


def depth_of(type_name: str, groups: dict[str, Table]) -> int:
    if type_name.startswith("[]"):
        return 1 + depth_of(type_name[2:], groups)
    fields = groups[group_of(type_name)][type_name]["fields"] if is_struct(type_name) else {}
    return max((1 + depth_of(field["type"], groups) for field in fields.values()), default=0)


def write_field_views(output: Path, groups: dict[str, Table]) -> None:
    ids: dict[str, int] = {}
    for group, types in groups.items():
        if any(depth_of(name, groups) > DEPTH_MAX for name in types):
            sys.exit(f"A type of {group} is nested too deeply; increase DEPTH_MAX and field_path::depth_max.")
        includes = ["policies/apiserver/validation/field_view.hpp", *(header_of("fields", g) for g in imports(group, types))]
        text = generate(group, types, includes, functools.partial(field_class, ids))
        write_if_changed(output / header_of("fields", group), text)
    table = f"inline constexpr const char* field_names_by_id[] = {{{', '.join(map(json.dumps, ids))}}};"
    write_if_changed(output / header_of("fields", "names"), f"#pragma once\nnamespace troupe::{VALIDATION} {{\n{table}\n}}\n")


def imports(group: str, types: Table) -> list[str]:
    return sorted({group_of(name) for table in types.values() for name in used_by(table)} - {group})


def header_of(kind: str, group: str) -> str:
    return f"policies/{'apiserver' if kind == 'fields' else 'api'}/{kind}/{group.replace('.', '_')}.hpp"


def write_if_changed(path: Path, text: str) -> None:
    if not path.exists() or path.read_text() != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def used_by(table: Table) -> list[str]:
    return sorted(
        {name for field in table["fields"].values() for name in re.findall(r"\w+\.\w+\.\w+", field["type"])} - RECURSIVE
    )


def generate(group: str, types: Table, includes: list[str], emit: Callable[[str, Table], Iterator[str]]) -> str:
    order = graphlib.TopologicalSorter({name: used_by(table) for name, table in types.items()}).static_order()
    lines = ["// Generated by tools/tables/views.py.", "#pragma once", *(f'#include "{h}"' for h in includes)]
    lines.append(f"namespace troupe::{group.replace('.', '')} {{")
    lines += [line for name in order if name in types for line in emit(name, types[name])]
    return "\n".join([*lines, "}", ""])


def main() -> None:
    output = Path(sys.argv[1])
    groups: dict[str, Table] = defaultdict(dict)
    for path in sorted(TABLES.glob("*.json")):
        if path.stem not in SKIPPED:
            for name, table in json.loads(path.read_text("utf-8")).items():
                if "fields" in table and table["fields"].get("metadata", {}).get("type") != "meta.v1.ListMeta":
                    groups[group_of(name)][name] = table
    for group, types in groups.items():
        others = imports(group, types)
        views = ["policies/api/view.hpp", *(header_of("views", other) for other in others)]
        editors = ["policies/api/editor.hpp", header_of("views", group), *(header_of("editors", g) for g in others)]
        write_if_changed(output / header_of("views", group), generate(group, types, views, view_class))
        write_if_changed(output / header_of("editors", group), generate(group, types, editors, editor_class))
    write_field_views(output, groups)


if __name__ == "__main__":
    main()
