"""The audit log: what a policy wants of the requests to the API."""

import json
import os
import pathlib
import re

from cluster_test import beside, up
from harness import config_map, expect, expect_equal, expect_in, expect_not_in, pod, wait_for

RUNS = "clusters"

POLICY = """
apiVersion: audit.k8s.io/v1
kind: Policy
omitManagedFields: true
rules:
- level: None
  resources: [{group: coordination.k8s.io}]
- level: None
  nonResourceURLs: ["/openapi*", "/api", "/apis*"]
- level: Metadata
  resources: [{resources: [secrets]}]
- level: RequestResponse
  resources: [{resources: [configmaps]}]
- level: Request
  verbs: [delete, watch]
  omitStages: [RequestReceived]
- level: Metadata
  omitStages: [RequestReceived]
"""


def events(file):
    """Skips an incomplete last line, which the server is still writing."""
    return [json.loads(line) for line in pathlib.Path(file).read_bytes().split(b"\n")[:-1]]


def test_requests_are_logged_as_the_policy_says(k):
    with k.folder() as folder:
        policy, log = pathlib.Path(folder, "policy.yaml"), os.path.join(folder, "log", "audit.log")
        policy.write_text(POLICY)
        other, second = beside(
            k, folder, "audited", "--audit-policy-file", str(policy), "--audit-log-path", log, runtime="hollow"
        )
        try:
            second.run("create", "secret", "generic", "hidden", "--from-literal=a=not-for-the-log")
            second.apply(config_map("shown", a="b"))
            second.fails("get", "configmap", "nowhere")
            second.fails("get", "nodes", "--as=ann", "--as-group=devs")
            second.run("label", "namespace", second.namespace, "pod-security.kubernetes.io/audit=baseline")
            second.run("create", "-f", "-", stdin=pod("loose", spec={"hostPID": True}))
            said = second.call("get", "secrets", "-v=8").stderr
            audit_id = re.search(r"Audit-Id: ([0-9a-f-]{36})", said)
            expect(audit_id, said)

            def of(**wanted):
                """The last event whose members are those."""

                def has(e):
                    about = {**e, **e.get("objectRef", {}), "code": e.get("responseStatus", {}).get("code")}
                    return all(about.get(member) == value for member, value in wanted.items())

                return wait_for(f"an event with {wanted}", lambda: [e for e in events(log) if has(e)])[-1]

            secret = of(resource="secrets", verb="create", stage="ResponseComplete")
            expect_equal((secret["level"], secret["responseStatus"]["code"]), ("Metadata", 201))
            expect_equal((secret["user"]["username"], secret["objectRef"]["name"]), ("kubernetes-admin", "hidden"))
            expect_equal(secret["sourceIPs"], ["127.0.0.1"])
            expect_equal(secret["annotations"]["authorization.k8s.io/decision"], "allow")
            expect_in("kubectl", secret["userAgent"])
            loose = of(resource="pods", name="loose", verb="create", subresource=None)["annotations"]
            expect_equal(loose["pod-security.kubernetes.io/enforce-policy"], "privileged:latest")
            expect_equal(
                loose["pod-security.kubernetes.io/audit-violations"],
                'would violate PodSecurity "baseline:latest": host namespaces (hostPID=true)',
            )
            shown = of(resource="configmaps", name="shown", verb="create", stage="ResponseComplete")
            expect_equal((shown["requestObject"]["data"], shown["responseObject"]["data"]), ({"a": "b"}, {"a": "b"}))
            expect_not_in("managedFields", json.dumps(shown))
            expect_equal(of(name="nowhere", code=404)["responseStatus"]["reason"], "NotFound")
            refused = of(resource="nodes", code=403)
            expect_equal(refused["impersonatedUser"]["username"], "ann")
            expect_equal(refused["annotations"]["authorization.k8s.io/decision"], "forbid")
            expect_equal(of(auditID=audit_id[1])["objectRef"]["resource"], "secrets")
            expect_equal(of(subresource="status", userAgent="troupe")["user"]["username"].split(":")[0], "system")
            text = pathlib.Path(log).read_text()
            expect_not_in("not-for-the-log", text)
            expect_not_in("/apis/coordination.k8s.io", text)
            expect_not_in('"apiGroup":"coordination.k8s.io"', text)
            expect_equal(os.stat(log).st_mode & 0o777, 0o600)
            expect_in("apiserver_audit_event_total", second.run("get", "--raw", "/metrics"))
        finally:
            other.stop()


def test_a_wrong_policy_stops_the_start(k):
    with k.folder() as folder:
        policy = pathlib.Path(folder, "policy.yaml")
        policy.write_text(POLICY.replace("level: Request\n", "level: Requests\n"))
        args = [
            "--data-dir",
            os.path.join(folder, "data"),
            "--api-port",
            "0",
            "--link-port",
            "0",
            "--audit-policy-file",
            str(policy),
        ]
        expect_in("--audit-policy-file needs --audit-log-path", up(k, *args))
        said = up(k, *args, "--audit-log-path", os.path.join(folder, "audit.log"))
        expect_in(f"the audit policy {policy} is invalid:\nline ", said)
        expect_in(': rules[4].level: Unsupported value: "Requests"', said)
