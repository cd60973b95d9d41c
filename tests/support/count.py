"""Adds up Google Test's JSON reports: prints passed, failed and the names of failed cases and ctest entries.

  python3 count.py BUILD [TIMES]      appends "seconds name" of each case to the file TIMES
"""
import json
import pathlib
import sys

build = pathlib.Path(sys.argv[1])
passed, failed, names, times = 0, 0, [], []
reported: set[str] = set()
for report in sorted(build.glob("test-results/*.json")):
    try:
        suites = json.loads(report.read_text())["testsuites"]
    except ValueError:  # The binary was killed while it wrote the report. It is counted below.
        continue
    for suite in suites:
        for case in suite["testsuite"]:
            if case.get("status") == "NOTRUN" or case.get("result") == "SKIPPED":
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
