"""Measures the time from scaling a Deployment until all of its real pods are Ready. Needs root.

  python3 tests/bench/runtimes/burst.py build/release/troupe [OTHER_BINARY...] [--pods 100] [--rounds 3]

The binaries take turns, each run on a new cluster. The results are medians.
"""

import argparse
import statistics
import tempfile
import time

from measure import IMAGE, ROOT, cluster, run


def seconds_until_ready(troupe: str, kubeconfig: str, pods: int) -> float:
    kubectl = (troupe, "kubectl", "--kubeconfig", kubeconfig)
    run(*kubectl, "create", "deployment", "web", f"--image={IMAGE}", "--replicas=0")
    run(*kubectl, "wait", "nodes", "--all", "--for=condition=Ready")
    start = time.monotonic()
    run(*kubectl, "scale", "deployment/web", f"--replicas={pods}")
    run(*kubectl, "wait", "deployment/web", f"--for=jsonpath={{.status.readyReplicas}}={pods}", "--timeout=300s")
    return time.monotonic() - start


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", nargs="+")
    parser.add_argument("--pods", type=int, default=100)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    times: dict[str, list[float]] = {binary: [] for binary in options.binaries}
    with tempfile.TemporaryDirectory(prefix="troupe-burst-") as home:
        image = f"{home}/web.tar"
        run(str(ROOT / "tools/sample/make-image"), image)
        for _ in range(options.rounds):
            for binary, results in times.items():
                with cluster(binary, f"{home}/data", image, "embedded") as kubeconfig:
                    results.append(seconds_until_ready(binary, kubeconfig, options.pods))
    for binary, results in times.items():
        print(f"{binary}: {statistics.median(results):.2f} s (runs: {', '.join(f'{each:.2f}' for each in results)})")


if __name__ == "__main__":
    main()
