"""Local APIServices, garbage collection with API services, apply across versions, selectors in authorization, static admission.

The `check_` functions use only the Kubernetes API, so they also pass against kube-apiserver.
"""

import json
import pathlib
import urllib.parse

import extensions
from cluster_test import beside
from extensions import Document, Request, Server, backup, define, definition, reviewed, version
from harness import Kubectl, config_map, expect, expect_equal, expect_in, expect_not_in, wait_for
from remote_things import failure

RUNS = "clusters"
TEXT = {"type": "string"}


def check_local_api_services(k: Kubectl) -> None:
    define(k, definition("local.example.com", [version("v1", {})]))
    wait_for("the APIServices", lambda: {"v1.", "v1.apps", "v1.local.example.com"} <= set(k.names("apiservices")))
    expect_equal(k.run("get", "apiservice", "v1.apps", "--no-headers").split()[:3], ["v1.apps", "Local", "True"])
    expect_equal(
        k.json("get", "apiservice", "v1.")["spec"], {"version": "v1", "groupPriorityMinimum": 18000, "versionPriority": 1}
    )
    expect_not_in("metrics.k8s.io", k.run("get", "apiservices"))
    k.run("delete", "crd", "backups.local.example.com")
    wait_for("the removal of the APIService", lambda: "v1.local.example.com" not in k.names("apiservices"))


def check_time_zones(k: Kubectl) -> None:
    rule = {"rule": "self.at.getHours(self.zone) == 12"}
    spec = {"properties": {"at": TEXT | {"format": "date-time"}, "zone": TEXT}, "x-kubernetes-validations": [rule]}
    define(k, definition("zones.example.com", [version("v1", spec)]))
    for at, zone, outcome in (
        ("2026-01-01T11:00:00Z", "Europe/Paris", "created"),
        ("2060-07-01T10:00:00Z", "Europe/Paris", "created"),
        ("2026-07-01T11:00:00Z", "Europe/Paris", "failed rule"),
        ("2026-01-01T11:00:00Z", "Europe/Atlantis", "unknown time zone Europe/Atlantis"),
        ("2026-01-01T11:00:00Z", "Asia/../Europe/Paris", "evaluating rule"),
    ):
        done = k.call("create", "--dry-run=server", "-f", "-", stdin=backup("zones.example.com/v1", "noon", at=at, zone=zone))
        expect_in(outcome, done.stdout + done.stderr)


def rename_fields(request: Request) -> Document:
    """The field `a_v1` of v1 is `a_v2` in v2."""
    sent = request.body["request"]
    for each in sent["objects"]:
        each["apiVersion"] = sent["desiredAPIVersion"]
        if "spec" in each:
            each["spec"] = {name[:-2] + each["apiVersion"][-2:]: value for name, value in each["spec"].items()}
    return reviewed(request, result={"status": "Success"}, convertedObjects=sent["objects"])


def check_apply_across_versions(k: Kubectl, server: Server) -> None:
    group = "renamed.example.com"
    fields = {"a": TEXT, "b": TEXT, "c": TEXT | {"default": "unset"}}
    versions = [
        version(v, {"properties": {f"{name}_{v}": fields[name] for name in fields}}, storage=v == "v1") for v in ("v1", "v2")
    ]
    hook = {"clientConfig": server.client_config("/"), "conversionReviewVersions": ["v1"]}
    define(k, definition(group, versions, conversion={"strategy": "Webhook", "webhook": hook}))

    def apply(manager: str, name: str, *flags: str, **spec: str) -> str:
        wanted = backup(f"{group}/{name}", "b", **spec)
        return k.call("apply", "--server-side", f"--field-manager={manager}", *flags, "-f", "-", stdin=wanted).stderr

    def expect_state(spec: Document, **owners: list[str]) -> None:
        found = k.json("get", f"backups.v1.{group}", "b", "--show-managed-fields")
        expect_equal(found["spec"], spec)
        expect_equal({each["manager"]: list(each["fieldsV1"]["f:spec"]) for each in found["metadata"]["managedFields"]}, owners)

    expect_equal(apply("ann", "v1", a_v1="1", b_v1="1", c_v1="1"), "")
    expect_in('conflict with "ann": .spec.a_v1', apply("bob", "v2", a_v2="2"))
    expect_equal(apply("bob", "v2", a_v2="1"), "")
    # A field stays while it has an owner in another version.
    expect_equal(apply("ann", "v1", b_v1="1"), "")
    expect_state({"a_v1": "1", "b_v1": "1", "c_v1": "unset"}, ann=["f:b_v1"], bob=["f:a_v2"])
    # A manager that changes its version still removes the fields that it omits.
    expect_equal(apply("ann", "v2", c_v2="2"), "")
    expect_state({"a_v1": "1", "c_v1": "2"}, ann=["f:c_v2"], bob=["f:a_v2"])
    expect_equal(apply("cid", "v1", "--force-conflicts", c_v1="3"), "")
    k.run("patch", f"backups.v1.{group}", "b", "--field-manager=dan", "--type=merge", "-p", '{"spec":{"a_v1":"4"}}')
    expect_state({"a_v1": "4", "c_v1": "3"}, cid=["f:c_v1"], dan=["f:a_v1"])

    expect_equal(apply("bob", "v2", b_v2="5"), "")
    server.handler = lambda request: reviewed(request, result={"status": "Failure", "message": "broken"})
    expect_in("broken", apply("cid", "v1", b_v1="6"))
    k.run("patch", f"backups.v1.{group}", "b", "--type=merge", "-p", '{"spec":{"a_v1":"7"}}')


