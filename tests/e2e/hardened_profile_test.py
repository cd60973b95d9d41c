"""The cluster setting profile=hardened, with real containers."""

import json
import pathlib

from fleet import Fleet
from harness import deployment, expect_equal, expect_in, expect_not_in, pod, service, wait_for
from hosts import Hosts
from ingress_nginx_test import annotated
from pod_sockets import take_down

RUNS = "hosts"


def injection_policy(namespace):
    """Changes new pods in a way that their templates do not show, as a service mesh does."""
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "mesh"}}
    constraints = {
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
        "resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}],
    }
    patch = {"expression": '[JSONPatch{op: "add", path: "/spec/hostPID", value: true}]'}
    mutations = [{"patchType": "JSONPatch", "jsonPatch": patch}]
    spec = {"matchConstraints": constraints, "reinvocationPolicy": "Never", "mutations": mutations}
    return [
        {**common, "kind": "MutatingAdmissionPolicy", "spec": spec},
        {**common, "kind": "MutatingAdmissionPolicyBinding", "spec": {"policyName": "mesh"}},
    ]


def compliant_stateful_set(name):
    out = {**deployment(name, replicas=0), "kind": "StatefulSet"}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    out["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": claim}]
    container = out["spec"]["template"]["spec"]["containers"][0]
    container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    container["securityContext"] = {
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "runAsNonRoot": True,
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    return out


def test_one_setting_hardens_the_cluster_after_a_preview(c):
    with Hosts(1) as hosts:
        fleet, node = Fleet(c, hosts, "embedded"), hosts[0]
        fleet.up(node)
        fleet.load_image(node)
        k = fleet.kubectl(node)
        for name in ("exempt", "labeled"):
            k.run("create", "namespace", name)
            k.within(name).apply(deployment("spared", replicas=0))
        k.run("label", "namespace", "labeled", "pod-security.kubernetes.io/enforce=baseline")
        k.apply(deployment("web", replicas=0), annotated("login", auth_url="http://nas.lan/check"))
        k.run("create", "namespace", "meshed")
        k.apply(*injection_policy("meshed"))
        k.within("meshed").apply(compliant_stateful_set("db"))
        dry_run = ("create", "--dry-run=server", "-o", "json", "-f", "-")
        wait_for("the policy", lambda: "hostPID" in k.within("meshed").call(*dry_run, stdin=pod("plain")).stdout)

        command = [c.troupe, "config", "set", "--data-dir", node.data, "profile=hardened"]
        command += ["pod-security-exempt-namespaces=exempt"]
        refused = node.call(*command)
        expect_equal(refused.returncode, 1)
        expect_in("Deployment default/web: new pods would be rejected", refused.stderr)
        expect_in("Ingress default/login: with this profile, requests get the status 500", refused.stderr)
        expect_in("StatefulSet meshed/db: new pods would be rejected: host namespaces\n", refused.stderr)
        expect_not_in("warning", refused.stderr)
        expect_not_in("spared", refused.stderr)
        k.run("create", "--dry-run=server", "-f", "-", stdin=pod("plain"))

        node.run(*command, "--force", "--no-wait")

        def is_restricted():
            done = k.call("create", "--dry-run=server", "-f", "-", stdin=pod("plain"))
            return 'violates PodSecurity "restricted' in done.stderr

        wait_for("the profile", is_restricted)
        expect_in("external IPs", k.fails("create", "-f", "-", stdin=service("outside", "web", externalIPs=["192.0.2.9"])))
        for name in ("labeled", "kube-system"):
            k.within(name).run("create", "--dry-run=server", "-f", "-", stdin=pod("plain"))
        exempt = k.within("exempt")
        exempt.apply(pod("plain"))
        exempt.ready("plain")
        expect_equal(exempt.run("exec", "plain", "--", "grep", "Seccomp:", "/proc/1/status").split(), ["Seccomp:", "2"])
        wait_for("the Ingress's event", lambda: "ingress-deny-external-names" in k.run("get", "events"))

        def audited():
            events = map(json.loads, pathlib.Path(node.data, "logs/audit.log").read_text().split("\n")[:-1])
            return any(each.get("objectRef", {}).get("subresource") == "exec" for each in events)

        wait_for("the audit event", audited)
        take_down(fleet, node)
