"""Separate hosts for the store, the API server and the kubelet, and moves between hosts."""

import json
import os
import pathlib

from fleet import Fleet
from harness import deployment, expect, expect_equal, expect_in, expect_not_in, pod, wait_for
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
NEEDS = ("node", "token")
API_SECRETS = {"pki/ca.key", "pki/sa.key", "pki/admin.key", "kubeconfig"}


def secrets_of(host):
    return {name for name in API_SECRETS | {"store"} if pathlib.Path(host.data, name).exists()}


def running_on(fleet, api_host, name):
    items = json.loads(fleet.of(api_host, "component", "list", "-o", "json"))["items"]
    return next(set(item.get("running", [])) for item in items if item["name"] == name)


def rejection(fleet, host, *args):
    done = host.call(fleet.bench.troupe, *args, "--data-dir", host.data)
    expect(done.returncode != 0, f"{args} succeeded: {done.stdout}")
    return done.stderr


def test_the_store_and_the_api_server_move_away_and_back(c):
    with Hosts(2) as hosts:
        a, b = hosts
        fleet = Fleet(c, hosts)
        fleet.up(a)
        fleet.join(b, roles="worker")
        fleet.kubectl(a).run("create", "secret", "generic", "kept", "--from-literal=a=b")
        expect_in("the cluster needs store", rejection(fleet, a, "component", "remove", "store", "--from", a.name))

        # Each command talks to the API server that it moves, or to one whose only store restarts.
        fleet.of(a, "component", "move", "apiserver", "--to", b.name)
        expect_equal((secrets_of(a), secrets_of(b)), ({"store"}, API_SECRETS))
        fleet.of(b, "component", "add", "apiserver", "--to", a.name)
        fleet.of(b, "component", "move", "store", "apiserver", "--to", b.name)
        expect_equal((secrets_of(a), secrets_of(b)), (set(), API_SECRETS | {"store"}))

        # The first node must not create a second cluster when the store returns to it.
        fleet.processes[a].kill()
        fleet.start(a, "up").says("ready in")
        fleet.of(b, "component", "move", "store", "apiserver", "--to", a.name)
        expect_equal((secrets_of(a), secrets_of(b)), (API_SECRETS | {"store"}, set()))
        k = fleet.kubectl(a)
        k.run("get", "secret", "kept")
        k.apply(deployment("after", 2))
        k.run("rollout", "status", "deploy/after", "--timeout=90s")


@long_only("placement.components_move_under_load")
def test_a_host_applies_what_changed_while_it_was_down(c):
    with Hosts(2) as hosts:
        a, b = hosts
        fleet = Fleet(c, hosts)
        fleet.up(a)
        fleet.join(b)
        fleet.processes[b].kill()
        wait_for("the lost link", lambda: not running_on(fleet, a, b.name))
        expect_in("unreachable", fleet.of(a, "component", "remove", "control-plane", "--from", b.name))
        expect_in("unreachable", rejection(fleet, a, "component", "add", "metrics", "--to", b.name))

        # Its check-in fails too, so it starts with its old components and its old certificate.
        fleet.processes[a].stop()
        fleet.start(b, "node").says("not_ready")
        fleet.again(a)
        wait_for("the new placement", lambda: running_on(fleet, a, b.name) == {"dns", "kubelet", "proxy", "ingress"})
        expect_equal(secrets_of(b), set())


@long_only("component.the_store_and_the_api_server_move_away_and_back", "inspect.placement_and_hops_of_a_spread_cluster")
def test_the_kubelet_runs_in_a_second_process_on_one_machine(c):
    with Hosts(1) as hosts:
        (host,) = hosts
        fleet = Fleet(c, hosts, runtime="embedded")
        expect_in("needs store and apiserver", rejection(fleet, host, "up", "--components", "kubelet"))
        fleet.up(host, "--components", "control-plane,dns", "--disable", "ingress")
        data = os.path.join(os.path.dirname(host.data), "second")
        token = fleet.token("--components", "kubelet,proxy")
        flags = ("--components", "kubelet,proxy", "--node-name", "second", "--data-dir", data, *fleet.flags)
        expect_in("Components: kubelet,proxy", host.run(c.troupe, "node", "--detach", "--join", token, *flags))
        expect_equal(host.start(c.troupe, "image", "load", c.image(), "--data-dir", data).wait(180), 0)
        k = fleet.kubectl(host)
        k.apply(pod("web"))
        k.run("wait", "--for=condition=Ready", "pod/web", "--timeout=90s")

        def container():
            return k.json("get", "pod", "web")["status"]["containerStatuses"][0]["containerID"]

        before = container()
        fleet.of(host, "component", "add", "apiserver", "--to", "second")
        fleet.of(host, "component", "remove", "apiserver", "--from", "second")
        expect_equal(container(), before)

        remove = ("component", "remove", "kubelet", "--from", "second")
        expect_in("kubectl drain second", rejection(fleet, host, *remove))
        k.run("delete", "pod", "web", "--grace-period=1")
        fleet.of(host, *remove)
        expect_equal(k.names("nodes"), [])
        expect_equal(running_on(fleet, host, "second"), {"proxy"})
        fleet.of(host, "component", "add", "kubelet", "--to", "second")
        k.apply(pod("web"))
        k.run("wait", "--for=condition=Ready", "pod/web", "--timeout=90s")
        host.run(c.troupe, "down", "--force", "--data-dir", data)

        fleet.processes[host].stop()
        expect_in("Disabled: ingress", fleet.up(host).text())
        fleet.processes[host].stop()
        expect_not_in("Disabled:", fleet.up(host, "--disable", "").text())


@long_only("shards.kubectl_watches_pods_across_a_move_and_a_restart")
def test_an_api_server_without_the_store_is_not_ready_without_a_quorum(c):
    with Hosts(4) as hosts:
        first, second, third, server = hosts
        fleet = Fleet(c, hosts)
        fleet.up(first)
        fleet.join(second)
        fleet.join(third)
        fleet.add(server, "apiserver")
        wait_for("three voters", lambda: len(fleet.voters(first)) == 3)

        def is_ready():
            return fleet.kubectl(server).call("get", "--raw", "/readyz").returncode == 0

        wait_for("readiness", is_ready)
        fleet.processes[second].kill()
        fleet.processes[third].kill()
        wait_for("/readyz to fail", lambda: not is_ready(), 30)
        fleet.again(second)
        wait_for("/readyz to recover", is_ready)
