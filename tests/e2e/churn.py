"""Work that should leave nothing behind in a node's memory. No name, user or token is used twice."""

import http.client
import json
import pathlib
import re
import ssl

from api_client import tls_of
from extensions import backup, definition, version
from harness import config_map, deployment, expect, pod, service, wait_for

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
RBAC = "rbac.authorization.k8s.io"


class Churn:
    def __init__(self, kubeconfig):
        server = re.search(r"server: https://(\S+)", pathlib.Path(kubeconfig).read_text())[1]
        self.admin = http.client.HTTPSConnection(server, timeout=120, context=tls_of(kubeconfig))
        trust = ssl.create_default_context(cadata=b"".join(tls_of(kubeconfig).get_ca_certs(binary_form=True)))
        self.tenant = http.client.HTTPSConnection(server, timeout=120, context=trust)

    def close(self):
        """The next request opens a new connection."""
        self.admin.close()
        self.tenant.close()

    def call(self, method, path, body=None, token=None, allowed=()):
        connection = self.tenant if token else self.admin
        headers = {"Content-Type": "application/json", **({"Authorization": f"Bearer {token}"} if token else {})}
        connection.request(method, path, body and json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read()
        expect(response.status < 300 or response.status in allowed, f"{method} {path}: {text[:300]}")
        return json.loads(text)

    def abandon_watches(self, path, count):
        for _ in range(count):
            self.admin.request("GET", f"{path}?watch=1&allowWatchBookmarks=true&timeoutSeconds=3600")
            with self.admin.getresponse() as response:
                expect(response.status == 200, f"the watch of {path} failed with {response.status}")
            self.admin.close()

    def create_application(self, namespace, name):
        def create(group, plural, body):
            return self.call("POST", f"{group}/namespaces/{namespace}/{plural}", body)

        named = {"metadata": {"name": name}}
        create("/api/v1", "serviceaccounts", named)
        role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}
        subject = {"kind": "ServiceAccount", "name": name, "namespace": namespace}
        create(f"/apis/{RBAC}/v1", "rolebindings", {**named, "roleRef": role, "subjects": [subject]})
        create("/api/v1", "configmaps", config_map(name, {name: name}, text=name * 100))
        create("/api/v1", "secrets", {**named, "stringData": {"key": name}})
        create("/api/v1", "services", service(name, name))
        spec = {"serviceAccountName": name, "volumes": [{"name": "settings", "configMap": {"name": name}}]}
        create("/apis/apps/v1", "deployments", deployment(name, 3, template=spec))
        budget = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": name}}}
        create("/apis/policy/v1", "poddisruptionbudgets", {**named, "spec": budget})
        unschedulable = pod(name, spec={"nodeSelector": {name: name}, "restartPolicy": "Never"})["spec"]
        create("/apis/batch/v1", "jobs", {**named, "spec": {"template": {"spec": unschedulable}}})
        token = create("/api/v1", f"serviceaccounts/{name}/token", {"spec": {}})["status"]["token"]
        self.call("GET", f"/api/v1/namespaces/{namespace}/pods?labelSelector=app={name}", token=token, allowed=(401, 403))

    def run_round(self, name, applications=10):
        namespace, group = f"/api/v1/namespaces/{name}", f"{name}.example.com"
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
        self.call("POST", "/api/v1/nodes", {"metadata": {"name": name}, "spec": {"unschedulable": True}})
        self.call("POST", CRDS, definition(group, [version("v1", {"properties": {"a": {"type": "string", "pattern": name}}})]))
        for number in range(applications):
            self.create_application(name, f"{name}-{number}")
        custom = f"/apis/{group}/v1/namespaces/{name}/backups"
        wait_for("the CRD to be served", lambda: self.call("POST", custom, backup(f"{group}/v1", name, a=name)))
        self.abandon_watches(f"{namespace}/pods", applications)
        running = f"{namespace}/pods?fieldSelector=status.phase=Running"
        wait_for("the pods to run", lambda: len(self.call("GET", running)["items"]) == 3 * applications)
        for path in (namespace, f"{CRDS}/backups.{group}", f"/api/v1/nodes/{name}"):
            self.call("DELETE", path)
        wait_for("the namespace to be deleted", lambda: self.call("GET", namespace, allowed=(404,))["kind"] == "Status")
