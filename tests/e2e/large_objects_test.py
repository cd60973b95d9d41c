"""Objects whose bodies stay in the store are complete wherever a client sees them."""

import base64
import json
import random

from fleet import Fleet
from harness import expect, expect_equal, wait_for
from hosts import Hosts
from long_tests import release_only
from shards_test import place

RUNS = "hosts"
NEEDS = ("node", "token")
CORE = "/api/v1/namespaces/default"
COLLECTIONS = {
    "Secret": f"{CORE}/secrets",
    "ConfigMap": f"{CORE}/configmaps",
    "Report": "/apis/example.com/v1/namespaces/default/reports",
}
SCHEMA = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
CRD = {
    "metadata": {"name": "reports.example.com"},
    "spec": {
        "group": "example.com",
        "scope": "Namespaced",
        "names": {"kind": "Report", "plural": "reports"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": SCHEMA}],
    },
}
# Together, these exceed the bodies that a cache keeps.
NAMES = [f"large-{n}" for n in range(6)]


def data_of(name):
    return {"value": base64.b64encode(random.Random(name).randbytes(200_000)).decode()}


def call(api, method, path, body=None):
    code, response = api.request(method, path, body, "application/merge-patch+json" if method == "PATCH" else "application/json")
    expect(code < 300, f"{method} {path}: {code} {response.get('message')}")
    return response


def expect_complete(items):
    expect_equal([item["metadata"]["name"] for item in items], NAMES)
    for item in items:
        name = item["metadata"]["name"]
        expect(item["data"] == data_of(name), f"the data of {name} differs")
        expect_equal(item["metadata"]["annotations"], {"note": name})


def expect_all_complete(api):
    for path in COLLECTIONS.values():
        wait_for(f"the cache of {path}", lambda path=path: api.request("GET", f"{path}?limit=1")[0] == 200, 60)
        expect_complete(call(api, "GET", f"{path}?labelSelector=large")["items"])
        expect_complete([call(api, "GET", f"{path}/{name}") for name in NAMES])


def create_all(api, owner):
    call(api, "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", CRD)
    wait_for("the CRD", lambda: api.request("GET", COLLECTIONS["Report"])[0] == 200, 60)
    owners = [{"apiVersion": "v1", "kind": "ConfigMap", "name": owner["name"], "uid": owner["uid"]}]
    for kind, path in COLLECTIONS.items():
        version = "example.com/v1" if kind == "Report" else "v1"
        for name in NAMES:
            metadata = {"name": name, "annotations": {"note": name}, "ownerReferences": owners}
            call(api, "POST", path, {"apiVersion": version, "kind": kind, "metadata": metadata, "data": data_of(name)})
        for name in NAMES:
            call(api, "PATCH", f"{path}/{name}", {"metadata": {"labels": {"large": "true"}}})


def watch_events(fleet, host, path, revision, count):
    api = fleet.api(host, seconds=60)
    call(api, "GET", "/version")
    api.connection.request("GET", f"{path}?watch=1&labelSelector=large&resourceVersion={revision}")
    stream = api.connection.getresponse()
    events = [json.loads(stream.readline()) for _ in range(count)]
    api.close()
    return events


@release_only("libraries.a_watch_delivers_many_megabytes")
def test_bodies_survive_orphaning_a_move_a_key_rotation_and_a_restart(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        api = fleet.api(host, seconds=60)
        create_all(api, call(api, "POST", f"{CORE}/configmaps", {"metadata": {"name": "owner"}})["metadata"])
        call(api, "DELETE", f"{CORE}/configmaps/owner?propagationPolicy=Orphan")
        wait_for("the owner's deletion", lambda: api.request("GET", f"{CORE}/configmaps/owner")[0] == 404, 60)
        shard = json.loads(fleet.of(host, "store", "shards", "add", "-o", "json"))["shards"][-1]["id"]
        fleet.of(host, "store", "move", "configmaps", "--to", str(shard))
        wait_for("the end of the move", lambda: place(fleet, host, "configmaps") == shard, 60)
        fleet.of(host, "store", "encryption", "rotate")
        expect_all_complete(api)
        api.close()

        fleet.processes[host].kill()
        fleet.again(host)
        api = fleet.api(host, seconds=60)
        expect_all_complete(api)
        for path in COLLECTIONS.values():
            revision = call(api, "GET", f"{path}?limit=1")["metadata"]["resourceVersion"]
            call(api, "DELETE", f"{path}?labelSelector=large")
            events = watch_events(fleet, host, path, revision, len(NAMES))
            expect_equal({event["type"] for event in events}, {"DELETED"})
            expect_complete(sorted((event["object"] for event in events), key=lambda item: item["metadata"]["name"]))
        api.close()
        expect("was used but not loaded" not in hosts.logs(), "a component has read a partial object")
