"""Measures the cost of running every component in its own process, as a ratio to a single process. Needs root.

  python3 tests/bench/spread/measure.py --troupe build/release/troupe [--rounds 3]

The two clusters run in turn with new data directories. Each has one kubelet and one store member.
- Idle CPU is the sum over all Troupe processes, from 30 to 60 seconds after the start.
- Pod latency comes from `troupe bench pods --count 50` with the embedded runtime.
- Gets and creates come from `troupe bench api --http1` for 4 seconds, on the API server's host.
"""

import argparse
import json
import os
import pathlib
import re
import statistics
import sys
import time
import types
from typing import Any

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "e2e")]
import spread  # type: ignore[import-not-found]  # noqa: E402
from cluster import sample_image  # type: ignore[import-not-found]  # noqa: E402
from fleet import Fleet  # type: ignore[import-not-found]  # noqa: E402
from hosts import Hosts  # type: ignore[import-not-found]  # noqa: E402

Results = dict[str, float]


def cpu_seconds(pid: int) -> float:
    # This is the clock that clock_getcpuclockid(3) returns. The ticks in /proc are too coarse for an idle process.
    return time.clock_gettime(~pid << 3 | 2)


def mebibytes(pid: int, field: str) -> float:
    text = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text()
    return int(re.findall(rf"^{field}: +(\d+) kB", text, re.M)[0]) / 1024


def idle(fleet: Any, seconds: float) -> Results:
    pids = [process.pid for process in fleet.processes.values()]
    time.sleep(seconds)  # A process releases the memory of its start after some idle time.
    before = sum(map(cpu_seconds, pids))
    time.sleep(seconds)
    return {
        "Idle CPU, % of a core": 100 * (sum(map(cpu_seconds, pids)) - before) / seconds,
        "Idle memory, anonymous in MiB": sum(mebibytes(pid, "Anonymous") for pid in pids),
        "Idle memory, PSS in MiB": sum(mebibytes(pid, "Pss") for pid in pids),
        "Idle memory, RSS in MiB": sum(mebibytes(pid, "Rss") for pid in pids),
    }


def bench(fleet: Any, *arguments: object) -> Any:
    """Runs `troupe bench` on the API server's host."""
    api = fleet.first
    output = api.run(fleet.bench.troupe, "bench", *arguments, "--kubeconfig", f"{api.data}/kubeconfig", "-o", "json", seconds=900)
    result = json.loads(output)["results"][0]
    if result["errors"]:
        raise SystemExit(f"Error: requests failed in troupe bench {arguments[0]}: {result['errors']}")
    return result["figures"]


def load(fleet: Any, options: argparse.Namespace) -> Results:
    # Pods go first, because deleting the objects of the API benchmarks keeps the cluster busy for a while.
    results = {"Pod creation until Ready, p50 in ms": bench(fleet, "pods", "--count", options.pods)["p50_ms"]}
    for mode in ("get", "create"):
        for clients in (1, 64):
            namespace = f"bench-{mode}-{clients}"
            flags = ("--mode", mode, "--clients", clients, "--duration", options.duration, "--namespace", namespace)
            figures = bench(fleet, "api", *flags, "--http1", "--keep")
            results[f"{mode.capitalize()}s per second, {clients} at a time"] = figures["operations_per_second"]
    return results


def measure(placement: str, options: argparse.Namespace) -> Results:
    with Hosts(spread.HOSTS) as hosts:
        programs = types.SimpleNamespace(troupe=options.troupe, kubectl=options.kubectl, minor=0)
        fleet = Fleet(programs, hosts, options.runtime, ["--eviction-hard", "none"])
        if placement == "spread":
            spread.start(fleet, pod_hosts=1)
        else:
            fleet.up(hosts[0])
            fleet.ready(hosts[0])
        results = idle(fleet, options.idle)
        if options.runtime == "embedded":
            loading = hosts[0].start(options.troupe, "image", "load", "--data-dir", hosts[0].data, sample_image(hosts.home))
            if loading.wait(180):
                raise SystemExit(f"Error: cannot load the sample image: {loading.tail()}")
        return results | load(fleet, options)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--troupe", type=os.path.realpath, default="build/release/troupe", help="Troupe binary (default: %(default)s)")
    add("--kubectl", default="kubectl", help="kubectl binary (default: %(default)s)")
    add("--runtime", choices=("embedded", "hollow"), default="embedded", help="Container runtime (default: %(default)s)")
    add("--rounds", type=int, default=3, help="Number of clusters of each kind (default: %(default)s)")
    add("--duration", type=float, default=4, help="Seconds for each API measurement (default: %(default)s)")
    add("--pods", type=int, default=50, help="Number of pods to start (default: %(default)s)")
    add("--idle", type=float, default=30, help="Seconds to settle, and then to measure idle usage (default: %(default)s)")
    add("-o", "--output", choices=("text", "json"), default="text", help="Format of the report")
    options = parser.parse_args()
    if options.rounds < 1 or options.idle <= 0:
        parser.error("--rounds and --idle must be positive")

    runs: dict[str, list[Results]] = {"single": [], "spread": []}
    for number in range(1, options.rounds + 1):
        for placement, results in runs.items():
            print(f"Round {number} of {options.rounds}: {placement}", file=sys.stderr, flush=True)
            results.append(measure(placement, options))

    report = {}
    for name in runs["single"][0]:
        single, apart = (statistics.median(results[name] for results in each) for each in runs.values())
        report[name] = {"single": single, "spread": apart, "ratio": apart / single}
    if options.output == "json":
        print(json.dumps(report, indent=2))
        return
    print("| Measurement | Single process | Spread | Ratio |\n|---|--:|--:|--:|")
    for name, row in report.items():
        digits = 0 if row["single"] >= 10 else 2
        print(f"| {name} | {row['single']:,.{digits}f} | {row['spread']:,.{digits}f} | {row['ratio']:.2f} |")


if __name__ == "__main__":
    main()
