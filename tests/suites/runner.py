"""Runs the release check or long test suites, and continues where the previous run stopped.

A result belongs to the source that produced it: any change outside of the documentation discards it. Results and logs are in
build/suites. A run executes the pending steps, and then those that did not pass. An interrupted step stays pending.

With a time limit, a step starts only if its estimated time fits. Builds and running steps finish even after the limit.

Exit status: 0 if all steps have passed, 1 after a failure or if a check cannot run here, 3 if steps remain. With --list, it is 0.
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
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait

import catalog
import release
from source import Source, read_source
from steps import Command, Result, Step, execute, interrupt_steps
from table import Row, format_rows, make_rows

STDERR = 2  # Progress goes here, so that `-o json` prints only the results.
EXAMPLES = """examples:
  tests/run release                     Run all checks of a release, or continue them
  tests/run release --only upgrade      Run one check
  tests/run release --list -o json      Show the results for the current source
  tests/run --minutes 10 seeds          Run a long suite for ten minutes
"""


class SourceChanged(Exception):
    pass


class Progress:
    """Stores the result of each finished step in a file, beside its log."""

    def __init__(self, directory: pathlib.Path, source: Source) -> None:
        self.directory, self.source = directory, source

    def log(self, step: Step) -> pathlib.Path:
        return self.directory / f"{step.name}.log"

    def result(self, step: Step) -> Result | None:
        try:
            result = Result(**json.loads((self.directory / f"{step.name}.result").read_text()))
        except (FileNotFoundError, ValueError, TypeError):  # A crash can leave an empty file, and the step then runs again.
            return None
        return result if result.source == self.source.digest else None

    def status(self, step: Step) -> str:
        result = self.result(step)
        return result.status if result else "pending"

    def save(self, step: Step, result: Result) -> None:
        result = dataclasses.replace(result, commit=self.source.commit, source=self.source.digest)
        draft = self.directory / "draft"
        draft.write_text(json.dumps(dataclasses.asdict(result)))
        draft.replace(self.directory / f"{step.name}.result")

    def forget(self, steps: list[Step]) -> None:
        for step in steps:
            (self.directory / f"{step.name}.result").unlink(missing_ok=True)

    def remaining(self, steps: list[Step]) -> list[Step]:
        """Steps that failed or skipped all their tests come last, so that they cannot use up every run."""
        again = [step for step in steps if (result := self.result(step)) and (result.failed or not result.passed)]
        return [step for step in steps if not self.result(step)] + again

    def rows(self, steps: list[Step]) -> list[Row]:
        return make_rows(steps, {step.name: self.result(step) for step in steps})


class Runner:
    def __init__(self, progress: Progress, current_source: Callable[[], Source], minutes: float, jobs: int) -> None:
        self.progress, self.current_source, self.jobs = progress, current_source, jobs
        self.deadline = time.monotonic() + 60 * minutes
        self.prepared: dict[Command, bool] = {}
        self.running: dict[Future[Result], tuple[Step, float]] = {}

    def run(self, steps: list[Step]) -> None:
        """Only this thread saves results, so a step that Ctrl-C interrupts stays pending."""
        with ThreadPoolExecutor(self.jobs) as pool:
            for number, step in enumerate(steps, 1):
                if reason := step.obstacle():
                    print(f"not run {step.name}: {reason}", file=sys.stderr)
                    continue
                shares = step.parallel and all(other.parallel for other, _ in self.running.values())
                needs_setup = any(command not in self.prepared for command in step.setup)
                self.collect(leave=self.jobs - 1 if shares and not needs_setup else 0)
                # The setup may take long, so the time is checked again after it.
                if self.fits(step) and self.prepare(step) and self.fits(step):
                    print(f"[{number}/{len(steps)}] {step.name}, about {step.minutes:g} min", file=sys.stderr)
                    self.running[pool.submit(execute, step, self.progress.log(step))] = step, time.monotonic()
            self.collect(leave=0)

    def fits(self, step: Step) -> bool:
        return time.monotonic() + 60 * step.minutes <= self.deadline

    def prepare(self, step: Step) -> bool:
        for command in step.setup:
            if command not in self.prepared:
                print("$", *command, file=sys.stderr)
                self.prepared[command] = subprocess.run(command, stdout=STDERR, check=False).returncode == 0
            if not self.prepared[command]:
                self.progress.log(step).write_text(f"The setup failed: {' '.join(command)}\n")
                self.record(step, Result(failed=1), 0)
                return False
        return True

    def collect(self, leave: int) -> None:
        while len(self.running) > leave:
            for future in wait(self.running, return_when=FIRST_COMPLETED).done:
                step, start = self.running.pop(future)
                self.record(step, future.result(), time.monotonic() - start)

    def record(self, step: Step, result: Result, seconds: float) -> None:
        source = self.current_source()
        if (touched := self.progress.source.touched_files(source)) or source.digest != self.progress.source.digest:
            raise SourceChanged(", ".join(touched[:3]) or "The source")
        self.progress.save(step, dataclasses.replace(result, seconds=round(seconds, 1)))
        lines = self.progress.log(step).read_text(errors="replace").splitlines()
        details = lines[-40:] if result.failed else [line for line in lines if re.match(r"skipped |\[  SKIPPED|cold time ", line)]
        print(f"{result.status:8}{step.name} ({seconds:.0f} s)", *details, sep="\n        ", file=sys.stderr)


def summarize(progress: Progress, steps: list[Step], output: str = "text") -> int:
    """Prints the results for the current source, including those of earlier runs, and returns the exit status."""
    rows = progress.rows(steps)
    pending = [step for step in steps if not progress.result(step)]
    runnable = [step for step in pending if not step.obstacle()]
    passed, failed = sum(row.passed for row in rows), sum(row.failed for row in rows)
    if output != "text":
        print(format_rows(rows, output))
    else:
        print(f"\nResults for the source of {progress.source.commit}:\n{format_rows(rows)}\n")
        if runnable:
            longest = max(runnable, key=lambda step: step.minutes)
            print(
                f"The next run continues with the remaining steps. The longest is {longest.name}, about {longest.minutes:g} min."
            )
        if unfinished := [row.check for row in rows if row.result != "passed"]:
            print("Not passed:", ", ".join(unfinished))
        print(f"{sum(row.skipped for row in rows)} skipped\n{passed} passed, {failed} failed")
    if runnable and not failed and runnable == pending:
        return 3
    return int(any(row.result != "passed" for row in rows))


def parse_options(names: list[str]) -> tuple[argparse.ArgumentParser, argparse.Namespace]:
    formatter = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser("tests/run", description=__doc__, epilog=EXAMPLES, formatter_class=formatter)
    parser.add_argument("suites", nargs="+", choices=names)
    parser.add_argument("--minutes", type=float, help="Time limit. The default is 45, or none for release and nightly")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="Number of parallel steps and compilers")
    parser.add_argument("--only", action="append", help="Select the steps whose names contain this text; can be repeated")
    parser.add_argument("--restart", action="store_true", help="Discard the results of earlier runs")
    parser.add_argument("--list", action="store_true", help="Show the steps and their results, and run nothing")
    parser.add_argument("-o", "--output", choices=("text", "json", "yaml"), default="text", help="Format of the results")
    options = parser.parse_intermixed_args()
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    return parser, options


def select(steps: list[Step], texts: list[str]) -> list[Step]:
    """A check that is only partly selected says so in the table."""
    selected = [step for step in steps if any(text in step.name for text in texts)]
    whole, part = (collections.Counter(step.check for step in each) for each in (steps, selected))
    labels = {check: f"{check} ({part[check]} of {whole[check]} steps)" for check in part if check and part[check] < whole[check]}
    return [dataclasses.replace(step, check=labels.get(step.check, step.check)) for step in selected]


def interrupt(*_: object) -> None:
    """Unlike Ctrl-C, a signal to this process does not reach the steps."""
    interrupt_steps()
    raise KeyboardInterrupt


def main() -> int:
    os.chdir(catalog.ROOT)
    source = read_source(catalog.ROOT)
    suites = {"release": release.steps(source), **catalog.suites()}
    parser, options = parse_options([*suites, "nightly"])
    selected = [name for name in suites if name in options.suites or ("nightly" in options.suites and name != "release")]
    # Suites share steps, which run only once.
    steps = list({step.name: step for name in selected for step in suites[name]}.values())
    for text in options.only or []:
        if not select(steps, [text]):
            parser.error(f"no step's name contains {text!r}; use --list to see the names")
    steps = select(steps, options.only or [""])
    progress = Progress(catalog.ROOT / "build/suites", source)
    if options.list:
        if options.output == "text":
            print(*(f"{progress.status(step):8}{step.name}" for step in steps), sep="\n")
        summarize(progress, steps, options.output)
        return 0

    progress.directory.mkdir(parents=True, exist_ok=True)
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, interrupt)
    os.environ["CMAKE_BUILD_PARALLEL_LEVEL"] = str(options.jobs)
    default_minutes = math.inf if {"release", "nightly"} & set(options.suites) else 45
    minutes = default_minutes if options.minutes is None else options.minutes
    with open(progress.directory / "lock", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("another long suite is running in this directory; wait until it ends")
        if options.restart:
            progress.forget(steps)
        if not (remaining := progress.remaining(steps)):
            print("All steps have a result for this source. Use --restart to run them again.", file=sys.stderr)
        try:
            Runner(progress, lambda: read_source(catalog.ROOT), minutes, options.jobs).run(remaining)
        except KeyboardInterrupt:
            print("\nInterrupted. The steps that were running have no result.", file=sys.stderr)
        except SourceChanged as files:
            sys.exit(f"{files} changed during the run, so the last step has no result. Run the command again.")
        return summarize(progress, steps, options.output)


if __name__ == "__main__":
    sys.exit(main())
