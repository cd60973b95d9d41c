"""Tests the scripts that the build and tests/run use. Prints the number of tests."""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

SCRIPTS = pathlib.Path(__file__).resolve().parents[3] / "tools/cmake"


class BuildScripts(unittest.TestCase):
    def run_script(self, script, files, *arguments):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for path, text in files.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text)
        return subprocess.run([sys.executable, SCRIPTS / script, *arguments], cwd=self.root, capture_output=True, text=True)

    def violations(self, includes):
        result = self.run_script("boundaries.py", {file: f'#include "{header}"\n' for file, header in includes.items()})
        self.assertEqual(result.returncode, int(bool(result.stdout)), result.stderr)
        return result.stdout

    def units(self, files):
        sources = [path for path in files if path.endswith(".cpp")]
        paths = self.run_script("units.py", files, "out", "10", *sources).stdout.split(";")
        return self.members(paths)

    def members(self, paths):
        return sorted(re.findall(r'#include ".*/(\w+).cpp"', (self.root / path).read_text()) for path in paths)

    def units_after_edits(self, *edited):
        for name in edited:
            with (self.root / f"net/{name}.cpp").open("a") as file:
                file.write("// edited\n")
        sources = [path.relative_to(self.root) for path in self.root.glob("net/*.cpp")]
        command = [sys.executable, SCRIPTS / "units.py", "--split-edited", "out", "20", *sources]
        return self.members(subprocess.check_output(command, cwd=self.root, text=True).split(";"))

    def test_interfaces_shared_code_and_a_components_own_files_are_visible(self):
        allowed = {
            "actors/kubelet/a.cpp": "actors/runtime/interface/client.hpp",
            "actors/kubelet/b.cpp": "policies/kubelet/pod/plan.hpp",
            "actors/kubelet/c.cpp": "actors/framework/base/spawn.hpp",
            "actors/cluster/assembly/node.cpp": "actors/kubelet/kubelet.hpp",
        }
        self.assertEqual(self.violations(allowed), "")

    def test_another_components_implementation_is_private(self):
        for header in ("actors/runtime/pods.hpp", "policies/runtime/spec.hpp"):
            self.assertIn("only the interface/ directory of runtime", self.violations({"actors/kubelet/a.cpp": header}))

    def test_an_interface_header_cannot_expose_the_implementation(self):
        self.assertIn("must not expose", self.violations({"actors/dns/interface/a.hpp": "actors/dns/server.hpp"}))
        self.assertEqual(self.violations({"actors/dns/interface/a.cpp": "actors/dns/server.hpp"}), "")

    def test_a_layer_cannot_include_one_above_it(self):
        self.assertIn("policies/ must not depend on net/", self.violations({"policies/dns/a.cpp": "net/dns/wire.hpp"}))

    def test_a_cycle_through_interfaces_is_rejected(self):
        cycle = {"actors/dns/a.cpp": "actors/proxy/interface/a.hpp", "actors/proxy/a.cpp": "actors/dns/interface/a.hpp"}
        self.assertIn("components include each other", self.violations(cycle))

    def test_an_interface_cannot_declare_a_message_as_not_serializable(self):
        def check(file, name="troupe::actors::dns::query"):
            result = self.run_script("boundaries.py", {file: f"CAF_ALLOW_UNSAFE_MESSAGE_TYPE(\n    {name})\n"})
            self.assertEqual(result.returncode, int(bool(result.stdout)), result.stderr)
            return result.stdout

        for file in ("actors/dns/interface/a.hpp", "actors/dns/interface.hpp", "actors/framework/a/interface.hpp"):
            self.assertIn("troupe::actors::dns::query must be serializable", check(file))
        self.assertEqual(check("actors/dns/messages.hpp"), "")
        self.assertEqual(check("actors/apiserver/interface/a.hpp", "troupe::actors::apiserver::http_exchange_ptr"), "")

    def test_files_with_the_same_private_name_get_different_units(self):
        def file(namespace, declaration):
            return f"namespace {namespace} {{\nnamespace {{\n{declaration}\n}} // namespace\n}} // namespace {namespace}\n"

        files = {
            "net/x/a.cpp": file("x", "std::map<int, std::vector<int>> table(int n) {\n}"),
            "net/x/b.cpp": file("x", "constexpr int rows = 1,\n  table = 2;"),
            "net/x/c.cpp": file("y", "struct table {\n};"),
        }
        self.assertEqual(self.units(files), [["a", "c"], ["b"]])

    def test_a_private_name_must_not_meet_another_files_header(self):
        files = {
            "net/x/a.hpp": "int size();\n",
            "net/x/a.cpp": '#include "net/x/a.hpp"\nint size() { return 1; }\n',
            "net/x/b.cpp": '#include "net/x/a.hpp"\nint twice() { return 2 * size(); }\n',
            "net/x/c.cpp": "static int size() { return 3; }\n",
        }
        self.assertEqual(self.units(files), [["a", "b"], ["c"]])

    def test_an_edited_or_new_file_leaves_its_unit_and_stays_out(self):
        self.units({f"net/{name}.cpp": "" for name in "abc"})
        self.assertEqual(self.units_after_edits(), [["a", "b", "c"]])
        self.assertEqual(self.units_after_edits("a"), [["a"], ["b", "c"]])
        unit = self.root / "out/net-a.cpp"
        os.utime(unit, (0, 0))
        (self.root / "net/a.cpp").write_text("")
        self.assertEqual(self.units_after_edits("d"), [["a"], ["b", "c"], ["d"]])
        self.assertEqual(unit.stat().st_mtime, 0)

    def test_many_edited_files_return_to_their_unit(self):
        names = list("abcdefghij")
        self.units({f"net/{name}.cpp": "" for name in names})
        self.units_after_edits()
        self.assertEqual(len(self.units_after_edits(*names[:8])), 9)
        self.assertEqual(self.units_after_edits("i"), [names])
        self.assertEqual(self.units_after_edits("j"), [names[:-1], ["j"]])

    def test_a_crashed_binary_is_counted_beside_a_failed_case(self):
        cases = [{"classname": "suite", "name": "good"}, {"classname": "suite", "name": "bad", "failures": [{}]}]
        files = {
            "test-results/reported.json": json.dumps({"testsuites": [{"testsuite": cases}]}),
            "test-results/cut.json": '{"tests',
            "Testing/Temporary/LastTestsFailed.log": "1:reported\n2:crashed\n3:cut\n",
        }
        self.assertEqual(self.run_script("../../tests/support/count.py", files, ".").stdout, "1 3 suite.bad crashed cut\n")

    def test_skipped_cases_are_listed_with_their_reasons(self):
        cases = [{"result": "SKIPPED"}, {"status": "NOTRUN"}, {"result": "SKIPPED"}]
        log = "1/2 Test: other\nb.cpp:1: Skipped\nno IPv6\n2/2 Test: net\na.cpp:7: Skipped\nneeds root: mounts\n"
        files = {
            "test-results/net.json": json.dumps({"testsuites": [{"testsuite": cases}]}),
            "Testing/Temporary/LastTest.log": log,
        }
        output = self.run_script("../../tests/support/count.py", files, ".", "/dev/null", "/dev/stderr")
        reasons = [line.removeprefix("1 GoogleTest: ") for line in output.stderr.splitlines()]
        self.assertEqual((output.stdout, reasons), ("0 0\n", ["needs root", "disabled", "no reason was given"]))


if __name__ == "__main__":
    result = unittest.main(exit=False, verbosity=0).result
    print(result.testsRun)
    sys.exit(0 if result.wasSuccessful() else 1)
