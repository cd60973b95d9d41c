"""Translates the Go types of a Kubernetes release into the format of `policies/api/schema/tables`."""

import json
import re
from collections.abc import Iterator
from typing import Any

from changes import InputError, Table
from go_types import Member, Package, Struct, read_package
from modules import Modules

DEPRECATED = re.compile(r"(?<!\()\b(Deprecated|DEPRECATED|is deprecated|will be deprecated)\b")
META = "k8s.io/apimachinery/pkg/apis/meta/v1"
# The modules of the groups that are not in k8s.io/api. The apiextensions types have their own module since v0.38.
GROUP_MODULES = {
    "meta": "apimachinery",
    "apiextensions": "apiextensions-api",
    "apiregistration": "kube-aggregator",
    "metrics": "metrics",
}
SCALARS = {
    "string": "string",
    "bool": "boolean",
    "int": "int64",
    "int32": "int32",
    "int64": "int64",
    "float64": "number",
    "[]byte": "bytes",
}
SPECIAL = {
    f"{META}.Time": "time",
    f"{META}.MicroTime": "microtime",
    f"{META}.Duration": "duration",
    f"{META}.FieldsV1": "any FieldsV1",
    "k8s.io/apiextensions-api/pkg/apis/apiextensions/v1.JSON": "any JSON",
    "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1.JSON": "any JSON",
    "k8s.io/apimachinery/pkg/api/resource.Quantity": "quantity",
    "k8s.io/apimachinery/pkg/util/intstr.IntOrString": "intorstring",
    "k8s.io/apimachinery/pkg/runtime.RawExtension": "any RawExtension",
    "k8s.io/apimachinery/pkg/types.UID": "string",
    "k8s.io/apimachinery/pkg/types.NodeName": "string",
    "k8s.io/apimachinery/pkg/types.NamespacedName": "string",
}
PLAIN = {"string", "boolean", "int32", "int64", "number", "bytes"}
ZEROS: dict[str, Any] = {
    "string": "",
    "boolean": False,
    "int32": 0,
    "int64": 0,
    "number": 0,
    "time": None,
    "microtime": None,
    "duration": "0s",
    "quantity": "0",
    "intorstring": 0,
    "bytes": None,
}


