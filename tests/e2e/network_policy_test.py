"""Network policies between real pods on two hosts."""

import concurrent.futures
import contextlib
import socket
import struct
from collections.abc import Callable
from typing import Any

from harness import container, expect, expect_equal, expect_in, expect_not_in, pod, service, wait_for
from hosts import Host, Hosts
from pod_sockets import Document, Pod, socket_in, take_down, two_nodes

RUNS = "hosts"
NEEDS = ("node", "token")
PATIENCE = 0.3  # After so many seconds without an answer a packet counts as dropped.
PORTS = (5432, 7000, 7005, 7011)
Probe = Callable[[], bool]


def tcp(source: Pod | Host, address: str, port: int) -> Probe:
    def probe() -> bool:
        with socket_in(source) as s:
            s.settimeout(PATIENCE)
            return s.connect_ex((address, port)) == 0

    return probe


def udp(source: Pod, target: Pod, port: int) -> Probe:
    """There and back."""

    def probe() -> bool:
        with socket_in(source, socket.SOCK_DGRAM) as near, socket_in(target, socket.SOCK_DGRAM) as far:
            far.bind((target.address, port))
            far.settimeout(PATIENCE)
            near.settimeout(PATIENCE)
            near.sendto(b"there", (target.address, port))
            with contextlib.suppress(TimeoutError):
                far.sendto(b"back", far.recvfrom(10)[1])
                return near.recv(10) == b"back"
            return False

    return probe


def sctp(source: Pod, target: Pod, port: int) -> Probe:
    """A bare header: the kernel may have no sockets for this protocol."""

    def probe() -> bool:
        header = struct.pack("!HHII", 4000, port, 0, 0)
        with socket_in(source, socket.SOCK_RAW, 132) as near, socket_in(target, socket.SOCK_RAW, 132) as far:
            far.settimeout(PATIENCE)
            near.sendto(header, (target.address, 0))
            with contextlib.suppress(TimeoutError):
                while not far.recv(100).endswith(header):
                    pass
                return True
            return False

    return probe


def holds(what: str, allowed: dict[str, Probe], dropped: dict[str, Probe]) -> None:
    probes = allowed | dropped

    def look() -> bool:
        with concurrent.futures.ThreadPoolExecutor(len(probes)) as pool:
            passed = dict(zip(probes, pool.map(lambda probe: probe(), probes.values()), strict=True))
        wrong = [name for name in probes if passed[name] != (name in allowed)]
        expect(not wrong, f"not as they should be: {wrong}")
        return True

    wait_for(what, look, 60)


def listen(stack: contextlib.ExitStack, place: Pod | Host) -> None:
    """The kernel completes connections that nobody accepts."""
    for port in PORTS:
        s = stack.enter_context(socket_in(place))
        s.bind(("", port))
        s.listen(4096)


def policy(name: str, app: str, **spec: Any) -> Document:
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": name},
        "spec": {"podSelector": {"matchLabels": {"app": app}}, **spec},
    }


def of_app(app: str) -> Document:
    return {"podSelector": {"matchLabels": {"app": app}}}


class Scene:
    """The database is on the worker, with one client beside it and two on the other node."""

    def __init__(self, k: Any, hosts: Hosts, stack: contextlib.ExitStack) -> None:
        self.k, self.hosts = k, hosts
        self.db = Pod(
            "db",
            hosts[1],
            "db",
            script="httpd -p 8080 -h /tmp; ",
            ports=[{"name": "sql", "containerPort": 5432}],
            readinessProbe={"tcpSocket": {"port": 8080}, "periodSeconds": 1},
        )
        self.near = Pod("near", hosts[1], "web")
        self.far = Pod("far", hosts[0], "web", ports=[{"name": "sql", "containerPort": 7000}])
        self.lab = Pod("lab", hosts[0], "web", "lab")
        pods = (self.db, self.near, self.far, self.lab)
        k.run("create", "namespace", "lab")
        # It is isolated from its start, and becomes ready by the node's probe.
        k.apply(policy("db", "db"), service("db", "db", 80, 5432, type="NodePort"))
        wait_for("the pods", lambda: k.within(None).apply(*(p.manifest for p in pods)) is None)
        for each in pods:
            each.find(k)
            listen(stack, each)
        for host in (hosts.outside, hosts[1]):
            listen(stack, host)
        k.ready("db")
        spec = k.json("get", "service", "db")["spec"]
        self.virtual, self.node_port = spec["clusterIP"], spec["ports"][0]["nodePort"]


