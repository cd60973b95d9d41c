"""Measures the CPU time that a client-go pod informer costs the client and the server, with JSON and with protobuf.

  go build -C tests/bench/kubernetes/informer -o /tmp/informer
  python3 tests/bench/kubernetes/informer_cost.py MANIFESTS /tmp/informer

MANIFESTS is the `manifests` directory of kube-prometheus. The peer also runs if etcd and kube-apiserver are on PATH.
"""

import argparse
import os
import pathlib
import shutil
import statistics
import subprocess
import uuid

from control_plane import Json
from everyday import Server, peer_server, troupe_server
from everyday_workload import JSON, Workload, load_manifests, path_of

PODS, RUNS = 1000, 3


def run_informer(command: list[str], token: str, server: Server, workload: Workload) -> list[float]:
    """Returns the milliseconds of the client and the server for the list, and then for one event per pod."""
    with subprocess.Popen(command, env={**os.environ, "TOKEN": token}, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout and process.stdout.readline() == b"started\n"
        sides = [Server([], 0, [process.pid]), server]

        def step(result: bytes) -> list[float]:
            assert process.stdin and process.stdout
            server.wait_until_idle()
            before = [side.cpu_milliseconds() for side in sides]
            os.write(process.stdin.fileno(), b"\n")
            if process.stdout.readline().strip() != result:
                raise SystemExit("The informer has exited")
            return [side.cpu_milliseconds() - start for side, start in zip(sides, before, strict=True)]

        listed = step(b"listed")
        patch = {"status": {"message": str(uuid.uuid4())}}
        for number in range(PODS):
            workload.request(
                "PATCH", f"{path_of(workload.namespace)}/pods/p{number}/status", patch, "application/merge-patch+json"
            )
        return listed + step(b"updated")


def measure(name: str, server: Server, objects: list[Json], informer: str) -> None:
    token = server.create_token()
    workload = Workload(objects, server.port, token)
    for item in [workload.namespace, *workload.of_kind("ServiceAccount")]:
        workload.apply(item)
    create = next(workload.pod_rows("")).send
    for number in range(PODS):
        create(number)
    for encoding, content_type in (("JSON", JSON), ("protobuf", "")):
        command = [informer, f"-server=https://127.0.0.1:{server.port}", f"-content-type={content_type}", f"-events={PODS}"]
        runs = [run_informer(command, token, server, workload) for _ in range(RUNS)]
        medians = [statistics.median(column) for column in zip(*runs, strict=True)]
        print(f"{name + ', ' + encoding:18}" + "".join(f"{value:16.0f}" for value in [*medians, sum(medians)]), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("manifests", type=pathlib.Path, metavar="MANIFESTS")
    parser.add_argument("informer", metavar="INFORMER")
    parser.add_argument("--troupe", default="build/release/troupe", metavar="FILE")
    for name in ("etcd", "kube-apiserver"):
        parser.add_argument(f"--{name}", default=shutil.which(name), metavar="FILE", help="Default: from PATH")
    options = parser.parse_args()
    objects = load_manifests(options.manifests)
    columns = ("List, client", "List, server", "Events, client", "Events, server", "Total")
    print(f"{'CPU time, ms':18}" + "".join(f"{column:>16}" for column in columns))
    with troupe_server(options.troupe) as server:
        measure("Troupe", server, objects, options.informer)
    if options.etcd and options.kube_apiserver:
        with peer_server(options) as server:
            measure("Peer", server, objects, options.informer)


if __name__ == "__main__":
    main()
