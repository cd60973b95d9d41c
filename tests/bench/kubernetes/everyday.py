"""Compares the server CPU time of everyday requests on Troupe and on kube-apiserver with etcd.

MANIFESTS is the `manifests` directory of kube-prometheus. Each run starts both servers with empty data, one after the other.
Only Troupe runs controllers, which it needs to establish CRDs.

  python3 tests/bench/kubernetes/everyday.py MANIFESTS -o json > results.json
  python3 tests/bench/kubernetes/everyday.py MANIFESTS --peer-results results.json --runs 1 --only lease --profile /tmp/perf

A request's cost is the CPU time of all server processes while its row runs, divided by the number of requests. Memory is
their RSS. One client sends one request at a time over HTTP/1.1, with a ServiceAccount token, and accepts gzip. Deployments
are paused, and pods are not scheduled. etcd and kube-apiserver must be on PATH.
"""

import argparse
import contextlib
import dataclasses
import json
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

from control_plane import ControlPlane, Json, free_port
from everyday_workload import CACHED_OPENAPI, Memory, Requests, Workload, load_manifests, wait_until

Results = dict[str, float]


@dataclasses.dataclass
class Server:
    kubectl: list[str]
    port: int
    pids: list[int]

    def create_token(self) -> str:
        binding = "clusterrolebinding gitops --clusterrole=cluster-admin --serviceaccount=default:gitops"
        for arguments in ("serviceaccount gitops", binding):
            subprocess.check_output([*self.kubectl, "create", *arguments.split()])
        return subprocess.check_output([*self.kubectl, "create", "token", "gitops"], text=True).strip()

    def cpu_milliseconds(self) -> float:
        # This is the ID that clock_getcpuclockid returns on Linux. The clock includes threads that have exited.
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in self.pids) * 1000

    def rss_mebibytes(self) -> float:
        texts = [pathlib.Path(f"/proc/{pid}/status").read_text() for pid in self.pids]
        return sum(int(text.split("VmRSS:")[1].split()[0]) for text in texts) / 1024

    def wait_until_idle(self) -> None:
        """Keeps the background work of one row out of the next. Idle means at most 10 ms of CPU time in five polls."""
        samples: list[float] = []

        def idle() -> bool:
            samples.append(self.cpu_milliseconds())
            return len(samples) > 5 and samples[-1] - samples[-6] < 10

        wait_until("the server is idle", idle)


@contextlib.contextmanager
def troupe_server(troupe: str) -> Iterator[Server]:
    with tempfile.TemporaryDirectory(prefix="troupe-bench-") as home, open(f"{home}/log", "w") as log:
        port, kubeconfig = free_port(), pathlib.Path(home, "data/kubeconfig")
        flags = ["--runtime=hollow", "--components=store,apiserver,controller-manager", "--link-port=0"]
        process = subprocess.Popen(
            [troupe, "up", *flags, f"--api-port={port}", f"--data-dir={home}/data"], stdout=log, stderr=log
        )
        kubectl = [troupe, "kubectl", f"--kubeconfig={kubeconfig}"]

        def ready() -> bool:
            if process.poll() is not None:
                raise SystemExit(f"Troupe exited:\n{pathlib.Path(log.name).read_text()[-2000:]}")
            command = [*kubectl, "get", "serviceaccount", "default"]
            return kubeconfig.exists() and subprocess.run(command, check=False, capture_output=True).returncode == 0

        try:
            wait_until("Troupe is ready", ready)
            yield Server(kubectl, port, [process.pid])
        finally:
            process.kill()
            process.wait()


@contextlib.contextmanager
def peer_server(options: argparse.Namespace) -> Iterator[Server]:
    with tempfile.TemporaryDirectory(prefix="troupe-peer-") as home:
        peer = ControlPlane({"etcd": options.etcd, "kube-apiserver": options.kube_apiserver}, pathlib.Path(home))
        try:
            peer.start_api()
            peer.wait_for("/readyz")
            kubectl = [options.troupe, "kubectl", f"--kubeconfig={peer.kubeconfig}"]
            yield Server(kubectl, peer.port, [process.pid for process in peer.processes.values()])
        finally:
            peer.stop()


