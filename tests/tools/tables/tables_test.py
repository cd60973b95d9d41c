"""Tests tools/tables/update.py with a small release.

Prints the number of tests that passed.
"""

import contextlib
import io
import json
import shutil
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "tools/tables"))
sys.dont_write_bytecode = True

import update  # noqa: E402
from api_types import Release  # noqa: E402
from modules import Modules  # noqa: E402

CORE = """package v1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// A policy.
// +enum
type Policy string

const (
	Always Policy = "Always"
	Never  Policy = "Never"
)

const GroupName = ""

// +genclient

type Lamp struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty" protobuf:"bytes,1,opt,name=metadata"`
	// Deprecated: use spec.
	// +optional
	Level *int32 `json:"level,omitempty" protobuf:"varint,2,opt,name=level"`
	// +optional
	Policy Policy `json:"policy,omitempty" protobuf:"bytes,3,opt,name=policy,casttype=Policy"`
	// +listType=map
	// +listMapKey=name
	// +k8s:listMapKey=name
	Bulbs []Bulb `json:"bulbs" patchStrategy:"merge" patchMergeKey:"name" protobuf:"bytes,4,rep,name=bulbs"`
	Shape `json:",inline" protobuf:"bytes,5,opt,name=shape"`
}

type Bulb struct {
	Name  string      `json:"name" protobuf:"bytes,1,opt,name=name"`
	Since metav1.Time `json:"since,omitempty" protobuf:"bytes,2,opt,name=since"`
}

type Shape struct {
	/*
		A comment.
	*/
	Round bool `json:"round,omitempty" protobuf:"varint,1,opt,name=round"`
}
"""
META = """package v1

type TypeMeta struct {
	Kind string `json:"kind,omitempty"`
}

type ObjectMeta struct {
	Name              string `json:"name,omitempty" protobuf:"bytes,1,opt,name=name"`
	CreationTimestamp Time   `json:"creationTimestamp,omitempty,omitzero" protobuf:"bytes,8,opt,name=creationTimestamp"`
}
"""


