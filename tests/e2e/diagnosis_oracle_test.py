"""The comparison of a diagnosis with the declarations of a test."""

from diagnosis_oracle import disagreement
from harness import expect_equal, expect_in

RUNS = "plain"
CRASH = {"object": "pod/a", "reason": "Error", "detail": "ExitedWithError", "message": "", "evidence": {"source": "the status"}}


def test_an_alarm_and_an_all_clear_can_both_be_wrong():
    expect_equal(disagreement([], set(), {"Error"}), "")
    expect_equal(disagreement([CRASH], {"ExitedWithError"}, set()), "")
    expect_in("not declared with @breaks: pod/a", disagreement([CRASH], set(), set()))
    expect_in("not named: OutOfMemory", disagreement([CRASH], {"OutOfMemory"}, {"Error"}))
