"""Priority and fairness: a client that floods its level is refused, and neither others nor a slow webhook feel it."""

import concurrent.futures
import http.client
import json
import threading
import urllib.parse

from api_client import tls_of
from extension_test import own_cluster
from extensions import Document, Request, Server, backup, configuration, define, definition, reviewed, version, webhook
from harness import Kubectl, config_map, expect, expect_equal, expect_in, service, wait_for

RUNS = "clusters"
MAPS = "/api/v1/namespaces/default/configmaps"


def one_seat_for(user: str) -> list[Document]:
    head = {"apiVersion": "flowcontrol.apiserver.k8s.io/v1", "metadata": {"name": user}}
    limited = {"nominalConcurrencyShares": 0, "borrowingLimitPercent": 0, "limitResponse": {"type": "Reject"}}
    everything = {"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"], "namespaces": ["*"]}
    rule = {"subjects": [{"kind": "User", "user": {"name": user}}], "resourceRules": [everything]}
    return [
        {**head, "kind": "PriorityLevelConfiguration", "spec": {"type": "Limited", "limited": limited}},
        {**head, "kind": "FlowSchema", "spec": {"priorityLevelConfiguration": {"name": user}, "rules": [rule]}},
    ]


def test_levels_have_seats_of_their_own(outer: Kubectl) -> None:
    released, calls = threading.Event(), list[str]()

    def slowly(request: Request) -> Document:
        calls.append(request.body["request"]["name"])
        released.wait(60 if request.body["request"]["name"] == "held" else 0)
        return reviewed(request, allowed=True)

    with own_cluster(outer) as (cluster, k, folder), Server(folder, "localhost", slowly) as server:
        tls, address = (
            tls_of(cluster.kubeconfig),
            urllib.parse.urlsplit(k.json("config", "view")["clusters"][0]["cluster"]["server"]),
        )

        def ask(user: str, path: str = MAPS, body: Document | None = None, accept: str = "*/*") -> http.client.HTTPResponse:
            connection = http.client.HTTPSConnection(address.netloc, context=tls)
            headers = {"Impersonate-User": user, "Accept": accept, "Connection": "close"}
            connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
            return connection.getresponse()

        wait_for("the default schemas", lambda: len(k.names("flowschemas")) == 11)
        k.run("create", "clusterrolebinding", "all", "--clusterrole=cluster-admin", "--user=noisy", "--user=quiet")
        k.apply(*one_seat_for("noisy"))
        k.run("wait", "--for=condition=Dangling=false", "flowschema/noisy")
        uid = k.json("get", "flowschema", "noisy")["metadata"]["uid"]
        wait_for("the schema", lambda: all(ask("noisy").getheader("X-Kubernetes-PF-FlowSchema-UID") == uid for _ in range(4)))
        expect(
            ask("quiet", "/livez/ping").getheader("X-Kubernetes-PF-FlowSchema-UID"), "clients learn of it from the health check"
        )
        denied = ask("unprivileged", "/livez/ping")
        expect_equal((denied.status, bool(denied.getheader("X-Kubernetes-PF-FlowSchema-UID"))), (403, True))

        with concurrent.futures.ThreadPoolExecutor(24) as pool:

            def flood() -> bool:
                fresh = {**config_map(""), "metadata": {"generateName": "n-"}}
                answers = list(pool.map(lambda user: (user, ask(user, body=fresh)), ["noisy", "noisy", "quiet"] * 16))
                expect_equal({each.status for user, each in answers if user == "quiet"}, {201})
                return any(each.status == 429 and each.getheader("Retry-After") for _, each in answers)

            wait_for("a refusal", flood)
            expect_in('apiserver_flowcontrol_rejected_requests_total{flow_schema="noisy"', k.run("get", "--raw=/metrics"))

            k.apply(
                configuration(
                    "Validating", webhook("slow", server.client_config("/"), ["configmaps", "services"], timeoutSeconds=30)
                )
            )
            wait_for("the webhook", lambda: k.call("create", "configmap", "a", "--dry-run=server") and calls)
            held = pool.submit(ask, "noisy", MAPS.replace("configmaps", "services"), service("held", "web"))
            wait_for("the call", lambda: "held" in calls)
            expect_equal([ask("noisy").status for _ in range(4)], [200] * 4)
            k.apply(service("other", "web"))
            expect(not held.done(), "a Service has waited for the webhook of another")
            released.set()
            expect_equal(held.result().status, 201)
            expect_equal(calls.count("held"), 1)

        define(k, definition("example.com", [version("v1", {})]))
        k.apply(backup("example.com/v1", "b"))
        expect_equal(ask("quiet", "/apis/example.com/v1/backups", accept="application/vnd.kubernetes.protobuf").status, 406)
        wait_for("healthy components", lambda: k.run("get", "componentstatuses").count("Healthy") == 3)
