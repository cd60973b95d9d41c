"""Runs long test suites for a limited time, and continues where the previous run stopped.

Exit status: 0 if all steps have run and none has failed, 1 after a failure or if nothing has passed, 3 if steps remain.

A step starts only if its estimated time fits into the remaining time. Builds and running steps finish even after the limit.
Results and logs stay in `build/suites`, also across commits. The next run executes the pending steps and then the failed
ones, or starts again if there are none. An interrupted step stays pending, and a step that skips any test is listed as
skipped.
"""

import argparse
import collections
import dataclasses
import fcntl
import json
import math
import os
import pathlib
import re
import subprocess
import sys
import time
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait

import catalog
from steps import Command, Result, Step, execute


class Progress:
    """Stores the result of each finished step in a file, beside its log."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory

    def log(self, step: Step) -> pathlib.Path:
        return self.directory / f"{step.name}.log"

    def result(self, step: Step) -> Result | None:
        path = self.directory / f"{step.name}.result"
        return Result(**json.loads(path.read_text())) if path.exists() else None

    def status(self, step: Step) -> str:
        result = self.result(step)
        return result.status if result else "pending"

    def save(self, step: Step, result: Result) -> None:
        draft = self.directory / "draft"
        draft.write_text(json.dumps(dataclasses.asdict(result)))
        draft.replace(self.directory / f"{step.name}.result")

    def forget(self, steps: list[Step]) -> None:
        for step in steps:
            (self.directory / f"{step.name}.result").unlink(missing_ok=True)

    def remaining(self, steps: list[Step]) -> list[Step]:
        """Failed steps come last, so that they cannot use up every run. A finished suite starts again."""
        remaining = [step for status in ("pending", "failed") for step in steps if self.status(step) == status]
        if not remaining:
            self.forget(steps)
        return remaining or steps


class Runner:
    def __init__(self, progress: Progress, commit: str, minutes: float, jobs: int) -> None:
        self.progress, self.commit, self.jobs = progress, commit, jobs
        self.deadline = time.monotonic() + 60 * minutes
        self.prepared: dict[Command, bool] = {}
        self.running: dict[Future[Result], tuple[Step, float]] = {}

    def run(self, steps: list[Step]) -> None:
        """Only this thread saves results, so a step that Ctrl-C interrupts stays pending."""
        with ThreadPoolExecutor(self.jobs) as pool:
            for step in steps:
                shares = step.parallel and all(other.parallel for other, _ in self.running.values())
                needs_setup = any(command not in self.prepared for command in step.setup)
                self.collect(leave=self.jobs - 1 if shares and not needs_setup else 0)
                # The setup may take long, so the time is checked again after it.
                if self.fits(step) and self.prepare(step) and self.fits(step):
                    self.running[pool.submit(execute, step, self.progress.log(step), self.commit)] = step, time.monotonic()
            self.collect(leave=0)

    def fits(self, step: Step) -> bool:
        return time.monotonic() + 60 * step.minutes <= self.deadline

    def prepare(self, step: Step) -> bool:
        for command in step.setup:
            if command not in self.prepared:
                print("$", *command, flush=True)
                self.prepared[command] = subprocess.run(command, check=False).returncode == 0
            if not self.prepared[command]:
                self.progress.log(step).write_text(f"The setup failed: {' '.join(command)}\n")
                self.record(step, Result(failed=1, commit=self.commit), 0)
                return False
        return True

    def collect(self, leave: int) -> None:
        while len(self.running) > leave:
            for future in wait(self.running, return_when=FIRST_COMPLETED).done:
                step, start = self.running.pop(future)
                self.record(step, future.result(), time.monotonic() - start)

    def record(self, step: Step, result: Result, seconds: float) -> None:
        self.progress.save(step, result)
        lines = self.progress.log(step).read_text(errors="replace").splitlines()
        details = lines[-40:] if result.failed else [line for line in lines if re.match(r"skipped |\[  SKIPPED|cold time ", line)]
        print(f"{result.status:8}{step.name} ({seconds:.0f} s)", *details, sep="\n        ", flush=True)


def summarize(progress: Progress, steps: list[Step], commit: str) -> int:
    """Prints the state of the suites, including the results of earlier runs, and returns the exit status."""
    results = [result for step in steps if (result := progress.result(step))]
    pending = [step for step in steps if not progress.result(step)]
    print("\nSteps:", ", ".join(f"{n} {status}" for status, n in collections.Counter(map(progress.status, steps)).items()))
    for step in steps:
        if progress.status(step) in ("failed", "skipped"):
            print(f"  {progress.status(step)}: {progress.log(step)}")
    if older := sum(result.commit != commit for result in results):
        print(f"{older} results are from other commits. Use --restart to discard them.")
    if pending:
        longest = max(pending, key=lambda step: step.minutes)
        print(f"Incomplete: run the command again to continue. {longest.name} needs --minutes above {longest.minutes:g}.")
    passed, failed = sum(result.passed for result in results), sum(result.failed for result in results)
    print(f"{sum(result.skipped for result in results)} skipped\n{passed} passed, {failed} failed")
    return 1 if failed else 3 if pending else int(not passed)


def current_commit() -> str:
    if not os.path.exists(".git"):
        return "unknown"
    return subprocess.check_output(["git", "describe", "--always", "--dirty"], text=True).strip()


def main() -> int:
    os.chdir(catalog.ROOT)
    suites = catalog.suites()
    parser = argparse.ArgumentParser("tests/run", description=__doc__)
    parser.add_argument("suites", nargs="+", choices=[*suites, "nightly"])
    parser.add_argument("--minutes", type=float, help="Time limit. The default is 45, or none for nightly")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--only", default="", help="Select the steps whose names contain this text")
    parser.add_argument("--restart", action="store_true", help="Discard the results of earlier runs")
    parser.add_argument("--list", action="store_true", help="Show the steps and their results")
    options = parser.parse_intermixed_args()
    nightly = "nightly" in options.suites
    steps = [step for name in suites if nightly or name in options.suites for step in suites[name] if options.only in step.name]
    if not steps:
        parser.error(f"no step's name contains {options.only!r}; use --list to see the names")
    progress, commit = Progress(catalog.ROOT / "build/suites"), current_commit()
    if options.list:
        print(*(f"{progress.status(step):8}{step.name}" for step in steps), sep="\n")
        return 0

    progress.directory.mkdir(parents=True, exist_ok=True)
    os.environ["CMAKE_BUILD_PARALLEL_LEVEL"] = str(options.jobs)
    minutes = options.minutes if options.minutes is not None else math.inf if nightly else 45
    with open(progress.directory / "lock", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("another long suite is running in this directory; wait until it ends")
        if options.restart:
            progress.forget(steps)
        try:
            Runner(progress, commit, minutes, options.jobs).run(progress.remaining(steps))
        except KeyboardInterrupt:
            print("\nInterrupted. The steps that were running have no result.")
        return summarize(progress, steps, commit)


if __name__ == "__main__":
    sys.exit(main())
