"""Queries to the cluster's DNS from inside a pod or a host. Nothing is retried, so that every lost query shows."""

import socket
import struct
import threading
from typing import Any

from pod_sockets import Pod, socket_in

CLUSTER_DNS = ("10.96.0.10", 53)
API_NAME, API_ADDRESS = "kubernetes.default.svc.cluster.local", "10.96.0.1"


def resolve(
    place: Any, name: str = API_NAME, server: tuple[str, int] = CLUSTER_DNS, tcp: bool = False, seconds: float = 1
) -> str:
    """Returns the last address in the response, or a description of the failure."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    query = struct.pack("!6H", 7, 0x100, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, 1, 1)
    with socket_in(place, socket.SOCK_STREAM if tcp else socket.SOCK_DGRAM) as client:
        client.settimeout(seconds)
        try:
            client.connect(server)
            client.sendall(struct.pack("!H", len(query)) + query if tcp else query)
            response = client.recv(4096)[2 if tcp else 0 :]
        except OSError as error:
            return f"failed: {error}"
    if len(response) < 12 or response[3] & 15 or response[6:8] == b"\0\0":
        return f"failed: response {response[:12].hex()}"
    return socket.inet_ntoa(response[-4:])


def resolves(place: Any) -> bool:
    return all(resolve(place, tcp=tcp) == API_ADDRESS for tcp in (False, True))


class QueryLoad:
    """`with QueryLoad(pod) as load:` sends several hundred queries a second, each from a new source port."""

    def __init__(self, pod: Pod) -> None:
        self.pod, self.count, self.stop = pod, 0, threading.Event()
        self.failures: list[str] = []
        self.thread = threading.Thread(target=self.run)

    def run(self) -> None:
        while not self.stop.wait(0.001):
            self.count += 1
            result = resolve(self.pod, tcp=self.count % 50 == 0, seconds=5)
            if result != API_ADDRESS:
                self.failures.append(f"query {self.count}: {result}")

    def __enter__(self) -> "QueryLoad":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop.set()
        self.thread.join()


def dns_endpoints(k: Any) -> list[str]:
    """Returns the addresses in the slices of the built-in DNS servers."""
    selector = "endpointslice.kubernetes.io/managed-by=dns.troupe.dev"
    slices = k.within("kube-system").json("get", "endpointslices", "-l", selector)["items"]
    return sorted(endpoint["addresses"][0] for each in slices for endpoint in each["endpoints"])
