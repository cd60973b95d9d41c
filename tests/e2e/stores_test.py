"""API servers without a store member, hosts with only the store, and shards on chosen hosts."""

import contextlib
import json
import os
import pathlib
import types

from harness import Kubectl, config_map, expect, expect_equal, expect_in, free_port, wait_for
from long_tests import long_only, release_only
from members_test import Nodes

RUNS = "clusters"


class PlacedNodes(Nodes):
    """The first node `a` has all components. Commands go to the API server of `api`, which has no store."""

    def start(self, name, *command):
        # Without a quorum, a node cannot announce a new port, so it keeps its first one.
        ports = () if name in self.there else ("--api-port", str(free_port()), "--link-port", str(free_port()))
        self.there.add(name)
        self.command(*command, "--detach", "--runtime", "hollow", "--node-name", name, *ports, by=name)

    def add(self, name, components):
        token = self.run("token", "create", "--data-dir", self.dir("a"), "--components", components).split()[-1]
        self.start(name, "node", "--components", components, "--join", token)

    def command(self, *args, by="api"):
        return self.run(*args, "--data-dir", self.dir(by))

    def error_of(self, *args):
        done = self.call(*args, "--data-dir", self.dir("api"))
        expect(done.returncode != 0, f"{args} succeeded")
        return done.stderr

    def shards(self, by="api"):
        return json.loads(self.command("store", "shards", "-o", "json", by=by))["shards"]

    def kubectl(self, k, name="api"):
        cluster = types.SimpleNamespace(kubeconfig=os.path.join(self.dir(name), "kubeconfig"))
        return Kubectl(k.binary, k.minor, cluster, k.env["HOME"], "default")


@contextlib.contextmanager
def placed_nodes(k):
    with k.folder() as folder, PlacedNodes(k.cluster.troupe, folder) as nodes:
        nodes.start("a", "up")
        nodes.add("s1", "store")
        nodes.add("s2", "store")
        nodes.add("api", "apiserver")
        nodes.vote("a", "s1", "s2", by="api")
        yield nodes


@release_only("shards.kubectl_watches_pods_across_a_move_and_a_restart")
def test_a_watch_on_an_api_host_survives_a_shard_move_and_a_lost_member(k):
    with placed_nodes(k) as nodes:
        expect(not os.path.exists(f"{nodes.dir('api')}/store"), "the API host has a store")
        expect(not os.path.exists(f"{nodes.dir('s1')}/pki/ca.key"), "a store host has the CA key")
        expect_in("no API server", nodes.call("component", "list", "--data-dir", nodes.dir("s1")).stderr)
        client = nodes.kubectl(k)
        client.run("create", "configmap", "first")
        with client.stream("get", "configmaps", "--watch", "-o", "name") as watch:
            watch.until("configmap/first")
            nodes.command("store", "shards", "add", "--hosts", "s1")
            nodes.command("store", "move", "configmaps", "--to", "1")
            expect_in("shard 1 has no other reachable host", nodes.error_of("node", "remove", "s1"))
            expect_in("api does not run the store", nodes.error_of("store", "shards", "place", "1", "--hosts", "api"))
            nodes.command("store", "shards", "place", "1", "--hosts", "s2")
            shard = nodes.shards()[1]
            expect_equal((shard["hosts"], shard["members"], shard["voters"]), (["s2"], ["s2"], ["s2"]))
            client.run("create", "configmap", "moved")
            watch.until("configmap/moved")
            nodes.command("store", "check")

            nodes.command("store", "shards", "place", "1", "--hosts", "")
            expect_equal(nodes.shards()[1]["voters"], ["a", "s1", "s2"])
            store = nodes.store("api")
            nodes.kill(next(member["name"] for member in store["members"] if member["id"] == store["self"]))
            wait_for("a write", lambda: nodes.write(k, "api", "failed-over"))
            watch.until("configmap/failed-over")

        backup = nodes.dir("cluster.backup")
        nodes.command("store", "snapshot", "save", backup)
        nodes.run("store", "snapshot", "restore", backup, "--data-dir", nodes.dir("back"), "--node-name", "back")
        nodes.start("back", "up")
        expect_in("failed-over", nodes.kubectl(k, "back").names("configmaps"))
        expect_equal(nodes.shards("back")[1]["hosts"], [])


@long_only("component.the_store_and_the_api_server_move_away_and_back")
def test_the_store_leaves_a_host_and_returns(k):
    with placed_nodes(k) as nodes:
        nodes.command("store", "shards", "add")
        nodes.command("store", "move", "configmaps", "--to", "1")
        nodes.command("store", "transfer-leader", "s1")
        nodes.command("store", "encryption", "rotate")
        nodes.command("component", "remove", "store", "--from", "a")
        wait_for("two members", lambda: all(s.get("members") == ["s1", "s2"] for s in nodes.shards()))
        wait_for("one voter for both shards", lambda: len({tuple(s["voters"]) for s in nodes.shards()}) == 1)
        wait_for("a write without a local member", lambda: nodes.write(k, "a", "remote"))
        expect_equal(len(list(pathlib.Path(nodes.dir("a")).glob("replaced-*/store*"))), 2)
        nodes.command("component", "add", "store", "--to", "a")
        wait_for("three voters", lambda: all(s.get("voters") == ["a", "s1", "s2"] for s in nodes.shards()))
        nodes.command("store", "check")
        nodes.command("node", "remove", "s1")
        expect(nodes.write(k, "api", "last"), "the write failed")


@long_only("shards.kubectl_watches_pods_across_a_move_and_a_restart")
def test_an_api_host_loads_a_type_that_is_larger_than_a_frame(k):
    with placed_nodes(k) as nodes:
        for number in range(80):
            large = json.dumps(config_map(f"large-{number}", {"size": "large"}, text="x" * 1_000_000))
            nodes.kubectl(k, "a").run("create", "-f", "-", stdin=large)
        nodes.command("down")
        nodes.again("api")
        found = nodes.kubectl(k).run("get", "configmaps", "-l", "size=large", "--no-headers")
        expect_equal(len(found.splitlines()), 80)
        nodes.command("store", "snapshot", "save", nodes.dir("cluster.backup"))
        expect(os.path.getsize(nodes.dir("cluster.backup")) > 80_000_000, "the backup is incomplete")


@long_only("members.a_majority_is_lost_for_good")
def test_a_store_only_survivor_recovers_with_the_api_host(k):
    with placed_nodes(k) as nodes:
        expect(nodes.write(k, "api", "before"), "the write failed")
        nodes.command("store", "check")
        nodes.kill("a")
        nodes.kill("s1")
        nodes.command("down", by="s2")
        expect_in("No longer members: a, s1", nodes.command("store", "recover", "--yes", by="s2"))
        nodes.again("s2")
        wait_for("a write", lambda: nodes.write(k, "api", "after"))
        client = nodes.kubectl(k)
        expect_in("before", client.names("configmaps"))
        client.run("create", "deployment", "web", "--image=docker.io/library/none:1")
        wait_for("the inherited controllers", lambda: client.names("pods"))
