"""Whatever a node creates for an object goes away with that object.

TROUPE_NIGHTLY=1 adds CRDs, whose caches stay for 10 seconds, and waits for idle connections to close.
"""

import collections
import json
import os

from extension_test import own_cluster
from extensions import Server, api_service, backup, configuration, definition, local_service, reviewed, version, webhook
from harness import config_map, expect, pod, run_command, service, wait_for

RUNS = "clusters"
NIGHTLY = os.environ.get("TROUPE_NIGHTLY") == "1"
COUNT = 20 if NIGHTLY else 3


def respond(request):
    if "request" in request.body:
        return reviewed(request, allowed=True)
    return {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": request.path.removeprefix("/apis/"), "resources": []}


def create_and_delete(k, server, names):
    """Every object has one of the names in its own name."""
    first, second = [], []
    for name in names:
        hook = configuration("Validating", webhook(name, server.client_config("/" + name), ["configmaps"]))
        hook["metadata"]["name"] = name
        hook["webhooks"][0]["objectSelector"] = {"matchLabels": {"checked": name}}
        first += [hook, {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}]
        first += [{"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "spec": {"unschedulable": True}}]
        first += [{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name, "namespace": name}}]
        inside = [config_map(name, {"checked": name}), service(name, name), pod(name, spec={"serviceAccountName": name})]
        if NIGHTLY:
            first += [definition(f"{name}.example.com", [version("v1", {})])]
            inside += [backup(f"{name}.example.com/v1", name)]
        second += [{**each, "metadata": {**each["metadata"], "namespace": name}} for each in inside]
    k.apply(*first)
    if NIGHTLY:
        k.run("wait", "--for=condition=Established", "crd", "--all")
    remote = [api_service(f"{name}.example.org", "v1", "remote", server) for name in names]
    k.apply(*second, *remote)
    wait_for(
        "the pods to run",
        lambda: [p["status"]["phase"] for p in k.json("get", "pods", "-A")["items"]] == ["Running"] * len(names),
    )
    k.run("wait", "--for=condition=Available", "apiservices", *(each["metadata"]["name"] for each in remote), "--timeout=120s")
    k.run("delete", "--wait=false", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": remote + first}))
    wait_for("the namespaces to be deleted", lambda: not set(names) & set(k.names("namespaces")))


def test_deleted_objects_leave_no_actors_metrics_or_connections(outer):
    with own_cluster(outer) as (cluster, k, folder), Server(folder, "remote.default.svc,DNS:localhost", respond) as server:

        def tree():
            done = run_command([cluster.troupe, "inspect", "tree", "-o", "json"], env=k.env)
            expect(done.returncode == 0, done.stderr)
            return json.loads(done.stdout)

        def connections():
            return run_command(["ss", "-Htn", "state", "established", f"dport = :{server.server_port}"]).stdout

        def actors():
            # The caches of built-in types start on first use and stay.
            return collections.Counter(a["name"] for a in tree() if a["name"] not in ("watch_cache", "informer"))

        k.apply(local_service("remote"))
        wait_for("the controllers to start", lambda: {"garbage_collector", "scheduler"} <= actors().keys())
        actors_before = actors()
        create_and_delete(k.within(None), server, [f"leak{n}" for n in range(COUNT)])
        wait_for(
            "the actors of deleted objects to stop", lambda: not actors() - actors_before and "leak" not in json.dumps(tree())
        )
        wait_for("the metrics of deleted objects to go away", lambda: "leak" not in k.run("get", "--raw", "/metrics"))
        if NIGHTLY:
            wait_for("idle connections to close", lambda: not connections(), seconds=240)
