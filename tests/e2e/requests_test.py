"""HTTP behavior that kubectl does not show: indentation, list items, timeouts and the permissions of a WebSocket."""

import http.client
import json
import threading
import urllib.parse

from api_client import tls_of
from extension_test import own_cluster
from extensions import Document, Request, Server, configuration, reviewed, webhook
from harness import Kubectl, config_map, expect, expect_equal, expect_in, expect_not_in, wait_for

RUNS = "clusters"
MAPS = "/api/v1/namespaces/default/configmaps"


def test_request_handling(outer: Kubectl) -> None:
    released = threading.Event()

    def admit(request: Request) -> Document:
        released.wait(60 if request.body["request"]["name"] == "slow" else 0)
        return reviewed(request, allowed=False)

    with own_cluster(outer) as (cluster, k, folder), Server(folder, "localhost", admit) as server:
        tls = tls_of(cluster.kubeconfig)
        address = urllib.parse.urlsplit(k.json("config", "view")["clusters"][0]["cluster"]["server"]).netloc

        def send(path: str, headers: dict[str, str] | None = None, body: Document | None = None) -> tuple[int, str]:
            connection = http.client.HTTPSConnection(address, context=tls)
            connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers or {})
            response = connection.getresponse()
            return response.status, response.read().decode()

        for path in ("/api/v1/namespaces/default", f"{MAPS}/missing", "/apis/missing", "/apis"):
            expect_in('\n  "kind": "', send(path, {"User-Agent": "curl/8"})[1])
            expect_in('\n  "kind": "', send(f"{path}?pretty=true")[1])
            expect_equal(send(path)[1][-2:], "}\n")
            expect_in('"kind":"', send(path, {"User-Agent": "Mozilla/5.0", "Sec-Fetch-Dest": "empty"})[1])
        expect_not_in("kind", json.loads(send("/api/v1/namespaces")[1])["items"][0])

        expect_in('kubernetes_healthcheck{name="etcd",type="readyz"} 1', send("/metrics/slis")[1])
        metrics = send("/metrics")[1]
        expect_in('apiserver_client_certificate_expiration_seconds_bucket{le="3600"} 0', metrics)
        expect_in('apiserver_flowcontrol_nominal_limit_seats{priority_level="catch-all"}', metrics)

        k.run("create", "clusterrole", "reader", "--verb=get", "--resource=pods,pods/exec,pods/log")
        k.run("create", "clusterrolebinding", "reader", "--clusterrole=reader", "--user=reader")
        pod, reader = "/api/v1/namespaces/default/pods/missing", {"Impersonate-User": "reader"}
        wait_for("the role", lambda: "cannot create resource" in send(f"{pod}/exec?command=id", reader)[1])
        wait_for("the role", lambda: send(f"{pod}/log", reader)[0] == 404)

        # Admission runs before the check that a new object has no resourceVersion.
        copied = config_map("copied")
        copied["metadata"]["resourceVersion"] = "5"
        expect_in("resourceVersion should not be set", send(MAPS, body=copied)[1])
        k.apply(configuration("Validating", webhook("deny", server.client_config("/"), ["configmaps"])))
        wait_for("the webhook", lambda: all("denied" in send(MAPS, body=copied)[1] for _ in range(4)))

        expect_equal(send(f"{MAPS}?timeout=soon")[0], 400)
        expect_equal(send(f"{MAPS}?timeout=30s")[0], 200)
        code, text = send(f"{MAPS}?timeout=100ms", body=config_map("slow"))
        released.set()
        expect(code == 504 and "allotted timeout" in text, text)
