"""Admission policies with a real client, and the cause of a webhook that keeps its own pods out."""

from extension_test import own_cluster
from extensions import Document, backup, configuration, define, definition, version, webhook
from harness import Kubectl, config_map, deployment, expect_equal, expect_in, run_command, service, wait_for

RUNS = "clusters"


def bound(kind: str, resource: str, policy: Document, binding: Document) -> list[Document]:
    rule = {"operations": ["CREATE", "UPDATE"], "apiGroups": ["apps"], "apiVersions": ["v1"], "resources": [resource]}
    head = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "test"}}
    return [
        {**head, "kind": f"{kind}AdmissionPolicy", "spec": {"matchConstraints": {"resourceRules": [rule]}, **policy}},
        {**head, "kind": f"{kind}AdmissionPolicyBinding", "spec": {"policyName": "test", **binding}},
    ]


def test_policies_change_and_refuse_by_their_parameters(outer: Kubectl) -> None:
    with own_cluster(outer) as (_, k, _):
        define(k, definition("example.com", [version("v1", {"properties": {"most": {"type": "integer"}}})]))
        k.apply(backup("example.com/v1", "limits", most=2))
        double = "Object{spec: Object.spec{replicas: object.spec.replicas * 2}}"
        mutation = {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": double}}
        validation = {
            "expression": "object.spec.replicas <= params.spec.most",
            "messageExpression": "'at most ' + string(params.spec.most)",
        }
        limited = {
            "paramKind": {"apiVersion": "example.com/v1", "kind": "Backup"},
            "validations": [validation, {"expression": "!has(object.specs)"}],
        }
        by_name = {"validationActions": ["Deny"], "paramRef": {"name": "limits", "parameterNotFoundAction": "Deny"}}
        k.apply(*bound("Mutating", "deployments", {"mutations": [mutation], "reinvocationPolicy": "Never"}, {}))
        k.apply(*bound("Validating", "deployments", limited, by_name))

        def trial(replicas: int) -> str:
            done = k.call(
                "create", "-f", "-", "--dry-run=server", "-o", "jsonpath={.spec.replicas}", stdin=deployment("web", replicas)
            )
            return done.stdout + done.stderr

        wait_for("the refusal", lambda: "with binding 'test' denied request: at most 2" in trial(2))
        expect_equal(trial(1), "2")
        k.run("delete", "backup", "limits")
        wait_for("the lack of parameters", lambda: "no params found" in trial(1))
        checked = wait_for(
            "the check of types", lambda: k.json("get", "validatingadmissionpolicy", "test")["status"]["typeChecking"]
        )
        expect_equal([each["fieldRef"] for each in checked["expressionWarnings"]], ["spec.validations[1].expression"])
        expect_in("example.com/v1/Backup", k.run("get", "validatingadmissionpolicies"))

        k.run("create", "clusterrole", "binds", "--verb=create", "--resource=validatingadmissionpolicybindings")
        k.run("create", "clusterrolebinding", "binds", "--clusterrole=binds", "--user=jane")
        prying = {**bound("Validating", "deployments", limited, by_name)[1], "metadata": {"name": "prying"}}
        wait_for(
            "the lack of rights",
            lambda: 'cannot get resource "backups"' in k.fails("create", "-f", "-", "--as=jane", stdin=prying),
        )


def test_why_names_a_webhook_that_blocks_its_own_pods(outer: Kubectl) -> None:
    with own_cluster(outer) as (cluster, k, _):
        behind = {"service": {"namespace": "default", "name": "hook"}}
        k.apply(service("hook", "hook", port=443), configuration("Validating", webhook("pods", behind, ["pods", "configmaps"])))
        wait_for("the webhook", lambda: k.call("create", "-f", "-", "--dry-run=server", stdin=config_map("a")).returncode)
        k.apply(deployment("hook"), deployment("web"))

        def why(what: str) -> str:
            return run_command([cluster.troupe, "inspect", "why", what, "--kubeconfig", cluster.kubeconfig]).stdout

        for what in ("deployment/hook", "validatingwebhookconfiguration/test"):
            wait_for(
                f"the cause for {what}",
                lambda what=what: "pods.example.com must admit its own pods" in why(what),
            )
        wait_for("the cause for others", lambda: "run 'troupe inspect why' for service/hook" in why("deployment/web"))
