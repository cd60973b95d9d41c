"""The built-in load balancer with real containers on several hosts, as a client outside of the cluster sees it."""

import http.client
import json
import signal
import socket
import time
from collections.abc import Callable
from typing import Any

from diagnosis_oracle import breaks
from fleet import Fleet
from harness import expect, expect_equal, expect_in, pod, service, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node", "token")
MOVE_SECONDS_MAX = 2
# Answers with the pod's name and the client's address.
SERVER = """mkdir /tmp/cgi-bin; cd /tmp/cgi-bin
printf '#!/bin/sh\\necho; echo $(hostname) $REMOTE_ADDR\\n' >who; chmod +x who
exec httpd -f -p 0.0.0.0:8080 -h /tmp"""


def connect(client: Any, address: str, port: int, seconds: float) -> socket.socket | None:
    with client.network():
        connection = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    connection.settimeout(seconds)
    try:
        connection.connect((address, port))
    except OSError:
        connection.close()
        return None
    return connection


def fetch(client: Any, address: str, port: int = 80, path: str = "/cgi-bin/who", seconds: float = 1) -> tuple[int, str]:
    """Status and text; 0 where nothing answers."""
    connection = connect(client, address, port, seconds)
    if not connection:
        return 0, ""
    with connection:
        try:
            connection.settimeout(5)
            connection.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
            answer = http.client.HTTPResponse(connection)
            answer.begin()
            return answer.status, answer.read().decode().strip()
        except (OSError, http.client.HTTPException):
            return 0, ""


def serve(c: Any, k: Any, *hosts: Any) -> None:
    for done in [host.start(c.troupe, "image", "load", "--data-dir", host.data, c.image()) for host in hosts]:
        expect(done.wait(180) == 0, done.text())
    k.apply(*(pod(h.name, SERVER, labels={"app": "web", "on": h.name}, spec={"nodeName": h.name}) for h in hosts))
    k.ready(*(host.name for host in hosts), seconds=180)


def balanced(name: str, port: int = 80, shares: str = "", **spec: Any) -> Any:
    made = service(name, "web", port, type="LoadBalancer", **spec)
    if shares:
        made["metadata"]["annotations"] = {"troupe.dev/shared-address": shares}
    return made


def addresses(k: Any, name: str) -> list[str]:
    return [entry["ip"] for entry in k.json("get", "svc", name)["status"]["loadBalancer"].get("ingress", [])]


def given(k: Any, name: str) -> Any:
    return wait_for(f"an address for {name}", lambda: addresses(k, name))


def refused(k: Any, name: str, why: str) -> None:
    wait_for(f"{name} to be told why", lambda: why in k.run("events", "--for", f"svc/{name}"))


def holder(hosts: Any, address: str) -> Any:
    """By the hardware address that the client has for it."""
    known = json.loads(hosts.outside.run("ip", "-j", "neighbour", "show", address))
    return hosts[int(known[0]["lladdr"][-2:], 16) - 1]


@breaks("SyncLoadBalancerFailed", "NoAddress")
def test_without_a_pool_services_get_the_addresses_of_the_nodes(c: Any) -> None:
    with Hosts(1) as hosts:
        node, client = hosts[0], hosts.outside
        fleet = Fleet(c, hosts, "embedded")
        expect_in("is not an address, range or CIDR", fleet.refused(node, "--load-balancer-pool", "10.77.0.200-210"))
        expect_in("needs https://", fleet.refused(node, "--cloud-provider", f"http://{client.address}"))
        fleet.up(node)
        k = fleet.kubectl(node)
        k.apply(balanced("web"))
        expect_equal(given(k, "web"), [node.address])
        k.apply(balanced("same"), balanced("api", 6443), balanced("theirs", 81, loadBalancerClass="example.com/other"))
        serve(c, k, node)
        wait_for("the pod to answer outside", lambda: fetch(client, node.address)[1].startswith("host1 "))
        expect_in("host1 ", fetch(node, node.address)[1])
        refused(k, "same", "port 80/TCP of the nodes is taken by the Service default/web")
        refused(k, "api", "port 6443/TCP of the nodes is in use by the cluster itself")
        expect_equal([addresses(k, name) for name in ("same", "api", "theirs")], [[], [], []])
        expect("finalizers" not in k.json("get", "svc", "theirs")["metadata"], "that of another class is not touched")

        # Neither a Service that has the address already nor externalIPs lead kubectl astray.
        ports = [{"name": f"p{port}", "port": port, "targetPort": 8080} for port in (80, 6443)]
        k.run("patch", "svc", "web", "--type=merge", "-p", json.dumps({"spec": {"ports": ports}}))
        ports[0]["port"] = 82
        k.apply(service("external", "web", externalIPs=[node.address], ports=ports))
        wait_for("the other port of externalIPs", lambda: fetch(client, node.address, 82)[0] == 200)
        refused(k, "web", "port 6443/TCP of the nodes is in use by the cluster itself")
        expect_equal(fetch(client, node.address)[0], 200)

        k.run("delete", "svc", "web")
        expect_equal(given(k, "same"), [node.address])
        k.run("delete", "svc", "same")
        wait_for("the port to be the host's again", lambda: fetch(client, node.address)[0] == 0)


