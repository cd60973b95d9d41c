"""Queries from a pod to the cluster's DNS address. The peer is CoreDNS."""

import contextlib
import re
import socketserver
import struct
import threading
from collections.abc import Iterator

from systems import HostFailure, wait_until  # type: ignore[import-not-found]
from testbed import SERVICES, Rows, Testbed, endpoint_slice, load_rows

CLUSTER_DNS, COREDNS_PORT, UPSTREAM = "10.96.0.10", 1053, "127.0.0.1"
# These are kubeadm's plugins, without the health endpoints. Unlike in kubeadm, cluster names are cached, which favors CoreDNS.
COREFILE = """.:{port} {{
  errors
  kubernetes cluster.local in-addr.arpa ip6.arpa {{
    kubeconfig {kubeconfig} bench
    pods insecure
    fallthrough in-addr.arpa ip6.arpa
    ttl 30
  }}
  prometheus 127.0.0.1:9153
  forward . {upstream}
  cache 30
  loop
  reload
  loadbalance
}}
"""
MISSES = [f"host-{{}}.example.test.{domain}cluster.local" for domain in ("default.svc.", "svc.", "")]
LOADS = (
    ("DNS: cluster name", ["service-{}.default.svc.cluster.local"], "NOERROR"),
    ("DNS: search-path miss", MISSES, "NXDOMAIN"),
    ("DNS: cached external name", ["host-{}.example.test"], "NOERROR"),
)


class UpstreamHandler(socketserver.DatagramRequestHandler):
    """Resolves every name to the same address."""

    def handle(self) -> None:
        query = self.rfile.read()
        question = query[12 : query.index(0, 12) + 5]
        header = query[:2] + struct.pack("!5H", 0x8180, 1, 1, 0, 0)
        self.wfile.write(header + question + struct.pack("!3HIH4B", 0xC00C, 1, 1, 300, 4, 192, 0, 2, 1))


@contextlib.contextmanager
def mock_upstream(bed: Testbed) -> Iterator[None]:
    with bed.node.host.network():
        server = socketserver.UDPServer((UPSTREAM, 53), UpstreamHandler)
    with server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield
        finally:
            server.shutdown()


def start_coredns(bed: Testbed) -> None:
    """CoreDNS uses the host's network, so that its packets take the same path as Troupe's."""
    config = COREFILE.format(port=COREDNS_PORT, kubeconfig=bed.node.kubeconfig, upstream=UPSTREAM)
    bed.node.host.start("coredns", "-conf", bed.write("Corefile", config)).says("CoreDNS-")
    spec = {"clusterIP": CLUSTER_DNS, "ports": [{"port": 53, "protocol": "UDP"}]}
    bed.create_service("dns", spec, endpoint_slice("dns", bed.node.host.address, COREDNS_PORT, "UDP"))


def measure_load(bed: Testbed, name: str, patterns: list[str], code: str) -> Rows:
    queries = bed.write("queries", "".join(f"{each.format(number)} A\n" for number in range(SERVICES) for each in patterns))
    dnsperf = bed.client.command("dnsperf", "-s", CLUSTER_DNS, "-d", queries, "-c", "8", "-q", "64")
    success = re.compile(rf"lost: +0 .*codes: +{code} (\d+) \(100.00%\)\n.*per second: +([\d.]+)", re.DOTALL)
    wait_until(f"{code} for all names", lambda: success.search(bed.node.run(*dnsperf, "-n", "1", "-t", "0.3")))
    with bed.cost("coredns", "troupe") as cost:
        report = bed.node.run(*dnsperf, "-l", str(bed.seconds))
    if not (found := success.search(report)):
        raise HostFailure(f"some queries did not get {code}:\n{report[-1000:]}")
    return load_rows(name, int(found[1]), float(found[2]), cost.server_cpu)


def dns_rows(bed: Testbed) -> Rows:
    with mock_upstream(bed):
        if bed.is_peer:
            start_coredns(bed)
        for load in LOADS:
            yield from measure_load(bed, *load)
