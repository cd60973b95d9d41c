"""DNS, the proxy and ingress in processes of their own. The tests with pods run only with TROUPE_NIGHTLY=1."""

import contextlib
import socket
from typing import Any

from dns_client import API_ADDRESS, QueryLoad, dns_endpoints, resolve, resolves
from fleet import Fleet
from harness import expect, expect_equal, expect_not_in, service, wait_for
from hosts import Host, Hosts
from ingress_test import ingress, proxies, rule, serve
from long_tests import long_only
from pod_sockets import Pod, socket_in
from spread import node_of

RUNS = "hosts"
NEEDS = ("node", "token", "component")
CONTROL_PLANE = "store,apiserver,scheduler,controller-manager,cloud-controller"


def start_alone(fleet: Fleet, host: Host, component: str) -> Any:
    node = node_of(component, host)
    link_port = 6500 + len(fleet.processes)
    fleet.add(node, component, "--node-name", node.name, "--link-port", str(link_port))
    return node


def start_pods(fleet: Fleet, host: Host, *pods: Pod) -> None:
    fleet.load_image(host)
    k = fleet.kubectl(fleet.first)
    k.apply(*(pod.manifest for pod in pods))
    for pod in pods:
        pod.find(k)


def responds(place: Any, address: str, port: int = 80) -> bool:
    with socket_in(place) as client, contextlib.suppress(OSError):
        client.settimeout(2)
        client.connect((address, port))
        client.sendall(b"GET / HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n")
        return b" 200 " in client.recv(100)
    return False


def addresses(k: Any, kind: str, name: str) -> list[str]:
    return [entry["ip"] for entry in k.json("get", kind, name)["status"].get("loadBalancer", {}).get("ingress", [])]


def test_a_proxy_uses_the_dns_of_another_host(c: Any) -> None:
    with Hosts(2) as hosts:
        one, two = hosts
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(one, "--components", f"{CONTROL_PLANE},dns")
        start_alone(fleet, two, "proxy")
        wait_for("DNS through the proxy", lambda: resolves(two))
        expect_equal(dns_endpoints(fleet.kubectl(one)), [one.address])
        wait_for("a direct query", lambda: resolve(two, server=(one.address, 6353)) == API_ADDRESS)
        for tcp in (False, True):
            outside = resolve(hosts.outside, server=(one.address, 6353), tcp=tcp, seconds=0.3)
            expect(outside.startswith("failed"), "a host outside the cluster gets no response")
        with socket_in(one, socket.SOCK_DGRAM) as other_server:
            other_server.bind(("", 53))


@long_only("traffic_hosts.a_proxy_uses_the_dns_of_another_host", "ingress.ingresses_are_served_by_both_nodes")
def test_separate_processes_serve_a_bare_kubelet(c: Any) -> None:
    with Hosts(3) as hosts, contextlib.ExitStack() as stack:
        one, node, edge = hosts
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(one, "--components", f"{CONTROL_PLANE},dns")
        k = fleet.kubectl(one)
        start_alone(fleet, node, "kubelet")
        fleet.ready(node)
        client, web = Pod("client", node, "client"), Pod("web", node, "web")
        start_pods(fleet, node, client, web)
        serve(stack, web)
        local = {"internalTrafficPolicy": "Local", "externalTrafficPolicy": "Local"}
        k.apply(service("web", "web"), service("local", "web", port=8000, type="LoadBalancer", **local))
        wait_for("the missing proxy to show", lambda: "no node" in k.run("describe", "service", "local"))
        expect_equal(addresses(k, "service", "local"), [])

        proxy = start_alone(fleet, node, "proxy")
        wait_for("DNS in a pod", lambda: resolves(client))
        cluster_ip = k.json("get", "service", "local")["spec"]["clusterIP"]
        for place in (client, web, node):
            wait_for("a Service with a local policy", lambda place=place: responds(place, cluster_ip, 8000))
        wait_for("the load balancer", lambda: addresses(k, "service", "local") == [node.address])
        wait_for("the load balancer's port", lambda: responds(hosts.outside, node.address, 8000))
        node.run("nft", "flush", "ruleset")
        with socket_in(hosts.outside) as listener, socket_in(client) as leaving:
            listener.bind(("", 8080))
            listener.listen()
            wait_for("the rules to return", lambda: node.run("nft", "list", "tables").count("troupe") == 2)
            leaving.settimeout(10)
            leaving.connect((hosts.outside.address, 8080))
            accepted, (source, _) = listener.accept()
            accepted.close()
            expect_equal(source, node.address)

        policy = {"podSelector": {"matchLabels": {"app": "client"}}, "policyTypes": ["Egress"]}
        k.apply({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "closed"}, "spec": policy})
        wait_for("the policy", lambda: not responds(client, cluster_ip, 8000))
        expect(resolves(client), "policies leave the built-in DNS of another host open")

        k.apply(ingress("shop", rule("shop.test", ("Prefix", "/", "web"))))
        entrance = start_alone(fleet, edge, "ingress")
        wait_for("the Ingress's address", lambda: addresses(k, "ingress", "shop") == [edge.address])
        wait_for("an Ingress on a machine without pods", lambda: responds(hosts.outside, edge.address))
        fleet.of(one, "component", "move", "ingress", "--from", entrance.name, "--to", proxy.name)
        wait_for("the Ingress's new address", lambda: addresses(k, "ingress", "shop") == [node.address])
        wait_for("the Ingress on the node's machine", lambda: responds(hosts.outside, node.address))
        wait_for("the old HAProxy to stop", lambda: not proxies(edge))
        wait_for("the old routes to go", lambda: not edge.run("ip", "route", "show", "proto", "116"))
        fleet.processes[proxy].kill()
        wait_for("the lost host to go", lambda: not addresses(k, "ingress", "shop"))


@long_only("traffic_hosts.a_proxy_uses_the_dns_of_another_host", "placement.components_move_under_load")
def test_dns_moves_under_load_and_fails_over(c: Any) -> None:
    with Hosts(3, disks=True) as hosts:
        one, node, other = hosts
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(one, "--components", f"{CONTROL_PLANE},dns")
        k = fleet.kubectl(one)
        fleet.add(node, "kubelet,proxy")
        fleet.ready(node)
        spare = start_alone(fleet, other, "proxy")
        client = Pod("client", node, "client")
        start_pods(fleet, node, client)
        wait_for("DNS in a pod", lambda: resolves(client))
        with QueryLoad(client) as load:
            # From one remote host to another, to the pod's own node, and away from it.
            for source, target in ((one, spare), (spare, node), (node, one)):
                begin = load.count
                wait_for("conntrack entries", lambda begin=begin: load.count > begin + 1000)
                fleet.of(one, "component", "move", "dns", "--from", source.name, "--to", target.name)
                fleet.processes[source].says("dns: stopped")
                expect_equal(dns_endpoints(k), [target.address])
        expect_equal(load.failures, [])
        expect_not_in("10.96.0.10", node.run("ip", "address", "show", "lo"))

        fleet.of(one, "component", "add", "dns", "--to", spare.name)
        wait_for("two endpoints", lambda: dns_endpoints(k) == [one.address, other.address])
        other.crash()
        wait_for("the lost host to go", lambda: dns_endpoints(k) == [one.address])
        wait_for("all queries to succeed", lambda: all(resolves(client) for _ in range(20)))
