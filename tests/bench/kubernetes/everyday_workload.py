"""The requests of everyday.py, in the order in which they run."""

import base64
import copy
import dataclasses
import gzip
import http.client
import json
import pathlib
import random
import ssl
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import yaml  # type: ignore[import-untyped]
from control_plane import Json

JSON = "application/json"
PROTOBUF = "application/vnd.kubernetes.protobuf"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
SECRETS = "/api/v1/namespaces/default/secrets"
# Troupe builds the document during the first request, and the peer before it. The summary counts only the row with that request.
CACHED_OPENAPI = "OpenAPI v3 again (not in the summary)"
POD_FORMATS = {
    "JSON": JSON,
    "client-go does": f"{PROTOBUF},{JSON}",
    "protobuf": PROTOBUF,
    "a table": f"{JSON};as=Table;v=v1;g=meta.k8s.io",
    "metadata": f"{PROTOBUF};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
}


@dataclasses.dataclass
class Requests:
    """A row that calls `send` with each item. `needs` names the row that creates its objects."""

    name: str
    items: Sequence[Any]
    send: Callable[[Any], object]
    needs: str = ""
    prepare: Callable[[], object] = lambda: None


@dataclasses.dataclass
class Memory:
    """A row that reads the server's RSS. It needs all earlier rows."""

    name: str


