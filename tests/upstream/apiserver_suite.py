"""Sends the same dry-run create requests to Troupe and to kube-apiserver. A test passes if the responses are equal."""

import contextlib
import functools
import http.client
import json
import pathlib
import random
import ssl
import threading
from collections.abc import Iterator
from typing import Any

import yaml  # type: ignore[import-untyped]
from api_client import Connection, tls_of
from fleet import API_PORT
from harness import Failure, wait_for
from hosts import Host

from .responses import Response, differences, vary
from .results import FAILED, PASSED, SKIPPED, Result
from .suite import RunTest, Suite, check_nodes, digest, loopback_key_pair, progress

MANIFEST_DIRECTORIES = ("hack/testdata", "test/e2e/testing-manifests", "test/fixtures")
SERVICE_CIDR = "10.0.0.0/16"
Manifest = dict[str, Any]


class Server(threading.local):
    """A client of one API server. Each thread has its own connection."""

    def __init__(self, tls: ssl.SSLContext, client_host: Host, address: str, timeout: int) -> None:
        self.connection = Connection(tls, client_host, (address, API_PORT), timeout)

    def request(
        self,
        method: str,
        path: str,
        body: Any = None,
        content_type: str = "application/json",
        headers: dict[str, str] | None = None,
    ) -> Response:
        headers = {"Content-Type": content_type, "Accept": "application/json", **(headers or {})}
        try:
            self.connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = self.connection.getresponse()
            text = response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            self.connection.close()
            raise Failure(f"{method} {path} on {self.connection.host} failed: {error!r}") from None
        document = json.loads(text) if text.startswith("{") else {"message": text}
        return Response(response.status, document, response.headers.get_all("Warning") or [])

    def collections(self) -> dict[tuple[str, str], str]:
        """The path for creating objects of each API version and kind."""
        groups = self.request("GET", "/apis").body["groups"]
        found = {}
        for prefix in ["/api/v1", *(f"/apis/{version['groupVersion']}" for group in groups for version in group["versions"])]:
            listed = self.request("GET", prefix).body
            for resource in listed.get("resources", []):
                if "/" not in resource["name"] and "create" in resource["verbs"]:
                    scope = "/namespaces/default" if resource["namespaced"] else ""
                    found[listed["groupVersion"], resource["kind"]] = f"{prefix}{scope}/{resource['name']}"
        return found


def read_manifests(file: pathlib.Path) -> Iterator[Manifest]:
    try:
        documents = list(yaml.load_all(file.read_text("utf-8-sig"), getattr(yaml, "CSafeLoader", yaml.SafeLoader)))
    except (yaml.YAMLError, UnicodeDecodeError):
        return  # The directories also hold templates and files that are broken on purpose.
    for document in documents:
        is_list = isinstance(document, dict) and isinstance(document.get("items"), list)
        for item in document["items"] if is_list else [document]:
            if isinstance(item, dict) and isinstance(item.get("metadata"), dict) and "kind" in item and "apiVersion" in item:
                item["metadata"].pop("namespace", None)
                if "generateName" in item["metadata"]:
                    item["metadata"].setdefault("name", "generated")  # A random name would differ between the servers.
                yield json.loads(json.dumps(item, default=str))


class ApiserverSuite(Suite):
    list_passes = False

    @functools.cached_property
    def requests(self) -> dict[str, Manifest]:
        """Variations are seeded by the name of the test, so other files and the selection do not affect them."""
        root = self.options.manifests or self.options.source
        directories = [root] if self.options.manifests else [root / name for name in MANIFEST_DIRECTORIES]
        files = sorted(f for d in directories for f in d.rglob("*") if f.suffix in (".yaml", ".yml", ".json") and f.is_file())
        requests, seen = {}, set()
        for file in files:
            for number, manifest in enumerate(read_manifests(file), 1):
                if (text := json.dumps(manifest, sort_keys=True)) in seen:
                    continue
                seen.add(text)
                name = f"{manifest['kind']} {file.relative_to(root)}#{number}"
                requests[name] = manifest
                source = random.Random(f"{self.options.seed} {name}")
                for change, varied in (vary(manifest, source) for _ in range(self.options.variations)):
                    requests[f"{name}: {change}"] = varied
        return requests

    def tests(self) -> list[str]:
        return list(self.requests)

    def inputs(self) -> dict[str, str]:
        return {"kube-apiserver": digest(self.options.kube_apiserver)}

    def start_reference(self, host: Host) -> Server:
        """Starts etcd and kube-apiserver. One self-signed key pair serves as every credential."""
        progress("Starting kube-apiserver")
        certificate, key = loopback_key_pair(host)
        host.start(self.options.etcd, f"--data-dir={host.data}")
        process = host.start(
            self.options.kube_apiserver,
            "--etcd-servers=http://127.0.0.1:2379",
            "--bind-address=127.0.0.1",
            f"--secure-port={API_PORT}",
            f"--advertise-address={host.address}",
            f"--tls-cert-file={certificate}",
            f"--tls-private-key-file={key}",
            f"--client-ca-file={certificate}",
            f"--service-account-key-file={key}",
            f"--service-account-signing-key-file={key}",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-cluster-ip-range={SERVICE_CIDR}",
            "--authorization-mode=Node,RBAC",
            "--enable-admission-plugins=NodeRestriction",
            "--allow-privileged",
        )
        tls = ssl.create_default_context(cafile=certificate)
        tls.load_cert_chain(certificate, key)
        server = Server(tls, host, "127.0.0.1", self.options.timeout)
        wait_for("kube-apiserver's start", lambda: not process.running() or server.request("GET", "/readyz").status == 200, 300)
        if not process.running():
            raise Failure(f"kube-apiserver exited:\n{process.tail()}")
        # No controller manager runs that would create it.
        server.request("POST", "/api/v1/namespaces/default/serviceaccounts", {"metadata": {"name": "default"}})
        return server

    @contextlib.contextmanager
    def start(self) -> Iterator[RunTest]:
        with self.three_hosts("hollow", f"--service-cidr={SERVICE_CIDR}") as fleet:
            outside = fleet.hosts.outside
            troupe = Server(tls_of(fleet.kubeconfig), outside, fleet.hosts[0].address, self.options.timeout)
            reference = self.start_reference(outside)
            # Admission would add Troupe's default classes to objects, and kube-apiserver has none.
            fleet.kubectl(fleet.hosts[0]).run("delete", "storageclasses,ingressclasses", "--all")
            collections = reference.collections()

            def compare(name: str) -> Result:
                manifest = self.requests[name]
                collection = collections.get((str(manifest["apiVersion"]), str(manifest["kind"])))
                if not collection:
                    return Result(name, SKIPPED, f"kube-apiserver does not serve {manifest['kind']} in {manifest['apiVersion']}")
                path = f"{collection}?dryRun=All&fieldValidation=Warn"
                theirs = reference.request("POST", path, manifest)
                try:
                    found = differences(troupe.request("POST", path, manifest), theirs)
                except Failure as error:
                    check_nodes(fleet)
                    found = [str(error)]
                if not found:
                    return Result(name, PASSED)
                log = self.log_path(name)
                log.write_text("\n".join([*found, f"POST {path}", json.dumps(manifest, indent=2), ""]))
                return Result(name, FAILED, found[0][:300], str(log))

            yield compare