@contextlib.contextmanager
def profiled(server: Server, directory: pathlib.Path, row: str) -> Iterator[None]:
    directory.mkdir(parents=True, exist_ok=True)
    file = directory / (re.sub(r"\W+", "-", row.lower()) + ".data")
    # perf starts its command once it is recording, and stops when the command's input is closed.
    command = ["perf", "record", "-qBN", "-p", str(server.pids[0]), "-o", str(file), "--", "sh", "-c", "echo; cat"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as perf:
        if not perf.stdout or not perf.stdout.readline():
            raise SystemExit("perf did not start")
        yield


def with_prerequisites(rows: list[Requests | Memory], selected: set[str]) -> list[Requests | Memory]:
    needed = set(selected)
    for position, row in reversed(list(enumerate(rows))):
        if row.name in needed:
            needed |= {row.needs} if isinstance(row, Requests) else {earlier.name for earlier in rows[:position]}
    return [row for row in rows if row.name in needed]


def measure(server: Server, objects: list[Json], only: str, profile: pathlib.Path | None = None) -> Results:
    rows = list(Workload(objects, server.port, server.create_token()).rows())
    selected = {row.name for row in rows if re.search(only, row.name, re.IGNORECASE)}
    if not selected:
        raise SystemExit(f"No row matches {only!r}. The rows are:\n" + "\n".join(row.name for row in rows))
    results = {}
    for row in with_prerequisites(rows, selected):
        if isinstance(row, Memory):
            results[row.name] = server.rss_mebibytes()
            continue
        row.prepare()
        server.wait_until_idle()
        with profiled(server, profile, row.name) if profile and row.name in selected else contextlib.nullcontext():
            before = server.cpu_milliseconds()
            for item in row.items:
                row.send(item)
            results[row.name] = (server.cpu_milliseconds() - before) / len(row.items)
    return {name: value for name, value in results.items() if name in selected}


def summarize(ours: list[Results], theirs: list[Results]) -> Json:
    rows: list[Json] = []
    for name in ours[0]:
        row: Json = {"name": name, "unit": "MiB" if name.startswith("Memory") else "ms"}
        row["troupe"] = statistics.median(run[name] for run in ours)
        if theirs and name in theirs[0]:
            row["peer"] = statistics.median(run[name] for run in theirs)
            row["ratio"] = row["peer"] / row["troupe"]
        rows.append(row)
    report: Json = {"rows": rows, "troupeRuns": ours, "peerRuns": theirs}
    if ratios := [row["ratio"] for row in rows if "ratio" in row and row["unit"] == "ms" and row["name"] != CACHED_OPENAPI]:
        report |= {"lowestRatio": min(ratios), "medianRatio": statistics.median(ratios)}
    return report


def print_table(report: Json) -> None:
    print(f"{'':42}{'Troupe':>10}{'Peer':>10}{'Ratio':>10}")
    for row in report["rows"]:
        peer = f"{row['peer']:10.2f}{row['ratio']:10.1f}" if "peer" in row else ""
        print(f"{row['name'] + ', ' + row['unit']:42}{row['troupe']:10.2f}{peer}")
    if "lowestRatio" in report:
        print(f"Ratios of CPU time: lowest {report['lowestRatio']:.1f}, median {report['medianRatio']:.1f}")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("manifests", type=pathlib.Path, metavar="MANIFESTS")
    parser.add_argument("--troupe", default="build/release/troupe", metavar="FILE")
    for name in ("etcd", "kube-apiserver"):
        parser.add_argument(f"--{name}", default=shutil.which(name), metavar="FILE", help="Default: from PATH")
    peer = parser.add_mutually_exclusive_group()
    peer.add_argument("--no-peer", action="store_true", help="Measure only Troupe")
    peer.add_argument("--peer-results", type=pathlib.Path, metavar="FILE", help="Reuse the peer's results from saved JSON output")
    parser.add_argument("--runs", type=int, default=3, help="Number of runs for the medians (default: 3)")
    parser.add_argument("--only", default="", metavar="REGEX", help="Rows to measure; rows that they need also run")
    parser.add_argument("--profile", type=pathlib.Path, metavar="DIR", help="Directory for a perf profile of each row")
    parser.add_argument("-o", "--output", choices=("table", "json"), default="table")
    options = parser.parse_args()
    options.run_peer = not options.no_peer and not options.peer_results
    if options.runs < 1:
        parser.error("--runs must be at least 1")
    if options.run_peer and not (options.etcd and options.kube_apiserver):
        parser.error("etcd or kube-apiserver is not on PATH; pass --etcd and --kube-apiserver, or --no-peer")
    return options


def main() -> None:
    options = parse_options()
    objects = load_manifests(options.manifests)
    ours: list[Results] = []
    theirs: list[Results] = json.loads(options.peer_results.read_text())["peerRuns"] if options.peer_results else []
    for run in range(options.runs):
        print(f"Run {run + 1} of {options.runs}", file=sys.stderr)
        with troupe_server(options.troupe) as server:
            ours.append(measure(server, objects, options.only, options.profile))
        if options.run_peer:
            with peer_server(options) as server:
                theirs.append(measure(server, objects, options.only))
    report = summarize(ours, theirs)
    if options.output == "json":
        print(json.dumps(report, indent=2))
    else:
        print_table(report)


if __name__ == "__main__":
    main()
