"""Runs the test suites of Kubernetes against Troupe. See docs/internals/upstream-tests.md."""

import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [path for path in (str(TESTS / "support"), str(TESTS / "e2e")) if path not in sys.path]
