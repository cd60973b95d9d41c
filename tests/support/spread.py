"""A cluster in which every component runs alone in its own process, spread over four hosts.

with Hosts(spread.HOSTS) as hosts:
    fleet = Fleet(bench, hosts, "embedded")
    nodes = spread.start(fleet)
    fleet.kubectl(nodes["host1-apiserver"]).run("get", "nodes")
"""

import dataclasses
import shutil
from typing import Any

HOSTS = 4
POD_HOSTS = 3  # The first hosts run pods. The last one runs only the store and DNS.
FIRST_LINK_PORT = 6450

# Each component with the index of its host, in start order. The API server is on the first host, as in other clusters.
LAYOUT = (
    ("store", 3),
    ("apiserver", 0),
    ("controller-manager", 2),
    ("scheduler", 1),
    ("cloud-controller", 1),
    ("metrics", 2),
    ("dns", 3),
    *((component, index) for index in range(POD_HOSTS) for component in ("kubelet", "proxy")),
    ("ingress", 2),
)


@dataclasses.dataclass(frozen=True)
class Node:
    """One of several Troupe processes on a host. A `Fleet` accepts it in place of a `Host`."""

    host: Any
    name: str
    data: str

    def __getattr__(self, attribute: str) -> Any:
        return getattr(self.host, attribute)


def node_of(component: str, host: Any) -> Any:
    """A kubelet has the name and the data directory of its host, so tests find its Node and images as usual."""
    return host if component == "kubelet" else Node(host, f"{host.name}-{component}", f"{host.data}-{component}")


def start(fleet: Any, *up_flags: str, pod_hosts: int = POD_HOSTS) -> dict[str, Any]:
    """Starts the cluster with the runtime of a `Fleet`, and returns its nodes by name when all are ready."""
    nodes = {}
    for number, (component, index) in enumerate(LAYOUT):
        if component in ("kubelet", "proxy") and index >= pod_hosts:
            continue
        node = node_of(component, fleet.hosts[index])
        flags = ("--node-name", node.name, "--link-port", str(FIRST_LINK_PORT + number))
        if component == "store":
            # The second node needs an API server to join.
            fleet.up(node, "--components", "store,apiserver", *flags, *up_flags)
        else:
            fleet.add(node, component, *flags)
        if component == "apiserver":
            fleet.of(node, "component", "move", "apiserver", "--to", node.name)
            fleet.first = node
            shutil.copy(f"{node.data}/kubeconfig", fleet.kubeconfig)
        nodes[node.name] = node
    for host in fleet.hosts[:pod_hosts]:
        fleet.ready(host)
    return nodes