class Release:
    """The Go types of a release, by their names in the tables."""

    def __init__(self, modules: Modules) -> None:
        self.modules = modules
        self.packages: dict[str, Package] = {}
        self.group_modules = dict(GROUP_MODULES)
        server = "apiextensions-apiserver"
        if modules.has(server) and modules.directory(f"{server}/pkg/apis/apiextensions/v1/types.go").exists():
            self.group_modules["apiextensions"] = server

    def package(self, path: str) -> Package:
        if path not in self.packages:
            self.packages[path] = read_package(self.modules.directory(path))
        return self.packages[path]

    def path_of(self, table_name: str) -> tuple[str, str]:
        group, version, name = table_name.split(".")
        parent = f"{self.group_modules[group]}/pkg/apis" if group in self.group_modules else "api"
        return f"k8s.io/{parent}/{group}/{version}", name

    @staticmethod
    def name_of(path: str, name: str) -> str:
        group, version = path.split("/")[-2:]
        return f"{group}.{version}.{name}"

    def has(self, table_name: str) -> bool:
        """A release can lack a version of a group. A missing group or an empty package means that it is incomplete."""
        path, name = self.path_of(table_name)
        directory = self.modules.directory(path)
        if not directory.exists() and any(directory.parent.glob("v*")):
            return False
        if not self.package(path).structs:
            raise InputError(f"{directory} declares no structs; if they have moved, update GROUP_MODULES in api_types.py")
        return name in self.package(path).structs

    def struct(self, table_name: str) -> Struct:
        path, name = self.path_of(table_name)
        if not self.has(table_name):
            raise InputError(f"cannot find the type {name} in {self.modules.directory(path)}")
        struct = self.package(path).structs[name]
        if struct.unparsed:
            raise InputError(f"cannot parse a field of {name} in {self.modules.directory(path)}: {struct.unparsed[0]}")
        return struct

    def kind(self, table_name: str) -> str:
        """Returns "group/version/Kind"."""
        path, name = self.path_of(table_name)
        if "GroupName" not in self.package(path).constants:
            raise InputError(f"cannot find the constant GroupName in {self.modules.directory(path)}")
        return f"{self.package(path).constants['GroupName']}/{path.rpartition('/')[2]}/{name}"

    def resource_types(self) -> Iterator[str]:
        """The types for which client-go has a client."""
        directories = list(self.modules.directory("api").glob("*/v[0-9]*"))
        for group, module in self.group_modules.items():
            directories += self.modules.directory(module).glob(f"pkg/apis/{group}/v[0-9]*") if self.modules.has(module) else []
        for prefix in sorted(f"{d.parent.name}.{d.name}." for d in directories if d.parent.name != "testdata"):
            for name, struct in self.package(self.path_of(prefix)[0]).structs.items():
                if "genclient" in struct.marks and "genclient:noVerbs" not in struct.marks:
                    yield prefix + name

    def gates(self, table_name: str) -> dict[str, list[str]]:
        """The feature gates of each field."""
        out: dict[str, list[str]] = {}
        for member in self.struct(table_name).members:
            if member.json[0]:
                out[member.json[0]] = re.findall(r"\w+", ",".join(member.marks.get("featureGate", [])))
            else:
                out |= self.gates(self.name_of(*self.resolve(self.path_of(table_name)[0], member.type.removeprefix("*"))))
        return out

    def resolve(self, path: str, go: str) -> tuple[str, str]:
        """The package and the name in it."""
        if "." not in go:
            return path, go
        alias, name = go.split(".")
        return self.package(path).imports[alias], name

    def expression(self, path: str, go: str) -> tuple[str, str]:
        """The type as the tables write it, and Go's name of it as it stands in error texts."""
        go = go.removeprefix("*")
        if go in SCALARS:
            return SCALARS[go], {"bool": "bool", "[]byte": "[]uint8"}.get(go, go)
        if go.startswith("[]"):
            inner, name = self.expression(path, go[2:])
            return "[]" + inner, "[]" + name
        if go.startswith("map["):
            key, value = go[4:].split("]", 1)
            inner, name = self.expression(path, value)
            return "map " + inner, f"map[{self.expression(path, key)[1]}]{name}"
        package, name = self.resolve(path, go)
        short = package.rsplit("/", 1)[-1] + "." + name
        if special := SPECIAL.get(f"{package}.{name}"):
            return special, short
        named = self.package(package).named.get(name)
        if named:
            return self.expression(package, named)[0], short
        return self.name_of(package, name), short

    def enum(self, path: str, go: str) -> list[str]:
        go = go.lstrip("*[]")
        if go.startswith("map["):
            go = go.split("]", 1)[1]
        if go in SCALARS or not go:
            return []
        package, name = self.resolve(path, go)
        values = self.package(package).enums.get(name, []) if package.startswith("k8s.io/api") else []
        return [self.constant(package, value) for value in values]

    def constant(self, path: str, value: str) -> str:
        """An enum may take its value from a constant of another package."""
        alias, _, name = value.partition(".")
        other = self.package(path).imports.get(alias, "") if name else ""
        return self.package(other).constants[name] if other else value

    def default(self, path: str, mark: str) -> Any:
        return self.package(path).constants[mark[4:-1]] if mark.startswith("ref(") else json.loads(mark)

    def field(self, path: str, member: Member) -> Table:
        _, options = member.json
        kind, go = self.expression(path, member.type)
        out: Table = {"type": kind}
        if member.number:
            out["pb"] = member.number
        if go != plain_go_name(kind) and "any " not in kind:
            out["go"] = go
        if member.type.startswith("*"):
            out["ptr"] = True
        optional = "optional" in member.marks or "omitempty" in options
        if not optional or "required" in member.marks:
            out["required"] = True
        is_struct = kind not in PLAIN and not kind.startswith(("[]", "map ")) and not member.type.startswith("*")
        if "omitzero" not in options and ("omitempty" not in options or is_struct):
            out["zero"] = zero_of(kind, member.type.startswith("*"))
        out.update(merging(member))
        if values := self.enum(path, member.type):
            out["enum"] = values
        if "default" in member.marks and (value := self.default(path, member.marks["default"][0])):
            out["default"] = value
        if DEPRECATED.search(member.text):
            out["deprecated"] = True
        return out

    def type(self, table_name: str) -> Table:
        try:
            return self.translate(self.path_of(table_name)[0], self.struct(table_name))
        except (KeyError, ValueError) as error:
            raise InputError(f"cannot resolve an import, constant or tag of {table_name}: {error}") from error

    def translate(self, path: str, struct: Struct) -> Table:
        embedded: list[list[Any]] = []
        fields: Table = {}
        for member in struct.members:
            if member.json[0]:
                fields[member.json[0]] = self.field(path, member)
                continue
            package, inner = self.resolve(path, member.type.removeprefix("*"))
            if inner == "TypeMeta":
                fields |= {"kind": {"type": "string"}, "apiVersion": {"type": "string"}}
                continue
            flat = self.type(self.name_of(package, inner))
            for key, value in flat["fields"].items():
                fields[key] = {k: v for k, v in value.items() if k != "pb"} | {"in": len(embedded)} if member.number else value
            if member.number:
                embedded.append([member.number, self.name_of(package, inner)])
        out: Table = {"fields": fields}
        if "atomic" in struct.marks.get("structType", []) + struct.marks.get("mapType", []):
            out["atomic"] = True
        if embedded:
            out["embedded"] = embedded
        return out


def plain_go_name(kind: str) -> str:
    """Go's name as it follows from the expression; see `type_loader.cpp`."""
    if kind.startswith("[]"):
        return "[]" + plain_go_name(kind[2:])
    if kind.startswith("map "):
        return "map[string]" + plain_go_name(kind[4:])
    known = {
        "boolean": "bool",
        "number": "float64",
        "bytes": "[]uint8",
        "time": "v1.Time",
        "microtime": "v1.MicroTime",
        "duration": "v1.Duration",
        "quantity": "resource.Quantity",
        "intorstring": "intstr.IntOrString",
    }
    return known.get(kind) or kind.split(".", 1)[-1]


def zero_of(kind: str, pointer: bool) -> Any:
    if pointer or kind.startswith(("[]", "map ", "any ")):
        return None
    return ZEROS.get(kind, {})


def merging(member: Member) -> Table:
    out: Table = {}
    for key, tag in (("patch", "patchStrategy"), ("key", "patchMergeKey")):
        if tag in member.tags:
            out[key] = member.tags[tag]
    if "listType" in member.marks:
        out["list"] = member.marks["listType"][0]
    if "listMapKey" in member.marks:
        out["keys"] = list(dict.fromkeys(member.marks["listMapKey"]))  # A key can have both +listMapKey and +k8s:listMapKey.
    if "atomic" in member.marks.get("mapType", []) + member.marks.get("structType", []):
        out["atomic"] = True
    return out
