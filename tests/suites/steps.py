"""A step is the smallest part of a long suite: one command that either runs to its end or has no result."""

import json
import os
import pathlib
import re
import signal
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Literal

Command = tuple[str, ...]
running: set[subprocess.Popen[bytes]] = set()


@dataclass(frozen=True)
class Step:
    name: str
    command: Command
    minutes: float  # This estimate only decides whether the step still starts.
    # "gtest" reads the JSON report, "summary" the last line of the form "N passed, M failed", and "status" only the exit status.
    report: Literal["gtest", "summary", "status"] = "status"
    setup: tuple[Command, ...] = ()  # Each command runs once per invocation, before the first step that needs it.
    environment: dict[str, str] = field(default_factory=dict)
    parallel: bool = False  # The step uses one core and shares nothing with other steps.
    check: str = ""  # The row of the final table. The default is the name.
    obstacle: Callable[[], str] = str  # Returns the reason why the step cannot run here, such as a missing binary.


@dataclass(frozen=True)
class Result:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    seconds: float = 0
    commit: str = ""
    source: str = ""  # The digest of the source.

    @property
    def status(self) -> str:
        return "failed" if self.failed else "skipped" if self.skipped else "passed"


def read_gtest_report(path: pathlib.Path) -> tuple[int, int, int]:
    cases = [case for suite in json.loads(path.read_text())["testsuites"] for case in suite["testsuite"]]
    failed = sum("failures" in case for case in cases)
    passed = sum("failures" not in case and case["result"] == "COMPLETED" for case in cases)
    return passed, failed, len(cases) - passed - failed


def read_summary(path: pathlib.Path) -> tuple[int, int, int]:
    counts = re.findall(r"^(?:(\d+) skipped.*\n)?(\d+) passed, (\d+) failed$", path.read_text(errors="replace"), re.M)
    if not counts:
        raise ValueError("the output has no count")
    skipped, passed, failed = counts[-1]
    return int(passed), int(failed), int(skipped or 0)


def interrupt_steps() -> None:
    for process in list(running):
        process.send_signal(signal.SIGINT)


def wait_or_stop(process: subprocess.Popen[bytes], seconds: float) -> int:
    """After a timeout, SIGINT comes first, so that a test can delete its clusters."""
    running.add(process)
    try:
        return process.wait(seconds)
    except subprocess.TimeoutExpired:
        process.send_signal(signal.SIGINT)
        try:
            process.wait(120)
        finally:
            process.kill()
        raise
    finally:
        running.discard(process)


def execute(step: Step, log: pathlib.Path) -> Result:
    report = log.with_suffix(".json")
    report.unlink(missing_ok=True)
    # A seed that is left over from a replay would silently reduce a step to that seed.
    environment = {name: value for name, value in os.environ.items() if name not in ("TROUPE_SEED", "TROUPE_SEEDS")}
    environment |= step.environment
    if step.report == "gtest":
        environment["GTEST_OUTPUT"] = f"json:{report}"
    with log.open("w") as output:
        print("$", *(f"{name}={value}" for name, value in step.environment.items()), *step.command, file=output, flush=True)
        try:
            with subprocess.Popen(step.command, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output) as child:
                code = wait_or_stop(child, 20 * 60 * step.minutes)
            if step.report == "status":
                counts = int(code == 0), int(code != 0), 0
            else:
                counts = read_gtest_report(report) if step.report == "gtest" else read_summary(log)
            if not any(counts):
                raise ValueError("no test ran")
            if code and not counts[1]:
                raise ValueError(f"the exit status is {code}")
        except (OSError, ValueError, subprocess.TimeoutExpired) as error:
            print(f"The step failed: {error}", file=output)
            return Result(failed=1)
    return Result(*counts)
