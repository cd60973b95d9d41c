"""Ingresses with the real HAProxy, on two hosts and from a client outside of them."""

import base64
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import signal
import socket
import ssl
import threading
from collections.abc import Iterator
from typing import Any

from fleet import API_PORT, Fleet
from harness import Failure, expect, expect_equal, expect_in, run_command, service, wait_for
from hosts import Host, Hosts
from pod_sockets import Document, Pod, socket_in, take_down, two_nodes

RUNS = "hosts"
NEEDS = ("node", "token")
ODD_PATH = "/a b'\"#{x}\n  bind :81\\$(ä)"


class Echo(http.server.BaseHTTPRequestHandler):
    """Says which pod it is and what it was sent; after an upgrade it sends back every line."""

    protocol_version = "HTTP/1.1"
    wbufsize = -1
    pod = ""

    def do_GET(self) -> None:
        if self.headers["Upgrade"]:
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n")
            self.wfile.write(b"Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n")  # For the key of RFC 6455.
            self.wfile.flush()
            for line in self.rfile:
                self.connection.sendall(line)
            self.close_connection = True
            return
        headers = {name.lower(): value for name, value in self.headers.items()}
        body = json.dumps({"pod": self.pod, "path": self.path, **headers}).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # The proxy resets connections that it no longer needs.
            super().handle()


def serve(stack: contextlib.ExitStack, pod: Pod) -> None:
    server = http.server.ThreadingHTTPServer(("", 0), type("Named", (Echo,), {"pod": pod.name}), False)
    server.socket.close()
    server.socket = stack.enter_context(socket_in(pod))
    server.socket.bind(("", 8080))
    server.socket.listen(128)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    stack.callback(server.shutdown)


def backend(name: str) -> Document:
    return {"service": {"name": name, "port": {"number": 80}}}


def rule(host: str, *paths: tuple[str, str, str]) -> Document:
    listed = [{"pathType": kind, "path": path, "backend": backend(to)} for kind, path, to in paths]
    return {"host": host, "http": {"paths": listed}}


def ingress(name: str, *rules: Document, **spec: Any) -> Document:
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": {"name": name},
        "spec": {"rules": list(rules), **spec},
    }


def secret(name: str, certificate: str, key: str) -> Document:
    data = {"tls.crt": certificate, "tls.key": key}
    encoded = {member: base64.b64encode(text.encode()).decode() for member, text in data.items()}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": encoded}


def key_pair(host: str, *key: str) -> tuple[str, str]:
    kind = key or ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")
    subject = ("-subj", f"/CN={host}", "-addext", f"subjectAltName=DNS:{host}")
    pem = run_command(["openssl", "req", "-x509", "-nodes", "-keyout", "-", *subject, "-newkey", *kind]).stdout
    at = pem.index("-----BEGIN CERTIFICATE")
    return pem[at:], pem[:at]


def proxies(host: Host) -> list[int]:
    """Process ids as this machine has them."""
    found = []
    network = pathlib.Path(f"/proc/{host.pid}/ns/net").readlink()
    for entry in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # It ended meanwhile.
            if (entry / "comm").read_text() == "haproxy\n" and (entry / "ns/net").readlink() == network:
                found.append(int(entry.name))
    return sorted(found)


class Client:
    """Outside of the cluster; asks one node."""

    def __init__(self, hosts: Hosts, node: Host) -> None:
        self.outside, self.address = hosts.outside, node.address

    def connect(self, host: str, trusted: str = "") -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(host)
        connection.auto_open = 0
        connection.sock = self.outside.connect(self.address, 443 if trusted else 80, 20)
        if trusted:
            context = ssl.create_default_context(cadata=trusted)
            connection.sock = context.wrap_socket(connection.sock, server_hostname=host)
        return connection

    def get(self, host: str, path: str = "/", trusted: str = "", **headers: str) -> Document:
        """What the pod says, or the status as the pod's name."""
        try:
            with contextlib.closing(self.connect(host, trusted)) as connection:
                connection.request("GET", path, headers={name.replace("_", "-"): v for name, v in headers.items()})
                answer = connection.getresponse()
                said: Document = json.load(answer) if answer.status == 200 else {"pod": str(answer.status)}
                return said
        except (OSError, http.client.HTTPException) as e:
            raise Failure(f"{host}{path}: {e!r}") from None

    def comes_to(self, pod: str, host: str, path: str = "/", trusted: str = "") -> None:
        wait_for(f"{pod} at {host}{path}", lambda: expect_equal(self.get(host, path, trusted)["pod"], pod) is None, 60)

    @contextlib.contextmanager
    def undisturbed(self, host: str) -> Iterator[None]:
        """Meanwhile a WebSocket stays open, and no request fails: on new connections, and on one that is kept."""
        failures, over = [], threading.Event()

        def ask() -> None:
            try:
                kept = self.connect(host)
                while not over.wait(0.005):
                    expect_in(self.get(host)["pod"], ("one", "two"))
                    kept = kept if kept.sock else self.connect(host)  # The last answer has said that it closes.
                    kept.request("GET", "/")
                    json.load(kept.getresponse())
                kept.close()
            except (Failure, OSError, ValueError, http.client.HTTPException) as e:
                failures.append(e)

        with self.outside.connect(self.address, 80, 20) as tunnel, tunnel.makefile("rb") as lines:
            upgrade = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=="
            tunnel.sendall(f"GET / HTTP/1.1\r\nHost: {host}\r\n{upgrade}\r\n\r\n".encode())
            expect_in(b" 101 ", lines.readline())
            while lines.readline().strip():
                pass
            asking = threading.Thread(target=ask)
            asking.start()
            try:
                yield
            finally:
                over.set()
                asking.join()
            expect_equal(failures, [])
            tunnel.sendall(b"still there\n")
            expect_equal(lines.readline(), b"still there\n")


