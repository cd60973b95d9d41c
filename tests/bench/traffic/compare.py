"""Compares DNS, Services, Ingress and image pulls with CoreDNS, kube-proxy, Traefik and containerd. Needs root.

The systems take turns, each run on a new isolated host. The peers, nginx, dnsperf and wrk must be on PATH.
Every value is a cost: "µs" is the inverse of the rate under full load, and "CPU" is the server's CPU time. For a Service, it
is that of the client and the backend. A ratio is the median of Kubernetes divided by the median of Troupe.

  python3 tests/bench/traffic/compare.py -o json > results.json
  python3 tests/bench/traffic/compare.py --only dns ingress --system troupe --runs 1
"""

import argparse
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "node"))

from dns_load import UPSTREAM, dns_rows
from http_load import ingress_rows, service_rows
from image_pull import pull_rows
from measure import SYSTEMS, Results, print_table, progress, summarize  # type: ignore[import-not-found]
from systems import PEER_PROGRAMS, ROOT, HostFailure, new_node  # type: ignore[import-not-found]
from testbed import Testbed

PARTS = {"dns": dns_rows, "service": service_rows, "ingress": ingress_rows, "pull": pull_rows}
TOOLS = {"dns": ["dnsperf"], "service": ["wrk"], "ingress": ["wrk", "openssl", "haproxy"], "pull": ["docker-registry", "skopeo"]}
PEERS = {"dns": "coredns", "ingress": "traefik"}


def measure_system(system: str, options: argparse.Namespace, files: pathlib.Path) -> Results:
    results = {}
    with new_node(system, options.troupe, "runc") as node:
        node.host.write_etc("resolv.conf", f"nameserver {UPSTREAM}\n")
        try:
            node.start(str(files / "web.tar"))
            bed = Testbed(node, options.troupe, files, options.seconds)
            for part in dict.fromkeys(options.only):
                for name, value in PARTS[part](bed):
                    progress(f"  {name}: {value:.2f}")
                    results[name] = value
        except HostFailure as error:
            raise SystemExit(f"{node.host.logs(5)}\n{system}: {error}") from None
    return results


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--troupe", type=os.path.abspath, default="build/release/troupe", metavar="FILE", help="Binary")
    parser.add_argument("--system", choices=SYSTEMS, help="The only system to measure")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=list(PARTS), help="Parts to measure")
    parser.add_argument("--runs", type=int, default=3, metavar="N", help="Number of runs for the medians (default: 3)")
    parser.add_argument("--seconds", type=int, default=2, metavar="N", help="Duration of each load (default: 2)")
    parser.add_argument("-o", "--output", choices=("table", "json"), default="table")
    options = parser.parse_args()
    if min(options.runs, options.seconds) < 1:
        parser.error("--runs and --seconds must be at least 1")
    if os.geteuid() != 0:
        parser.error("creating hosts needs root; use sudo")
    if not os.access(options.troupe, os.X_OK):
        parser.error(f"{options.troupe} is not an executable file; pass --troupe")
    needed = {"nginx", "pgrep", *(tool for part in options.only for tool in TOOLS[part])}
    if options.system != "troupe":
        needed |= {*PEER_PROGRAMS, *(PEERS[part] for part in options.only if part in PEERS)}
    if missing := sorted(name for name in needed if not shutil.which(name)):
        parser.error(f"not on PATH: {', '.join(missing)}; add them, or measure less with --only or --system")
    return options


def main() -> None:
    options = parse_options()
    runs: dict[str, list[Results]] = {system: [] for system in SYSTEMS if options.system in (None, system)}
    with tempfile.TemporaryDirectory(prefix="troupe-bench-") as directory:
        subprocess.check_output([ROOT / "tools/sample/make-image", f"{directory}/web.tar"])
        for run in range(options.runs):
            for system, results in runs.items():
                progress(f"Run {run + 1} of {options.runs}: {system}")
                results.append(measure_system(system, options, pathlib.Path(directory)))
    rows = summarize(runs)
    if options.output == "json":
        print(json.dumps({"rows": rows, "runs": runs}, indent=2))
    else:
        print_table(rows)


if __name__ == "__main__":
    main()
