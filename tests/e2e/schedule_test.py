"""Tests the order in which the runner starts modules."""

import threading

from harness import expect_equal
from schedule import Job, next_job, run_jobs

RUNS = "plain"


def job(name, uses="", locks="", work=None):
    return Job(name, work, frozenset(uses.split()), frozenset(locks.split()))


def test_a_blocked_job_holds_up_only_the_jobs_that_conflict_with_it():
    reader, writer, later, other = job("a", uses="x"), job("b", locks="x"), job("c", uses="x"), job("d", uses="y")
    expect_equal(next_job([later], [reader]), later)
    expect_equal(next_job([writer, later, other], [reader]), other)
    expect_equal(next_job([writer, later], [reader]), None)
    expect_equal(next_job([writer, later], [other]), writer)
    expect_equal(next_job([later, job("e", locks="x")], [writer]), None)


def test_jobs_overlap_unless_they_conflict():
    both, order = threading.Barrier(2, timeout=60), []

    def meet():
        both.wait()
        order.append("shared")

    last = job("last", locks="x", work=lambda: order.append("alone"))
    run_jobs([job("a", uses="x", work=meet), job("b", uses="x", work=meet), last], slots=3)
    expect_equal(order, ["shared", "shared", "alone"])
