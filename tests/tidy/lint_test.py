"""Tests which files the linters check in each kind of checkout, and that a missing linter is an error. Prints the number of tests."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import lint

sys.path.append(str(lint.root / "tests/fresh"))
import checkouts  # type: ignore[import-not-found]  # noqa: E402

FILES = ["net/a.cpp", "net/b.cpp", "net/c.hpp"]
OLD = "net/old.cpp"


class LintTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.directory / "origin"
        self.enterContext(mock.patch.object(lint, "root", self.root))
        self.enterContext(mock.patch.object(sys, "argv", ["lint.py"]))
        self.enterContext(mock.patch.dict(os.environ, {"PATH": os.environ["PATH"]}, clear=True))
        self.root.mkdir()
        self.git("init")
        for name, text in {OLD: "", lint.EXEMPT: f"# A comment\n{OLD}\n", lint.CHECKED: "", **dict.fromkeys(FILES, "")}.items():
            self.commit(name, text)

    def git(self, *arguments: str) -> None:
        identity = "-c", "user.name=test", "-c", "user.email=test@example.com"
        subprocess.run(["git", "-C", self.root, *identity, *arguments], check=True, capture_output=True)

    def commit(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)
        self.git("add", "--all")
        self.git("commit", "-m", name)

    def record(self, passed: bool) -> None:
        with mock.patch.object(lint, "compiled_checks", return_value=[(passed, "")]):
            lint.recorded_checks(FILES)

    def test_all_commits_after_the_base_and_uncommitted_changes_are_checked(self) -> None:
        self.assertEqual(lint.changed_files(FILES, "HEAD~2"), FILES[1:])
        (self.root / FILES[0]).write_text("int a;")
        self.assertEqual(lint.changed_files(FILES, "HEAD"), FILES[:1])

    def test_an_unknown_base_is_an_error(self) -> None:
        self.assertRaisesRegex(SystemExit, "cannot compare", lint.changed_files, FILES, "1" * 40)

    def test_only_files_that_passed_are_recorded(self) -> None:
        for passed in (False, True):
            self.record(passed)
            self.assertEqual(lint.changed_files(FILES, None), [] if passed else FILES)

    def test_every_kind_of_checkout_selects_the_same_files(self) -> None:
        self.record(True)
        self.commit(FILES[1], "int b;")
        for kind in checkouts.KINDS:
            # A repository above the checkout must not matter.
            checkout = self.root / kind
            checkouts.create(kind, self.root, checkout)
            self.assertEqual((checkout / ".git").exists(), kind != "archive")
            self.assertEqual((checkout / ".git/shallow").exists(), kind == "shallow")
            for generated in ("build/unit.cpp", "tools/dashboard/node_modules/addon.cpp"):
                (checkout / generated).parent.mkdir(parents=True)
                (checkout / generated).touch()
            with mock.patch.object(lint, "root", checkout):
                self.assertEqual(lint.cpp_files(lint.new_files()), FILES, kind)
                self.assertEqual(lint.changed_files(lint.new_files(), None), [FILES[1]], kind)

    def test_a_stale_exemption_is_an_error(self) -> None:
        self.git("mv", OLD, "net/moved.cpp")
        self.assertRaisesRegex(SystemExit, f"rename or delete these entries: {OLD}", lint.new_files)

    def test_a_linter_that_cannot_be_installed_is_an_error(self) -> None:
        (self.root / "tools/dashboard").mkdir(parents=True)
        (self.root / "tools/dashboard/package-lock.json").touch()
        with mock.patch.object(lint, "run", return_value=(False, "no network")):
            self.assertRaisesRegex(SystemExit, "no network", lint.python_tools)
            self.assertRaisesRegex(SystemExit, "no network", lint.page_tools)


if __name__ == "__main__":
    outcome = unittest.main(exit=False, verbosity=0, buffer=True).result
    print(outcome.testsRun)
    sys.exit(0 if outcome.wasSuccessful() else 1)
