"""Plants a marker in each input that can hold a secret, makes the input fail, and searches what other users can read."""

import base64
import json
import pathlib
import re
import shutil
import urllib.parse

from api_client import Connection, tls_of
from extensions import Server, configuration, reviewed, webhook
from fleet import API_PORT, Fleet
from harness import IDLE, Skipped, deployment, expect, expect_equal, expect_in, expect_not_in, pod, wait_for
from hosts import Hosts
from volume_backups import claim

RUNS = "hosts"
ROOT = pathlib.Path(__file__).resolve().parents[2]
INSPECT = "/troupe/v1/inspect/"
TRACE = "5" * 32
PRINT_AND_FAIL = 'printf "\\033[31m%s\\033[0m\\n" "$VALUE"; exit 3'
FAILING_EXEC = {"exec": {"command": ["sh", "-c", PRINT_AND_FAIL]}}


def marker(name):
    return f"mArKeR{name.replace('-', '')}"


def secret(name, data, kind="Opaque"):
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "type": kind, "stringData": data}


def pod_with_secret(name, script=IDLE, **fields):
    """The variable VALUE has the marker."""
    return [secret(name, {"VALUE": marker(name)}), pod(name, script, envFrom=[{"secretRef": {"name": name}}], **fields)]


def backed_up_pod(name, hook):
    volume = claim(name)
    volume["metadata"]["annotations"] = {"troupe.dev/backup": "true"}
    spec = {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": name}}]}
    fields = {"spec": spec, "volumeMounts": [{"name": "v", "mountPath": "/v"}]}
    return [volume, *pod_with_secret(name, annotations={f"troupe.dev/backup-{hook}": PRINT_AND_FAIL}, **fields)]


def ingress(name, annotations=None, **spec):
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    rule = {"host": f"{name}.test", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}
    metadata = {"name": name, "annotations": annotations or {}}
    return {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": metadata, "spec": {"rules": [rule], **spec}}


def bad_pull_secret(name, site):
    registry = f"localhost:{site.server.server_port}"
    logins = json.dumps({"auths": {registry: {"auth": marker(name) + "!"}}})
    return [
        secret(name, {".dockerconfigjson": logins}, "kubernetes.io/dockerconfigjson"),
        pod(name, image=f"{registry}/app", spec={"imagePullSecrets": [{"name": name}]}),
    ]


def http_probe(name, _):
    page = "HTTP/1.1 302 Found\\r\\nLocation: http://elsewhere.test/\\r\\nConnection: close\\r\\n\\r\\n%s"
    script = f'while :; do printf "{page}" "$VALUE" | nc -l -p 8080 >/dev/null; done'
    return pod_with_secret(name, script, readinessProbe={"periodSeconds": 1, "httpGet": {"port": 8080}})


def failing_webhook(name, site, **fields):
    selector = {"matchLabels": {"app": name}}
    hooks = configuration(
        "Validating", webhook(name, site.server.client_config(f"/{name}"), ["pods"], objectSelector=selector, **fields)
    )
    hooks["metadata"]["name"] = name
    return [hooks, deployment(name)]


def respond_with_marker(request):
    name = urllib.parse.urlsplit(request.path).path.strip("/")
    if name == "webhook-denial":
        return reviewed(request, allowed=False, status={"message": marker(name)})
    return {"code": 500, "kind": "Status", "apiVersion": "v1", "status": "Failure", "message": marker(name)}


def manifest_file(name, site, text):
    (site.manifests / f"{name}.yaml").write_text(text.replace("MARKER", marker(name)))
    return []


# The name of an input, a function that returns its objects for the namespace "shop", and a pattern for what an administrator
# reads when it has failed. Without a pattern, the administrator must find the marker.
INPUTS = [
    ("manifest", lambda n, site: manifest_file(n, site, BAD_MANIFEST), None),
    ("manifest-syntax", lambda n, site: manifest_file(n, site, "password: *MARKER"), r"manifest manifest-syntax\.yaml"),
    ("webhook-denial", failing_webhook, None),
    ("webhook-error", lambda n, site: failing_webhook(n, site, failurePolicy="Ignore"), "WebhookSkipped"),
    ("exec-probe", lambda n, _: pod_with_secret(n, readinessProbe={"periodSeconds": 1, **FAILING_EXEC}), None),
    ("http-probe", http_probe, None),
    ("post-start", lambda n, _: pod_with_secret(n, lifecycle={"postStart": FAILING_EXEC}), "FailedPostStartHook"),
    ("pre-hook", lambda n, _: backed_up_pod(n, "pre-hook"), None),
    ("post-hook", lambda n, _: backed_up_pod(n, "post-hook"), None),
    ("termination", lambda n, _: pod_with_secret(n, 'echo "$VALUE" >/dev/termination-log; exit 1'), None),
    ("log-tail", lambda n, _: pod_with_secret(n, PRINT_AND_FAIL, terminationMessagePolicy="FallbackToLogsOnError"), None),
    ("command", lambda n, _: pod_with_secret(n, command=["/$(VALUE)"]), None),
    ("pull-secret", bad_pull_secret, r"Failed to pull image \\\"localhost"),
    (
        "ingress-tls",
        lambda n, _: [
            secret(n, {"tls.crt": marker(n), "tls.key": marker(n)}, "kubernetes.io/tls"),
            ingress(n, tls=[{"hosts": [f"{n}.test"], "secretName": n}]),
        ],
        r'secret \\"ingress-tls',
    ),
    (
        "ingress-auth",
        lambda n, _: [
            secret(n, {"auth": f"{marker(n)}:{marker(n)}!"}),
            ingress(n, {"nginx.ingress.kubernetes.io/auth-type": "basic", "nginx.ingress.kubernetes.io/auth-secret": n}),
        ],
        "names a Secret without a user",
    ),
]
BAD_MANIFEST = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: shop, labels: {a: 'MARKER!'}}}"
# These come from the host's files, so the node's log may have them.
HOST_INPUTS = ("manifest", "manifest-syntax")


