"""What the tests of custom resources, webhooks and API services build theirs from."""

import base64
import copy
import http.server
import json
import pathlib
import ssl
import sys
import threading
from collections.abc import Callable
from typing import Any

from harness import Kubectl, expect, run_command

Document = dict[str, Any]
Handler = Callable[["Request"], Document]  # A Status is sent with its code.


def version(name: str, spec: Document, *, storage: bool = True, **more: object) -> Document:
    status = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    schema = {"type": "object", "properties": {"spec": {"type": "object", **spec}, "status": status}}
    return {"name": name, "served": True, "storage": storage, "schema": {"openAPIV3Schema": schema}, **more}


def definition(group: str, versions: list[Document], **more: object) -> Document:
    names = {"plural": "backups", "kind": "Backup"}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"backups.{group}"},
        "spec": {"group": group, "scope": "Namespaced", "names": names, "versions": versions, **more},
    }


def define(k: Kubectl, wanted: Document) -> None:
    k.apply(wanted)
    k.run("wait", "--for=condition=Established", "crd", wanted["metadata"]["name"])


def backup(api_version: str, name: str, **spec: object) -> Document:
    return {"apiVersion": api_version, "kind": "Backup", "metadata": {"name": name}, "spec": spec}


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Server"
    body: Document

    def answer(self) -> None:
        self.body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        self.server.seen.append(copy.copy(self))  # One instance handles all requests of a connection.
        if self.headers["Upgrade"] == "echo":
            self.echo()
            return
        document = self.server.handler(self)
        text = json.dumps(document).encode()
        self.send_response(document.get("code", 200))
        if "location" in document:
            self.send_header("Location", document["location"])
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def echo(self) -> None:
        """Switches protocols, greets the user in the same packet, and gives lines back until it gets an empty one."""
        head = "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n"
        self.wfile.write(f"{head}hello {self.headers['X-Remote-User']}\n".encode())
        while (line := self.rfile.readline()).strip():
            self.wfile.write(line)
        self.close_connection = True

    do_GET = do_POST = do_PATCH = do_DELETE = answer  # noqa: N815

    def log_message(self, *_: object) -> None:
        pass


class Server(http.server.ThreadingHTTPServer):
    """Answers with JSON over TLS, as `name`; with `clients`, only those who have a certificate of that authority."""

    def __init__(self, folder: str, name: str, handler: Handler, clients: str = "", address: str = "127.0.0.1") -> None:
        super().__init__((address, 0), Request)
        self.handler, self.seen = handler, list[Request]()
        certificate, key = f"{folder}/{name}.crt", f"{folder}/{name}.key"
        make = ["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-subj", "/CN=test"]
        done = run_command([*make, "-addext", f"subjectAltName=DNS:{name}", "-out", certificate, "-keyout", key])
        expect(done.returncode == 0, done.stderr)
        self.authority = base64.b64encode(pathlib.Path(certificate).read_bytes()).decode()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        if clients:
            context.verify_mode = ssl.CERT_REQUIRED
            context.load_verify_locations(cadata=clients)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: object) -> None:
        """A caller whose time is over has hung up."""
        if not isinstance(sys.exc_info()[1], OSError):
            raise

    def client_config(self, path: str) -> Document:
        return {"url": f"https://localhost:{self.server_port}{path}", "caBundle": self.authority}


def api_service(group: str, version_name: str, service: str, server: Server) -> Document:
    where = {"name": service, "namespace": "default", "port": server.server_port}
    ranks = {"groupPriorityMinimum": 100, "versionPriority": 1}
    return {
        "apiVersion": "apiregistration.k8s.io/v1",
        "kind": "APIService",
        "metadata": {"name": f"{version_name}.{group}"},
        "spec": {"group": group, "version": version_name, "service": where, "caBundle": server.authority, **ranks},
    }


def local_service(name: str) -> Document:
    """Leads to the machine of the test."""
    spec = {"type": "ExternalName", "externalName": "localhost"}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}


def reviewed(request: Request, **response: object) -> Document:
    """The answer to an AdmissionReview or a ConversionReview."""
    sent = request.body
    return {"apiVersion": sent["apiVersion"], "kind": sent["kind"], "response": {"uid": sent["request"]["uid"], **response}}


def webhook(name: str, client: Document, resources: list[str], **more: object) -> Document:
    rule = {"operations": ["*"], "apiGroups": ["*"], "apiVersions": ["*"], "resources": resources}
    basics = {"sideEffects": "None", "admissionReviewVersions": ["v1"]}
    return {"name": f"{name}.example.com", "clientConfig": client, "rules": [rule], **basics, **more}


def configuration(kind: str, *webhooks: Document) -> Document:
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": f"{kind}WebhookConfiguration",
        "metadata": {"name": "test"},
        "webhooks": list(webhooks),
    }
