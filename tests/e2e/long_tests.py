"""Marks the tests that the default run skips. Each of them names the default tests that cover its features."""

import functools
import os

from harness import Skipped, run_command

NIGHTLY = os.environ.get("TROUPE_NIGHTLY") == "1"


def marker(kind, covered_by, is_enabled, reason):
    def mark(function):
        @functools.wraps(function)
        def test(*args):
            if not is_enabled(*args):
                raise Skipped(reason)
            function(*args)

        test.kind, test.covered_by = kind, covered_by
        return test

    return mark


def release_only(*covered_by):
    """Marks a further variant of a feature's test, which every release must pass. Each argument is "module.test"."""

    def is_enabled(*_):
        return NIGHTLY or os.environ.get("TROUPE_RELEASE_CHECK") == "1"

    return marker("variant", covered_by, is_enabled, "runs in `tests/run release`, or with --release")


def long_only(*covered_by):
    """Marks a long variant, a soak test or a test with a third-party peer. Each argument is "module.test"."""
    return marker("long", covered_by, lambda *_: NIGHTLY, "runs in a long suite, or with TROUPE_NIGHTLY=1")


def needs_previous_release(*covered_by):
    return marker("upgrade", covered_by, lambda bench: bench.previous, "needs --previous with the binary of an earlier release")


def previous_is_first_release(bench):
    """Release 0.1.0 lacks features that later ones have."""
    return "troupe 0.1.0 " in run_command([bench.previous, "--version"]).stdout


def is_marked(function):
    return hasattr(function, "covered_by")


def is_variant(function):
    return is_marked(function) and function.kind == "variant"


def is_upgrade_test(function):
    return is_marked(function) and function.kind == "upgrade"


def coverage_errors(tests):
    """`tests` maps "module.test" to the function, for all modules."""
    errors = []
    for name, function in tests.items():
        if not is_marked(function):
            continue
        if not function.covered_by:
            errors.append(f"{name} must name a default test that covers its feature")
        for other in function.covered_by:
            if other not in tests:
                errors.append(f"{name} names {other}, which does not exist")
            elif is_marked(tests[other]):
                errors.append(f"{name} names {other}, which the default run also skips")
    return errors


def skip_error(function, reason):
    """A default test may be skipped because of the host, but must not wait for a variable or an option."""
    if is_marked(function) or not any(word in reason for word in ("TROUPE_", "--previous")):
        return ""
    return f"A default test must not need an option ({reason}). Use a marker of tests/e2e/long_tests.py."
