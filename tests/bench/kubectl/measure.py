"""The time of `troupe kubectl` beside that of the real client, on one cluster of hollow nodes (docs/kubectl.md).

  python3 tests/bench/kubectl/measure.py --troupe build/release/troupe [--kubectl BINARY] [--rounds 30]

Both have their caches, and take turns; a figure is the median from the start of the process to its end. The first line,
which asks no server, is what starting alone costs.
"""

import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path[:0] = [str(TESTS / "e2e"), str(TESTS / "support")]

OBJECTS = str(TESTS / "e2e/client_objects.yaml")
COMMANDS = [
    "version --client",
    "get pods",
    "get deploy web -o yaml",
    "get all",
    "describe pod solo",
    f"apply -f {OBJECTS}",
    "create configmap new --dry-run=server",
    "label cm notes a=b --overwrite",
    "rollout status deploy/web",
    "explain pods.spec",
]


def milliseconds(line: list[str], env: dict[str, str]) -> float:
    begin = time.perf_counter()
    subprocess.run(line, env=env, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return (time.perf_counter() - begin) * 1000


def main() -> None:
    from clients import on_this_machine  # noqa: PLC0415
    from cluster import Cluster  # noqa: PLC0415

    parser = argparse.ArgumentParser()
    parser.add_argument("--troupe", default="build/release/troupe")
    parser.add_argument("--kubectl", help="default: the newest of the machine, without a dispatcher before it")
    parser.add_argument("--rounds", type=int, default=30)
    options = parser.parse_args()
    real = options.kubectl or on_this_machine()[-1]
    with tempfile.TemporaryDirectory() as home:
        cluster = Cluster(options.troupe, home, "bench", "hollow", "--hollow-nodes", "2")
        env = dict(os.environ, HOME=home, KUBECONFIG=cluster.kubeconfig)
        try:
            cluster.start()
            milliseconds([real, "apply", "-f", OBJECTS], env)
            print(f"{real}\n\n| command | kubectl, ms | troupe kubectl, ms | ratio |\n|---|---|---|---|")
            for command in COMMANDS:
                lines = [[real, *command.split()], [cluster.troupe, "kubectl", *command.split()]]
                rounds = [[milliseconds(line, env) for line in lines] for _ in range(options.rounds + 1)][1:]
                theirs, ours = (statistics.median(times) for times in zip(*rounds, strict=True))
                print(f"| `{command.replace(OBJECTS, 'FILE')}` | {theirs:.1f} | {ours:.1f} | {ours / theirs:.2f} |", flush=True)
        finally:
            cluster.stop()


if __name__ == "__main__":
    main()
