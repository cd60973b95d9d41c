"""`troupe inspect request`: one trace from kubectl to a ready pod on another host."""

import json
import os
import pathlib
import tempfile
from subprocess import CompletedProcess
from typing import Any

from fleet import Fleet
from harness import expect, expect_equal, expect_in
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node", "token", "inspect")


def web_manifest(node: str) -> str:
    labels = {"app": "web"}
    template = {
        "metadata": {"labels": labels},
        "spec": {"nodeSelector": {"kubernetes.io/hostname": node}, "containers": [{"name": "web", "image": "i:1"}]},
    }
    return json.dumps(
        {
            "apiVersion": "v1",
            "kind": "List",
            "items": [
                {
                    "apiVersion": "v1",
                    "kind": "Service",
                    "metadata": {"name": "web"},
                    "spec": {"selector": labels, "ports": [{"port": 80}]},
                },
                {
                    "apiVersion": "apps/v1",
                    "kind": "Deployment",
                    "metadata": {"name": "web"},
                    "spec": {"selector": {"matchLabels": labels}, "minReadySeconds": 3, "template": template},
                },
            ],
        }
    )


def test_a_deployment_is_traced_to_a_ready_pod_on_a_worker(c: Any) -> None:
    with Hosts(3) as hosts, tempfile.TemporaryDirectory() as home:
        fleet, server, worker = Fleet(c, hosts), hosts[1], hosts[2]
        fleet.up(hosts[0])
        fleet.join(server)
        fleet.join(worker, roles="worker")
        for host in hosts:
            fleet.ready(host)

        def request(*args: str, stdin: str = "", status: int = 0) -> CompletedProcess[str]:
            done = server.call(
                c.troupe,
                "inspect",
                "request",
                "--data-dir",
                server.data,
                *args,
                stdin=stdin,
                env={**os.environ, "HOME": home, "TMPDIR": home},
            )
            expect(done.returncode == status, f"status {done.returncode}: {done.stdout}{done.stderr}")
            return done

        applied = request(
            "-o", "json", "--all", "--timeout=60s", "--", c.kubectl, "apply", "-f", "-", stdin=web_manifest(worker.name)
        )
        expect_in("deployment.apps/web created", applied.stderr)
        trace = json.loads(applied.stdout)
        shown = request(trace["traceId"]).stdout
        expect(trace["finished"] and not trace["warnings"], shown)
        expect(trace["accountedNs"] >= 0.9 * trace["elapsedNs"] > 0, shown)
        expect(all(row["startNs"] >= 0 and row["durationNs"] >= 0 for row in trace["rows"]), shown)
        milestones = {row["name"] for row in trace["rows"] if row["milestone"]}
        expect({"response sent", "pod created", "pod scheduled", "pod ready", "minReadySeconds ended"} <= milestones, shown)
        expect(all(trace["categories"][name] > 0 for name in ("queue", "handler", "network", "outside")), shown)
        expect(len(shown.splitlines()) <= 80, shown)
        expect_in(trace["traceId"], request().stdout)

        # Above, the pass that starts the timer waits for both the pod and the controller's own write, in either order.
        # Without minReadySeconds, the critical path always ends at the pod.
        plain = json.loads(web_manifest(worker.name).replace("web", "plain"))["items"][1]
        del plain["spec"]["minReadySeconds"]
        applied = request("-o", "json", "--all", "--", c.kubectl, "apply", "-f", "-", stdin=json.dumps(plain))
        critical = [row for row in json.loads(applied.stdout)["rows"] if row["critical"]]
        expect({host.name for host in hosts} <= {row["node"] for row in critical}, str(critical))
        expect(any("scheduler" in row["actor"] for row in critical), str(critical))
        trace = json.loads(applied.stdout)
        names = [phase["name"] for phase in trace["phases"]]
        story = ["Admitted", "Stored", "ReplicaSet created", "Pod created", "Scheduled"]
        story += ["Container plain started", "Pod ready"]
        expect_equal([name for name in names if name in story], story)
        expect_equal(sum(phase["durationNs"] for phase in trace["phases"]), trace["elapsedNs"])
        expect_in("schedule pod", request(trace["traceId"], "--expand", "scheduled").stdout)
        expect(not trace["unchanged"], "a new Deployment is a change")
        expect_in("changed nothing", request("--", c.kubectl, "scale", "deployment/plain", "--replicas=1").stdout)

        patch = '[{"op": "add", "path": "/metadata/labels", "value": {"tier": "front"}}]'
        patched = request("--timeout=0", "--", c.troupe, "kubectl", "patch", "svc/web", "--type=json", "-p", patch)
        expect_in("Largest contributors", patched.stdout)
        expect_in("No traced request reached", request("--", "sh", "-c", "exit 7", status=7).stderr)
        expect_equal(request("--", "sh", "-c", "umask", status=1).stdout.strip(), server.run("sh", "-c", "umask").strip())
        expect_equal(os.listdir(home), [])

        # The trace prefix must not hide a path from a proxy's filter, and tracing must work through the proxy.
        for port, client in ((8001, [c.kubectl]), (8002, [c.troupe, "kubectl"])):
            flags = [f"--port={port}", "--reject-paths=^/api/v1/secrets", f"--kubeconfig={server.data}/kubeconfig"]
            server.start(*client, "proxy", *flags, env={**os.environ, "HOME": home}).says("Starting to serve")
            url = f"http://127.0.0.1:{port}"
            curl = ["curl", "-sL", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}"]
            for resource, status in (("secrets", "403"), ("services", "200")):
                expect_equal(server.run(*curl, f"{url}/troupe/trace/{'1' * 32}/api/v1/{resource}"), status)
            proxied = pathlib.Path(home, "proxied")
            cluster = {"name": "proxied", "cluster": {"server": url}}
            context = {"name": "proxied", "context": {"cluster": "proxied"}}
            proxied.write_text(json.dumps({"current-context": "proxied", "clusters": [cluster], "contexts": [context]}))
            label = [*client, "label", "svc/web", f"port{port}=yes"]
            tracer = [c.troupe, "inspect", "request", "--kubeconfig", proxied, "--timeout=0", "--expand=stored"]
            traced = server.run(*tracer, "--", *label)
            expect_in("store write", traced)
