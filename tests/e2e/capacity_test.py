"""Near a storage quota or memory budget, data stops growing and everything else keeps working."""

import concurrent.futures
import pathlib

from fleet import Fleet
from harness import deployment, expect, expect_equal, expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"
MAPS = "/api/v1/namespaces/{}/configmaps"
MERGE = "application/merge-patch+json"


def create_map(api, namespace, size):
    return api.request("POST", MAPS.format(namespace), {"metadata": {"generateName": "m"}, "data": {"a": "x" * size}})


def test_the_smallest_host_limits_the_largest_namespace(c):
    with Hosts(2) as hosts:
        large, small = hosts
        fleet = Fleet(c, hosts)
        fleet.up(large)
        k, api = fleet.kubectl(large, "big"), fleet.api(large, seconds=60)
        k.run("create", "namespace", "big")
        k.apply(deployment("web", replicas=2))
        wait_for("the pods", lambda: len(k.names("pods")) == 2)
        for _ in range(14):
            expect_equal(create_map(api, "big", 1_000_000)[0], 201)

        fleet.add(small, "store,apiserver", "--storage-quota=16Mi")
        expect_equal(create_map(fleet.api(small, seconds=60), "default", 1)[0], 201)
        wait_for("a rejection", lambda: create_map(api, "big", 1)[0] == 403)
        expect_in(f"node {small.name} is close to its storage quota", k.fails("create", "configmap", "more"))
        wait_for("the problem", lambda: "cannot grow: big" in fleet.of(large, "inspect", "problems"))
        expect_equal(create_map(api, "default", 100_000)[0], 201)
        k.apply({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "leader"}})
        k.run("scale", "deployment/web", "--replicas=0")
        wait_for("the end of the pods", lambda: not k.names("pods"))

        expect_equal(api.request("DELETE", MAPS.format("big"))[0], 200)
        wait_for("room", lambda: create_map(api, "big", 1)[0] == 201)
        wait_for("the end of the problem", lambda: "NearStorageQuota" not in fleet.of(large, "inspect", "problems"))


def test_large_requests_take_turns_and_objects_have_a_size_limit(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, flags=["--memory-budget=256Mi"])
        fleet.up(host)
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            codes = pool.map(lambda _: create_map(fleet.api(host, seconds=60), "default", 1_000_000)[0], range(12))
        expect_equal(set(codes), {201})

        api, path = fleet.api(host, seconds=60), "/apis/apps/v1/namespaces/default/controllerrevisions"
        expect_equal(api.request("POST", path, {"metadata": {"name": "r"}, "data": {"a": "x" * 3_000_000}})[0], 201)
        for query in ("", "?dryRun=All"):
            code, status = api.request("PATCH", f"{path}/r{query}", {"metadata": {"annotations": {"a": "x" * 200_000}}}, MERGE)
            expect_equal(code, 413)
            expect_in("the limit is 3145728", status["message"])


def test_a_node_that_was_killed_under_pressure_starts_without_controllers(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts)
        process = fleet.up(host)
        k = fleet.kubectl(host)
        api = fleet.api(host, seconds=60)
        for _ in range(200):
            expect_equal(create_map(api, "default", 2_000)[0], 201)
        process.stop()
        pathlib.Path(host.data, "memory-pressure").write_text("7\n")
        fleet.again(host)
        k.apply(deployment("web"))
        expect(len(k.names("configmaps")) >= 200, "the data is missing")
        expect_in("ControllersPaused", fleet.of(host, "inspect", "problems"))
        expect_equal(k.names("replicasets"), [])
        expect_equal(fleet.api(host, seconds=60).request("DELETE", MAPS.format("default"))[0], 200)
        wait_for("a pod", lambda: k.names("pods"))