def told(k: Any, name: str, reason: str, words: str) -> None:
    chosen = f"--field-selector=involvedObject.name={name},reason={reason}"
    wait_for(f"{reason} of {name}", lambda: expect_in(words, k.run("get", "events", chosen)) is None, 60)


def has_addresses(k: Any, name: str, *nodes: Host) -> None:
    path = "jsonpath={.status.loadBalancer.ingress[*].ip}"
    wanted = [node.address for node in nodes]
    wait_for(f"the addresses {wanted}", lambda: k.run("get", "ingress", name, "-o", path).split() == wanted, 60)


def routes(k: Any, client: Client) -> None:
    paths = [("Exact", "/a", "one"), ("Prefix", "/a/", "two"), ("Prefix", "/a/b", "one")]
    k.apply(
        ingress("paths", rule("a.example", *paths, ("ImplementationSpecific", "/text", "two"))),
        ingress("odd", rule("odd.example", ("Exact", ODD_PATH, "two"), ("Prefix", "/none", "none"))),
        ingress("wild", rule("*.w.example", ("Prefix", "/w", "one")), rule("", ("Prefix", "/any", "two"))),
    )
    for pod, host, path in [
        ("one", "a.example", "/a?q=1"),
        ("one", "A.example.:80", "/a"),
        ("two", "a.example", "/a/"),
        ("two", "a.example", "/a/bc"),
        ("one", "a.example", "/a/b"),
        ("one", "a.example", "/a/b/" + "c" * 9000),
        ("404", "a.example", "/ab"),
        ("400", "a.example", "/a/%2e./secret"),
        ("two", "a.example", "/textual"),
        ("two", "odd.example", "/a%20b'%22%23{x}%0A%20%20bind%20:81\\$(%C3%A4)"),
        ("503", "odd.example", "/none"),
        ("one", "b.w.example", "/w"),
        ("404", "c.b.w.example", "/w"),
        ("404", "w.example", "/w"),
        ("two", "elsewhere", "/any"),
        ("404", "theirs.test", "/"),
    ]:
        client.comes_to(pod, host, path)
    told(k, "odd", "ServiceNotFound", 'service "none" not found')
    seen = client.get("a.example", "/a", X_Forwarded_For="192.0.2.1")
    expect_equal((seen["x-forwarded-for"], seen["x-forwarded-proto"]), (client.outside.address, "http"))
    k.apply(ingress("rest", defaultBackend=backend("two")))
    client.comes_to("two", "elsewhere")