def source_ranges_are_kept(k: Any, hosts: Any, four: str, six: str) -> None:
    def allow(*ranges: str) -> None:
        k.run("patch", "svc", "web", "--type=merge", "-p", json.dumps({"spec": {"loadBalancerSourceRanges": ranges}}))

    def answered() -> list[bool]:
        return [fetch(hosts.outside, address, seconds=0.3)[0] == 200 for address in (four, six)]

    allow("10.77.0.0/25", "10.77.0.16/28", "fd77::250/128")
    wait_for("IPv4 to be closed", lambda: answered() == [False, True])
    expect_equal(fetch(hosts.outside, four, 81)[0], 200)
    allow("10.77.0.0/24", "fd77::1/128")
    wait_for("IPv6 to be closed", lambda: answered() == [True, False])
    allow()
    wait_for("both to be open", lambda: answered() == [True, True])


def the_address_follows_the_endpoints(k: Any, hosts: Any, address: str) -> None:
    port = k.json("get", "svc", "local")["spec"]["healthCheckNodePort"]
    other = next(host for host in hosts if host is not holder(hosts, address))
    k.run("patch", "svc", "local", "-p", json.dumps({"spec": {"selector": {"on": other.name}}}))
    wait_for("the move", lambda: fetch(hosts.outside, address)[1] == f"{other.name} {hosts.outside.address}")

    def health() -> list[int]:
        return [fetch(hosts.outside, host.address, port, "/healthz")[0] for host in hosts]

    wait_for("one healthy node", lambda: health() == [200 if host is other else 503 for host in hosts])
    expect_equal(json.loads(fetch(hosts.outside, other.address, port, "/healthz")[1])["localEndpoints"], 1)
    k.run("patch", "svc", "local", "-p", json.dumps({"spec": {"selector": {"on": None}}}))
    wait_for("all to be healthy", lambda: health() == [200, 200, 200])


def measure_move(what: str, moved: Callable[[], bool]) -> None:
    begin = time.monotonic()
    while not moved() and time.monotonic() < begin + 30:
        pass
    took = time.monotonic() - begin
    print(f"        {what}: moved after {took:.2f} s", flush=True)
    expect(took < MOVE_SECONDS_MAX, f"{what}: the address took {took:.2f} s to move")


def test_addresses_of_a_pool_are_announced_and_outlive_their_nodes(c: Any) -> None:
    with Hosts(3) as hosts:
        client = hosts.outside
        for host in (client, *hosts):
            host.run("ip", "address", "add", f"fd77::{host.number}/64", "dev", "eth0", "nodad")
        fleet = Fleet(c, hosts, "embedded", ["--load-balancer-pool", "10.77.0.200-10.77.0.201,fd77::a:0/120"])
        fleet.up(hosts[0], "--kube-apiserver-arg=enable-admission-plugins=NodeRestriction,DenyServiceExternalIPs")
        denied = fleet.kubectl(hosts[0]).call("create", "-f", "-", stdin=service("x", "web", externalIPs=["10.77.0.9"]))
        expect_in("Use of external IPs is denied by admission control", denied.stderr)
        fleet.join(hosts[1])
        fleet.join(hosts[2], roles="worker")
        k = fleet.kubectl(hosts[0])
        k.apply(balanced("web", shares="shop"), balanced("local", externalTrafficPolicy="Local"))
        (four, six), (local,) = given(k, "web"), given(k, "local")
        k.apply(balanced("second", 81, shares="shop"), balanced("late"))
        expect_equal(given(k, "second"), [four, six])
        refused(k, "late", "the pool has no free address")
        serve(c, k, *hosts)
        for address, port in ((four, 80), (four, 81), (six, 80)):

            def all_answer(address: str = address, port: int = port) -> bool:
                return {fetch(client, address, port)[1][:5] for _ in range(12)} == {host.name for host in hosts}

            wait_for(f"all pods to answer at {address} {port}", all_answer)
        wait_for("the client's own address", lambda: fetch(client, local)[1].endswith(f" {client.address}"))
        expect_equal(fetch(client, four, 6443, seconds=0.2)[0], 0)
        event = f"Node {holder(hosts, local).name} is announcing {local}"
        wait_for("the event", lambda: event in k.run("events", "--for", "svc/local"))
        source_ranges_are_kept(k, hosts, four, six)
        the_address_follows_the_endpoints(k, hosts, local)

        first = holder(hosts, six)

        def six_has_moved() -> bool:
            connection = connect(client, six, 80, 0.05)
            if connection:
                connection.close()
            return holder(hosts, six) is not first and connection is not None

        fleet.processes[first].signal(signal.SIGKILL)
        measure_move("NDP, process killed", six_has_moved)
        wait_for("a living node to have the other address", lambda: holder(hosts, local) is not first)

        second = holder(hosts, local)
        last = next(host for host in hosts if host not in (first, second))
        hosts.network.unplug(second)
        measure_move("ARP, host gone", lambda: fetch(client, local, seconds=0.05)[1] == f"{last.name} {client.address}")
