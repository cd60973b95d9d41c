"""Components on hosts of their own: what such a host may read, and moving components while the cluster works."""

import json
import os
import pathlib
import threading
import time

from fleet import Fleet, holder
from harness import deployment, expect, expect_equal, expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node", "token")
# The goal is one second. The default run shares its processors with compilers and other clusters, so it only
# checks that no move waits for a Lease to expire. The simulation checks the second in virtual time.
PAUSE_MAX = 1.0 if os.environ.get("TROUPE_NIGHTLY") == "1" else 10.0


def running(fleet):
    items = json.loads(fleet.of(fleet.first, "component", "list", "-o", "json"))["items"]
    return {item["name"]: set(item["running"]) for item in items if "running" in item}


class Rollouts:
    """Creates one ReplicaSet after another, and records how long the controller and the scheduler take for its pod."""

    def __init__(self, api):
        self.api, self.seconds, self.failure = api, [], None
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join()
        if self.failure:
            raise self.failure

    def call(self, method, path, body=None):
        code, document = self.api.request(method, path, body)
        expect(code < 300, f"{method} {path}: {code} {document}")
        return document

    def one(self, name):
        sets = "/apis/apps/v1/namespaces/default/replicasets"
        begin = time.monotonic()
        self.call("POST", sets, deployment(name) | {"kind": "ReplicaSet"})
        scheduled = f"/api/v1/namespaces/default/pods?labelSelector=app%3D{name}&fieldSelector=spec.nodeName%21%3D"
        wait_for(f"the pod of {name}", lambda: self.call("GET", scheduled)["items"], 30)
        self.seconds.append(time.monotonic() - begin)
        self.call("DELETE", f"{sets}/{name}")

    def run(self):
        try:
            while not self.stopping.is_set():
                self.one(f"load-{len(self.seconds)}")
        except Exception as error:  # It is raised again in the test's thread.
            self.failure = error

    def continues(self):
        count = len(self.seconds)
        wait_for("more pods", lambda: self.failure or len(self.seconds) > count + 1)


def status_with_node_certificate(fleet, host, path):
    """Returns the status code that the API gives to the certificate in a host's data directory."""
    api = fleet.api(fleet.first)
    api.context.load_cert_chain(f"{host.data}/pki/node.crt", f"{host.data}/pki/node.key")
    return api.request("GET", path)[0]


def test_components_move_under_load(c):
    with Hosts(3) as hosts:
        first, worker, alone = hosts
        fleet = Fleet(c, hosts)
        fleet.up(first)
        fleet.join(worker, roles="worker")
        limited = fleet.token("--components", "scheduler")
        expect_in("scheduler", fleet.refused(alone, "--components", "scheduler,kubelet", "--join", limited))
        fleet.add(alone, "scheduler")
        k = fleet.kubectl(first)

        expect_equal(sorted(p.name for p in pathlib.Path(alone.data, "pki").glob("*.key")), ["node.key"])
        for path in ("/api/v1/secrets", "/api/v1/nodes"):
            expect_equal(status_with_node_certificate(fleet, alone, path), 403)

        moves = [("scheduler", alone), ("controller-manager", worker), ("scheduler", worker)]
        with Rollouts(fleet.api(first)) as load:
            for component, target in moves:
                load.continues()
                fleet.of(first, "component", "move", component, "--to", target.name, "--yes")
                wait_for(f"{component} to lead", lambda c=component, t=target: holder(k, f"kube-{c}") == t.name)
            load.continues()
        print(f"longest pod creation during the moves: {max(load.seconds):.2f} s of {len(load.seconds)}")
        expect(max(load.seconds) < PAUSE_MAX, f"a pod took {max(load.seconds):.2f} s")

        last = first.call(c.troupe, "component", "remove", "scheduler", "--from", worker.name, "--data-dir", first.data)
        expect(last.returncode != 0 and "scheduler" in last.stderr, f"the last scheduler was removed: {last.stderr}")

        for host in hosts:
            fleet.processes[host].kill()
        for host in (first, worker):
            fleet.again(host)
        fleet.start(alone, "node").says("Components: <none>")
        moved = {"scheduler", "controller-manager"}
        wait_for("the same placement", lambda: moved <= running(fleet).get(worker.name, set()))
        expect_equal(running(fleet)[first.name] & moved, set())
        wait_for("the idle host", lambda: running(fleet).get(alone.name) == set())
        fleet.of(first, "component", "move", "metrics", "--to", alone.name)
        k.apply(deployment("after", 2))
        k.run("rollout", "status", "deploy/after", "--timeout=90s")
