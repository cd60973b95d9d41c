"""Commands that wait for a condition survive an interruption of the API server, as they do in kubectl."""

import contextlib
import http.server
import json
import threading
import urllib.parse

from harness import expect_equal, expect_in
from own_client import own_client

RUNS = "clusters"
DISCONNECT = 0
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
APPS = {"groupVersion": "apps/v1", "version": "v1"}
RESOURCE = {"name": "deployments", "singularName": "deployment", "kind": "Deployment", "namespaced": True, "verbs": ["get"]}
DISCOVERY = {
    "/api": {"kind": "APIVersions", "versions": []},
    "/apis": {"kind": "APIGroupList", "groups": [{"name": "apps", "versions": [APPS], "preferredVersion": APPS}]},
    "/apis/apps/v1": {"kind": "APIResourceList", "groupVersion": "apps/v1", "resources": [RESOURCE]},
}
ROLLOUT = "rollout", "status", "deployment/web"
WAIT = "wait", "--for=condition=Available", "deployment/web"


def deployment(available):
    conditions = [{"type": "Available", "status": str(available)}]
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web", "namespace": "default", "uid": "1", "resourceVersion": str(1 + available)},
        "spec": {"replicas": 1},
        "status": {"replicas": 1, "updatedReplicas": 1, "availableReplicas": int(available), "conditions": conditions},
    }


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        if url.path in DISCOVERY:
            self.send(200, DISCOVERY[url.path])
        elif url.path == f"{DEPLOYMENTS}/web":
            self.send(200, deployment(False))
        elif url.path != DEPLOYMENTS or "sendInitialEvents" in url.query:
            self.send_error_status(404)
        elif self.server.has_listed and self.server.faults:
            if (code := self.server.faults.pop(0)) != DISCONNECT:
                self.send_error_status(code)
        elif "watch=true" in url.query:
            self.send(200, {"type": "MODIFIED", "object": deployment(True)})
        else:
            self.server.has_listed = True
            header = {"apiVersion": "apps/v1", "kind": "DeploymentList", "metadata": {"resourceVersion": "1"}}
            self.send(200, header | {"items": [deployment(False)]})

    def send_error_status(self, code):
        self.send(code, {"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": code, "message": f"fault {code}"})

    def send(self, code, body):
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode() + b"\n")

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def failing_server(*faults):
    """Yields kubectl's flags. After the first list, each list or watch gets the next fault, until none remains."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.faults, server.has_listed = list(faults), False
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"--server=http://127.0.0.1:{server.server_port}", "--namespace=default"
        finally:
            server.shutdown()


def test_rollout_status_continues_as_in_kubectl(k):
    outputs = []
    for client in (k, own_client(k)):
        with failing_server(503) as flags:
            outputs.append(client.run(*ROLLOUT, *flags).splitlines()[-1])
    expect_equal(outputs, ['deployment "web" successfully rolled out'] * 2)


def test_wait_reports_each_temporary_error_once(k):
    with failing_server(429, 429, DISCONNECT) as flags:
        done = own_client(k).done(*WAIT, *flags)
    expect_in("condition met", done.stdout)
    expect_equal(done.stderr.count("fault 429"), 1)
    expect_in("Unable to connect to the server", done.stderr)


def test_the_timeout_ends_the_retries(k):
    with failing_server(*[503] * 100) as flags:
        expect_in("timed out waiting", own_client(k).fails(*WAIT, "--timeout=500ms", *flags))


def test_a_denied_request_is_not_repeated(k):
    with failing_server(403) as flags:
        expect_in("fault 403", own_client(k).fails(*ROLLOUT, *flags))
