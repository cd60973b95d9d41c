"""A node in a cgroup of 256 MiB holds a real workload, survives overloads, and is repaired with kubectl alone.

TROUPE_KUBE_PROMETHEUS must name the `manifests` directory of kube-prometheus. The tests print the node's memory at each step.
"""

import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re

from api_client import Connection, tls_of
from fleet import API_PORT, Fleet, three
from harness import Skipped, deployment, expect, expect_equal, expect_not_in, wait_for
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
LIMIT = 256 << 20
SLOW = 600


class MemoryCgroup:
    def __init__(self):
        v1 = re.search(r"^\d+:memory:/(.*)", pathlib.Path("/proc/self/cgroup").read_text(), re.MULTILINE)
        parent = pathlib.Path("/sys/fs/cgroup", *(("memory", v1[1]) if v1 else ()))
        self.path = parent / f"troupe-test-{os.urandom(4).hex()}"
        self.path.mkdir()
        self.limit_file = self.path / ("memory.limit_in_bytes" if v1 else "memory.max")
        if (swap := self.path / ("memory.swappiness" if v1 else "memory.swap.max")).exists():
            swap.write_text("0")

    def confine(self, fleet, host, limit=LIMIT):
        """Applies from the next start of the host's node."""
        self.limit_file.write_text(str(limit))
        launcher = pathlib.Path(fleet.hosts.home, "limited")
        launcher.write_text(f'#!/bin/sh -e\necho 0 >"{self.path}/cgroup.procs"\nexec "{fleet.bench.troupe}" "$@"\n')
        launcher.chmod(0o755)
        fleet.programs[host] = launcher

    def close(self):
        wait_for("an empty cgroup", lambda: not (self.path / "cgroup.procs").read_text())
        self.path.rmdir()


class SmallNode:
    def __init__(self, bench, hosts, cgroup):
        self.host, self.cgroup, self.process = hosts[0], cgroup, None
        self.fleet = Fleet(bench, hosts, flags=["--hollow-nodes=10"])
        cgroup.confine(self.fleet, self.host)
        self.k = self.fleet.kubectl(self.host)

    def restart(self, limit=LIMIT):
        if self.process and self.process.running():
            self.process.kill()
            self.process.wait()
        self.cgroup.limit_file.write_text(str(limit))
        self.process = self.fleet.up(self.host)
        self.passed("start")

    def passed(self, step):
        expect(self.process.running(), f"the node exited during: {step}")
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        sizes = (f"{name} {int(size) >> 10} MiB" for name, size in re.findall(r"(VmHWM|RssAnon):\s*(\d+)", status))
        print(f"small host: {step}: {', '.join(sizes)}", flush=True)

    def wait(self, step, condition):
        wait_for(step, lambda: not self.process.running() or condition(), SLOW)
        self.passed(step)

    def request(self, *args):
        with contextlib.closing(self.fleet.api(self.host, seconds=SLOW)) as api:
            return api.request(*args)

    def problems(self):
        return self.fleet.of(self.host, "inspect", "problems")

    def status(self, namespace):
        return self.request("GET", f"/apis/apps/v1/namespaces/{namespace}/deployments/web")[1]["status"]

    def is_empty(self, namespace, resource):
        return not self.request("GET", f"/api/v1/namespaces/{namespace}/{resource}?limit=1")[1]["items"]

    def deploy(self, namespace, replicas):
        self.k.run("create", "namespace", namespace)
        self.k.within(namespace).apply(deployment("web", replicas))

    def create_secrets(self, namespace, count):
        """Each has 1 MB of JSON that does not compress. Returns the distinct status codes."""

        def create(number):
            secret = {"metadata": {"name": f"s{number}"}, "data": {"a": base64.b64encode(os.urandom(750_000)).decode()}}
            return self.request("POST", f"/api/v1/namespaces/{namespace}/secrets", secret)[0]

        self.k.run("create", "namespace", namespace)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            codes = set(pool.map(create, range(count)))
        self.passed(f"{count} Secrets")
        return codes

    def list_size(self, path):
        server = (self.host.address, API_PORT)
        with contextlib.closing(Connection(tls_of(self.fleet.kubeconfig), self.fleet.hosts.outside, server, SLOW)) as client:
            client.request("GET", path)
            response = client.getresponse()
            expect_equal(response.status, 200)
            return sum(map(len, iter(lambda: response.read(1 << 20), b"")))

    def list_to_four_clients(self):
        crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        least_bytes = {"/api/v1/secrets": 10**9, "/api/v1/pods": 10**6, "/api/v1/configmaps": 10**5, crds: 10**6}
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for path, least in least_bytes.items():
                sizes = list(pool.map(self.list_size, [path] * 4))
                expect(min(sizes) > least, f"{path} is incomplete: {sizes}")
        self.passed("four clients list everything")

    def store_revision(self, field):
        return int(re.search(rf'"{field}": *(\d+)', self.fleet.of(self.host, "inspect", "store", "-o", "json"))[1])

    def expect_healthy(self):
        self.wait("no problems", lambda: not re.search("NearMemoryBudget|ControllersPaused", self.problems()))
        self.deploy("afterwards", 5)
        self.wait("new pods", lambda: self.status("afterwards").get("readyReplicas") == 5)


