"""One cluster with two nodes: Troupe's, and Kubernetes' kubelet on containerd."""

import contextlib
import dataclasses
import os
import pathlib
import uuid

import stock_test as stock
from bootstrap_test import create_token
from fleet import Fleet
from harness import Skipped, expect, run_command, wait_for
from hosts import Host, Hosts

from .workload import HOST_PATHS, build_image

# Messages and status fields change between releases.
RELEASE = "1.36"
RESOLV_CONF = "# comment\nnameserver {address}\nsearch lan.test corp.test.\noptions timeout:1 rotate\n"


class Client:
    """Requests to the core API group. Polling with kubectl would take more CPU time than the pods."""

    def __init__(self, api):
        self.api = api

    def request(self, method, path, body=None, accepted=()):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        code, response = self.api.request(method, f"/api/v1/{path}", body, kind)
        expect(code < 300 or code in accepted, f"{method} {path}: {response}")
        return response

    def get(self, path):
        return self.request("GET", path)

    def ensure(self, item, namespace=None):
        scope = f"namespaces/{namespace}/" if namespace else ""
        return self.request("POST", f"{scope}{item['kind'].lower()}s", item, accepted=(409,))


@dataclasses.dataclass
class Node:
    host: Host
    kubelet_directory: str

    def path(self, path):
        """Returns the path under which the test sees a file of the node."""
        return pathlib.Path(f"/proc/{self.host.pid}/root{path}")

    def shell(self, script):
        done = run_command(self.host.inside("sh", "-ec", script))
        expect(done.returncode == 0, f"{script}: {done.stderr}")


@contextlib.contextmanager
def private_cgroup():
    """The kubelet deletes unknown pod cgroups below its root, so it needs its own."""
    name, top = f"stock-{uuid.uuid4().hex[:8]}", pathlib.Path("/sys/fs/cgroup")
    hierarchies = [top] if (top / "cgroup.procs").exists() else [path for path in top.iterdir() if not path.is_symlink()]
    try:
        for hierarchy in hierarchies:
            (hierarchy / name).mkdir()
        yield f"/{name}"
    finally:
        for hierarchy in hierarchies:
            for directory, _, _ in os.walk(hierarchy / name, topdown=False):
                os.rmdir(directory)


def isolate(node, nameserver):
    node.host.write_etc("resolv.conf", RESOLV_CONF.format(address=nameserver))
    node.host.write_etc("hosts", f"127.0.0.1 localhost\n::1 localhost\n{node.host.address} {node.host.name}\n")
    node.shell(stock.ISOLATE)
    # Both nodes must use the same runc, and Troupe does not search the PATH.
    if (runc := stock.program("runc")) != "/usr/local/sbin/runc":
        node.shell(f"mount -t tmpfs tmpfs /usr/local/sbin; ln -s {runc} /usr/local/sbin")
    node.shell("! command -v crun || mount --bind /bin/false $(command -v crun)")  # Troupe would prefer crun.
    node.shell(f"mkdir {HOST_PATHS} {node.host.folder}/paths; mount --bind {node.host.folder}/paths {HOST_PATHS}")


@contextlib.contextmanager
def two_nodes(bench):
    """Yields a client and the nodes, Troupe's first."""
    kubelet = stock.program("kubelet")
    if f" v{RELEASE}." not in run_command([kubelet, "--version"]).stdout:
        raise Skipped(f"kubelet {RELEASE} is not first on the PATH")
    if run_command([stock.program("containerd"), "--version"]).stdout.split()[2].lstrip("v").startswith("1."):
        raise Skipped("containerd 2 is not first on the PATH")
    with private_cgroup() as cgroup, Hosts(2) as hosts:
        ours, theirs = hosts
        nodes = [Node(ours, "/var/lib/kubelet"), Node(theirs, f"{theirs.folder}/kubelet")]
        for node in nodes:
            isolate(node, hosts.outside.address)
        fleet, image = Fleet(bench, hosts, "embedded"), build_image(hosts.home)
        fleet.up(ours, "--eviction-hard=memory.available<100Mi", "--system-reserved=cpu=100m,memory=200Mi")
        stock.finish(ours.start(bench.troupe, "image", "load", "--data-dir", ours.data, image))
        k = fleet.kubectl(ours)
        stock.start_kubelet(
            kubelet,
            theirs,
            ours,
            stock.start_containerd(theirs, image),
            stock.bootstrap_kubeconfig(k, theirs, ours, create_token(k, "stock1")),
            serving_certificate=True,
            cgroupsPerQOS=True,
            cgroupRoot=cgroup,
            enforceNodeAllocatable=["pods"],
            evictionHard={"memory.available": "100Mi"},
            systemReserved={"cpu": "100m", "memory": "200Mi"},
            syncFrequency="5s",
        )
        stock.connect_pod_network(k, theirs)
        k.run("wait", "--for=condition=Ready", "nodes", "--all", "--timeout=120s")
        wait_for("the removal of the taints", lambda: not any(n["spec"].get("taints") for n in k.json("get", "nodes")["items"]))
        yield Client(fleet.api(ours, seconds=60)), nodes
