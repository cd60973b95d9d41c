"""Loads that drive one of a node's limits each. A flood runs until `target.running()` is false."""

import contextlib
import http.client
import itertools
import json
import os
import socket
import ssl
import struct

from api_client import Connection
from fleet import API_PORT
from harness import pod, service

LINK_PORT, KUBELET_PORT = 6440, 10250
CORE = "/api/v1/namespaces/tenant"
FLOODS = {}


def flood(function):
    FLOODS[function.__name__] = function
    return function


class Target:
    """A node of the test, as a client without credentials and as a user with the `edit` role in one namespace."""

    def __init__(self, client_host, address, token, stopped):
        self.client_host, self.address, self.token, self.stopped = client_host, address, token, stopped
        self.contexts = {}
        for protocol in ("http/1.1", "h2"):
            context = self.contexts[protocol] = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            context.set_alpn_protocols([protocol])

    def running(self, interval=0):
        return not self.stopped.wait(interval)

    def connect(self, port=API_PORT, protocol=None):
        plain = self.client_host.connect(self.address, port, 5)
        return self.contexts[protocol].wrap_socket(plain) if protocol else plain

    def hold(self, count, open_one):
        """Keeps the last `count` connections open without reading from them."""
        held = [None] * count
        for number in itertools.count():
            if not self.running(0.002):
                break
            with contextlib.suppress(OSError):
                held[number % count], oldest = open_one(), held[number % count]
                if oldest:
                    oldest.close()
        for each in filter(None, held):
            each.close()

    def repeat(self, requests, interval=0, anonymous=False):
        """`requests(number)` returns tuples of a method, a path and a body."""
        client = Connection(self.contexts["http/1.1"], self.client_host, (self.address, API_PORT), 20)
        headers = {"Content-Type": "application/json"} | ({} if anonymous else {"Authorization": f"Bearer {self.token}"})
        for number in itertools.count():
            if not self.running(interval):
                break
            for method, path, body in requests(number):
                try:
                    client.request(method, path, body and json.dumps(body, separators=(",", ":")), headers)
                    client.getresponse().read()
                except (OSError, http.client.HTTPException):
                    client.close()
        client.close()

    def send(self, data, port=API_PORT, protocol="http/1.1"):
        connection = self.connect(port, protocol)
        with contextlib.suppress(OSError):
            connection.sendall(data)
        return connection

    def open_streams(self, path, headers, *, complete=True, window=0):
        """Sends 250 requests over HTTP/2. With a window of 0, the server cannot send the responses' bodies."""
        fields = {":method": "GET", ":scheme": "https", ":authority": "node", ":path": path, **headers}
        block = b"".join(b"\0" + hpack_string(name) + hpack_string(value) for name, value in fields.items())
        frames = [http2_frame(4, 0, 0, struct.pack(">HI", 4, window))]
        frames += [http2_frame(1, 5 if complete else 4, stream, block) for stream in range(1, 500, 2)]
        return self.send(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + b"".join(frames), protocol="h2")


def http2_frame(kind, flags, stream, payload):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


def hpack_string(text):
    rest = len(text) - 127
    length = [min(len(text), 127)]
    while rest >= 0:
        length.append(rest % 128 + (128 if rest >= 128 else 0))
        rest = rest // 128 if rest >= 128 else -1
    return bytes(length) + text.encode()


def large_config_map(name):
    return {"metadata": {"name": name}, "data": {"a": os.urandom(450_000).hex()}}


@flood
def denied_requests(target):
    target.repeat(lambda n: [("GET", f"/troupe/v1/inspect/problems?{n}{'a' * 900_000}", None)], anonymous=True)


@flood
def idle_connections(target):
    target.hold(8000, lambda: target.send(b"GET /version HTTP/1.1\r\nHost: node\r\n\r\n"))


@flood
def large_headers(target):
    target.hold(1000, lambda: target.send(b"GET /version HTTP/1.1\r\nHost: node\r\nA: " + b"a" * 900_000 + b"\r\n\r\n"))


@flood
def unfinished_requests(target):
    target.hold(500, lambda: target.open_streams("/version", {"a": "a" * 7000}, complete=False))


