"""Changes one field of an object on Troupe and on kube-apiserver. A test passes if both accept and store the same.

Each test creates an object from `update_objects.yaml`, and makes one field empty, absent, set, zero and null. It uses
update, one of the three patch types, or apply. After each step, it compares the status code, the object with its defaults
and `generation`, and whether the server wrote it. Error messages, warnings and the content of `managedFields` are not
compared. CertificateSigningRequests, ClusterTrustBundles and mutating admission policies have no object in the file.

By default, each built-in field is tested with one method. `--set all --all-pairs` makes every transition with every method.
kube-apiserver starts only if `--recordings` lacks a response. `expected/updates.tsv` gives the reason for each known
difference.
"""

import contextlib
import dataclasses
import functools
import hashlib
import itertools
import json
import random
from collections.abc import Iterator
from typing import Any

from api_client import tls_of
from harness import wait_for
from hosts import Hosts

from . import transitions
from .apiserver_suite import SERVICE_CIDR, ApiserverSuite, Server
from .responses import ABSENT, Response, differences
from .results import FAILED, PASSED, SKIPPED, Result
from .suite import RunTest
from .transitions import CONTENT_TYPES, Field

SETS = {"default": "each field with one method, which --seed chooses"}
DRY_RUN = "dry-run"
SHORT_WALK = ("empty", "absent", "set", "zero", "null")
# Controllers inside kube-apiserver write the status of these kinds at any time.
RECONCILED_KINDS = {"APIService", "CustomResourceDefinition", "FlowSchema"}
Steps = list[tuple[str, Response]]


class Target:
    """An API server that has the objects which all tests need."""

    def __init__(self, server: Server) -> None:
        self.server = server
        server.request("POST", "/api/v1/namespaces/default/serviceaccounts", {"metadata": {"name": "default"}})
        definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        names = server.request("POST", definitions, transitions.custom_definition()).body["spec"]["names"]
        # In Troupe, the controller manager would establish the CRD.
        conditions = [{"type": name, "status": "True"} for name in ("NamesAccepted", "Established")]
        patch = {"status": {"acceptedNames": names, "conditions": conditions}}
        server.request("PATCH", f"{definitions}/samples.example.com/status", patch, CONTENT_TYPES["merge-patch"])
        wait_for("the custom resource", lambda: ("example.com/v1", "Sample") in server.collections(), 60)
        self.collections = server.collections()

    def walk(self, name: str, field: Field, method: str, states: list[str]) -> Steps:
        """Creates the object, takes the field through the states, reads the object and deletes it."""
        kind, metadata = field.base["kind"], field.base["metadata"]
        collection = self.collections[field.base["apiVersion"], kind]
        collection = collection.replace("/default/", f"/{metadata.get('namespace', 'default')}/")
        path = f"{collection}/{metadata['name'].replace('NAME', name)}"
        target = f"{path}/status" if field.path[0] == "status" else path

        def send(verb: str, to: str, body: Any, form: str, dry: bool = False) -> Response:
            query = "?fieldManager=test&fieldValidation=Strict" + ("&force=true" if form == "apply" else "")
            query += "&dryRun=All" if dry else ""
            return self.server.request(verb, to + query, json.loads(json.dumps(body).replace("NAME", name)), CONTENT_TYPES[form])

        created = send("PATCH", path, field.base, method) if method == "apply" else send("POST", collection, field.base, "update")
        steps, current = [("create", created)], created.body
        if method == DRY_RUN and created.status == 201:
            steps.append(("dry create", send("POST", collection, field.base, "update", dry=True)))
            for form in CONTENT_TYPES:
                body = transitions.request_body(form, field, "set", self.server.request("GET", path).body)
                steps.append((f"dry {form}", send("PUT" if form == "update" else "PATCH", path, body, form, dry=True)))
            deleted = self.server.request("DELETE", path + "?dryRun=All")
            steps.append(("dry delete", Response(deleted.status, {"kind": deleted.body.get("kind")}, [])))
        for state in states if created.status == 201 and method != DRY_RUN else ():
            for _ in range(5):
                body = transitions.request_body(method, field, state, current)
                response = send("PUT" if method == "update" else "PATCH", target, body, method)
                if response.status != 409 or kind not in RECONCILED_KINDS:
                    break
                current = self.server.request("GET", path).body
            if response.status == 200:
                response.body["(written)"] = (
                    response.body["metadata"]["resourceVersion"] != current["metadata"]["resourceVersion"]
                )
                current = response.body
            steps.append((state, response))
        steps.append(("get", self.server.request("GET", path)))
        self.server.request("DELETE", path)
        return steps


