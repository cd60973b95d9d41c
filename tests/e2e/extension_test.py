"""Servers that the API server calls: conversion and admission webhooks, API services, adapters for metrics."""

import base64
import contextlib
import json
import threading
from collections.abc import Iterator

from cluster import Cluster
from cluster_test import beside
from extensions import (
    Document,
    Request,
    Server,
    api_service,
    backup,
    configuration,
    define,
    definition,
    local_service,
    reviewed,
    version,
    webhook,
)
from harness import Kubectl, config_map, deployment, expect, expect_equal, expect_in, expect_not_in, wait_for
from long_tests import long_only
from raw_client import RawClient
from remote_things import Things, failure, talk_after_upgrade

RUNS = "clusters"


@contextlib.contextmanager
def own_cluster(k: Kubectl) -> Iterator[tuple[Cluster, Kubectl, str]]:
    with k.folder() as folder:
        other, client = beside(k, folder, "extended", runtime="hollow")
        try:
            yield other, client, folder
        finally:
            other.stop()


def convert(request: Request) -> Document:
    """v1 has `address`, v2 `host` and `port`."""
    asked = request.body["request"]
    for one in asked["objects"]:
        spec, one["apiVersion"] = one["spec"], asked["desiredAPIVersion"]
        if "address" in spec:
            one["spec"] = dict(zip(("host", "port"), spec["address"].split(":"), strict=True))
        else:
            one["spec"] = {"address": f"{spec['host']}:{spec['port']}"}
    return reviewed(request, result={"status": "Success"}, convertedObjects=asked["objects"])


def test_versions_by_webhook_and_after_a_restart(outer: Kubectl) -> None:
    text = {"type": "string"}
    with own_cluster(outer) as (cluster, k, folder), Server(folder, "localhost", convert) as server:

        def stored_as(name: str) -> Document:
            hook = {"clientConfig": server.client_config("/"), "conversionReviewVersions": ["v1"]}
            versions = [
                version("v1", {"properties": {"address": text}}, storage=name == "v1"),
                version("v2", {"properties": {"host": text, "port": text}}, storage=name == "v2"),
            ]
            return definition("example.com", versions, conversion={"strategy": "Webhook", "webhook": hook})

        def specs(name: str, *flags: str) -> list[Document]:
            return [each["spec"] for each in k.json("get", f"backups.{name}.example.com", *flags)["items"]]

        define(k, stored_as("v1"))
        k.apply(backup("example.com/v1", "old", address="a:1"))
        with k.stream("get", "backups.v2.example.com", "--watch", "-o", "jsonpath={.spec.host}-{.spec.port};") as watch:
            watch.until("a-1;")
            k.apply(backup("example.com/v2", "new", host="b", port="2"))
            watch.until("b-2;")
        k.apply(stored_as("v2"))
        cluster.kill()
        cluster.start()
        k.run("patch", "backups.v2.example.com", "new", "--type=merge", "-p", '{"spec":{"port":"3"}}')
        expect_equal(specs("v1", "--chunk-size=1"), [{"address": "b:3"}, {"address": "a:1"}])
        # An object that is written as it is comes into the new storage version, and needs no webhook there.
        k.run("replace", "-f", "-", stdin=k.json("get", "backups.v2.example.com", "old"))
        calls = len(server.seen)
        expect_equal(specs("v2"), [{"host": "b", "port": "3"}, {"host": "a", "port": "1"}])
        expect_equal(len(server.seen), calls)

        # An update is not written if the storage version drops its only change.
        narrow, wide = (version(name, {}, storage=name == "v1", subresources={"status": {}}) for name in ("v1", "v2"))
        narrow["schema"]["openAPIV3Schema"]["properties"]["status"] = {"type": "object"}
        wide["schema"]["openAPIV3Schema"]["properties"]["status"] = {"type": "object", "properties": {"a": text}}
        define(k, definition("lossy.example.com", [narrow, wide]))
        k.apply(backup("lossy.example.com/v2", "b"))
        patch = ("patch", "backups.v2.lossy.example.com", "b", "--subresource=status", "--type=merge", '-p={"status":{"a":"1"}}')
        wait_for("two updates with the same timestamp", lambda: k.json(*patch) == k.json(*patch))


