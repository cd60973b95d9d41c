"""Tests the runner and the catalog of the long suites. Prints the number of tests."""

import json
import pathlib
import re
import signal
import sys
import tempfile
import unittest
from typing import Any

import catalog
from runner import Progress, Runner, summarize
from steps import Result, Step


class RunnerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.progress = Progress(self.directory)

    def step(self, name: str, script: str = "true", minutes: float = 1, **options: Any) -> Step:
        return Step(name, ("sh", "-c", f"cd '{self.directory}'; echo {name} >>started; {script}"), minutes, **options)

    def run_steps(self, *steps: Step, minutes: float = 45) -> tuple[int, list[str]]:
        """Returns the exit status and the steps that started."""
        (self.directory / "started").write_text("")
        Runner(self.progress, "commit", minutes, 2).run(self.progress.remaining(list(steps)))
        return summarize(self.progress, list(steps), "commit"), (self.directory / "started").read_text().split()

    def test_a_suite_continues_and_then_starts_again(self) -> None:
        steps = self.step("a"), self.step("long", minutes=60), self.step("b")
        self.assertEqual(self.run_steps(*steps), (3, ["a", "b"]))
        self.assertEqual(self.run_steps(*steps, minutes=90), (0, ["long"]))
        self.assertEqual(self.run_steps(*steps), (3, ["a", "b"]))

    def test_a_failure_remains_until_the_step_passes(self) -> None:
        broken = self.step("broken", "test -e fixed")
        self.assertEqual(self.run_steps(broken), (1, ["broken"]))
        self.assertEqual(self.run_steps(broken, minutes=0), (1, []))
        self.assertEqual(self.run_steps(broken, self.step("fix", "touch fixed")), (0, ["fix", "broken"]))

    def test_an_interrupted_step_stays_pending(self) -> None:
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        steps = self.step("a"), self.step("interrupted", "sleep 0.2; kill -INT $PPID"), self.step("b")
        self.assertRaises(KeyboardInterrupt, self.run_steps, *steps)
        self.assertEqual([self.progress.status(step) for step in steps], ["passed", "pending", "pending"])

    def test_skipped_tests_do_not_pass(self) -> None:
        report = json.dumps({"testsuites": [{"testsuite": [{"result": "SKIPPED"}]}]})
        for step in (
            self.step("e2e", "echo 1 skipped, 0 s; echo 0 passed, 0 failed", report="summary"),
            self.step("gtest", f"echo '{report}' >gtest.json", report="gtest"),
        ):
            self.assertEqual(self.run_steps(step)[0], 1)
            self.assertEqual(self.progress.result(step), Result(skipped=1, commit="commit"))

    def test_a_step_without_a_complete_result_fails(self) -> None:
        for step in (
            self.step("empty", "echo 0 passed, 0 failed", report="summary"),
            self.step("leak", "echo 1 passed, 0 failed; exit 23", report="summary"),
            self.step("no-count", report="summary"),
            self.step("no-report", report="gtest"),
            self.step("killed", "kill -KILL $$"),
            self.step("timeout", "exec sleep 1", minutes=0.0001),
            self.step("setup", setup=(("false",),)),
            Step("missing", (str(self.directory / "missing"),), 1),
        ):
            self.run_steps(step)
            self.assertEqual(self.progress.status(step), "failed", step.name)

    def test_only_parallel_steps_overlap(self) -> None:
        reader = self.step("reader", "cat pipe; touch read", parallel=True)
        writer = self.step("writer", "echo >pipe", parallel=True)
        self.assertEqual(self.run_steps(self.step("first", "mkfifo pipe"), reader, writer, self.step("last", "rm read"))[0], 0)


class CatalogTest(unittest.TestCase):
    steps = [step for suite in catalog.suites().values() for step in suite]

    def test_names_are_unique(self) -> None:
        self.assertEqual(len({step.name for step in self.steps}), len(self.steps))

    def test_every_module_and_binary_is_in_a_suite(self) -> None:
        modules = [f"e2e-{path.stem.removesuffix('_test')}" for path in catalog.ROOT.glob("tests/e2e/*_test.py")]
        self.assertCountEqual([step.name for step in self.steps if step.name.startswith("e2e-")], modules)
        binaries = {pathlib.Path(step.command[0]).name for step in self.steps if step.report == "gtest"}
        self.assertCountEqual(binaries, catalog.BINARIES)

    def test_every_binary_that_reads_the_nightly_variable_gets_it(self) -> None:
        binaries = [pathlib.Path(step.command[0]).name for step in self.steps if "TROUPE_NIGHTLY" in step.environment]
        directories = [catalog.ROOT / catalog.BINARIES[name].directory for name in binaries if name in catalog.BINARIES]
        for path in catalog.ROOT.glob("tests/**/*.cpp"):
            if b'"TROUPE_NIGHTLY"' in path.read_bytes():
                self.assertTrue(any(map(path.is_relative_to, directories)), path)

    def test_the_help_names_every_suite(self) -> None:
        (names,) = re.findall(r"a long suite: (.*)", (catalog.ROOT / "tests/run").read_text())
        self.assertCountEqual(names.split(), catalog.suites())


if __name__ == "__main__":
    outcome = unittest.main(exit=False, verbosity=0, buffer=True).result
    print(outcome.testsRun)
    sys.exit(0 if outcome.wasSuccessful() else 1)
