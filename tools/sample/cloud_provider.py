#!/usr/bin/env python3
"""A sample cloud provider for Troupe that keeps its state in two files and can inject failures.

    cloud_provider.py --instances instances.json --state state.json [--trouble 0.4]

instances.json maps each node name to {"zone": …, "address": …, "shutdown": false}. Remove an entry to delete
its instance. state.json lists the cloud's resources. docs/reference/nodes.md#cloud-providers describes the protocol.
"""

import argparse
import hmac
import ipaddress
import json
import pathlib
import random
import ssl
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Document = dict[str, Any]
ADDRESSES = ipaddress.ip_network("203.0.113.0/24")
TROUBLES = ("throttled", "late", "half done", "answer lost")


class CloudError(Exception):
    """The request has failed, with whatever it had done until then."""

    def __init__(self, status: int, message: str, **more: object) -> None:
        super().__init__(message)
        self.status, self.answer = status, {"error": message, **more}


class Cloud:
    """Every operation looks for what is there before it makes anything, so that it can be repeated."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        # A load balancer is two things here, as in most clouds: an address, and a forwarder behind it.
        self.addresses: dict[str, Document] = {}
        self.forwarders: dict[str, Document] = {}
        self.routes: dict[str, Document] = {}
        self.revisions: dict[str, tuple[int, float]] = {}  # The newest of each id, and when it came.
        self.created: list[str] = []
        self.troubles: list[str] = []
        self.fails_halfway = False
        self.operations: dict[str, Callable[[Document], Document]] = {
            "describe": self.describe,
            "ensureLoadBalancer": self.ensure_load_balancer,
            "deleteLoadBalancer": self.delete_load_balancer,
            "listLoadBalancers": self.list_load_balancers,
            "getInstance": self.get_instance,
            "listRoutes": self.list_routes,
            "createRoute": self.create_route,
            "deleteRoute": self.delete_route,
        }

    def describe(self, _: Document) -> Document:
        return {
            "name": "example",
            "loadBalancers": True,
            "instances": True,
            "routes": True,
            "timeoutSeconds": self.options.timeout,
            "resyncSeconds": 2 * self.options.timeout,
        }

    def refuse_overtaken(self, request: Document) -> None:
        """A request that was held up must not undo a later one."""
        now = time.monotonic()
        self.revisions = {key: seen for key, seen in self.revisions.items() if now - seen[1] < 300}
        newest, _ = self.revisions.get(request["id"], (0, now))
        if request.get("revision", newest) < newest:
            raise CloudError(409, "a newer request has superseded this one")
        self.revisions[request["id"]] = request.get("revision", newest), now

    def halfway(self) -> None:
        if self.fails_halfway:
            raise CloudError(500, "the operation failed before it completed")

    def ensure_load_balancer(self, request: Document) -> Document:
        self.refuse_overtaken(request)
        key, metadata, ports = request["id"], request["service"]["metadata"], request["service"]["spec"]["ports"]
        if any("nodePort" not in port for port in ports):
            raise CloudError(422, "this cloud forwards to node ports only", final=True)
        if key not in self.addresses:
            taken = {each["ip"] for each in self.addresses.values()}
            free = next((str(ip) for ip in ADDRESSES.hosts() if str(ip) not in taken), None)
            if not free:
                raise CloudError(503, "no free address is available")
            self.addresses[key] = {"ip": free, "namespace": metadata["namespace"], "name": metadata["name"]}
            self.created.append(key)
        self.halfway()
        self.forwarders[key] = {
            "version": request["version"],
            "ports": {f"{port['port']}/{port['protocol']}": port["nodePort"] for port in ports},
            "nodes": [node["name"] for node in request["nodes"] if node["ready"]],
        }
        return {"ingress": [{"ip": self.addresses[key]["ip"], "ipMode": "Proxy"}]}

    def delete_load_balancer(self, request: Document) -> Document:
        self.refuse_overtaken(request)
        self.forwarders.pop(request["id"], None)
        self.halfway()
        self.addresses.pop(request["id"], None)
        return {}

    def list_load_balancers(self, _: Document) -> Document:
        """Also those that are half there: by the part that is made first and removed last."""
        return {
            "items": [
                {"id": key, "version": self.forwarders.get(key, {}).get("version", ""), **address}
                for key, address in self.addresses.items()
            ]
        }

    def get_instance(self, request: Document) -> Document:
        name = request["providerID"].removeprefix("example://") or request["name"]
        instance = json.loads(self.options.instances.read_text()).get(name)
        if instance is None:
            return {"exists": False}
        return {
            "exists": True,
            "providerID": f"example://{name}",
            "shutdown": instance.get("shutdown", False),
            "type": "small",
            "region": "example",
            "zone": instance["zone"],
            "addresses": [{"type": "ExternalIP", "address": instance["address"]}],
        }

    def list_routes(self, _: Document) -> Document:
        return {"items": list(self.routes.values())}

    def create_route(self, request: Document) -> Document:
        route = {member: request[member] for member in ("destination", "providerID")}
        if self.routes.setdefault(request["destination"], route) != route:
            raise CloudError(409, "another instance has this route")
        return {}

    def delete_route(self, request: Document) -> Document:
        if self.routes.get(request["destination"], {}).get("providerID") == request["providerID"]:
            del self.routes[request["destination"]]
        return {}

    def show(self) -> None:
        shown = {name: getattr(self, name) for name in ("addresses", "forwarders", "routes", "created", "troubles")}
        draft = self.options.state.with_suffix(".new")
        draft.write_text(json.dumps(shown, indent=1))
        draft.replace(self.options.state)


class Server(ThreadingHTTPServer):
    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__((options.address, options.port), Handler)
        self.options, self.cloud, self.lock = options, Cloud(options), threading.Lock()
        self.chance = random.Random(options.seed)
        self.token = options.token_file.read_text().strip() if options.token_file else ""
        if options.certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(options.certificate, options.key)
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.cloud.show()

    def carry_out(self, operation: str, request: Document) -> Document:
        if operation not in self.cloud.operations:
            raise CloudError(404, f"there is no operation {operation}", final=True)
        with self.lock:
            unlucky = operation != "describe" and self.chance.random() < self.options.trouble
            trouble = TROUBLES[len(self.cloud.troubles) % len(TROUBLES)] if unlucky else ""
            if trouble:
                self.cloud.troubles.append(trouble)
        if trouble == "throttled":
            raise CloudError(429, "too many requests", retryAfterSeconds=0.1)
        if trouble == "late":
            time.sleep(1.5 * self.options.timeout)
        with self.lock:
            self.cloud.fails_halfway = trouble == "half done"
            try:
                answer = self.cloud.operations[operation](request)
            finally:
                self.cloud.show()
        if trouble == "answer lost":
            raise CloudError(502, "the response was lost")
        return answer


class Handler(BaseHTTPRequestHandler):
    server: Server
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        try:
            expected = f"Bearer {self.server.token}".encode()
            if self.server.token and not hmac.compare_digest(self.headers.get("Authorization", "").encode(), expected):
                self.close_connection = True
                raise CloudError(401, "the token is wrong")
            request = json.loads(self.rfile.read(int(self.headers.get("Content-Length", "0"))))
            status, answer = 200, self.server.carry_out(self.path.removeprefix("/v1/"), request)
        except CloudError as failure:
            status, answer = failure.status, failure.answer
        except (KeyError, ValueError) as wrong:
            status, answer = 400, {"error": f"the request cannot be read: {wrong!r}"}
        body = json.dumps(answer).encode()
        try:
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
        except OSError:  # The controller has stopped waiting.
            self.close_connection = True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--instances", type=pathlib.Path, required=True)
    parser.add_argument("--state", type=pathlib.Path, required=True)
    parser.add_argument("--address", default="127.0.0.1")
    parser.add_argument("--port", type=int, default=8443)
    parser.add_argument("--certificate", help="certificate file; with --key, serve HTTPS")
    parser.add_argument("--key")
    parser.add_argument("--token-file", type=pathlib.Path, help="file with the required bearer token")
    parser.add_argument("--timeout", type=float, default=5, help="request timeout for the controller, in seconds")
    parser.add_argument("--trouble", type=float, default=0, help="fraction of requests that fail, from 0 to 1")
    parser.add_argument("--seed", type=int, default=1)
    with Server(parser.parse_args()) as server:
        print(f"listening on port {server.server_port}", flush=True)
        server.serve_forever()


if __name__ == "__main__":
    main()