@contextlib.contextmanager
def small_node(bench, limit=LIMIT):
    with contextlib.closing(MemoryCgroup()) as cgroup, Hosts(1) as hosts:
        node = SmallNode(bench, hosts, cgroup)
        node.restart(limit)
        yield node


def install_stack(node, manifests):
    node.k.run("apply", "--server-side", "-f", f"{manifests}/setup")
    node.k.run("wait", "--for=condition=Established", "crd", "--all", f"--timeout={SLOW}s")
    # Simulated pods cannot serve an APIService.
    files = [file for file in sorted(pathlib.Path(manifests).glob("*.yaml")) if "apiService" not in file.name]
    node.k.within(None).run("apply", "--server-side", *(f"--filename={file}" for file in files))
    node.passed("the stack")


def overload_with_pods(node):
    node.deploy("typo", 1_000_000)
    node.wait("rejected pods", lambda: "memory budget" in json.dumps(node.status("typo")))
    node.wait("the problem", lambda: "NearMemoryBudget" in node.problems())
    node.wait("room for others", lambda: node.k.call("create", "configmap", "small").returncode == 0)
    node.restart()
    node.wait("running controllers", lambda: "ControllersPaused" not in node.problems())
    node.k.within("typo").run("scale", "deployment/web", "--replicas=0")
    node.wait("scaling down", lambda: node.is_empty("typo", "pods"))
    print(node.fleet.of(node.host, "inspect", "memory"), flush=True)


@long_only("capacity.the_smallest_host_limits_the_largest_namespace")
def test_a_real_workload_and_two_overloads(c):
    if not (manifests := os.environ.get("TROUPE_KUBE_PROMETHEUS")):
        raise Skipped("set TROUPE_KUBE_PROMETHEUS")
    with small_node(c) as node:
        install_stack(node, manifests)
        expect_equal(node.create_secrets("releases", 1000), {201})
        node.deploy("shop", 1000)
        node.wait("1,000 pods", lambda: node.status("shop").get("readyReplicas") == 1000)
        node.list_to_four_clients()
        expect_not_in("NearMemoryBudget", node.process.text())
        node.restart()
        node.wait("loading the Secrets", lambda: node.request("GET", "/api/v1/namespaces/releases/secrets/s0")[0] == 200)
        node.list_to_four_clients()
        expect_not_in("NearMemoryBudget", node.process.text())

        codes = node.create_secrets("flood", 700)
        expect(codes <= {201, 403}, codes)
        node.k.run("delete", "namespace", "flood", timeout=SLOW)
        node.passed("deleting the Secrets")
        revision = node.store_revision("revision")
        overload_with_pods(node)
        node.expect_healthy()

        node.wait("a compaction", lambda: node.store_revision("compactRevision") >= revision)
        node.list_to_four_clients()
        node.wait("the original pods", lambda: node.status("shop").get("readyReplicas") == 1000)


@long_only("capacity.the_smallest_host_limits_the_largest_namespace")
def test_a_million_replicas(c):
    with small_node(c) as node:
        overload_with_pods(node)
        node.expect_healthy()