def comparable(response: Response) -> Response:
    """Removes the warnings, and what depends on the time of the request."""
    ignored = {"status", "(written)"} if response.body.get("kind") in RECONCILED_KINDS else set()
    body = {key: value for key, value in response.body.items() if key not in ignored}
    if transitions.value_at(body, ("status", "lastPhaseTransitionTime")) is not ABSENT:
        body = transitions.replaced(body, ("status", "lastPhaseTransitionTime"), "(generated)")
    if body.get("kind") == "HorizontalPodAutoscaler":  # Kubernetes sets its generation only from 1.37.
        body = transitions.replaced(body, ("metadata", "generation"), ABSENT)
    return Response(response.status, body, [])


class UpdatesSuite(ApiserverSuite):
    @functools.cached_property
    def cases(self) -> dict[str, tuple[Field, str]]:
        fields = (*transitions.custom_fields(), *transitions.builtin_fields())
        labels = (Field(each.base, each.base, ("metadata", "labels"), {"set": {"dry": "run"}}) for each in fields)
        dry_runs = {f"{each.base['kind']} {each.base['apiVersion']}: {DRY_RUN}": (each, DRY_RUN) for each in labels}
        return dry_runs | {
            f"{field.base['kind']} {field.base['apiVersion']} {'.'.join(map(str, field.path))}: {method}": (field, method)
            for field in fields
            if field.path[0] != "status" or field.base["kind"] not in RECONCILED_KINDS
            for method in CONTENT_TYPES
        }

    def tests(self) -> list[str]:
        return list(self.cases)

    def inputs(self) -> dict[str, str]:
        return {**super().inputs(), "--all-pairs": str(self.options.all_pairs)}

    def in_set(self, key: str, name: str) -> bool:
        field, method = name.split(": ")
        if method == DRY_RUN or field.startswith("Sample "):
            return True
        return method == random.Random(f"{self.options.seed} {field}").choice(list(CONTENT_TYPES))

    def result_of(self, name: str, ours: Steps, theirs: Steps) -> Result:
        """Reports the first step that differs, because later steps start from different objects."""
        if theirs[0][1].status != 201:
            return Result(name, FAILED, f"kube-apiserver rejects the initial object: {theirs[0][1].body.get('message')}")
        for (state, our), (_, their) in zip(ours, theirs, strict=False):
            if our.status == their.status >= 400:
                continue
            if any(text in their.body.get("message", "") for text in ("unknown field", "field not declared in schema")):
                return Result(name, SKIPPED, "this version of kube-apiserver does not have the field")
            if found := differences(comparable(our), comparable(their)):
                log = self.log_path(name)
                log.write_text(
                    "\n".join([f"Step: {state}", *found, json.dumps(self.cases[name][0].manifest("set"), indent=2), ""])
                )
                return Result(name, FAILED, f"{state}: {found[0]}"[:400], str(log))
        return Result(name, PASSED)

    @contextlib.contextmanager
    def start(self) -> Iterator[RunTest]:
        recordings = self.options.recordings / self.inputs()["kube-apiserver"][:16]
        recordings.mkdir(parents=True, exist_ok=True)
        with Hosts(1) as hosts:
            # Controllers would change the objects, and none run beside kube-apiserver.
            fleet = self.fleet(hosts, "hollow")
            fleet.up(hosts[0], "--components=store,apiserver", f"--service-cidr={SERVICE_CIDR}")
            fleet.kubectl(hosts[0]).run("delete", "storageclasses,ingressclasses", "--all")
            troupe = Target(Server(tls_of(fleet.kubeconfig), hosts.outside, hosts[0].address, self.options.timeout))
            reference = functools.cache(lambda: Target(self.start_reference(hosts.outside)))

            def compare(name: str) -> Result:
                field, method = self.cases[name]
                order = itertools.chain(*itertools.permutations(field.states, 2)) if self.options.all_pairs else SHORT_WALK
                states = [state for state in order if state in field.states]
                key = "t" + hashlib.sha256(repr((field, method, states)).encode()).hexdigest()[:16]
                file = recordings / f"{key}.json"
                if not file.exists():
                    file.write_text(json.dumps(reference().walk(key, field, method, states), default=dataclasses.asdict))
                theirs = [(state, Response(**response)) for state, response in json.loads(file.read_text())]
                return self.result_of(name, troupe.walk(key, field, method, states), theirs)

            yield compare

    def is_serial(self, name: str) -> bool:
        return True
