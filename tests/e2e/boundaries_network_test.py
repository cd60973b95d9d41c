"""What a tenant cannot do to the network that all tenants share. docs/reference/security.md lists the boundaries."""

import contextlib
import socket

from fleet import Fleet
from harness import expect_equal, pod, wait_for
from hosts import Hosts
from ingress_nginx_test import Site, annotated
from pod_sockets import Pod, socket_in, take_down

RUNS = "hosts"
TUNNEL, OTHER = 8472, 8473


def ports_reached(sender, host):
    """The packet for the tunnel's port leaves first, so it would arrive before the other one."""
    with contextlib.ExitStack() as stack:
        tunnel, other, client = (stack.enter_context(socket_in(place, socket.SOCK_DGRAM)) for place in (host, host, sender))
        tunnel.bind(("", TUNNEL))
        other.bind(("", OTHER))
        other.settimeout(20)
        tunnel.setblocking(False)
        for port in (TUNNEL, OTHER):
            client.sendto(str(port).encode(), (host.address, port))
        reached = [int(other.recv(9))]
        with contextlib.suppress(BlockingIOError):
            reached.append(int(tunnel.recv(9)))
        return reached


def reaches_loopback(sender, host):
    """The sender routes a loopback address through the host. A second packet shows that the first would have arrived."""
    sender.run("sysctl", "net.ipv4.conf.all.route_localnet=1")
    sender.run("ip", "route", "add", "127.0.0.9", "via", host.address, "table", "local")
    with socket_in(host, socket.SOCK_DGRAM) as server, socket_in(sender, socket.SOCK_DGRAM) as client:
        server.bind(("", OTHER))
        server.settimeout(20)
        client.bind((sender.address, 0))
        for address in ("127.0.0.9", host.address):
            client.sendto(address.encode(), (address, OTHER))
        return server.recv(99) == b"127.0.0.9"


def test_a_tenant_takes_over_neither_the_tunnel_nor_the_ingress_proxy(c):
    with Hosts(1) as hosts, contextlib.ExitStack() as stack:
        fleet, node = Fleet(c, hosts, "embedded"), hosts[0]
        fleet.up(node)
        fleet.load_image(node)
        k = fleet.kubectl(node)
        site, ports = Site(k, hosts, stack), [{"containerPort": 8080, "hostPort": 443}]

        # While there is no Ingress, another controller can have the ports.
        first = Pod("first", node, "first", ports=ports)
        k.apply(first.manifest)
        first.find(k)
        expect_equal([ports_reached(first, each) for each in (node, hosts.outside)], [[OTHER], [OTHER]])
        expect_equal(reaches_loopback(hosts.outside, node), False)

        loop = annotated("loop", auth_url=f"http://{node.address}/check")
        del loop["spec"]["rules"][0]["host"]
        k.apply(annotated("moved", permanent_redirect="https://new/"), loop)
        site.gives(301, "moved")
        site.gives(500, "loop")
        site.gives(301, "moved")

        def problems():
            return node.call(c.troupe, "inspect", "problems", "--kubeconfig", f"{node.data}/kubeconfig").stdout

        wait_for("the report about the first pod", lambda: "default/first has hostPort 443" in problems())
        k.apply(pod("second", ports=[{"containerPort": 8080, "hostPort": 80}]))
        wait_for("the event", lambda: "hostPort 80/TCP is in use by the built-in ingress proxy" in k.run("get", "events"))
        site.gives(301, "moved")
        take_down(fleet, node)
