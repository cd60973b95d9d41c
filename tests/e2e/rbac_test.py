"""Roles and bindings: what they give and take, what nobody can give away, and who may ask what."""
import json

from diagnosis_oracle import breaks
from harness import config_map, expect, expect_equal, expect_in, wait_for

RUNS = "objects"
GROUP = "rbac.authorization.k8s.io"
READ = ["get", "list", "watch"]


class Account:
    """A service account as a client of its own: nothing but its token says who asks."""

    def __init__(self, k, name):
        k.run("create", "serviceaccount", name)
        path = f"/api/v1/namespaces/{k.namespace}/serviceaccounts/{name}/token"
        request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
        token = json.loads(k.run("create", "--raw", path, "-f", "-", stdin=json.dumps(request)))["status"]["token"]
        server = k.run("config", "view", "-o", "jsonpath={.clusters[0].cluster.server}")
        self.k, self.user = k, f"system:serviceaccount:{k.namespace}:{name}"
        self.flags = [f"--server={server}", "--insecure-skip-tls-verify", f"--token={token}"]

    def run(self, *args, **kw):
        return self.k.run(*args, *self.flags, env={"KUBECONFIG": "/dev/null"}, **kw)

    def fails(self, *args, **kw):
        return self.k.fails(*args, *self.flags, env={"KUBECONFIG": "/dev/null"}, **kw)

    def may(self, *args):
        return self.run("auth", "can-i", *args, ok=(0, 1)).split()[0] == "yes"


def cluster_role(name, rules, labels=None, **more):
    return {"apiVersion": f"{GROUP}/v1", "kind": "ClusterRole", "metadata": {"name": name, "labels": labels or {}}, "rules": rules, **more}


def rule(verbs, resources, groups=("",)):
    return {"verbs": verbs, "apiGroups": list(groups), "resources": resources}


def test_a_token_that_may_only_get_pods_in_one_namespace(k):
    robot = Account(k, "robot")
    refused = f'pods "p" is forbidden: User "{robot.user}" cannot get resource "pods" in API group "" in the namespace '
    expect_in(refused + f'"{k.namespace}"', robot.fails("get", "pod", "p"))
    k.run("create", "role", "reader", "--verb=get", "--resource=pods")
    k.run("create", "rolebinding", "readers", "--role=reader", f"--serviceaccount={k.namespace}:robot")
    wait_for("the binding to count", lambda: 'pods "p" not found' in robot.fails("get", "pod", "p"), 20)
    expect_in(refused + '"default"', robot.fails("get", "pod", "p", "--namespace=default"))
    expect_in(f'pods is forbidden: User "{robot.user}" cannot list resource "pods"', robot.fails("get", "pods"))
    expect_in('cannot get resource "secrets"', robot.fails("get", "secret", "p"))
    expect_in('cannot create resource "configmaps"', robot.fails("create", "configmap", "c"))
    expect(robot.may("get", "pods") and not robot.may("get", "pods", "--subresource=log"), "can-i must say the same")
    expect_in("pods", robot.run("auth", "can-i", "--list"))
    k.run("delete", "rolebinding", "readers")
    wait_for("the access to end", lambda: refused in robot.fails("get", "pod", "p"), 20)


def test_rights_in_a_namespace_end_there(k):
    """Also on paths that lead through it to what lives in none."""
    guest = Account(k, "guest")
    k.run("create", "rolebinding", "guests", "--clusterrole=cluster-admin", f"--serviceaccount={k.namespace}:guest")
    wait_for("the binding to count", lambda: guest.may("get", "pods"), 20)
    for path in ("nodes", "namespaces", "clusterroles"):
        group = "apis/rbac.authorization.k8s.io/v1" if path == "clusterroles" else "api/v1"
        expect_in("NotFound", guest.fails("get", "--raw", f"/{group}/namespaces/{k.namespace}/{path}"))
        expect_in("Forbidden", guest.fails("get", path))


