"""Backups of running clusters, and clusters that begin anew from them."""
import json
import pathlib
import re
import threading

from fleet import Fleet
from harness import config_map, deployment, expect, expect_equal, expect_in, service, wait_for
from hosts import Hosts
from long_tests import release_only
from shards_test import add_shard, place, shards

RUNS = "hosts"
NEEDS = ("node", "token")


class Counting:
    """Makes config maps one after another, each when the one before was acknowledged, until it is left."""

    def __init__(self, k):
        self.k, self.made, self.over = k, 0, threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        while not self.over.is_set():
            self.k.run("create", "configmap", f"count-{self.made:04}")
            self.made += 1

    def __enter__(self):
        self.thread.start()
        wait_for("the first ones", lambda: self.made > 2)
        return self

    def __exit__(self, *_):
        self.over.set()
        self.thread.join(60)


def kubeconfig(fleet, host, name, token=None):
    """As somebody got it long ago: only the address is that of now."""
    text = pathlib.Path(fleet.kubeconfig).read_text()
    text = re.sub(r"server: .*", f"server: https://{host.address}:6443", text)
    if token:
        text = re.sub(r"client-certificate-data: .*\n.*client-key-data: .*", f"token: {token}", text)
    file = pathlib.Path(fleet.hosts.home, name)
    file.write_text(text)
    return str(file)


def facts(k, *types):
    """What there is, with the versions that clients know; controllers write on to what has a status."""
    found = {}
    for kind in types:
        for o in k.within(None).json("get", kind, "-A")["items"]:
            m = o["metadata"]
            if not m["name"].startswith("count-"):
                version = None if "status" in o else m["resourceVersion"]
                found[kind, m.get("namespace"), m["name"]] = m["uid"], version, o.get("data"), o.get("spec")
    return found


def state_of(c, host, file):
    return json.loads(host.run(c.troupe, "store", "snapshot", "status", file, "-o", "json"))


@release_only("backup.types_in_two_shards_go_back_into_the_same_directory", "scheduled_backup.a_scheduled_backup_restores_the_cluster")
def test_a_running_cluster_begins_anew_on_another_machine(c):
    with Hosts(4) as hosts:
        one, other, fresh, second = hosts
        fleet = Fleet(c, hosts)
        fleet.up(one)
        fleet.join(other)
        k = fleet.kubectl(one)
        k.apply(deployment("web", 3), service("web", "web"), config_map("kept", a="b"))
        k.run("create", "secret", "generic", "hidden", "--from-literal=a=b")
        k.run("rollout", "status", "deploy/web", "--timeout=120s")
        token = k.run("create", "token", "default", "--duration=1h").strip()
        types = ("configmaps", "secrets", "services", "deployments", "namespaces", "serviceaccounts")
        before = facts(k, *types)
        old = kubeconfig(fleet, one, "old")
        file = f"{hosts.home}/cluster.backup"
        with Counting(k) as counting:
            first = counting.made
            said = fresh.run(c.troupe, "store", "snapshot", "save", file, "--kubeconfig", old)
            last = counting.made
        expect_in(f"Snapshot saved at {file}: revision ", said)
        expect_equal(pathlib.Path(file).stat().st_mode & 0o777, 0o600)
        state = state_of(c, fresh, file)
        expect(state["cluster"]["keys"] and len(state["shards"]) == 1, state)
        for host in (one, other):
            fleet.processes[host].kill()

        said = fresh.run(c.troupe, "store", "snapshot", "restore", file, "--data-dir", fresh.data)
        expect_in(f"troupe up --data-dir {fresh.data}", said)
        again = Fleet(c, hosts)
        by_token = kubeconfig(fleet, fresh, "token", token)
        by_certificate = kubeconfig(fleet, fresh, "certificate")
        again.up(fresh)
        again.ready(fresh)
        k = again.kubectl(fresh)
        expect_equal(facts(k, *types), before)
        counted = [n for n in k.names("configmaps") if n.startswith("count-")]
        expect_equal(counted, [f"count-{n:04}" for n in range(len(counted))])
        expect(first <= len(counted) <= last + 1, f"{len(counted)} of {first} to {last}")
        expect_in("system:masters", k.run("auth", "whoami", env={"KUBECONFIG": by_certificate}))
        expect_in("system:serviceaccount:default:default", k.run("auth", "whoami", env={"KUBECONFIG": by_token}))

        # It works on: pods of the nodes that are gone come back here, and it grows.
        wait_for("the nodes of before to go", lambda: k.within(None).names("nodes") == [fresh.name])
        def running():
            pods = k.json("get", "pods", "-l", "app=web")["items"]
            return len(pods) == 3 and all(p["spec"]["nodeName"] == fresh.name and p["status"]["phase"] == "Running" for p in pods)
        wait_for("the pods", running, 180)
        again.join(second)
        expect_equal(sorted(m["name"] for m in again.members(fresh)), sorted([fresh.name, second.name]))
        k = again.kubectl(second)
        k.run("scale", "deploy/web", "--replicas=6")
        k.run("rollout", "status", "deploy/web", "--timeout=120s")
        expect_equal({p["spec"]["nodeName"] for p in k.json("get", "pods")["items"]}, {fresh.name, second.name})


