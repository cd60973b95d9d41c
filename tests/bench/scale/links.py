"""Measures clusters of many processes that communicate over TLS links on loopback. All pods are simulated.

  python3 tests/bench/scale/links.py [--troupe build/release/troupe] [--workers 200] workers hosts

`workers` joins workers to three control-plane nodes, and kills the store's leader. `hosts` shows which process does the work
of a create as API servers and a shard are added.
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time

from measure import Node, until

IDLE_SECONDS = 20
CREATES = 20_000


def cpu_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Cluster:
    def __init__(self, troupe: str, home: pathlib.Path) -> None:
        self.troupe, self.home = troupe, home
        self.first = Node(troupe, home, "first")
        self.first.start()
        self.pids = {"first": self.first.pid()}
        self.token = self.first.run("token", "create", "--roles", "control-plane,worker", *self.on(self.first)).strip()

    @staticmethod
    def on(node: Node) -> list[str]:
        return ["--data-dir", str(node.dir)]

    def join(self, name: str, components: str) -> Node:
        node = Node(self.troupe, self.home, name)
        flags = ["--detach", "--runtime", "hollow", "--api-port", "0", "--link-port", "0", "--node-name", name]
        node.run("node", *flags, "--components", components, "--join", self.token, *self.on(node))
        self.pids[name] = node.pid()
        return node

    def kill(self, name: str) -> None:
        os.kill(self.pids.pop(name), signal.SIGKILL)

    def cpu(self) -> dict[str, float]:
        return {name: cpu_seconds(pid) for name, pid in self.pids.items()}

    def cpu_since(self, before: dict[str, float]) -> dict[str, float]:
        return {name: seconds - before[name] for name, seconds in self.cpu().items()}


def run_on_all_nodes(api: Node, name: str, nodes: int) -> None:
    """Returns when that many nodes have started a pod of a new DaemonSet, which needs their links."""
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "main", "image": "sample:1"}]}}
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
    manifest = api.dir / f"{name}.json"
    manifest.write_text(json.dumps({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": name}, "spec": spec}))
    until("the DaemonSet is created", lambda: bool(api.kubectl("apply", "-f", str(manifest))), 120)
    ready = ("get", "daemonset", name, "-o", "jsonpath={.status.numberReady}")
    until("its pods are ready", lambda: int(api.kubectl(*ready) or 0) >= nodes, 300)


def measure_workers(cluster: Cluster, workers: int) -> None:
    servers = {"first": cluster.first} | {name: cluster.join(name, "control-plane") for name in ("second", "third")}
    begin = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda number: cluster.join(f"worker-{number}", "worker"), range(workers)))
    print(f"{workers} workers joined in {time.monotonic() - begin:.1f} s", flush=True)
    begin = time.monotonic()
    run_on_all_nodes(cluster.first, "before", workers + 1)
    print(f"A pod ran on every node after {time.monotonic() - begin:.1f} s", flush=True)

    before = cluster.cpu()
    time.sleep(IDLE_SECONDS)
    idle = sum(seconds for name, seconds in cluster.cpu_since(before).items() if name in servers) / IDLE_SECONDS
    memory = "; ".join(node.memory() for node in servers.values())
    print(f"Idle control plane: {idle:.1%} of a core in total; {memory}", flush=True)

    members = json.loads(cluster.first.run("store", "members", "-o", "json", *cluster.on(cluster.first)))["members"]
    leader = next(member["name"] for member in members if member["leader"])
    del servers[leader]
    before, begin = cluster.cpu(), time.monotonic()
    cluster.kill(leader)
    run_on_all_nodes(next(iter(servers.values())), "after", workers)
    used = sum(seconds for name, seconds in cluster.cpu_since(before).items() if name in servers)
    print(f"Leader killed: a pod ran on every worker after {time.monotonic() - begin:.1f} s; {used:.1f} s of server CPU")


def create_through(cluster: Cluster, title: str, servers: list[Node]) -> None:
    before = cluster.cpu()
    command = [cluster.troupe, "bench", "api", "--mode=create", "--keep", f"--count={CREATES // len(servers)}", "--kubeconfig"]
    clients = [subprocess.Popen([*command, node.dir / "kubeconfig"], stdout=subprocess.DEVNULL) for node in servers]
    if any([client.wait() for client in clients]):
        raise SystemExit("the creates failed")
    shares = ", ".join(f"{name} {seconds / CREATES * 1e6:.0f}" for name, seconds in cluster.cpu_since(before).items())
    print(f"CPU µs per create, {title}: {shares}", flush=True)


def measure_hosts(cluster: Cluster) -> None:
    first = cluster.first
    servers = [cluster.join("api-1", "apiserver")]
    create_through(cluster, "one API server", servers)
    servers.append(cluster.join("api-2", "apiserver"))
    create_through(cluster, "two API servers", servers)
    cluster.join("shard-1", "store")
    first.run("store", "shards", "add", "--hosts", "shard-1", *cluster.on(first))
    first.run("store", "move", "configmaps", "--to", "1", *cluster.on(first))
    create_through(cluster, "two API servers and a shard on its own host", servers)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("benchmarks", nargs="+", choices=("workers", "hosts"))
    parser.add_argument("--troupe", default="build/release/troupe")
    parser.add_argument("--workers", type=int, default=200)
    options = parser.parse_args()
    for name in options.benchmarks:
        with tempfile.TemporaryDirectory(prefix="troupe-links-") as home:
            cluster = Cluster(str(pathlib.Path(options.troupe).resolve()), pathlib.Path(home))
            try:
                measure_workers(cluster, options.workers) if name == "workers" else measure_hosts(cluster)
            finally:
                for node in list(cluster.pids):
                    cluster.kill(node)


if __name__ == "__main__":
    main()
