"""Records which functions a node runs, and rewrites the list by which the release build orders them. Needs Valgrind.

MANIFESTS is the `manifests` directory of kube-prometheus. Build again afterwards.

  python3 tests/bench/kubernetes/function_order.py MANIFESTS
"""

import argparse
import bisect
import collections
import contextlib
import io
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterator

from control_plane import free_port
from everyday import Server
from everyday_workload import Requests, Workload, load_manifests

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests/e2e"), str(ROOT / "tests/support")]
from churn import Churn  # type: ignore[import-not-found]  # noqa: E402

# With these options, Valgrind logs the address of each block of code when it first runs.
TRACER = ["valgrind", "--tool=none", "--demangle=no", "--trace-flags=10000000", "--trace-notbelow=999999999"]


@contextlib.contextmanager
def traced_node(troupe: pathlib.Path, log: pathlib.Path, *options: str) -> Iterator[Server]:
    port, data = free_port(), log.with_name("data")
    flags = ["--runtime=hollow", "--link-port=0", f"--api-port={port}", f"--data-dir={data}", *options]
    with subprocess.Popen([*TRACER, f"--log-file={log}", str(troupe), "up", *flags], stdout=subprocess.PIPE) as process:
        try:
            if not process.stdout or b"ready" not in process.stdout.readline():
                raise SystemExit("Troupe did not start")
            yield Server([str(troupe), "kubectl", f"--kubeconfig={data}/kubeconfig"], port, [process.pid])
        finally:
            process.kill()


def record(troupe: pathlib.Path, manifests: pathlib.Path, home: pathlib.Path) -> list[pathlib.Path]:
    logs = [home / "start.log", home / "restart.log", home / "dedicated/start.log"]
    with traced_node(troupe, logs[0]) as server:
        Churn(home / "data/kubeconfig").run_round("sample", 2)
        for row in Workload(load_manifests(manifests), server.port, server.create_token()).rows():
            if isinstance(row, Requests):
                print(row.name, file=sys.stderr)
                row.prepare()
                # Later rows need all manifests. Repeating the other requests would run no further code.
                for item in list(row.items)[: None if row.name in ("Install a CRD", "First apply") else 10]:
                    row.send(item)
    with traced_node(troupe, logs[1]) as server:
        subprocess.run([*server.kubectl, "get", "all", "-A"], check=True, stdout=subprocess.DEVNULL)
    logs[2].parent.mkdir()
    with traced_node(troupe, logs[2], "--components=store,apiserver,controller-manager") as server:
        server.create_token()
    return logs


def section_of(symbol: str) -> str:
    if symbol.endswith(".cold"):
        return ".text.unlikely." + symbol.removesuffix(".cold")
    return ".text." + re.sub(r"^_ZThn\d+_", "_Z", symbol)  # A thunk is in the section of its target.


def sections_by_first_use(troupe: pathlib.Path, logs: list[pathlib.Path]) -> list[str]:
    names = collections.defaultdict(list)
    symbols = subprocess.check_output(["nm", "--no-sort", troupe], text=True)
    for address, name in re.findall(r"^(\w+) [tTW] (\S+)$", symbols, re.M):
        names[int(address, 16)].append(name)
    starts = sorted(names)
    offsets = (found for log in logs for found in re.findall(rf"{re.escape(str(troupe))}\+0x(\w+)", log.read_text()))
    used = dict.fromkeys(starts[bisect.bisect(starts, int(offset, 16)) - 1] for offset in offsets)
    if not used:
        raise SystemExit("Valgrind's log names no function of the binary")
    return list(dict.fromkeys(section_of(name) for start in used for name in names[start]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("manifests", type=pathlib.Path, metavar="MANIFESTS")
    parser.add_argument("--troupe", type=pathlib.Path, default="build/release/troupe", metavar="FILE")
    options = parser.parse_args()
    troupe = options.troupe.resolve()
    with tempfile.TemporaryDirectory(prefix="troupe-order-") as home:
        sections = sections_by_first_use(troupe, record(troupe, options.manifests, pathlib.Path(home)))
    # RocksDB and gRPC have one .text section for each file. The .text.startup sections hold static initializers.
    text = "\n".join([".text", ".text.startup", ".text.startup.*", *sections, ""]).encode()
    entry = tarfile.TarInfo("function_order.txt")
    entry.size = len(text)
    with tarfile.open(ROOT / "tools/cmake/function_order.tar.xz", "w:xz") as archive:
        archive.addfile(entry, io.BytesIO(text))
    print(f"Recorded {len(sections)} functions")


if __name__ == "__main__":
    main()
