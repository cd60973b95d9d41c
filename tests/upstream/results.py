"""Test results, the journal that lets a run resume, and the comparison with the committed list."""

import dataclasses
import json
import pathlib
from collections.abc import Iterable
from typing import Any

from harness import Failure

PASSED, FAILED, TIMED_OUT, SKIPPED = STATES = ("passed", "failed", "timed-out", "skipped")
FAILURES = (FAILED, TIMED_OUT)


@dataclasses.dataclass(frozen=True)
class Result:
    name: str
    state: str
    reason: str = ""
    log: str = ""
    seconds: float = 0
    attempts: int = 1


@dataclasses.dataclass(frozen=True)
class Expectation:
    state: str
    name: str
    observed_on: str
    note: str = ""


class Journal:
    """The results of one run. Each is appended to a file at once, so an interrupted run loses only the running tests."""

    def __init__(self, directory: pathlib.Path, inputs: dict[str, str]) -> None:
        self.path = directory / "results.jsonl"
        self.results: dict[str, Result] = {}
        directory.mkdir(parents=True, exist_ok=True)
        text = self.path.read_text() if self.path.exists() else ""
        lines = text.split("\n")[:-1]  # A line without a newline is an interrupted write.
        if len(lines) > 1:
            earlier = json.loads(lines[0])
            if changed := [key for key in inputs if earlier.get(key) != inputs[key]]:
                raise Failure(f"{directory} has results for a different {' and '.join(changed)}; pass another --results")
            self.results = {result.name: result for result in (Result(**json.loads(line)) for line in lines[1:])}
            with self.path.open("r+b") as file:
                file.truncate(text.rindex("\n") + 1)  # The file is ASCII, so this index is a byte offset.
        else:
            self.path.write_text(json.dumps(inputs) + "\n")

    def add(self, result: Result) -> None:
        earlier = self.results.get(result.name)
        if earlier and earlier.state in FAILURES:
            result = dataclasses.replace(result, attempts=earlier.attempts + 1)
        self.results[result.name] = result
        with self.path.open("a") as file:
            file.write(json.dumps(dataclasses.asdict(result)) + "\n")

    def pending(self, names: Iterable[str], retry: bool) -> list[str]:
        return [name for name in names if name not in self.results or (retry and self.results[name].state != PASSED)]


def read_expected(path: pathlib.Path) -> dict[str, Expectation]:
    expected: dict[str, Expectation] = {}
    for number, line in enumerate(path.read_text().splitlines(), 1):
        if not line or line.startswith("#"):
            continue
        fields = line.split("\t")
        if len(fields) not in (3, 4) or fields[0] not in STATES or not all(fields):
            raise Failure(
                f"{path}:{number}: expected a state ({', '.join(STATES)}), a name, where the result was observed and an "
                "optional note, separated by tabs"
            )
        if fields[1] in expected:
            raise Failure(f"{path}:{number}: the test is listed twice")
        expected[fields[1]] = Expectation(*fields)
    return expected


def record(path: pathlib.Path, results: Iterable[Result], observed_on: str, list_passes: bool) -> None:
    """Updates the rows of these tests. Keeps the comments, the other rows and the notes of unchanged results."""
    rows = read_expected(path)
    for result in results:
        earlier = rows.pop(result.name, None)
        if result.state != PASSED or list_passes:
            note = earlier.note if earlier and earlier.state == result.state else ""
            if result.state == PASSED and result.attempts > 1:
                note = f"passed in attempt {result.attempts}"
            rows[result.name] = Expectation(result.state, result.name, observed_on, note)
    lines = [line for line in path.read_text().splitlines() if line.startswith("#")]
    lines += ["\t".join(dataclasses.astuple(rows[name])).rstrip("\t") for name in sorted(rows)]
    path.write_text("".join(line + "\n" for line in lines))


def category(result: Result, expected: dict[str, Expectation]) -> str | None:
    """The section of the report that shows this result. A test that is not listed is expected to pass."""
    state = expected[result.name].state if result.name in expected else PASSED
    if result.state in FAILURES:
        return "known_failures" if state in FAILURES else "new_failures"
    if result.state == SKIPPED:
        return "known_skips" if state == SKIPPED else "new_skips"
    if state != PASSED:
        return "unexpected_passes"
    return "passed_after_retry" if result.attempts > 1 else None


SECTIONS = ("known_failures", "known_skips", "new_skips", "passed_after_retry", "unexpected_passes", "new_failures")


def compare(names: list[str], results: dict[str, Result], expected: dict[str, Expectation]) -> dict[str, Any]:
    """The report for the selected tests. It is `ok` if all of them have a result and none is a new failure."""
    finished = [results[name] for name in names if name in results]
    sections = {
        section: [dataclasses.asdict(result) for result in finished if category(result, expected) == section]
        for section in SECTIONS
    }
    counts = {
        "selected": len(names),
        "passed": sum(result.state == PASSED for result in finished),
        "failed": sum(result.state in FAILURES for result in finished),
        "skipped": sum(result.state == SKIPPED for result in finished),
        "not_run": len(names) - len(finished),
    }
    return {"ok": bool(names) and not counts["not_run"] and not sections["new_failures"], "counts": counts, **sections}


def format_report(report: dict[str, Any]) -> str:
    lines = []
    for section in SECTIONS:
        if report[section]:
            lines.append(f"{section.replace('_', ' ').capitalize()} ({len(report[section])}):")
            for result in report[section]:
                lines.append(f"  {result['name']}")
                if section in ("new_failures", "new_skips", "known_skips"):
                    lines += [f"      {result[key]}" for key in ("reason", "log") if result[key]]
            lines.append("")
    counts = report["counts"]
    lines.append(
        f"{counts['passed']} passed, {counts['failed']} failed ({len(report['new_failures'])} new), "
        f"{counts['skipped']} skipped, {counts['not_run']} not run"
    )
    return "\n".join(lines)