def objects_in_shard(c, host, file, shard):
    """A shard also has a term key for each elected component that has written to it, and may have a window key."""
    with open(file, "rb") as backup:
        terms = set(re.findall(rb"/troupe/(?:terms/[a-z-]+|renewals)/%d" % shard, backup.read()))
    return next(s["keys"] for s in state_of(c, host, file)["shards"] if s["id"] == shard) - len(terms)


def test_types_in_two_shards_go_back_into_the_same_directory(c):
    with Hosts(1) as hosts:
        host = hosts[0]
        fleet = Fleet(c, hosts)
        fleet.up(host)
        fleet.ready(host)
        k = fleet.kubectl(host)
        new = add_shard(fleet, host)
        k.apply(deployment("web", 2))
        k.run("rollout", "status", "deploy/web", "--timeout=120s")
        fleet.of(host, "store", "move", "pods", "--to", str(new), "--no-wait")
        file, same = f"{hosts.home}/cluster.backup", f"{hosts.home}/stopped.backup"
        fleet.of(host, "store", "snapshot", "save", file)  # Waits until the type has arrived.
        expect_equal(place(fleet, host, "pods"), new)
        before = facts(k, "pods", "deployments")
        state = state_of(c, host, file)
        expect_equal([s["id"] for s in state["shards"]], [0, new])
        expect_equal(objects_in_shard(c, host, file, new), 2)
        k.run("delete", "deployment", "web")
        wait_for("the pods to go", lambda: not k.names("pods"))
        fleet.processes[host].stop()

        # What does not run is read from its directory.
        fleet.of(host, "store", "snapshot", "save", same)
        expect_equal(objects_in_shard(c, host, same, new), 0)
        refused = host.call(c.troupe, "store", "snapshot", "restore", file, "--data-dir", host.data)
        expect(refused.returncode == 1 and "--replace" in refused.stderr, refused)
        fleet.of(host, "store", "snapshot", "restore", file, "--replace")
        fleet.again(host)
        found = facts(k, "pods", "deployments")
        expect_equal({key: uid for key, (uid, *_) in found.items()}, {key: uid for key, (uid, *_) in before.items()})
        expect_equal(len(shards(fleet, host)["shards"]), 2)
        k.run("scale", "deploy/web", "--replicas=4")
        k.run("rollout", "status", "deploy/web", "--timeout=120s")
        fleet.of(host, "store", "move", "pods", "--to", "0")
        expect_equal(len(k.names("pods")), 4)


def test_a_backup_works_after_the_store_actor_has_restarted(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts)
        fleet.up(host)
        fleet.of(host, "inspect", "restart", "store")
        file = f"{hosts.home}/cluster.backup"
        wait_for("a backup", lambda: host.call(c.troupe, "store", "snapshot", "save", file, "--data-dir", host.data).returncode == 0, 30)
        expect_equal(len(state_of(c, host, file)["shards"]), 1)