def markers_in(text):
    """Also finds a marker that is encoded like the data of a Secret."""
    forms = {name: (marker(name), base64.b64encode(marker(name).encode()).decode()[:-4]) for name, _, _ in INPUTS}
    return {name for name, (plain, encoded) in forms.items() if re.search(plain + r"(?![a-z])", text) or encoded in text}


class Site:
    def __init__(self, fleet, host, server):
        self.host, self.server, self.manifests = host, server, pathlib.Path(host.data, "manifests")
        self.connection = Connection(tls_of(fleet.kubeconfig), fleet.hosts.outside, (host.address, API_PORT), 30)

    def request(self, path, user=None, body=None):
        headers = {"Impersonate-User": user} if user else {}
        if body:
            headers = {"Content-Type": "application/json", "traceparent": f"00-{TRACE}-{'1' * 16}-01"}
        self.connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
        response = self.connection.getresponse()
        return response.status, response.read().decode(errors="replace")

    def read(self, path, user=None):
        return self.request(path, user)[1]

    def resources(self):
        """Yields the path of each API version, with each of its resources that can be listed."""
        groups = json.loads(self.read("/apis"))["groups"]
        for prefix in ["/api/v1", *(f"/apis/{g['preferredVersion']['groupVersion']}" for g in groups)]:
            yield from ((prefix, r) for r in json.loads(self.read(prefix)).get("resources", []) if "list" in r["verbs"])


def troupe_routes():
    """The paths that the source code or the reference names."""
    sources = (f for top in ("actors", "policies", "tools") for f in (ROOT / top).rglob("*.[ch]pp"))
    found = {path for f in sources for path in re.findall(r'"(/troupe/v1/[a-z/-]*[a-z])', f.read_text())}
    documented = re.findall(r"`GET ([a-z]+)`", (ROOT / "docs/reference/inspection-api.md").read_text())
    return found | {INSPECT + name for name in documented}


def all_paths(site):
    """Every list, every route with the parameters that select the failures, and the state of every actor."""
    paths = {"/metrics", *(p for p in json.loads(site.read("/"))["paths"] if not p.startswith(("/api", "/openapi")))}
    objects, steps = [("nodes", site.host.name)], []
    for prefix, resource in site.resources():
        name, group = resource["name"], prefix.split("/")[2] if prefix != "/api/v1" else ""
        paths |= {f"{prefix}/{name}", *(f"{prefix}/namespaces/{ns}/{name}" for ns in ("default", "kube-system", "shop"))}
        if name != "events" and (resource["namespaced"] or name == "persistentvolumes"):
            scope = "/namespaces/shop" if resource["namespaced"] else ""
            for item in json.loads(site.read(f"{prefix}{scope}/{name}")).get("items", []):
                objects.append((name, item["metadata"]["name"]))
                steps.append(f"{name}{group and '.' + group}/{scope and 'shop/'}{item['metadata']['name']}")
    for route in troupe_routes():
        paths |= {
            route,
            f"{route}?all=true&allNamespaces=true&trace={TRACE}&objects={','.join(steps)}",
            f"{route}?namespace=shop",
        }
    paths |= {f"{INSPECT}{route}?namespace=shop&object={kind}/{name}" for route in ("why", "follow") for kind, name in objects}
    actors = json.loads(site.read(INSPECT + "actors?all=true"))["nodes"][0]["actors"]
    return sorted(paths | {f"{INSPECT}actors/{each['id']}?node={site.host.name}" for each in actors})