def ingress_rules(s: Scene) -> None:
    db = s.db.address
    holds(
        "isolation",
        {
            "its node": tcp(s.hosts[1], db, 5432),
            "what it sends": tcp(s.db, s.far.address, 7000),
            "itself through its service": tcp(s.db, s.virtual, 80),
            "others": tcp(s.far, s.near.address, 7000),
        },
        {
            "same node": tcp(s.near, db, 5432),
            "other node": tcp(s.far, db, 5432),
            "service": tcp(s.near, s.virtual, 80),
            "node port": tcp(s.hosts.outside, s.hosts[1].address, s.node_port),
        },
    )
    ports = [{"port": 7000, "endPort": 7010}, {"port": 53, "protocol": "UDP"}, {"port": 9, "protocol": "SCTP"}]
    rules = [
        {"from": [of_app("web"), {"ipBlock": {"cidr": f"{s.hosts.outside.address}/32"}}], "ports": [{"port": "sql"}]},
        {"from": [{"namespaceSelector": {"matchLabels": {"team": "red"}}}], "ports": ports},
    ]
    s.k.apply(policy("db", "db", ingress=rules))
    s.k.run("label", "namespace", "lab", "team=red")
    holds(
        "the rules",
        {
            "same node": tcp(s.near, db, 5432),
            "other node": tcp(s.far, db, 5432),
            "service, same node": tcp(s.near, s.virtual, 80),
            "service, other node": tcp(s.far, s.virtual, 80),
            "node port": tcp(s.hosts.outside, s.hosts[1].address, s.node_port),
            "in the range": tcp(s.lab, db, 7005),
            "UDP": udp(s.lab, s.db, 53),
            "SCTP": sctp(s.lab, s.db, 9),
        },
        {
            "other port": tcp(s.near, db, 7000),
            "other namespace": tcp(s.lab, db, 5432),
            "behind the range": tcp(s.lab, db, 7011),
            "other UDP port": udp(s.lab, s.db, 7000),
            "other SCTP port": sctp(s.lab, s.db, 10),
        },
    )
    s.k.run("label", "pod", "far", "app=other", "--overwrite")
    holds("the new label", {"same node": tcp(s.near, db, 5432)}, {"other node": tcp(s.far, db, 5432)})


def egress_rules(s: Scene) -> None:
    outside = s.hosts.outside.address
    nodes = [f"{host.address}/32" for host in s.hosts]
    rules = [
        {"ports": [{"port": "sql"}]},
        {"to": [{"ipBlock": {"cidr": f"{outside.rsplit('.', 2)[0]}.0.0/16", "except": nodes}}]},
    ]
    s.k.apply(policy("web", "web", policyTypes=["Egress"], egress=rules))
    holds(
        "the rules",
        {
            "the name here": tcp(s.near, s.virtual, 80),
            "the name there": tcp(s.near, s.far.address, 7000),
            "the block": tcp(s.near, outside, 7005),
            "replies": udp(s.far, s.near, 53),
        },
        {
            "the other pod's number": tcp(s.near, s.far.address, 5432),
            "a pod without the name": tcp(s.near, s.lab.address, 7000),
            "its node, an exception": tcp(s.near, s.hosts[1].address, 7005),
        },
    )
    expect_in(s.virtual, s.k.run("exec", "near", "--", "nslookup", "-type=a", "db.default.svc.cluster.local."))


def a_new_pod_is_never_open(s: Scene) -> None:
    """Its first packets are sent at once, and it does not run on before those that are allowed get through."""
    allowed = f"until nc -w 1 {s.hosts.outside.address} 7000 -e true; do :; done"
    first = container(f"echo early | nc -w 1 {s.lab.address} 9000; {allowed}", "first")
    new = pod("new", labels={"app": "web"}, spec={"nodeName": s.hosts[1].name, "initContainers": [first]})
    with socket_in(s.lab) as trap:
        trap.bind(("", 9000))
        trap.listen()
        trap.setblocking(False)
        s.k.apply(new)
        s.k.ready("new")
        with contextlib.suppress(BlockingIOError):
            expect(False, f"it has connected: {trap.accept()[1]}")


def the_namespace_of_ingress_nginx_stands_for_the_proxy(s: Scene) -> None:
    nginx = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "ingress-nginx"}}}
    proxy = {"the other node": tcp(s.hosts[0], s.db.address, 5432)}
    others = {"other port": tcp(s.hosts[0], s.db.address, 7000), "a pod there": tcp(s.lab, s.db.address, 5432)}
    s.k.apply(policy("proxy", "db", ingress=[{"from": [nginx], "ports": [{"port": "sql"}]}]))
    s.k.run("create", "ingress", "db", "--class=nginx", "--rule=db.test/*=db:80")
    holds("the proxy's access", proxy, others)
    s.k.run("delete", "ingress", "db")
    holds("the end of the proxy's access", {}, proxy)
    s.k.run("delete", "networkpolicy", "proxy")


def test_policies_hold_on_and_between_two_nodes(c: Any) -> None:
    with Hosts(2) as hosts, contextlib.ExitStack() as stack:
        fleet = two_nodes(c, hosts)
        k, worker = fleet.kubectl(hosts[0]), hosts[1]
        expect_not_in("policies", worker.run("nft", "list", "tables"))
        s = Scene(k, hosts, stack)
        the_namespace_of_ingress_nginx_stands_for_the_proxy(s)
        ingress_rules(s)
        egress_rules(s)
        a_new_pod_is_never_open(s)

        allowed, dropped = {"near": tcp(s.near, s.db.address, 5432)}, {"far": tcp(s.far, s.db.address, 5432)}
        table = next(line for line in worker.run("nft", "list", "tables").splitlines() if "policies" in line)
        worker.run("nft", "flush", *table.split())
        holds("the table's return", allowed, dropped)

        fleet.processes[worker].kill()
        holds("the rules without the program", allowed, dropped)
        k.run("delete", "networkpolicy", "--all")
        fleet.again(worker)
        holds("the end of all policies", allowed | dropped, {})
        for host in hosts:
            wait_for("no table", lambda h=host: "policies" not in h.run("nft", "list", "tables"))

        k.apply(policy("db", "db"))
        holds("isolation", {}, dropped)
        for host in (worker, hosts[0]):
            take_down(fleet, host)
            expect_equal(host.run("nft", "list", "tables"), "")
