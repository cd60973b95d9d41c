"""Compares the idle memory and the CPU time of creates of two binaries, while nothing is traced.

python3 tests/bench/inspect/overhead.py BASELINE build/release/troupe [--runs 3] [--rounds 10] [--idle 45]

Each run starts a new node of each binary. Both get their load at once, because the speed of a virtual machine varies.
"""

import argparse
import contextlib
import json
import pathlib
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor


class Node:
    def __init__(self, troupe: str, stack: contextlib.ExitStack) -> None:
        self.troupe = troupe
        self.data = stack.enter_context(tempfile.TemporaryDirectory()) + "/data"
        self.run("up", "--detach", "--data-dir", self.data, "--api-port", "0", "--link-port", "0", "--runtime", "hollow")
        stack.callback(self.run, "down", "--force", "--purge", "--data-dir", self.data)
        self.pid = pathlib.Path(self.data, "lock").read_text().split()[0]

    def run(self, *arguments: str) -> str:
        return subprocess.run([self.troupe, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout

    def memory_mib(self, field: str) -> float:
        words = pathlib.Path("/proc", self.pid, "smaps_rollup").read_text().split()
        return int(words[words.index(f"{field}:") + 1]) / 1024

    def create_us(self) -> float:
        target = ("--kubeconfig", f"{self.data}/kubeconfig", "--pid", self.pid)
        report = self.run("bench", "api", *target, "--mode", "create", "--count", "8000", "-o", "json")
        figures = json.loads(report)["results"][-1]["figures"]
        return float(figures["server_cpu_cores"] * 1e6 / figures["operations_per_second"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", nargs=2)
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--idle", type=float, default=45, help="Seconds before memory is measured")
    options = parser.parse_args()
    samples: dict[str, list[list[float]]] = {}
    for run in range(options.runs):
        print(f"Run {run + 1} of {options.runs}", flush=True)
        with contextlib.ExitStack() as stack:
            nodes = [Node(binary, stack) for binary in options.binaries]
            time.sleep(options.idle)
            for field in ("Rss", "Anonymous"):
                samples.setdefault(f"{field} (MiB)", []).append([node.memory_mib(field) for node in nodes])
            pool = stack.enter_context(ThreadPoolExecutor(len(nodes)))
            for _ in range(options.rounds):
                samples.setdefault("CPU per create (us)", []).append(list(pool.map(Node.create_us, nodes)))
    for name, pairs in samples.items():
        before, after = (statistics.median(column) for column in zip(*pairs, strict=True))
        ratios = sorted(b / a for a, b in pairs)
        print(
            f"{name}: {before:.2f} and {after:.2f}, ratio {statistics.median(ratios):.3f} ({ratios[0]:.3f} to {ratios[-1]:.3f})"
        )


if __name__ == "__main__":
    main()