def test_names_and_subresources(k):
    clerk = Account(k, "clerk")
    k.apply(config_map("mine", a="1"), config_map("other", a="1"))
    k.run("create", "role", "one", "--verb=get,update", "--resource=configmaps", "--resource-name=mine")
    k.run("create", "role", "scaler", "--verb=get,update,patch", "--resource=deployments.apps/scale")
    for role in ("one", "scaler"):
        k.run("create", "rolebinding", role, f"--role={role}", f"--serviceaccount={k.namespace}:clerk")
    wait_for("the binding to count", lambda: clerk.may("get", "configmaps/mine"), 20)
    expect_in("mine", clerk.run("get", "configmap", "mine"))
    expect_in('configmaps "other" is forbidden', clerk.fails("get", "configmap", "other"))
    k.run("create", "deployment", "web", "--image=i:1", "--replicas=0")
    wait_for("the second binding", lambda: clerk.may("update", "deployments.apps", "--subresource=scale"), 20)
    path = f"/apis/apps/v1/namespaces/{k.namespace}/deployments/web"
    expect_equal(json.loads(clerk.run("get", "--raw", path + "/scale"))["kind"], "Scale")
    expect_in('cannot get resource "deployments"', clerk.fails("get", "--raw", path))


@breaks("NotFound")
def test_aggregated_roles_follow_those_that_they_gather(k):
    label = {f"{k.namespace}/gather": "yes"}
    whole, part = f"{k.namespace}-whole", f"{k.namespace}-part"
    try:
        k.apply(cluster_role(whole, [], aggregationRule={"clusterRoleSelectors": [{"matchLabels": label}]}),
                cluster_role(part, [rule(READ, ["configmaps"])], label))
        k.run("create", "rolebinding", "whole", f"--clusterrole={whole}", "--user=jane")
        jane = lambda *args: k.call(*args, "--as=jane").returncode == 0
        wait_for("the gathered rule", lambda: jane("get", "configmaps"), 20)
        expect(not jane("get", "secrets"), "secrets were not gathered")
        k.run("patch", "clusterrole", part, "--type=json", "-p",
              '[{"op":"add","path":"/rules/-","value":{"verbs":["list"],"apiGroups":[""],"resources":["secrets"]}}]')
        wait_for("the change", lambda: jane("get", "secrets"), 20)
        k.run("delete", "clusterrole", part)
        wait_for("the end", lambda: not jane("get", "configmaps"), 20)
    finally:
        k.call("delete", "clusterrole", whole, part, "--ignore-not-found")


def test_default_roles(k):
    bound = lambda role: k.run("create", "rolebinding", role, f"--clusterrole={role}", f"--user={role}-user")
    for role in ("view", "edit", "admin"):
        bound(role)
    may = lambda who, *args: k.run("auth", "can-i", *args, f"--as={who}-user", ok=(0, 1)).split()[0] == "yes"
    wait_for("the default roles", lambda: may("admin", "create", "roles"), 60)
    expect(may("view", "list", "pods") and not may("view", "list", "secrets") and not may("view", "delete", "pods"), "view reads")
    expect(may("edit", "delete", "pods") and may("edit", "get", "secrets") and not may("edit", "create", "roles"), "edit writes")
    found = k.json("get", "clusterrole", "cluster-admin")["metadata"]
    expect_equal(found["labels"], {"kubernetes.io/bootstrapping": "rbac-defaults"})
    expect_equal(found["annotations"], {"rbac.authorization.kubernetes.io/autoupdate": "true"})
    expect_in("system:masters", k.run("get", "clusterrolebinding", "cluster-admin", "-o", "wide"))


def test_nobody_gives_away_more_than_he_has(k):
    k.run("create", "rolebinding", "owner", "--clusterrole=admin", "--user=owner")
    as_owner = ("--as=owner", "--as-group=team")
    wait_for("the default roles", lambda: k.call("auth", "can-i", "create", "roles", "--as=owner").returncode == 0, 60)
    k.run("create", "role", "fine", "--verb=get", "--resource=pods", *as_owner)
    said = k.fails("create", "role", "more", "--verb=get", "--resource=nodes", *as_owner)
    expect_in(f'roles.{GROUP} "more" is forbidden: user "owner" (groups=["team" "system:authenticated"]) is attempting to grant RBAC '
              'permissions not currently held:\n{APIGroups:[""], Resources:["nodes"], Verbs:["get"]}', said)
    expect_in("permissions not currently held", k.fails("create", "rolebinding", "x", "--clusterrole=cluster-admin", "--user=owner", *as_owner))
    k.run("create", "rolebinding", "x", "--clusterrole=view", "--user=friend", *as_owner)
    k.run("create", "role", "binder", "--verb=bind", f"--resource=clusterroles.{GROUP}", "--resource-name=cluster-admin")
    k.run("create", "rolebinding", "binder", "--role=binder", "--user=owner")
    wait_for("the verb bind", lambda: k.call("create", "rolebinding", "y", "--clusterrole=cluster-admin", "--user=friend", *as_owner).returncode == 0, 20)
    expect_in("cannot change roleRef", k.fails("patch", "rolebinding", "y", "--type=merge", "-p", '{"roleRef":{"name":"view"}}'))


