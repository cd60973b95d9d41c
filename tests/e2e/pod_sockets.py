"""Two hosts with real containers, and sockets of the test inside of their pods' networks."""

import pathlib
import socket
import uuid
from typing import Any

from fleet import Fleet
from harness import IDLE, expect, expect_equal, pod, wait_for
from hosts import Host, Hosts, kernel

Document = dict[str, Any]


def two_nodes(bench: Any, hosts: Hosts) -> Fleet:
    """The second one is a worker, which sees the cluster through its node API alone."""
    fleet = Fleet(bench, hosts, "embedded")
    fleet.up(hosts[0])
    fleet.join(hosts[1], roles="worker")
    for loading in [h.start(bench.troupe, "image", "load", "--data-dir", h.data, bench.image()) for h in hosts]:
        expect(loading.wait(180) == 0, loading.text())
    return fleet


def take_down(fleet: Fleet, host: Host) -> None:
    done = host.start(fleet.bench.troupe, "down", "--data-dir", host.data, "--purge")
    expect_equal(done.wait(180), 0)


class Pod:
    """A pod that idles. What it sends and answers is up to the test, for which busybox knows too few protocols."""

    def __init__(self, name: str, host: Host, app: str, namespace: str = "default", **container: Any) -> None:
        self.name, self.namespace, self.mark = name, namespace, uuid.uuid4().hex
        self.address, self.pid = "", 0
        script = f": {self.mark}; {container.pop('script', '')}{IDLE}"
        self.manifest: Document = pod(name, script, labels={"app": app}, spec={"nodeName": host.name}, **container)
        self.manifest["metadata"]["namespace"] = namespace

    def find(self, k: Any) -> None:
        """Waits until it runs."""

        def is_script(pid: str) -> bool:
            return pathlib.Path("/proc", pid, "cmdline").read_bytes().startswith(f"sh\0-c\0: {self.mark};".encode())

        def process() -> int | None:
            for entry in pathlib.Path("/proc").glob("[0-9]*"):
                try:
                    # A short-lived fork of the shell has the same command line, and comes first after PIDs wrap around.
                    if is_script(entry.name) and not is_script((entry / "stat").read_text().rpartition(")")[2].split()[1]):
                        return int(entry.name)
                except OSError:  # It ended meanwhile.
                    continue
            return None

        asked = k.within(self.namespace)
        self.address = wait_for(f"{self.name}'s address", lambda: asked.json("get", "pod", self.name)["status"]["podIP"])
        self.pid = wait_for(f"{self.name}'s process", process)

    def network(self) -> Any:
        return kernel.network_of(self.pid)


def socket_in(place: Pod | Host, kind: int = socket.SOCK_STREAM, protocol: int = 0) -> socket.socket:
    with place.network():
        return socket.socket(socket.AF_INET, kind, protocol)
