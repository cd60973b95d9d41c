"""StorageVersionMigrations: rewrites, stored versions of CRDs, restarts and failures."""

import threading

from extension_test import own_cluster
from extensions import Document, Request, Server, backup, configuration, define, definition, reviewed, version, webhook
from harness import Kubectl, config_map, expect_equal, expect_in, wait_for

RUNS = "clusters"


def migration(name: str, group: str, resource: str) -> Document:
    spec = {"resource": {"group": group, "resource": resource}}
    return {
        "apiVersion": "storagemigration.k8s.io/v1",
        "kind": "StorageVersionMigration",
        "metadata": {"name": name},
        "spec": spec,
    }


def message(k: Kubectl, name: str, condition: str) -> str:
    """Returns the message of a condition that is true."""
    conditions = k.json("get", "storageversionmigration", name).get("status", {}).get("conditions", [])
    return "".join(c["message"] for c in conditions if (c["type"], c["status"]) == (condition, "True"))


def test_custom_resources_across_a_restart(outer: Kubectl) -> None:
    repaired = threading.Event()

    def convert(request: Request) -> Document:
        asked = request.body["request"]
        if not repaired.is_set() and any(each["metadata"]["name"] == "b12" for each in asked["objects"]):
            return reviewed(request, result={"status": "Failure", "message": "b12 is odd"})
        converted = [each | {"apiVersion": asked["desiredAPIVersion"]} for each in asked["objects"]]
        return reviewed(request, result={"status": "Success"}, convertedObjects=converted)

    with own_cluster(outer) as (cluster, k, folder), Server(folder, "localhost", convert) as server:
        define(k, definition("example.com", [version("v1", {})]))
        k.apply(*(backup("example.com/v1", f"b{i:02}") for i in range(20)))
        hook = {"strategy": "Webhook", "webhook": {"clientConfig": server.client_config("/"), "conversionReviewVersions": ["v1"]}}
        k.apply(definition("example.com", [version("v1", {}, storage=False), version("v2", {})], conversion=hook))
        k.apply(migration("m", "example.com", "backups"))
        wait_for("the error", lambda: "b12 is odd" in message(k, "m", "Stalled"))
        only_v2 = definition("example.com", [version("v2", {})], conversion=hook)
        expect_in("storedVersions", k.fails("apply", "-f", "-", stdin=only_v2))
        first = k.json("get", "backups.v2.example.com", "b00")

        cluster.kill()
        repaired.set()
        cluster.start()
        expect_equal(wait_for("success", lambda: message(k, "m", "Succeeded")), "Objects rewritten: 20")
        expect_equal(message(k, "m", "Stalled"), "")
        status = k.json("get", "crd", "backups.example.com")["status"]
        expect_equal(status["storedVersions"], ["v2"])
        expect_in("MigrationSucceeded", [c["reason"] for c in status["conditions"]])
        # The migration has continued from its checkpoint, and no object needs the webhook any more.
        repaired.clear()
        calls = len(server.seen)
        items = k.json("get", "backups.v2.example.com")["items"]
        expect_equal((len(items), items[0], len(server.seen)), (20, first, calls))
        k.apply(only_v2)
        k.apply(backup("example.com/v2", "b12") | {"status": {"note": "written"}})


def test_built_in_resources(outer: Kubectl) -> None:
    def deny(request: Request) -> Document:
        return reviewed(request, allowed=False, status={"message": "frozen"})

    with own_cluster(outer) as (_, k, folder), Server(folder, "localhost", deny) as server:
        k.apply(config_map("kept", {"frozen": "yes"}, a="b"))
        before = k.json("get", "cm", "kept", "--show-managed-fields")
        k.apply(migration("maps", "", "configmaps"), migration("usage", "metrics.k8s.io", "pods"))
        wait_for("success", lambda: message(k, "maps", "Succeeded"))
        after = k.json("get", "cm", "kept", "--show-managed-fields")
        expect_equal(len({each["metadata"].pop("resourceVersion") for each in (before, after)}), 2)
        expect_equal(after, before)
        expect_in("does not store", wait_for("the failure", lambda: message(k, "usage", "Failed")))
        expect_equal(k.run("get", "storageversionmigration", "maps", "--no-headers").split(), ["maps", "configmaps", "Succeeded"])
        expect_in("field is immutable", k.fails("apply", "-f", "-", stdin=migration("maps", "", "secrets")))
        expect_in("spec.resource.resource", k.fails("apply", "-f", "-", stdin=migration("bad", "", "Secret")))
        undo = ["--subresource=status", "--type=merge", "-p", '{"status":{"conditions":[]}}']
        expect_in("once it is true", k.fails("patch", "storageversionmigration", "maps", *undo))

        frozen = webhook("deny", server.client_config("/"), ["configmaps"], objectSelector={"matchLabels": {"frozen": "yes"}})
        k.apply(configuration("Validating", frozen))
        wait_for("the webhook", lambda: "frozen" in k.call("label", "cm", "kept", "a=b", "--dry-run=server").stderr)
        k.apply(migration("denied", "", "configmaps"))
        expect_in("cannot rewrite default/kept", wait_for("the failure", lambda: message(k, "denied", "Failed")))