@flood
def connections_to_other_ports(target):
    ports = itertools.cycle((LINK_PORT, KUBELET_PORT))
    target.hold(2000, lambda: target.connect(next(ports)))


@flood
def watches(target):
    headers = {"authorization": f"Bearer {target.token}"}
    target.hold(400, lambda: target.open_streams(f"{CORE}/serviceaccounts?watch=true", headers, window=65535))


@flood
def unread_responses(target):
    """Each update leaves the previous version to the responses that wait."""
    headers, held = {"authorization": f"Bearer {target.token}"}, []

    def requests(number):
        if number > 0:
            with contextlib.suppress(OSError):
                held.append(target.open_streams(f"{CORE}/configmaps/unread?pretty=true", headers))
            if len(held) > 100:
                held.pop(0).close()
        method, path = ("PUT", "configmaps/unread") if number else ("POST", "configmaps")
        return [(method, f"{CORE}/{path}", large_config_map("unread"))]

    target.repeat(requests, 1)
    for each in held:
        each.close()


@flood
def long_selectors(target):
    head = f"GET {CORE}/configmaps?watch=true&labelSelector={'a,' * 7000}a HTTP/1.1\r\nHost: node\r\n"
    target.hold(600, lambda: target.send(f"{head}Authorization: Bearer {target.token}\r\n\r\n".encode()))


@flood
def tiny_elements(target):
    """Each value has three bytes. The smaller counts are just below the limits."""

    def requests(number):
        count, name = (10_000, 120_000, 900_000)[number % 3], f"arguments-{number}"
        return [
            ("POST", f"{CORE}/pods?dryRun=All", pod("empty", containers=[{}] * count)),
            ("DELETE", f"{CORE}/pods/empty", pod("empty", containers=[{}] * count)),
            ("POST", f"{CORE}/pods", pod(name, args=[""] * count)),
            ("DELETE", f"{CORE}/pods/arguments-{number - 6}", None),
        ]

    target.repeat(requests, 0.5)


@flood
def new_objects(target):
    target.repeat(lambda n: [("POST", f"{CORE}/configmaps", large_config_map(f"new-{n}"))])


@flood
def updates(target):
    def requests(number):
        return [("PUT" if number else "POST", f"{CORE}/configmaps{'/updated' if number else ''}", large_config_map("updated"))]

    target.repeat(requests)


@flood
def events(target):
    involved = {"kind": "Pod", "namespace": "tenant", "name": "a"}
    event = {"metadata": {"generateName": "e"}, "involvedObject": involved, "reason": "Flood", "message": "a" * 1000}
    target.repeat(lambda _: [("POST", f"{CORE}/events", event)])


@flood
def container_logs(target):
    target.repeat(lambda _: [("POST", f"{CORE}/pods", pod("noisy", 'exec yes "$(seq -s " " 200)"'))], 5)


@flood
def short_lived_pods(target):
    def requests(number):
        return [("POST", f"{CORE}/pods", pod(f"short-{number}")), ("DELETE", f"{CORE}/pods/short-{number - 5}", None)]

    target.repeat(requests, 0.5)


@flood
def ingress_changes(target):
    """Each change reloads HAProxy while a connection to it is open."""
    ingresses, held = "/apis/networking.k8s.io/v1/namespaces/tenant/ingresses", []

    def requests(number):
        with contextlib.suppress(OSError):
            held.append(target.send(b"POST / HTTP/1.1\r\nHost: shop.test\r\nContent-Length: 999999\r\n\r\n", 80, None))
        for each in held:
            with contextlib.suppress(OSError):
                each.send(b"a", socket.MSG_DONTWAIT)
        name = f"changed-{number}"
        spec = {"defaultBackend": {"service": {"name": name, "port": {"number": 80}}}, "rules": [{"host": f"{name}.test"}]}
        return [
            ("POST", f"{CORE}/services", service(name, "none")),
            ("POST", ingresses, {"metadata": {"name": name}, "spec": spec}),
            ("DELETE", f"{ingresses}/changed-{number - 2}", None),
            ("DELETE", f"{CORE}/services/changed-{number - 2}", None),
        ]

    target.repeat(requests, 1)
    for each in held:
        each.close()
