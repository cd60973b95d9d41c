"""Tests which files clang-tidy checks, and that a missing linter is an error. Prints the number of tests."""

import os
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

import lint

FILES = ["a.cpp", "b.cpp", "c.hpp"]


class LintTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.marker = self.root / "checked_commit"
        self.enterContext(mock.patch.multiple(lint, root=self.root, checked_commit=self.marker))
        self.enterContext(mock.patch.dict(os.environ, {"PATH": os.environ["PATH"]}, clear=True))
        lint.listed("init")
        for name in FILES:
            (self.root / name).touch()
            lint.listed("add", name)
            lint.listed("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-m", name)

    def test_all_commits_after_the_base_and_uncommitted_changes_are_checked(self) -> None:
        self.assertEqual(lint.changed_files(FILES, "HEAD~2"), ["b.cpp", "c.hpp"])
        (self.root / "a.cpp").write_text("int a;")
        self.assertEqual(lint.changed_files(FILES, "HEAD"), ["a.cpp"])

    def test_an_unknown_base_selects_all_files(self) -> None:
        self.assertEqual(lint.changed_files(FILES, "1" * 40), FILES)

    def test_only_a_commit_that_passed_is_recorded(self) -> None:
        for passed in (False, True):
            with mock.patch.object(lint, "compiled_checks", return_value=[(passed, "")]):
                lint.recorded_checks(FILES)
            self.assertEqual(self.marker.exists(), passed)
        (self.root / "a.cpp").write_text("int a;")
        self.assertRaisesRegex(SystemExit, "clean tree", lint.recorded_checks, FILES)

    def test_a_clone_without_the_history_is_an_error(self) -> None:
        self.assertRaisesRegex(SystemExit, "full history", lint.new_files)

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