class Tables(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        for path, text in (("api/core/v1", CORE), ("apimachinery/pkg/apis/meta/v1", META)):
            (self.folder / path).mkdir(parents=True)
            (self.folder / path / "types.go").write_text(text)
        self.release = Release(Modules(self.folder))
        self.tables = self.folder / "tables"
        self.tables.mkdir()
        (self.tables / "resources.json").write_text("[]")
        (self.tables / "off.json").write_text("{}")
        self.changes("--add=core.v1.Lamp", "--write")

    def run_tool(self, *flags: str, path: str = ".", status: int = 0) -> str:
        out, errors = io.StringIO(), io.StringIO()
        with contextlib.redirect_stdout(out), contextlib.redirect_stderr(errors):
            self.assertEqual(update.main([str(self.folder / path), f"--tables={self.tables}", *flags]), status, errors.getvalue())
        return (errors if status else out).getvalue()

    def changes(self, *flags: str, path: str = ".") -> set[str]:
        changes = json.loads(self.run_tool("-ojson", *flags, path=path))
        return {" ".join(filter(None, (c["change"], c["name"], *c["gates"], c["action"]))) for c in changes}

    def write(self, path: str, text: str) -> None:
        (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / path).write_text(text)

    def edit(self, old: str, new: str) -> None:
        self.assertIn(old, CORE)
        self.write("api/core/v1/types.go", CORE.replace(old, new))

    def add_gated_field(self) -> None:
        self.edit("type Shape struct {", 'type Shape struct {\n\t// +featureGate=Size\n\tS int32 `json:"s" protobuf:"varint,2"`')

    def stored(self) -> dict[str, Any]:
        return {path.stem: json.loads(path.read_text()) for path in self.tables.iterdir()}

    def test_types_say_what_the_source_says(self) -> None:
        fields = self.release.type("core.v1.Lamp")["fields"]
        self.assertEqual(list(fields), ["kind", "apiVersion", "metadata", "level", "policy", "bulbs", "round"])
        self.assertEqual(fields["level"], {"type": "int32", "pb": 2, "ptr": True, "deprecated": True})
        self.assertEqual(fields["policy"], {"type": "string", "pb": 3, "go": "v1.Policy", "enum": ["Always", "Never"]})
        bulbs = {"type": "[]core.v1.Bulb", "pb": 4, "required": True, "zero": None, "patch": "merge", "key": "name"}
        self.assertEqual(fields["bulbs"], bulbs | {"list": "map", "keys": ["name"]})
        self.assertEqual(fields["round"], {"type": "boolean", "in": 0})
        self.assertEqual(self.release.type("core.v1.Bulb")["fields"]["since"], {"type": "time", "pb": 2, "zero": None})
        self.assertEqual(self.release.type("meta.v1.ObjectMeta")["fields"]["creationTimestamp"], {"type": "time", "pb": 8})

    def test_a_new_resource_brings_its_types(self) -> None:
        self.assertEqual(list(self.stored()["core"]), ["core.v1.Bulb", "core.v1.Lamp", "core.v1.Shape"])
        self.assertEqual(list(self.stored()["meta"]), ["meta.v1.ObjectMeta"])
        self.write("api/core/v1/more.go", "// +genclient\n// +genclient:nonNamespaced\ntype ConfigMap struct{}\n")
        self.assertEqual(self.changes(), {"new /v1/configmaps not served"})
        for _ in range(2):
            self.changes("--add=core.v1.ConfigMap", "--write")
        row, _ = self.stored()["resources"]
        self.assertEqual((row["plural"], row["namespaced"], row["hash"]), ("configmaps", False, "qFsyl6wFWjQ="))
        self.assertEqual(self.stored()["core"]["core.v1.Lamp"]["kind"], "/v1/Lamp")
        self.assertEqual(self.run_tool(), "The tables match the release.\n")

    def test_gated_fields_are_disabled_until_they_are_enabled(self) -> None:
        self.add_gated_field()
        self.assertEqual(yaml.safe_load(self.run_tool("-oyaml")), json.loads(self.run_tool("-ojson")))
        self.assertEqual(self.changes("--write"), {"new core.v1.Lamp.s Size disabled", "new core.v1.Shape.s Size disabled"})
        self.assertEqual(self.stored()["off"], {"core.v1.Lamp": ["s"], "core.v1.Shape": ["s"]})
        self.assertEqual(self.stored()["core"]["core.v1.Shape"]["fields"]["s"], {"type": "int32", "pb": 2, "ptr": True})
        self.changes("--enable=Size", "--write")
        self.assertEqual(self.stored()["off"], {})

    def test_compatible_changes_are_applied(self) -> None:
        self.edit("Bulb", "Light")
        self.assertLess({"changed core.v1.Lamp.bulbs", "removed core.v1.Bulb still served"}, self.changes("--write"))
        self.assertEqual(self.stored()["core"]["core.v1.Lamp"]["fields"]["bulbs"]["type"], "[]core.v1.Light")

    def test_removals_and_restrictions_are_only_reported(self) -> None:
        before = self.stored()
        for old, new, expected in (
            ("\tSince", "\t// Since", "removed core.v1.Bulb.since still served"),
            ("type Lamp", "type Torch", "removed /v1/lamps still served"),
            ("\tLevel", "\t// +required\n\tLevel", "changed core.v1.Lamp.level not applied"),
            ("*int32", "*string", "changed core.v1.Lamp.level not applied"),
            ("varint,2", "varint,9", "changed core.v1.Lamp.level not applied"),
            ("[]Bulb", "[]Shape", "changed core.v1.Lamp.bulbs not applied"),
            ('"Never"', '"Rarely"', "changed core.v1.Lamp.policy not applied"),
        ):
            self.edit(old, new)
            self.assertIn(expected, self.changes("--write"))
            self.assertEqual(self.stored(), before)

    def test_bad_input_is_an_error_and_changes_nothing(self) -> None:
        before = self.stored()
        for flag in ("--enable=Typo", "--add=Typo", "--release=v1", f"--discovery={self.tables}"):
            self.assertIn(flag[2:].partition("=")[0], self.run_tool(flag, "--write", status=1))
        for old, new, expected in (
            (CORE, "package v1\ntype Lamp = other.Lamp\n", "declares no structs"),
            (CORE, CORE[: CORE.index("\tSince")], "ends inside a struct"),
            ("*int32", "func()", "cannot parse a field of Lamp"),
            ("*int32", "other.Level", "cannot resolve"),
            ("[]Bulb", "[]Missing", "cannot find the type Missing"),
            ('json:"level', 'json:"power', "same protobuf number"),
        ):
            self.edit(old, new)
            self.assertIn(expected, self.run_tool("--write", status=1))
        shutil.rmtree(self.folder / "apimachinery")
        self.assertIn("k8s.io/apimachinery is missing", self.run_tool("--write", status=1))
        for path, expected in (
            ("none", "No such file"),
            ("tables", "not an OpenAPI"),
            ("api/core/v1/types.go", "not valid JSON"),
        ):
            self.assertIn(expected, self.run_tool(path=path, status=1))
        self.assertEqual(self.stored(), before)

    def test_a_module_cache_needs_a_version_if_it_has_several(self) -> None:
        for version in ("v0.1.0", "v0.2.0"):
            for module in ("api", "apimachinery"):
                shutil.copytree(self.folder / module, self.folder / f"cache/k8s.io/{module}@{version}")
            self.add_gated_field()
        self.assertIn("v0.1.0, v0.2.0", self.run_tool(path="cache", status=1))
        self.assertEqual(self.changes("--release=v0.1.0", path="cache"), set())
        self.assertIn("new core.v1.Lamp.s Size disabled", self.changes(path="cache/k8s.io/api@v0.2.0"))

    def test_a_checkout_adds_discovery_and_gate_states(self) -> None:
        self.add_gated_field()
        for module in ("api", "apimachinery"):
            shutil.copytree(self.folder / module, self.folder / "checkout/staging/src/k8s.io" / module)
        state = '\t\t{Version: version.MustParse("%s"), Default: %s, PreRelease: featuregate.Beta},\n'
        self.write("checkout/pkg/features/kube_features.go", "\tSize: {\n" + state % (1.1, "false") + state % (1.2, "true"))
        lamps = {"kind": "Lamp", "name": "lamps", "singularName": "lamp", "namespaced": True, "verbs": ["get"]}
        resources = [lamps | {"shortNames": ["la"]}, lamps | {"name": "lamps/status"}]
        self.write("checkout/api/discovery/api__v1.json", json.dumps({"groupVersion": "v1", "resources": resources}))
        (row,) = self.stored()["resources"]
        output = self.run_tool("--write", path="checkout")
        self.assertIn("core.v1.Lamp.s int32 [Size: Beta in 1.2, on] (disabled)", output)
        self.assertIn('verbs: "*" -> "get", subresources: unset -> {"status":{"verbs":"get"}} (not applied)', output)
        self.assertEqual(self.stored()["resources"], [row | {"short": ["la"]}])

    def test_openapi_documents_are_compared(self) -> None:
        time = {"allOf": [{"$ref": "#/io.k8s.apimachinery.pkg.apis.meta.v1.Time"}]}
        schemas = {
            "io.k8s.api.core.v1.Bulb": {"properties": {"name": {"type": "boolean"}, "since": time}},
            "io.k8s.api.core.v1.Shape": {"properties": {"until": time}},
            "io.k8s.api.core.v1.Shade": {},
        }
        paths = {"/api/v1/shades": {"get": {"x-kubernetes-group-version-kind": {"group": "", "version": "v1"}}}}
        self.write("swagger.json", json.dumps({"swagger": "2.0", "paths": paths, "definitions": schemas}))
        self.write("spec/v3/core.json", json.dumps({"paths": paths, "components": {"schemas": schemas}}))
        expected = {"changed core.v1.Bulb.name", "new core.v1.Shape.until", "new core.v1.Shade", "new /v1/shades not served"}
        removed = "core.v1.Shape.round", "core.v1.Lamp", "meta.v1.ObjectMeta", "/v1/lamps"
        for path in ("swagger.json", "spec"):
            self.assertEqual(self.changes(path=path), expected | {f"removed {name} still served" for name in removed})
            self.assertIn("protobuf", self.run_tool("--write", path=path, status=1))

    def test_disabled_fields_of_the_real_tables_exist(self) -> None:
        tables = update.Tables(update.TABLES)
        for name, fields in tables.off.items():
            self.assertLessEqual(set(fields), set(tables.types[name]["fields"]))


if __name__ == "__main__":
    result = unittest.TextTestRunner(stream=sys.stderr, verbosity=0).run(unittest.defaultTestLoader.loadTestsFromTestCase(Tables))
    print(result.testsRun)
    sys.exit(0 if result.wasSuccessful() else 1)
