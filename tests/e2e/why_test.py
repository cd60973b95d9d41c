"""`troupe inspect why` on a node with real containers."""

import json
import re

from breakages import BREAKAGES, SERVES, SERVICE, app, autoscaler, cron_job, ingress, named, policy
from extensions import define, definition, version
from fleet import Fleet
from harness import deployment, expect, expect_equal, expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node",)
PROBLEM_FOUND = 3


def create_breakages(k):
    define(k, definition("example.com", [version("v1", {})]))
    namespaces = [named("v1", "Namespace", name) for name in BREAKAGES]
    objects = []
    for namespace, (name, breakage) in zip(namespaces, BREAKAGES.items(), strict=True):
        namespace["metadata"]["labels"] = breakage.namespace_labels
        objects += [{**each, "metadata": {**each["metadata"], "namespace": name}} for each in breakage.objects]
    k.within(None).apply(*namespaces, *objects)
    for name, breakage in BREAKAGES.items():
        for command in breakage.then:
            k.within(name).run(*command)


def summary(row):
    return f"{row['reason']}: {row['message']} {' '.join(row.get('log', []))}"


def check_causes(why):
    wrong = dict.fromkeys(BREAKAGES)

    def all_are_right():
        for name in list(wrong):
            first = BREAKAGES[name].objects[0]
            rows = json.loads(why(f"{first['kind']}/{first['metadata']['name']}", "-n", name, "-o", "json").stdout)
            wrong[name] = cause = next((row for row in rows if row["rootCause"]), None)
            if cause and re.search(BREAKAGES[name].expected, summary(cause)) and (name == "operator-fails" or "fix" in cause):
                del wrong[name]
        expect(not wrong, wrong)
        return True

    wait_for("the right cause for each breakage", all_are_right, 150)


def check_connections(k, why):
    def explain():
        return why("--from", "deploy/client", "--to", "svc/app:80", "--exit-code")

    def reaches():
        return "404" in k.call("exec", "deploy/client", "--", "timeout", "2", "wget", "-O-", "http://app").stderr

    for port, allowed in ((80, False), (8080, True)):
        rule = {"from": [{"podSelector": {"matchLabels": {"app": "client"}}}], "ports": [{"port": port}]}
        k.apply(policy(ingress=[rule]))
        wait_for("the packet filter to agree", lambda allowed=allowed: reaches() == allowed)
        done = explain()
        expect_in("Allowed: pod/client-" if allowed else "Cause: service/app: IngressDenied", done.stdout)
        expect_equal(done.returncode, 0 if allowed else PROBLEM_FOUND)


def test_names_the_cause_of_each_breakage(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts, "embedded"), hosts[0]
        fleet.up(host)
        fleet.load_image(host)
        k = fleet.kubectl(host)

        def why(*args):
            return host.call(c.troupe, "inspect", "why", *args, "--data-dir", host.data)

        server = app(SERVES, resources={"requests": {"cpu": "100m"}}, ports=[{"containerPort": 8080}])
        k.apply(server, SERVICE, ingress("healthy"), cron_job("true"), deployment("client", command=["sh", "-c", SERVES]))
        wait_for("a healthy cluster", lambda: "Problems found: 0." in why("-A", "--exit-code").stdout)
        k.apply(autoscaler("app"))
        create_breakages(k)
        check_causes(why)

        def lists_each_namespace():
            found = {row.get("namespace") for row in json.loads(why("-A", "-o", "json").stdout)}
            expect_equal(found ^ set(BREAKAGES), set())
            return True

        wait_for("the scan of the cluster", lists_each_namespace)
        expect_equal([why(*args, "--exit-code").returncode for args in (["-n", "paused"], ["-n", "typo"])], [PROBLEM_FOUND, 1])
        expect_in("ingress/app\nCause: deployment/app: ScaledToZero", why("-n", "scaled-to-zero").stdout)
        served = json.loads(
            k.run("get", "--raw", "/troupe/v1/inspect/why?object=backups.example.com/app&namespace=operator-fails")
        )
        expect_equal([(row["reason"], row["rootCause"]) for row in served["reasons"]], [("BackupFailed", True)])
        fleet.of(host, "inspect", "follow", "backup/app", "-n", "operator-fails")
        check_connections(k, why)