def test_admission(outer: Kubectl) -> None:
    released = threading.Event()

    def judge(request: Request) -> Document:
        asked, path = request.body["request"], request.path.split("?")[0]
        data = (asked["object"] or asked["oldObject"]).get("data", {})
        if path == "/slow":
            released.wait(60)
        if path == "/check":
            why = {"message": f"no {asked['operation']} of {asked['kind']['kind']}"}
            return reviewed(request, allowed="red" not in data.values() and bool(data), status=why, warnings=["looked at"])
        patch = [{"op": "add", "path": f"/data{path}", "value": ",".join(sorted(data))}]
        return reviewed(request, allowed=True, patchType="JSONPatch", patch=base64.b64encode(json.dumps(patch).encode()).decode())

    with own_cluster(outer) as (_, k, folder), Server(folder, "localhost", judge) as server:
        ours = {"objectSelector": {"matchLabels": {"ours": "yes"}}}
        k.apply(config_map("red", {"ours": "yes"}, a="red"), deployment("web"))
        first = webhook("first", server.client_config("/first"), ["configmaps"], reinvocationPolicy="IfNeeded", **ours)
        second = webhook("second", server.client_config("/second"), ["configmaps"], **ours)
        check = webhook("check", server.client_config("/check"), ["configmaps"], **ours)
        others = webhook("others", server.client_config("/check"), ["*/scale", "pods/exec"])
        only_slow = [{"name": "slow", "expression": "request.name.startsWith('slow')"}]
        slow = webhook("slow", server.client_config("/slow"), ["secrets"], matchConditions=only_slow, timeoutSeconds=1)
        for hook in (first, second):
            hook["rules"][0]["operations"] = ["CREATE"]
        k.apply(configuration("Mutating", first, second), configuration("Validating", check, others, slow))
        wait_for("the webhooks", lambda: "no DELETE of ConfigMap" in k.call("delete", "cm", "red", "--dry-run=server").stderr)
        made = k.done("create", "-o", "json", "-f", "-", stdin=config_map("m", {"ours": "yes"}, a="b"))
        expect_equal(json.loads(made.stdout)["data"], {"a": "b", "first": "a,first,second", "second": "a,first"})
        expect_in("Warning: looked at", made.stderr)
        denied = k.fails("patch", "cm", "m", "-p", '{"data":{"a":"red"}}')
        expect_in('admission webhook "check.example.com" denied the request: no UPDATE of ConfigMap', denied)
        expect_in("no UPDATE of Scale", k.fails("scale", "deployment", "web", "--replicas=2"))
        pod = wait_for("a pod", lambda: k.names("pods"))[0]
        expect_in("no CONNECT of PodExecOptions", k.fails("exec", pod, "--", "true"))
        expect_in('/slow?timeout=1s": context deadline exceeded', k.fails("create", "secret", "generic", "slow"))
        k.run("create", "secret", "generic", "quick")
        released.set()


def adapter(request: Request) -> Document:
    path = request.path.split("?")[0]
    if path.endswith("/v1beta1"):
        queue = {"name": "queue", "namespaced": True, "kind": "ExternalMetricValueList", "verbs": ["get"]}
        return {"kind": "APIResourceList", "groupVersion": path.removeprefix("/apis/"), "resources": [queue]}
    if path.endswith("/moved"):
        return {"code": 302, "location": "/version"}
    return {"kind": "ExternalMetricValueList", "items": [{"metricName": "queue", "value": "30"}]}