def test_impersonation_by_rules(k):
    actor = Account(k, "actor")
    k.run("create", "serviceaccount", "other")
    other = f"--as=system:serviceaccount:{k.namespace}:other"
    expect_in('cannot impersonate resource "serviceaccounts" in API group ""', actor.fails("get", "pods", other))
    k.run("create", "role", "mask", "--verb=impersonate", "--resource=serviceaccounts", "--resource-name=other")
    k.run("create", "rolebinding", "mask", "--role=mask", f"--serviceaccount={k.namespace}:actor")
    wait_for("the mask", lambda: f'User "system:serviceaccount:{k.namespace}:other" cannot list' in actor.fails("get", "pods", other), 20)
    expect_in('cannot impersonate resource "groups"', actor.fails("get", "pods", other, "--as-group=system:masters"))


def test_the_programs_own_paths(k):
    """Reading the inspector, and one action of it, are permissions of their own."""
    names = [f"{k.namespace}-watcher", f"{k.namespace}-nurse"]
    inspect = "/troupe/v1/inspect"
    post = lambda path, user: k.fails("create", "--raw", inspect + path, "-f", "/dev/null", f"--as={user}")
    try:
        k.run("create", "clusterrole", names[0], "--verb=get", f"--non-resource-url={inspect}/*")
        k.run("create", "clusterrole", names[1], "--verb=post", f"--non-resource-url={inspect}/restart/*")
        for name, user in zip(names, ("watcher", "nurse")):
            k.run("create", "clusterrolebinding", name, f"--clusterrole={name}", f"--user={k.namespace}-{user}")
        watcher, nurse = f"{k.namespace}-watcher", f"{k.namespace}-nurse"
        seen = wait_for("the watcher's view", lambda: k.call("get", "--raw", f"{inspect}/actors", f"--as={watcher}").stdout, 20)
        expect(json.loads(seen)["nodes"][0]["actors"], seen)
        expect_in(f'User "{watcher}" cannot post path "{inspect}/restart/0"', post("/actors/0/restart?node=x", watcher))
        wait_for("the nurse's right", lambda: "there is no node" in post("/actors/0/restart?node=x", nurse), 20)
        expect_in(f'User "{nurse}" cannot post path "{inspect}/pause/0"', post("/actors/0/pause?node=x", nurse))
        expect_in(f'User "{nurse}" cannot get path "{inspect}/actors"', k.fails("get", "--raw", f"{inspect}/actors", f"--as={nurse}"))
        expect_in('cannot get path "/troupe/v1/tokens"', k.fails("get", "--raw", "/troupe/v1/tokens", f"--as={watcher}"))
    finally:
        k.call("delete", "clusterrole,clusterrolebinding", *names, "--ignore-not-found")


def test_reconcile(k):
    """`kubectl auth reconcile` adds what is missing and removes what is too much only on request."""
    role = {"apiVersion": f"{GROUP}/v1", "kind": "Role", "metadata": {"name": "r", "namespace": k.namespace}, "rules": [rule(["get"], ["pods"])]}
    k.run("auth", "reconcile", "-f", "-", stdin=role)
    role["rules"] = [rule(["list"], ["pods"])]
    k.run("auth", "reconcile", "-f", "-", stdin=role)
    verbs = lambda: sorted(v for r in k.json("get", "role", "r")["rules"] for v in r["verbs"])
    expect_equal(verbs(), ["get", "list"])
    k.run("auth", "reconcile", "--remove-extra-permissions", "-f", "-", stdin=role)
    expect_equal(verbs(), ["list"])
