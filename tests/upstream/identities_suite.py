"""Sends dry-run requests as a node and as a tenant. A test passes if Troupe and kube-apiserver allow the same change."""

import contextlib
import functools
import itertools
import json
import pathlib
from collections.abc import Iterator

import yaml  # type: ignore[import-untyped]
from api_client import tls_of
from harness import Failure, wait_for
from hosts import Hosts

from . import transitions
from .apiserver_suite import SERVICE_CIDR, ApiserverSuite, Manifest, Server
from .identity_requests import NODE_UID, POD_UID, Request, new_pods, requests_about
from .responses import Response, differences
from .results import FAILED, PASSED, Result
from .suite import RunTest

OBJECTS: list[Manifest] = yaml.safe_load(pathlib.Path(__file__).with_name("identity_objects.yaml").read_text())
IDENTITIES = {
    "node": {"Impersonate-User": "system:node:own", "Impersonate-Group": "system:nodes"},
    "tenant": {"Impersonate-User": "tenant"},
}


class Target:
    """An API server that has the objects."""

    def __init__(self, server: Server) -> None:
        self.server, self.collections = server, server.collections()
        self.uids = {}
        for each in OBJECTS:
            response = server.request("POST", self.collection(each), each)
            if response.status != 201:
                raise Failure(f"cannot create {each['kind']} {each['metadata']['name']}: {response.body.get('message')}")
            self.uids[f"(UID of {each['kind']} {each['metadata']['name']})"] = response.body["metadata"]["uid"]
        # The authorizers read from caches, and the node's pod is the last object.
        for headers in IDENTITIES.values():
            read = functools.partial(server.request, "GET", "/api/v1/namespaces/tenant/secrets/own", headers=headers)
            wait_for("the authorizers", lambda read=read: read().status == 200)

    def collection(self, subject: Manifest) -> str:
        path = self.collections[subject["apiVersion"], subject["kind"]]
        return path.replace("/default/", f"/{subject['metadata'].get('namespace')}/")

    def send(self, identity: str, request: Request) -> Response:
        """Reduces the response to its status and to the changed value. Error messages are not compared."""
        path = self.collection(request.subject)
        if request.method != "POST" or request.subresource:
            path += f"/{request.subject['metadata']['name']}/{request.subresource}".rstrip("/")
        body = json.loads(json.dumps(request.body).replace(NODE_UID, self.uids[NODE_UID]).replace(POD_UID, self.uids[POD_UID]))
        form = transitions.CONTENT_TYPES["merge-patch" if request.method == "PATCH" else "update"]
        response = self.server.request(request.method, f"{path}?dryRun=All", body, form, IDENTITIES[identity])
        if response.status >= 400:
            return Response(response.status, {"message": response.body.get("message", "")}, [])
        value = transitions.value_at(response.body, request.changed) if request.changed else None
        return Response(response.status, {"value": value}, [])


class IdentitiesSuite(ApiserverSuite):
    @functools.cached_property
    def cases(self) -> dict[str, tuple[str, Request]]:
        cases = {}
        for request, identity in itertools.product(itertools.chain(*map(requests_about, OBJECTS), new_pods()), IDENTITIES):
            metadata = request.subject["metadata"]
            target = "/".join(filter(None, (metadata.get("namespace"), metadata["name"], request.subresource)))
            name = f"{identity}: {request.method} {request.subject['kind']} {target} {request.description}"
            cases[name.strip()] = identity, request
        return cases

    def tests(self) -> list[str]:
        return list(self.cases)

    @contextlib.contextmanager
    def start(self) -> Iterator[RunTest]:
        with Hosts(1) as hosts:
            fleet = self.fleet(hosts, "hollow")
            fleet.up(hosts[0], "--components=store,apiserver", f"--service-cidr={SERVICE_CIDR}")
            fleet.kubectl(hosts[0]).run("delete", "storageclasses,ingressclasses", "--all")
            troupe = Target(Server(tls_of(fleet.kubeconfig), hosts.outside, hosts[0].address, self.options.timeout))
            reference = Target(self.start_reference(hosts.outside))

            def compare(name: str) -> Result:
                ours, theirs = troupe.send(*self.cases[name]), reference.send(*self.cases[name])
                found = [] if min(ours.status, theirs.status) >= 400 else differences(ours, theirs)
                return Result(name, FAILED, found[0][:400]) if found else Result(name, PASSED)

            yield compare