@long_only("capacity.a_node_that_was_killed_under_pressure_starts_without_controllers")
def test_data_from_a_larger_host_opens_and_can_be_deleted(c):
    with small_node(c, 2 * LIMIT) as node:
        node.deploy("typo", 1_000_000)
        node.wait("rejected pods", lambda: "memory budget" in json.dumps(node.status("typo")))
        node.process.stop()
        node.restart()
        wait_for("a pause", lambda: "ControllersPaused" in node.process.text() or not node.process.running(), SLOW)
        # The kernel can still kill this first start, and systemd would then restart the node.
        node.restart()
        node.wait("loading the pods", lambda: not node.is_empty("typo", "pods"))
        print(node.fleet.of(node.host, "inspect", "memory"), flush=True)
        node.k.within("typo").run("delete", "deployments,replicasets", "--all")
        node.k.run("delete", "--raw", "/api/v1/namespaces/typo/pods", timeout=SLOW)
        node.wait("deleting the pods", lambda: node.is_empty("typo", "pods"))
        print(node.fleet.of(node.host, "inspect", "memory"), flush=True)
        node.expect_healthy()


@long_only("capacity.a_node_that_was_killed_under_pressure_starts_without_controllers")
def test_a_type_that_does_not_fit_can_be_deleted(c):
    with small_node(c, 2 * LIMIT) as node:
        node.k.run("create", "namespace", "big")
        path = "/api/v1/namespaces/big/services"
        for n in range(800):
            metadata = {"name": f"s{n}", "annotations": {"a": os.urandom(100_000).hex()}}
            expect_equal(node.request("POST", path, {"metadata": metadata, "spec": {"clusterIP": "None"}})[0], 201)
        node.process.stop()
        node.restart(160 << 20)
        node.wait("a suspended type", lambda: "do not fit" in node.problems())
        expect_equal(node.request("DELETE", path)[0], 200)
        node.expect_healthy()


def create_object(api, resource, metadata, **fields):
    code, response = api.request("POST", f"/api/v1/namespaces/default/{resource}", {"metadata": metadata, **fields})
    expect(code == 201, response)


@long_only("capacity.the_smallest_host_limits_the_largest_namespace")
def test_an_outgrown_server_survives_and_restricts_no_writes(c):
    with contextlib.closing(MemoryCgroup()) as cgroup, Hosts(3) as hosts:
        fleet, small = three(c, hosts), hosts[2]
        fleet.processes[small].stop()
        with contextlib.closing(fleet.api(hosts[0], seconds=SLOW)) as api:
            for n in range(1500):
                metadata = {"name": f"s{n}", "labels": {"big": "yes"}, "annotations": {"a": os.urandom(50_000).hex()}}
                create_object(api, "services", metadata, spec={"clusterIP": "None"})
            cgroup.confine(fleet, small, 160 << 20)
            process = fleet.start(small, "node")
            process.says("NearMemoryBudget", SLOW)

            def is_suspended():
                return "do not fit" in fleet.of(small, "inspect", "problems")

            wait_for("a suspended type", is_suspended, SLOW)
            for n in range(200):
                create_object(api, "configmaps", {"name": f"c{n}"})
            expect_equal(api.request("DELETE", "/api/v1/namespaces/default/services?labelSelector=big")[0], 200)
            wait_for("the type to load", lambda: not process.running() or not is_suspended(), SLOW)
            expect(process.running(), process.tail())


@long_only("capacity.the_smallest_host_limits_the_largest_namespace")
def test_a_small_worker_survives_a_large_offline_state(c):
    with contextlib.closing(MemoryCgroup()) as cgroup, Hosts(2) as hosts:
        fleet, small = Fleet(c, hosts), hosts[1]
        fleet.up(hosts[0])
        cgroup.confine(fleet, small)
        process = fleet.join(small, roles="worker")

        def run_pod(name):
            volumes = [{"name": f"v{n}", "configMap": {"name": f"{name}-{n}"}} for n in range(5)]
            spec = {"nodeName": small.name, "containers": [{"name": "c", "image": "app"}], "volumes": volumes}
            with contextlib.closing(fleet.api(hosts[0], seconds=SLOW)) as api:
                for volume in volumes:
                    create_object(api, "configmaps", volume["configMap"], data={"a": os.urandom(450_000).hex()})
                create_object(api, "pods", {"name": name}, spec=spec)
            fleet.kubectl(hosts[0]).run("wait", "--for=condition=Ready", f"pod/{name}", "--timeout=120s", timeout=SLOW)

        for number in range(16):
            run_pod(f"p{number}")
        saved = pathlib.Path(small.data, "offline-state")
        wait_for("the offline state", lambda: saved.exists() and saved.stat().st_size > 72_000_000, 120)
        expect(process.running(), process.tail())
        process.kill()
        process.wait()
        fleet.again(small)
        run_pod("afterwards")
