"""The table that ends a run. Each row sums up the steps of one check."""

import dataclasses
import json
from collections import defaultdict

from steps import Result, Step

NOT_RUN = "not run"


@dataclasses.dataclass(frozen=True)
class Row:
    check: str
    result: str
    commit: str
    passed: int
    failed: int
    skipped: int
    minutes: float
    details: str


def make_row(check: str, steps: list[Step], results: dict[str, Result | None]) -> Row:
    done = {step.name: result for step in steps if (result := results[step.name])}
    failed = [name for name, result in done.items() if result.failed]
    pending = [step for step in steps if step.name not in done]
    details = ""
    if failed:
        details = f"see build/suites/{failed[0]}.log" + (f" and {len(failed) - 1} more" if failed[1:] else "")
    elif pending:
        details = next(filter(None, (step.obstacle() for step in pending)), f"{len(done)}/{len(steps)} steps done")
    elif skipped := [name for name, result in done.items() if not result.passed]:
        details = f"a step skipped all its tests; see build/suites/{skipped[0]}.log"
    return Row(
        check,
        "failed" if failed else NOT_RUN if details else "passed",
        " ".join(dict.fromkeys(result.commit for result in done.values())),
        sum(result.passed for result in done.values()),
        sum(result.failed for result in done.values()),
        sum(result.skipped for result in done.values()),
        round(sum(result.seconds for result in done.values()) / 60, 1),
        details,
    )


def make_rows(steps: list[Step], results: dict[str, Result | None]) -> list[Row]:
    """`results` has the result of each step for the current source."""
    checks: dict[str, list[Step]] = defaultdict(list)
    for step in steps:
        checks[step.check or step.name].append(step)
    return [make_row(check, parts, results) for check, parts in checks.items()]


def format_rows(rows: list[Row], output: str = "text") -> str:
    records = [dataclasses.asdict(row) for row in rows]
    if output == "json":
        return json.dumps(records, indent=2)
    if output == "yaml":
        return "\n".join("- " + "\n  ".join(f"{key}: {json.dumps(value)}" for key, value in each.items()) for each in records)
    lines = [[key.upper() for key in records[0]], *([str(value) for value in each.values()] for each in records)]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    return "\n".join("  ".join(map(str.ljust, line, widths)).rstrip() for line in lines)
