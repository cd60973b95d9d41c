"""`troupe inspect why` on a node with real containers."""

import concurrent.futures
import json
import pathlib
import re

from breakages import BREAKAGES, HEALTHY, SERVES, SERVICE, SHARED, app, autoscaler, cron_job, ingress, named, policy
from extensions import define, definition, version
from fleet import Fleet
from harness import deployment, expect, expect_equal, expect_in, pod, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node",)
PROBLEM_FOUND = 3


def create_breakages(k):
    setups = HEALTHY | BREAKAGES
    define(k, definition("example.com", [version("v1", {})]))
    namespaces = [named("v1", "Namespace", name) for name in setups]
    objects = []
    for namespace, (name, breakage) in zip(namespaces, setups.items(), strict=True):
        namespace["metadata"]["labels"] = breakage.namespace_labels
        objects += [{**each, "metadata": {**each["metadata"], "namespace": name}} for each in breakage.objects]
    k.within(None).apply(*namespaces, *objects)
    for name, breakage in setups.items():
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


def check_healthy(why):
    for name, setup in HEALTHY.items():
        target = f"{setup.objects[0]['kind']}/{setup.objects[0]['metadata']['name']}"

        def has_no_problem(name=name, target=target):
            done = why(target, "-n", name, "--exit-code")
            expect(done.returncode == 0, done.stdout + done.stderr)
            return True

        wait_for(f"no alarm in {name}", has_no_problem)


def check_api(k, why):
    def served(query, *flags):
        return json.loads(k.run("get", "--raw", f"/troupe/v1/inspect/why?{query}", *flags))

    def agrees(query, key, *args):
        # The results contain the current second, and on a busy host each takes several seconds.
        with concurrent.futures.ThreadPoolExecutor() as pool:
            from_server, from_command = pool.submit(served, query), pool.submit(why, *args, "-o", "json")
        expect_equal(from_server.result()[key], json.loads(from_command.result().stdout))
        return True

    port, init = "object=svc/app&namespace=numeric-target-port", "object=deploy/app&namespace=init-waits"
    wait_for("the same listeners", lambda: agrees(port, "reasons", "svc/app", "-n", "numeric-target-port"))
    wait_for("the same log", lambda: agrees(init, "reasons", "deploy/app", "-n", "init-waits"))
    wait_for("the same scan", lambda: agrees("namespace=client-port", "problems", "-n", "client-port"))
    expect_in("paused", [row.get("namespace") for row in served("allNamespaces=true")["problems"]])

    # This user may read neither logs nor the kubelet's pages.
    rules = [
        {"apiGroups": ["", "apps"], "resources": ["pods", "services", "deployments", "replicasets"], "verbs": ["get", "list"]},
        {"nonResourceURLs": ["/troupe/v1/inspect/why"], "verbs": ["get"]},
    ]
    k.apply(named("rbac.authorization.k8s.io/v1", "ClusterRole", "tenant", rules=rules))
    k.run("create", "clusterrolebinding", "tenant", "--clusterrole=tenant", "--user=tenant")
    partial = wait_for("the permissions", lambda: served(port, "--as=tenant"))
    expect(not partial["healthy"] and "listening" in partial["notChecked"] and "listening" not in partial["checked"], partial)
    expect_equal([row for row in served(init, "--as=tenant")["reasons"] if "log" in row], [])


def check_unreadable_log(k, why, data_dir):
    k.apply(pod("long-line", "printf %070000d 1; exit 1", spec={"restartPolicy": "Never"}))
    wait_for("the note on the truncated log", lambda: "the log continues" in why("pod/long-line").stdout)
    expect(len(why("pod/long-line").stdout) < 3000, "the line is not shortened")
    (cause,) = [row for row in json.loads(why("pod/long-line", "-o", "json").stdout) if "log" in row]
    expect_equal((cause["log"], cause.get("logTruncated")), (["0" * 1000 + "..."], True))
    script = "for i in $(seq 30); do printf '%0999dé%08000d\\n' 0 0; done; echo last words; exit 1"
    k.apply(pod("long-lines", script, spec={"restartPolicy": "Never"}))
    wait_for("the end of the log", lambda: "0...\n       last words\n" in why("pod/long-lines").stdout)

    (log,) = pathlib.Path(data_dir).glob("logs/pods/default_client-*/*/0.log")
    log.unlink()
    log.mkdir()
    expect_in("logs that could not be read", why("deploy/client").stdout)
    served = k.run("get", "--raw", "/troupe/v1/inspect/why?object=deploy/client&namespace=default")
    expect_in("logs that could not be read", served)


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
        k.apply(autoscaler("app"), *SHARED)
        create_breakages(k)
        check_causes(why)
        check_healthy(why)
        check_api(k, why)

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
        check_unreadable_log(k, why, host.data)
        hosts.final_checks.clear()  # BREAKAGES declares the causes, and each has been checked.