def grant(k, user, rules, namespace=None):
    api, name = "rbac.authorization.k8s.io", f"{user}-{namespace or 'cluster'}"
    basics = {"apiVersion": f"{api}/v1", "metadata": {"name": name}}
    binding = {"roleRef": {"apiGroup": api, "kind": "ClusterRole", "name": name}, "subjects": [{"kind": "User", "name": user}]}
    k.within(namespace or "default").apply(
        {**basics, "kind": "ClusterRole", "rules": rules},
        {**basics, "kind": "RoleBinding" if namespace else "ClusterRoleBinding", **binding},
    )


def reading(*resources):
    return {"apiGroups": ["*"], "resources": list(resources), "verbs": ["get", "list"]}


def add_users(k, site):
    """The outsider reads everything but the namespace "shop". The other two read a part of that."""
    routes = {"nonResourceURLs": ["*"], "verbs": ["get"]}
    grant(k, "outsider", [routes, reading(*{r["name"] for _, r in site.resources() if not r["namespaced"]} - {"pods"})])
    for namespace in ("default", "kube-system"):
        grant(k, "outsider", [reading("*")], namespace)
    for user, resources in (("pod-reader", ["pods"]), ("event-reader", ["pods", "events"])):
        grant(k, user, [routes])
        grant(k, user, [reading(*resources)], "shop")


def missing_failures(site):
    paths = "/api/v1/events", "/api/v1/namespaces/shop/pods", INSPECT + "problems"
    text = "\n".join(site.read(path) for path in paths)
    found = markers_in(text)
    missing = [name for name, _, pattern in INPUTS if not (re.search(pattern, text) if pattern else name in found)]
    node = site.read(f"/api/v1/nodes/{site.host.name}")
    return missing + [reason for reason in ("ApplyFailed", "VolumeBackupFailed") if reason not in node]


def find_leaks(site, log):
    leaks, readable = [], 0
    for path in all_paths(site):
        code, text = site.request(path, "outsider")
        readable += code == 200
        leaks += [f"{name} in {path[:80]}" for name in markers_in(text)]
    expect(readable > 200, f"the outsider can read only {readable} paths")
    for page in ("metrics", "metrics/probes", "stats/summary"):
        leaks += [f"{name} in {page}" for name in markers_in(site.read(f"/api/v1/nodes/{site.host.name}/proxy/{page}"))]
    return leaks + [f"{name} in the node's log" for name in markers_in(log.text()) if name not in HOST_INPUTS]


def test_text_reaches_only_those_who_may_read_its_source(c):
    if not shutil.which("restic"):
        raise Skipped("restic is not installed")
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        pathlib.Path(host.data, "manifests").mkdir(parents=True)
        node = fleet.up(host, "--backup-interval", "2s")
        fleet.load_image(host)
        with host.network():
            server = Server(hosts.home, "localhost", respond_with_marker)
        with server:
            k, site = fleet.kubectl(host, "shop"), Site(fleet, host, server)
            k.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}})
            add_users(k, site)
            for name, plant, _ in INPUTS:
                k.apply(*plant(name, site))
            traced = pod_with_secret("exec-probe", readinessProbe=FAILING_EXEC)[1]
            traced["metadata"]["name"] = "traced"
            expect_equal(site.request("/api/v1/namespaces/shop/pods", body=traced)[0], 201)
            wait_for("all inputs to fail", lambda: expect_equal(missing_failures(site), []) or True, 60)
            expect_equal("\n".join(find_leaks(site, node)), "")

            for path in ("steps?objects=pods/shop/exec-probe", "follow?namespace=shop&object=pod/exec-probe"):
                expect_in(marker("exec-probe"), site.read(INSPECT + path))
                expect_in(marker("exec-probe"), site.read(INSPECT + path, "event-reader"))
                expect_not_in(marker("exec-probe"), site.read(INSPECT + path, "pod-reader"))
            expect_in("Unhealthy: (withheld", site.read(INSPECT + "steps?objects=pods/shop/exec-probe", "outsider"))
            expect_in(marker("pre-hook"), site.read("/api/v1/namespaces/shop/events", "event-reader"))
            expect_not_in("[31m" + marker("log-tail"), site.read(INSPECT + "why?namespace=shop"))
            expect_not_in("\x1b", k.fails("exec", "exec-probe", "--", "/\x1b[2J"))
        node.stop()
