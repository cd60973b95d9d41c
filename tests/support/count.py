"""Adds up Google Test's JSON reports: prints passed, failed and the names of failed cases and ctest entries.

  python3 count.py BUILD [TIMES [SKIPPED]]

It appends "seconds name" of each case to the file TIMES, and "1 GoogleTest: reason" of each skipped case to the file SKIPPED.
"""
import json
import pathlib
import re
import sys

build = pathlib.Path(sys.argv[1])
passed, failed, names, times = 0, 0, [], []
reported: set[str] = set()
skipped = []


def skip_reasons() -> dict[str, list[str]]:
    """Maps each ctest entry to the reasons in its output, without details. The reports of Google Test 1.12 have none."""
    log = build / "Testing/Temporary/LastTest.log"
    _, *parts = re.split(r"^\d+/\d+ Test: (.*)$", log.read_text(errors="replace") if log.exists() else "", flags=re.M)
    reason = re.compile(r"^\S+:\d+: Skipped\n([^:\n]*)", re.M)
    return {entry: reason.findall(output) for entry, output in zip(parts[::2], parts[1::2], strict=True)}


reasons = skip_reasons()
for report in sorted(build.glob("test-results/*.json")):
    try:
        suites = json.loads(report.read_text())["testsuites"]
    except ValueError:  # The binary was killed while it wrote the report. It is counted below.
        continue
    for suite in suites:
        for case in suite["testsuite"]:
            if case.get("status") == "NOTRUN" or case.get("result") == "SKIPPED":
                given = ["disabled"] if case.get("status") == "NOTRUN" else reasons.get(report.stem)
                skipped.append(given and given.pop(0) or "no reason was given")
                continue
            times.append(f'{case.get("time", "0s").rstrip("s")} {case["classname"]}.{case["name"]}')
            if case.get("failures"):
                failed += 1
                reported.add(report.stem)
                names.append(f'{case["classname"]}.{case["name"]}'.replace(" ", "_"))
            else:
                passed += 1
# A binary that crashes, times out or leaks memory fails in ctest without a failed case in its report.
ctest_log = build / "Testing/Temporary/LastTestsFailed.log"
for line in ctest_log.read_text().splitlines() if ctest_log.exists() else []:
    if (name := line.partition(":")[2]) not in reported:
        failed += 1
        names.append(name)
print(passed, failed, *names)
if len(sys.argv) > 2:
    with open(sys.argv[2], "a") as out:
        out.writelines(f"{line}\n" for line in times)
if len(sys.argv) > 3:
    with open(sys.argv[3], "a") as out:
        out.writelines(f"1 GoogleTest: {reason}\n" for reason in skipped)
