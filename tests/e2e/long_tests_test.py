"""The rules for tests that the default run skips."""

import pathlib
import re

from harness import expect_equal, expect_in
from long_tests import coverage_errors, long_only, needs_previous_release, skip_error

RUNS = "plain"


def body():
    pass


def test_a_skipped_test_must_name_a_default_test():
    tests = {
        "a.short": body,
        "a.long": long_only("a.short")(body),
        "b.unnamed": long_only()(body),
        "b.misspelled": long_only("a.short", "a.shrot")(body),
        "b.indirect": needs_previous_release("a.long")(body),
    }
    wanted = [
        "b.unnamed must name a default test that covers its feature",
        "b.misspelled names a.shrot, which does not exist",
        "b.indirect names a.long, which the default run also skips",
    ]
    expect_equal(coverage_errors(tests), wanted)


def test_only_a_marked_test_may_need_an_option():
    for reason in ("set TROUPE_NIGHTLY=1", "pass --previous"):
        expect_in("long_tests.py", skip_error(body, reason))
        expect_equal(skip_error(long_only("a.short")(body), reason), "")
    expect_equal(skip_error(body, "this kernel has no FUSE"), "")


def test_no_condition_hides_a_test_from_the_runner():
    paths = pathlib.Path(__file__).parent.glob("*_test.py")
    expect_equal([path.name for path in paths if re.search(r"\n +def test_", path.read_text())], [])
