"""The Gateway API with the real HAProxy on two hosts. Its definitions here have neither defaults nor rules."""

import contextlib
import http.client
import json
import ssl
from typing import Any

from harness import Failure, expect_equal, service, wait_for
from hosts import Host, Hosts
from ingress_test import ingress, key_pair, proxies, rule, secret, serve
from pod_sockets import Document, Pod, take_down, two_nodes

RUNS = "hosts"
NEEDS = ("node", "token")
GROUP = "gateway.networking.k8s.io"
ODD = "a'\" #%[src] ${HOME} \\ {x} if"


def definition(kind: str, plural: str, scope: str = "Namespaced") -> Document:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": "v1", "served": True, "storage": True, "schema": schema, "subresources": {"status": {}}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{GROUP}", "annotations": {"api-approved.kubernetes.io": "unapproved, a test"}},
        "spec": {"group": GROUP, "scope": scope, "names": {"kind": kind, "plural": plural}, "versions": [version]},
    }


def resource(kind: str, name: str, **spec: Any) -> Document:
    return {"apiVersion": f"{GROUP}/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def gateway(name: str, *more: Document) -> Document:
    plain = {"name": "http", "protocol": "HTTP", "port": 80}
    return resource("Gateway", name, gatewayClassName="troupe", listeners=[plain, *more])


def to(pod: str, path: str = "/", *filters: Document, **match: Any) -> Document:
    backends = [{"name": pod, "port": 80}]
    return {"matches": [{"path": {"value": path}, **match}], "filters": list(filters), "backendRefs": backends}


def route(name: str, *rules: Document, kind: str = "HTTPRoute", **spec: Any) -> Document:
    return resource(kind, name, parentRefs=[{"name": name}], rules=list(rules), **spec)


def address_of(k: Any, name: str) -> str:
    address: str = k.json("get", "gateway", name).get("status", {}).get("addresses", [{}])[0].get("value", "")
    return address


class Client:
    def __init__(self, place: Host, address: str, port: int = 80, trusted: str = "") -> None:
        self.place, self.address, self.port, self.trusted = place, address, port, trusted

    def get(self, host: str, path: str, headers: Document) -> Document:
        """What the pod says, the status, and the headers of the answer."""
        try:
            with contextlib.closing(http.client.HTTPConnection(host)) as connection:
                connection.sock = self.place.connect(self.address, self.port)
                if self.trusted:
                    context = ssl.create_default_context(cadata=self.trusted)
                    connection.sock = context.wrap_socket(connection.sock, server_hostname=host)
                connection.request("GET", path, headers=headers)
                answer = connection.getresponse()
                said = json.load(answer) if answer.status == 200 else {}
                return {**said, "status": answer.status, **{name.lower(): value for name, value in answer.getheaders()}}
        except (OSError, http.client.HTTPException) as e:
            raise Failure(f"{host}{path}: {e!r}") from None

    def sees(self, wanted: Document, path: str = "/", host: str = "a.example", **headers: str) -> None:
        def look() -> bool:
            seen = self.get(host, path, headers)
            expect_equal({name: seen.get(name) for name in wanted}, wanted)
            return True

        wait_for(f"{wanted} at {self.address} for {host}{path}", look, 60)


def matches_and_filters(k: Any, client: Client) -> None:
    odd = [{"name": "if", "value": ODD}]
    prefix = {"path": {"type": "ReplacePrefixMatch", "replacePrefixMatch": "/"}}
    rules = [
        to("one"),
        to("two", "/two"),
        to("two", headers=odd),
        to("two", queryParams=[{"name": "q", "value": "a b"}]),
        to("one", "/set", {"type": "RequestHeaderModifier", "requestHeaderModifier": {"set": odd, "remove": ["unless"]}}),
        to("one", "/add", {"type": "ResponseHeaderModifier", "responseHeaderModifier": {"add": odd}}),
        to("one", "/strip", {"type": "URLRewrite", "urlRewrite": {"hostname": "b.example", **prefix}}),
        to("one", "/away", {"type": "RequestRedirect", "requestRedirect": {"scheme": "https", **prefix}}),
        to("one", "/shared", {"type": "CORS", "cors": {"allowOrigins": ["https://*.b.test:443", "http://*"]}}),
        to("one", "/guarded", {"type": "ExtensionRef"}),
        to("missing", "/missing"),
    ]
    k.apply(route("first", *rules, hostnames=["*.example"]))
    client.sees({"pod": "two", "x-forwarded-for": client.place.address}, "/two/x")
    client.sees({"pod": "one"}, "/twofold", "c.b.example")
    client.sees({"pod": "two"}, "/", "a.example", If=ODD)
    client.sees({"pod": "two"}, "/?q=a%20b")
    client.sees({"if": ODD, "unless": None}, "/set", Unless="x")
    client.sees({"if": ODD}, "/add")
    client.sees({"host": "b.example", "path": "/?q=1"}, "/strip?q=1")
    client.sees({"status": 302, "location": "https://a.example/x?q=1"}, "/away/x?q=1")
    for origin, allowed in [("https://a.b.test", True), ("https://ab.test", False), ("http://a", True), ("http://a:1", False)]:
        client.sees({"pod": "one", "access-control-allow-origin": origin if allowed else None}, "/shared", Origin=origin)
    client.sees({"status": 500}, "/guarded")
    client.sees({"status": 500}, "/missing")
    client.sees({"status": 404}, host="a.test")
    told = {c["type"]: c["reason"] for c in k.json("get", "httproute", "first")["status"]["parents"][0]["conditions"]}
    expect_equal(told, {"Accepted": "Accepted", "ResolvedRefs": "BackendNotFound", "PartiallyInvalid": "UnsupportedValue"})


def test_gateways_on_one_port_are_served_by_both_nodes(c: Any) -> None:
    with Hosts(2) as hosts, contextlib.ExitStack() as stack:
        fleet = two_nodes(c, hosts)
        first, worker = hosts
        k = fleet.kubectl(first)
        pods = [Pod("one", first, "one"), Pod("two", worker, "two")]
        types = [definition("GatewayClass", "gatewayclasses", "Cluster"), definition("Gateway", "gateways")]
        k.apply(*types, definition("HTTPRoute", "httproutes"), service("one", "one"), service("two", "two"))
        k.apply(*(pod.manifest for pod in pods))
        for pod in pods:
            pod.find(k)
            serve(stack, pod)
        wait_for("the class", lambda: k.json("get", "gatewayclass", "troupe").get("status"))

        pair = key_pair("a.example")
        secure = {"name": "https", "protocol": "HTTPS", "port": 443, "tls": {"certificateRefs": [{"name": "key"}]}}
        k.apply(gateway("first", secure), secret("key", *pair), definition("TCPRoute", "tcproutes"))
        wait_for("a node's address", lambda: address_of(k, "first") in (first.address, worker.address))
        outside = Client(hosts.outside, worker.address)
        matches_and_filters(k, outside)
        Client(hosts.outside, first.address, 443, pair[0]).sees({"pod": "two", "x-forwarded-proto": "https"}, "/two")

        # The nodes' port 80 is taken, so the second one has its cluster IP.
        raw = {"name": "raw", "protocol": "TCP", "port": 81}
        k.apply(gateway("second", raw), route("second", to("two")), route("second", to("one"), kind="TCPRoute"))
        inner = wait_for("a cluster IP", lambda: address_of(k, "second"))
        Client(worker, inner).sees({"pod": "two"})
        Client(first, inner, 81).sees({"pod": "one", "x-forwarded-for": None})

        k.apply(ingress("beside", rule("a.test", ("Prefix", "/", "two"))))
        outside.sees({"pod": "two"}, host="a.test")
        outside.sees({"pod": "one"})

        k.run("delete", "ingress/beside", "gateway/first", "gateway/second")
        wait_for("the proxies' end", lambda: not proxies(first) + proxies(worker))
        wait_for("the Services' end", lambda: "gateway-" not in k.run("get", "services"))
        take_down(fleet, worker)
        take_down(fleet, first)