def test_api_service_and_external_metrics(outer: Kubectl) -> None:
    with own_cluster(outer) as (_, k, folder):
        trusted = k.within("kube-system").json("get", "cm", "extension-apiserver-authentication")["data"]
        with Server(folder, "adapter.default.svc", adapter, trusted["requestheader-client-ca-file"]) as server:
            group, metadata = "external.metrics.k8s.io", {"name": "adapter"}
            k.apply(api_service(group, "v1beta1", "adapter", server))
            wait_for("the reason", lambda: "False (ServiceNotFound)" in k.run("get", "apiservices"))
            expect_in("ServiceUnavailable", k.fails("get", "--raw", f"/apis/{group}/v1beta1"))
            k.apply(local_service("adapter"))
            k.run("wait", "--for=condition=Available", "apiservice", f"v1beta1.{group}")
            wait_for("its discovery", lambda: "ExternalMetricValueList" in k.call("api-resources", "--cached=false").stdout)

            path = f"/apis/{group}/v1beta1/namespaces/default/queue"
            expect_in("Forbidden", k.fails("get", "--raw", path, "--as=nobody"))
            expect_in('"value": "30"', k.run("get", "--raw", path, "--as=ann", "--as-group=system:masters"))
            heard = next(r.headers for r in server.seen if r.headers["X-Remote-User"] == "ann")
            expect("system:masters" in heard.get_all("X-Remote-Group", []), heard)
            expect_not_in("impersonate", str(heard).lower())
            expect_in("attempted to redirect", k.fails("get", "--raw", path.replace("queue", "moved")))

            metric = {
                "type": "External",
                "external": {"metric": {"name": "queue"}, "target": {"type": "AverageValue", "averageValue": "10"}},
            }
            target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
            scaler = {"scaleTargetRef": target, "maxReplicas": 9, "metrics": [metric]}
            k.apply(
                deployment("web"),
                {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": metadata, "spec": scaler},
            )
            wait_for("three replicas", lambda: k.json("get", "deployment", "web")["spec"]["replicas"] == 3)


def test_api_service_with_objects_and_streams(outer: Kubectl) -> None:
    things = Things("things/a", "singles/b", "singles/held")
    with own_cluster(outer) as (_, k, folder), Server(folder, "things.default.svc", things.answer) as server:
        k.apply(api_service("example.com", "v2", "things", server))
        wait_for("the reason", lambda: "False (ServiceNotFound)" in k.run("get", "apiservices"))
        k.run("create", "namespace", "shop")
        k.run("delete", "namespace", "shop", "--wait=false")

        def conditions() -> str:
            return str(k.json("get", "namespace", "shop")["status"])

        wait_for("the silent server to be named", lambda: "server APIs: example.com/v2" in conditions())
        k.apply(local_service("things"))
        wait_for("what is left to be named", lambda: "singles.example.com still exist" in conditions())
        expect_equal(things.kept, {"singles/held"})
        things.kept.clear()
        k.run("wait", "--for=delete", "namespace/shop")

        with RawClient(k) as client:
            talk_after_upgrade(client)
        with RawClient(k) as client:
            expect_in("HTTP/1.1 404", client.ask("/apis/example.com/v2/none", Connection="Upgrade", Upgrade="other"))


@long_only("extension.api_service_with_objects_and_streams")
def test_an_owner_reference_reaches_no_subresource(outer: Kubectl) -> None:
    def respond(request: Request) -> Document:
        path = request.path.split("?")[0]
        if path.endswith("/v2"):
            things = {"name": "things", "namespaced": True, "kind": "Thing", "verbs": ["get", "list", "watch", "delete"]}
            return {"kind": "APIResourceList", "groupVersion": "example.com/v2", "resources": [things]}
        return {"kind": "List", "items": []} if path.endswith("/things") else failure(404)

    with own_cluster(outer) as (_, k, folder), Server(folder, "things.default.svc", respond) as server:
        k.apply(local_service("things"), api_service("example.com", "v2", "things", server))
        # The first deletion shows that the garbage collector knows the type.
        for name, owner in (("first", "gone"), ("crafted", "a/marker"), ("last", "gone")):
            dependent = config_map(name)
            reference = {"apiVersion": "example.com/v2", "kind": "Thing", "name": owner, "uid": name}
            dependent["metadata"]["ownerReferences"] = [reference]
            k.apply(dependent)
            if owner == "gone":
                wait_for("the garbage collector", lambda: not {"first", "last"} & set(k.names("configmaps")), 90)
        expect_equal([request.path for request in server.seen if "marker" in request.path], [])