def certificates(k: Any, client: Client) -> None:
    """Some of the Secrets are of no use, and the others serve."""
    good, wild, renewed = key_pair("a.example"), key_pair("*.w.example"), key_pair("a.example")
    pairs = {"good": good, "wild": wild, "mixed": (good[0], wild[1]), "short": key_pair("short.test", "rsa:512")}
    hosts = {"good": "a.example", "wild": "*.w.example", "mixed": "mixed.test", "short": "short.test", "gone": "x.test"}
    pairs["locked"] = (good[0] + wild[1].replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY"), good[1])
    hosts["locked"] = "locked.test"
    tls = [{"secretName": name, "hosts": [host]} for name, host in hosts.items()]
    k.apply(
        *(secret(name, *pair) for name, pair in pairs.items()), ingress("tls", rule("tls.test", ("Prefix", "/", "one")), tls=tls)
    )
    client.comes_to("one", "a.example", "/a", good[0])
    client.comes_to("one", "b.w.example", "/w", wild[0])
    expect_equal(client.get("a.example", "/a", good[0])["x-forwarded-proto"], "https")
    told(k, "tls", "InvalidCertificate", 'secret "mixed" is not used: tls: private key does not match public key')
    told(k, "tls", "InvalidCertificate", 'secret "short" is not used')
    told(k, "tls", "InvalidCertificate", "password-protected")
    told(k, "tls", "SecretNotFound", '"gone"')
    k.apply(secret("good", *renewed))
    client.comes_to("one", "a.example", "/a", renewed[0])


def endpoints_need_no_new_process(k: Any, client: Client, node: Host) -> None:
    before = proxies(node)
    for name in ("two", "one"):
        k.run("patch", "service", "moving", "-p", json.dumps({"spec": {"selector": {"app": name}}}))
        client.comes_to(name, "first.test")
    expect(set(proxies(node)) <= set(before), f"{before} have become {proxies(node)}")


def proxy_condition(k: Any, host: Host, wanted: str) -> None:
    path = "jsonpath={range .status.conditions[?(@.type=='IngressProxyUnavailable')]}{.status} {.reason}{end}"
    wait_for(f"the node condition {wanted}", lambda: k.run("get", "node", host.name, "-o", path) == wanted)


def test_ingresses_are_served_by_both_nodes(c: Any) -> None:
    with Hosts(2) as hosts, contextlib.ExitStack() as stack:
        fleet = two_nodes(c, hosts)
        first, worker = hosts
        k, client = fleet.kubectl(first), Client(hosts, worker)
        pods = [Pod("one", first, "one"), Pod("two", worker, "two")]
        theirs = ingress("theirs", rule("theirs.test", ("Prefix", "/", "one")), ingressClassName="theirs")
        services = [service("one", "one"), service("two", "two"), service("moving", "one")]
        k.apply(theirs, *services, *(pod.manifest for pod in pods))
        for pod in pods:
            pod.find(k)
            serve(stack, pod)
        expect_equal(proxies(first) + proxies(worker), [])

        with socket_in(first) as squatter:
            squatter.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
            squatter.bind(("", 80))
            squatter.listen()
            k.apply(ingress("first", rule("first.test", ("Prefix", "/", "moving"))))
            told(k, "first", "PortInUse", f"node {first.name}: port 80 is in use")
            has_addresses(k, "first", worker)
            proxy_condition(k, first, "True PortInUse")
        has_addresses(k, "first", first, worker)
        proxy_condition(k, first, "False Recovered")
        has_addresses(k, "theirs")
        Client(hosts, first).comes_to("one", "first.test")
        client.comes_to("one", "first.test")

        with client.undisturbed("first.test"):
            routes(k, client)
            certificates(k, client)
            endpoints_need_no_new_process(k, client, worker)
            before = proxies(worker)
            fleet.processes[worker].kill()
            fleet.again(worker)
            endpoints_need_no_new_process(k, client, worker)
            expect(set(proxies(worker)) <= set(before), "the proxy has been replaced")

        for pid in proxies(worker):
            with contextlib.suppress(ProcessLookupError):  # Workers end with their master.
                os.kill(pid, signal.SIGKILL)
        client.comes_to("one", "first.test")
        take_down(fleet, worker)
        expect_equal(proxies(worker), [])
        k.run("delete", "ingress", "first", "paths", "odd", "wild", "rest", "tls")
        wait_for("the proxy's end", lambda: not proxies(first))
        take_down(fleet, first)


def test_the_proxy_never_takes_a_port_of_its_node(c):
    """HAProxy outlives the node, so it would get the port during a restart and keep the node down."""
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts, "embedded"), hosts[0]
        fleet.up(host).stop()
        fleet.flags += ["--ingress-http-port", str(API_PORT)]  # A first start would reject it.
        fleet.up(host)
        k = fleet.kubectl(host)
        k.apply(ingress("first", rule("first.test", ("Prefix", "/", "one"))))
        told(k, "first", "PortInUse", f"ingress-http-port is {API_PORT}, which Troupe itself uses")
        expect_equal(proxies(host), [])
        fleet.processes[host].stop()
        fleet.again(host)
        take_down(fleet, host)


def test_a_stored_port_that_a_node_uses_is_reverted(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        done = host.call(c.troupe, "config", "set", f"ingress-http-port={API_PORT}", "--data-dir", host.data)
        expect_equal(done.returncode, 1)
        expect_in("which Troupe itself uses", done.stdout + done.stderr)
        fleet.of(host, "config", "set", "ingress-http-port=8080")