def wait_until(description: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit(f"Timed out waiting until {description}")
        time.sleep(0.05)


def load_manifests(directory: pathlib.Path) -> list[Json]:
    """Omits APIServices, whose backends do not run, and pauses Deployments, because the peer runs no controllers."""
    # YAML 1.1 gives an unquoted "=" a tag of its own.
    yaml.CSafeLoader.add_constructor("tag:yaml.org,2002:value", lambda _, node: node.value)
    documents = [yaml.load(file.read_bytes(), yaml.CSafeLoader) for file in sorted(directory.rglob("*.yaml"))]
    objects = [item for document in documents for item in document.get("items", [document])]
    if not any(item["kind"] == "Prometheus" for item in objects):
        raise SystemExit(f"{directory} is not the manifests directory of kube-prometheus")
    for item in objects:
        if item["kind"] == "Deployment":
            item["spec"]["paused"] = True
    return [item for item in objects if item["kind"] != "APIService"]


def path_of(item: Json) -> str:
    kind, metadata = item["kind"].lower(), item["metadata"]
    plural = kind[:-1] + {"y": "ies", "s": "ses"}.get(kind[-1], kind[-1] + "s")
    parts = ["/api" if item["apiVersion"] == "v1" else "/apis", item["apiVersion"]]
    if "namespace" in metadata and not kind.startswith("cluster"):
        parts += ["namespaces", metadata["namespace"]]
    return "/".join([*parts, plural, metadata["name"]])


def revisions(objects: list[Json], count: int) -> list[Json]:
    result = []
    for revision in range(count):
        for item in objects:
            metadata = copy.deepcopy(item["metadata"])
            metadata.setdefault("annotations", {})["revision"] = str(revision)
            result.append({**item, "metadata": metadata})
    return result


class Workload:
    """Sends one request at a time on one connection, with a ServiceAccount token. It accepts gzip, as client-go does."""

    def __init__(self, objects: list[Json], port: int, token: str) -> None:
        unverified = ssl.create_default_context()
        unverified.check_hostname, unverified.verify_mode = False, ssl.CERT_NONE
        self.connection = http.client.HTTPSConnection("127.0.0.1", port, context=unverified, timeout=120)
        self.headers = {"Authorization": f"Bearer {token}", "Accept-Encoding": "gzip"}
        self.objects = objects
        self.namespace = self.of_kind("Namespace")[0]
        self.crds = self.of_kind("CustomResourceDefinition")
        self.lease: Json = {}

    def of_kind(self, *kinds: str) -> list[Json]:
        return [item for item in self.objects if item["kind"] in kinds]

    def request(self, method: str, path: str, body: Json | None = None, content: str = JSON, accept: str = JSON) -> bytes:
        headers = {**self.headers, "Content-Type": content, "Accept": accept}
        self.connection.request(method, path, json.dumps(body) if body else None, headers)
        response = self.connection.getresponse()
        data = response.read()
        if response.status >= 300:
            raise SystemExit(f"{method} {path}: {response.status} {data[:300]!r}")
        return gzip.decompress(data) if response.getheader("Content-Encoding") == "gzip" else data

    def apply(self, item: Json, query: str = "") -> bytes:
        path = f"{path_of(item)}?fieldManager=gitops&force=true{query}"
        return self.request("PATCH", path, item, "application/apply-patch+yaml")

    def reads(self, name: str, count: int, path: str, needs: str, accept: str = JSON) -> Requests:
        return Requests(name, range(count), lambda _: self.request("GET", path, accept=accept), needs)

    def prepare_stack(self) -> None:
        def discovered() -> bool:
            accept = f"{JSON};g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
            text = self.request("GET", "/apis", accept=accept).decode()
            return all(json.dumps(crd["spec"]["names"]["plural"]) in text for crd in self.crds)

        self.apply(self.namespace)
        wait_until("discovery lists the CRDs", discovered)

    def create_lease(self) -> None:
        metadata = {"name": "leader", "namespace": "default"}
        self.lease = json.loads(
            self.apply({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": {}})
        )

    def renew_lease(self, number: int) -> None:
        self.lease["spec"] = {"leaseTransitions": number}
        self.lease = json.loads(self.request("PUT", path_of(self.lease), self.lease))

    def create_release(self, number: int) -> None:
        # Helm stores a gzip stream in base64, and the Secret encodes that text again.
        release = base64.b64encode(base64.b64encode(random.Random(number).randbytes(150_000))).decode()
        self.request("POST", SECRETS, {"metadata": {"name": f"release-{number}"}, "data": {"release": release}})

    def rows(self) -> Iterator[Requests | Memory]:
        crds, stack = "Install a CRD", "First apply"
        others = [item for item in self.objects if item["kind"] not in ("CustomResourceDefinition", "Namespace")]
        yield Requests(crds, self.crds, self.apply)
        yield Requests(stack, others, self.apply, crds, self.prepare_stack)
        yield Requests("Unchanged apply of a CRD", self.crds * 2, self.apply, stack)
        yield Requests("Unchanged apply, dry run", others * 4, lambda item: self.apply(item, "&dryRun=All"), stack)
        yield Requests("Changed apply of a Deployment", revisions(self.of_kind("Deployment"), 40), self.apply, stack)
        custom = revisions(self.of_kind("PrometheusRule", "Prometheus"), 20)
        yield Requests("Changed apply of a custom resource", custom, self.apply, stack)
        yield self.reads("OpenAPI v2", 5, "/openapi/v2", stack, "application/com.github.proto-openapi.spec.v2@v1.0+protobuf")
        openapi, document = "OpenAPI v3 of the CRDs", "/openapi/v3/apis/monitoring.coreos.com/v1"
        yield self.reads(openapi, 5, document, stack)
        yield self.reads(CACHED_OPENAPI, 50, document, openapi)
        yield self.reads("List CRDs", 10, CRDS, stack)
        yield Memory("Memory with the stack installed")

        yield Requests("Renew a Lease", range(1000), self.renew_lease, prepare=self.create_lease)
        secrets = "Create a 200 KB Helm release Secret"
        yield Requests(secrets, range(200), self.create_release)
        yield self.reads("List 200 such Secrets", 3, SECRETS, secrets)
        yield Memory("Memory with 40 MB of Secrets")

        yield from self.pod_rows(stack)
        yield Memory("Memory at the end")

    def pod_rows(self, needs: str) -> Iterator[Requests]:
        path = f"{path_of(self.namespace)}/pods"
        templates = [item["spec"]["template"] for item in self.of_kind("Deployment")]

        def create(number: int) -> None:
            template = templates[number % len(templates)]
            self.request("POST", path, {**template, "metadata": {**template["metadata"], "name": f"p{number}"}})

        def patch(number: int) -> None:
            status = {"conditions": [{"type": "example.com/Gate", "status": "True"}]}
            self.request("PATCH", f"{path}/p{number}/status", {"status": status}, "application/strategic-merge-patch+json")

        created, patched = "Create a real pod", "Patch a pod's status"
        yield Requests(created, range(1000), create, needs)
        yield Requests(patched, range(1000), patch, created)
        for name, accept in POD_FORMATS.items():
            yield self.reads(f"List 1,000 pods as {name}", 8, path, patched, accept)
