"""Runs the same workloads on Troupe and on a Kubernetes control plane, one after the other.

  python3 tests/bench/kubernetes/measure.py --etcd FILE --kube-apiserver FILE --kube-controller-manager FILE \\
      --kube-scheduler FILE pods requests

`pods` is the workload of `troupe bench hollow`. Troupe's CPU time and memory include its simulated kubelets, and those of
Kubernetes do not. `requests` is `troupe bench api`, against kube-apiserver and etcd alone.
"""

import argparse
import contextlib
import json
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Iterator

from control_plane import PROGRAMS, ControlPlane, Json
from simulated_nodes import SimulatedNodes

DEPLOYMENTS = 100


def deployment(name: str, replicas: int) -> Json:
    container = {"name": "main", "image": "sample:1", "imagePullPolicy": "IfNotPresent"}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"terminationGracePeriodSeconds": 0, "containers": [container]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
    return {"metadata": {"name": name}, "spec": spec}


@contextlib.contextmanager
def kubernetes(options: argparse.Namespace) -> Iterator[ControlPlane]:
    with tempfile.TemporaryDirectory(prefix="troupe-peer-") as home:
        peer = ControlPlane({name: getattr(options, name.replace("-", "_")) for name in PROGRAMS}, pathlib.Path(home))
        try:
            peer.start_api()
            yield peer
        finally:
            peer.stop()


@contextlib.contextmanager
def troupe_cluster(troupe: str) -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="troupe-bench-") as home:
        data = ["--data-dir", f"{home}/data"]
        flags = ["--detach", "--runtime", "hollow", "--api-port", "0", "--link-port", "0"]
        subprocess.run([troupe, "up", *flags, *data], check=True, stdout=subprocess.DEVNULL)
        try:
            yield pathlib.Path(home, "data/kubeconfig")
        finally:
            subprocess.run([troupe, "down", "--force", "--purge", *data], check=False, stdout=subprocess.DEVNULL)


def bench(troupe: str, *arguments: str) -> Json:
    report = subprocess.run([troupe, "bench", *arguments, "-o", "json"], check=True, stdout=subprocess.PIPE).stdout
    return dict(json.loads(report)["results"][0]["figures"])


def compare(what: str, ours: float, theirs: float) -> None:
    print(f"{what}: Troupe {ours:,.1f}, Kubernetes {theirs:,.1f}, ratio {ours / theirs:.3f}", flush=True)


def measure_pods(options: argparse.Namespace) -> None:
    size = [f"--nodes={options.nodes}", f"--pods={options.pods}", f"--deployments={DEPLOYMENTS}"]
    ours = bench(options.troupe, "hollow", *size)
    with kubernetes(options) as peer:
        peer.start_controllers()
        nodes = SimulatedNodes(peer, options.nodes)
        nodes.start()
        try:
            begin, replicas = time.monotonic(), options.pods // DEPLOYMENTS
            for number in range(DEPLOYMENTS):
                peer.request("POST", "/apis/apps/v1/namespaces/default/deployments", deployment(f"app-{number}", replicas))
            nodes.run_pods(replicas * DEPLOYMENTS)
            seconds, cpu = time.monotonic() - begin, peer.cpu_seconds()
            anonymous, rss, peak = map(peer.mebibytes, ("RssAnon", "VmRSS", "VmHWM"))
        finally:
            nodes.stop()
    compare("Seconds until all pods run", ours["all_running_seconds"], seconds)
    compare("CPU seconds", ours["cpu_seconds"], cpu)
    compare("Anonymous MiB at the end", ours["anonymous_mib"], anonymous)
    compare("RSS MiB at the end", ours["rss_mib"], rss)
    compare("Peak RSS MiB", ours["peak_rss_mib"], peak)


def measure_requests(options: argparse.Namespace) -> None:
    for mode in ("create", "get"):
        command = ["api", f"--mode={mode}", "--duration=5", "--http1", "--keep", "--kubeconfig"]
        with troupe_cluster(options.troupe) as kubeconfig:
            ours = bench(options.troupe, *command, str(kubeconfig))
        with kubernetes(options) as peer:
            theirs = bench(options.troupe, *command, str(peer.kubeconfig))
        compare(f"Requests per second, {mode}", ours["operations_per_second"], theirs["operations_per_second"])


def main() -> None:
    workloads = {"pods": measure_pods, "requests": measure_requests}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("workloads", nargs="+", choices=workloads)
    parser.add_argument("--troupe", default="build/release/troupe")
    for name in PROGRAMS:
        parser.add_argument(f"--{name}", required=True, metavar="FILE")
    parser.add_argument("--nodes", type=int, default=1000)
    parser.add_argument("--pods", type=int, default=10_000)
    options = parser.parse_args()
    for name in options.workloads:
        workloads[name](options)


if __name__ == "__main__":
    main()