def policy(name: str, resource: str, expression: str) -> list[Document]:
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": name}}
    rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": [resource]}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": expression}]}
    return [
        common | {"kind": "ValidatingAdmissionPolicy", "spec": spec},
        common | {"kind": "ValidatingAdmissionPolicyBinding", "spec": {"policyName": name, "validationActions": ["Deny"]}},
    ]


RED_TEAM = {"key": "team", "operator": "In", "values": ["red"]}


def allow_red_team(request: Request) -> Document:
    wanted = request.body["spec"].get("resourceAttributes", {})
    return request.body | {"status": {"allowed": RED_TEAM in wanted.get("labelSelector", {}).get("requirements", [])}}


def write_kubeconfig(path: pathlib.Path, server: Server) -> None:
    cluster = {"server": server.client_config("/")["url"], "certificate-authority-data": server.authority}
    config = {
        "clusters": [{"name": "c", "cluster": cluster}],
        "users": [{"name": "u", "user": {"token": "t"}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "x",
    }
    path.write_text(json.dumps(config), encoding="utf-8")


def check_selectors(k: Kubectl, server: Server) -> None:
    k.run("get", "pods", "--as=ann", "-l", "team=red,!old,size>1", "--field-selector=spec.nodeName!=a")
    expected = {"namespace": "default", "verb": "list", "version": "v1", "resource": "pods"}
    selectors = {
        "fieldSelector": {"requirements": [{"key": "spec.nodeName", "operator": "NotIn", "values": ["a"]}]},
        "labelSelector": {"requirements": [{"key": "old", "operator": "DoesNotExist"}, RED_TEAM]},
    }
    expect_in(expected | selectors, [each.body["spec"].get("resourceAttributes") for each in server.seen])
    # The cached decision must not apply to other selectors.
    for query in ("", "?labelSelector=team%3Dblue", "/web?labelSelector=team%3Dred"):
        expect_in("Forbidden", k.fails("get", "--as=ann", "--raw", f"/api/v1/namespaces/default/pods{query}"))
    for selector, outcome in (
        ({"rawSelector": "team=red"}, "true;"),
        ({"rawSelector": "team=red,("}, "false;spec.resourceAttributes.labelSelector ignored due to parse error"),
        ({"requirements": [RED_TEAM, {"key": "a", "operator": "New"}]}, "true;spec.resourceAttributes.labelSelector partially"),
        ({"requirements": [{"key": "a", "operator": "In"}]}, "labelSelector.requirements[0].values: Required value"),
    ):
        spec = {"user": "ann", "resourceAttributes": expected | {"labelSelector": selector}}
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": spec}
        done = k.call(
            "create", "--validate=false", "-f", "-", "-ojsonpath={.status.allowed};{.status.evaluationError}", stdin=review
        )
        expect_in(outcome, done.stdout + done.stderr)
    pods = "authorizer.serviceAccount('default', 'app').group('').resource('pods')"
    k.apply(*policy("teams", "resourcequotas", pods + ".labelSelector('team=' + request.name).check('list').allowed()"))
    wait_for("the policy", lambda: "failed expression" in k.call("create", "quota", "blue", "--dry-run=server").stderr)
    k.run("create", "quota", "red", "--dry-run=server")


def test_custom_resources(outer: Kubectl) -> None:
    with outer.folder() as folder, Server(folder, "localhost", rename_fields) as server:
        cluster, k = beside(outer, folder, "custom", runtime="hollow")
        try:
            check_local_api_services(k)
            check_time_zones(k)
            check_apply_across_versions(k, server)
            patch = ("--subresource=status", "--type=merge", "-p", '{"status":{"observedGeneration":1}}')
            expect_equal(k.json("patch", "crd", "backups.zones.example.com", *patch)["status"]["observedGeneration"], 1)
        finally:
            cluster.stop()


def test_authorization_and_static_admission(outer: Kubectl) -> None:
    with outer.folder() as folder, Server(folder, "localhost", allow_red_team) as server:
        kubeconfig, admission, manifests = (pathlib.Path(folder, name) for name in ("authorizer", "admission", "policies"))
        write_kubeconfig(kubeconfig, server)
        manifests.mkdir()
        for each in policy("keep.static.k8s.io", "validatingadmissionpolicies", "request.operation != 'DELETE'"):
            (manifests / f"{each['kind']}.json").write_text(json.dumps(each))
        plugin = {"name": "ValidatingAdmissionPolicy", "configuration": {"staticManifestsDir": str(manifests)}}
        admission.write_text(json.dumps({"kind": "AdmissionConfiguration", "plugins": [plugin]}))
        flags = (f"--authorization-webhook-config-file={kubeconfig}", f"--admission-control-config-file={admission}")
        cluster, k = beside(outer, folder, "guarded", *flags, runtime="hollow")
        try:
            # This webhook would fail the access reviews below, if it were called for them.
            hook = extensions.webhook("reviews", server.client_config("/"), ["subjectaccessreviews"])
            hook["rules"][0]["apiGroups"] = ["authorization.k8s.io"]
            created = k.done("create", "-f", "-", stdin=extensions.configuration("Validating", hook))
            expect_in("webhooks are not called", created.stderr)
            check_selectors(k, server)
            expect_in("keep.static.k8s.io", k.fails("delete", "validatingadmissionpolicy", "teams"))
            expect_equal(k.names("validatingadmissionpolicies"), ["teams"])
        finally:
            cluster.stop()


class Widgets:
    """Serves example.com/v1, with one object on each page of a list."""

    def __init__(self) -> None:
        self.metadata: dict[str, Document] = {}

    def add(self, name: str, **more: object) -> None:
        self.metadata[name] = {"name": name, "namespace": "default", "uid": name, "resourceVersion": "1", **more}

    def answer(self, request: Request) -> Document:
        url = urllib.parse.urlsplit(request.path)
        name, current = url.path.split("/")[-1], self.metadata.copy()
        if name == "v1":
            widgets = {"name": "widgets", "kind": "Widget", "namespaced": True, "verbs": ["get", "list", "watch", "delete"]}
            return {"kind": "APIResourceList", "groupVersion": "example.com/v1", "resources": [widgets]}
        if name == "widgets":
            after = dict(urllib.parse.parse_qsl(url.query)).get("continue", "")
            page = sorted(each for each in current if each > after)[:1]
            return {"metadata": {"continue": "".join(page)}, "items": [{"metadata": current[each]} for each in page]}
        if name not in current:
            return failure(404)
        found = current[name]
        if request.command == "PATCH":
            found = self.metadata[name] = found | request.body["metadata"]
        if request.command == "DELETE" or ("deletionTimestamp" in found and not found["finalizers"]):
            del self.metadata[name]
        return {"metadata": found}


def test_garbage_collection_with_an_api_service(outer: Kubectl) -> None:
    def owner(api_version: str, kind: str, name: str, uid: str) -> Document:
        return {
            "ownerReferences": [{"apiVersion": api_version, "kind": kind, "name": name, "uid": uid, "blockOwnerDeletion": True}]
        }

    widgets = Widgets()
    widgets.add("alive")
    widgets.add("leaving", deletionTimestamp="2026-01-01T00:00:00Z", finalizers=["orphan"])
    widgets.add("stray", **owner("v1", "ConfigMap", "none", "none"))
    with outer.folder() as folder, Server(folder, "widgets.default.svc", widgets.answer) as server:
        cluster, k = beside(outer, folder, "collected", runtime="hollow")
        try:
            maps = [config_map(name) for name in ("alive", "leaving", "deleted")]
            for each in maps:
                each["metadata"] |= owner("example.com/v1", "Widget", each["metadata"]["name"], each["metadata"]["name"])
            k.apply(*maps, extensions.local_service("widgets"), extensions.api_service("example.com", "v1", "widgets", server))
            wait_for("the collection", lambda: set(widgets.metadata) == {"alive"} and "deleted" not in k.names("configmaps"))
            for cascade in ("orphan", "foreground"):
                uid = k.json("create", "configmap", cascade)["metadata"]["uid"]
                widgets.add(cascade, **owner("v1", "ConfigMap", cascade, uid))
                k.run("delete", "configmap", cascade, f"--cascade={cascade}")
            expect_equal(set(widgets.metadata), {"alive", "orphan"})
            expect(not widgets.metadata["orphan"]["ownerReferences"], "the orphan has no owner")
            expect_not_in("ownerReferences", k.json("get", "configmap", "leaving")["metadata"])
            expect_in("alive", k.names("configmaps"))
        finally:
            cluster.stop()
