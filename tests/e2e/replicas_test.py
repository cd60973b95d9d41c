"""Members of the store repair their replicas, and a sole node names the backup to restore."""

import json
import pathlib
import shutil

from harness import expect, expect_equal, expect_in, wait_for
from long_tests import long_only
from members_test import Nodes, three
from recovery_test import failed_start, suggested
from stores_test import PlacedNodes

RUNS = "clusters"


def command(nodes, name, *args):
    return nodes.run(*args, "--data-dir", nodes.dir(name))


def expect_stored(nodes, name, config_map):
    nodes.run("kubectl", "--kubeconfig", f"{nodes.dir(name)}/kubeconfig", "get", "configmap", config_map)


def wait_for_redundancy(nodes):
    def is_redundant():
        shards = json.loads(command(nodes, "a", "store", "shards", "-o", "json"))["shards"]
        return all(len(shard.get("voters", [])) == 3 for shard in shards) and not nodes.store("a")["degraded"]

    wait_for("three working voters in each shard", is_redundant, 60)


def member_id(nodes, name):
    return max(member["id"] for member in nodes.store("a")["members"] if member["name"] == name)


def find_in_journal(replica, key):
    journal = replica / "journal/00000001.journal"
    return journal, wait_for("the entry", lambda: journal.read_bytes().find(key) + 1)


def test_a_member_repairs_a_missing_a_corrupt_and_an_outdated_replica(k):
    with three(k) as nodes:
        data = pathlib.Path(nodes.dir("c"))
        command(nodes, "a", "store", "shards", "add")
        command(nodes, "a", "store", "move", "configmaps", "--to", "1")
        wait_for_redundancy(nodes)
        expect(nodes.write(k, "c", "kept") and nodes.write(k, "c", "later"), "a write failed")
        journal, offset = find_in_journal(data / "store-1", b"configmaps/default/kept")
        nodes.kill("c")
        with journal.open("r+b") as file:
            file.seek(offset)
            file.write(b"!")
        (data / "store").rename(nodes.dir("old"))
        nodes.again("c")
        wait_for_redundancy(nodes)
        expect_in(b"c!nfigmaps", (data / "store-1/damaged/1/journal" / journal.name).read_bytes())
        repaired = member_id(nodes, "c")
        expect(repaired > 3, "the member has kept its ID")

        nodes.kill("c")
        shutil.rmtree(data / "store")
        shutil.move(nodes.dir("old"), data / "store")
        nodes.again("c")
        wait_for("another ID", lambda: member_id(nodes, "c") > repaired)
        wait_for_redundancy(nodes)
        command(nodes, "a", "store", "check")
        command(nodes, "a", "store", "transfer-leader", "c")
        nodes.kill("b")
        wait_for("a write without b", lambda: nodes.write(k, "c", "last"))
        wait_for("b to be reported", lambda: {"shard": 1, "name": "b"} in nodes.store("a")["degraded"])

        nodes.kill("a")
        nodes.kill("c")
        command(nodes, "c", "store", "recover", "--yes")
        nodes.again("c")
        expect_stored(nodes, "c", "kept")


def test_an_old_copy_of_a_current_member_is_replaced(k):
    with three(k) as nodes:
        store = pathlib.Path(nodes.dir("c"), "store")
        nodes.kill("c")
        shutil.copytree(store, nodes.dir("old"), ignore=shutil.ignore_patterns("reserve"))
        nodes.again("c")
        expect(nodes.write(k, "c", "later"), "the write failed")
        nodes.kill("c")
        shutil.rmtree(store)
        shutil.move(nodes.dir("old"), store)
        nodes.again("c")
        wait_for_redundancy(nodes)
        expect((store / "damaged/1/OUTDATED").exists(), "the old copy was not set aside")
        expect_stored(nodes, "c", "later")


def test_a_sole_node_names_its_newest_intact_backup(k):
    with k.folder() as folder, Nodes(k.cluster.troupe, folder) as nodes:
        data = pathlib.Path(nodes.dir("a"))
        nodes.start("a", "up", "--backup-interval", "1s")
        expect(nodes.write(k, "a", "kept"), "the write failed")

        def backups():
            return sorted(file for file in data.glob("scheduled-backups/*.backup") if b"default/kept" in file.read_bytes())

        wait_for("two backups", lambda: len(backups()) >= 2)
        nodes.kill("a")
        *_, intact, newest = backups()
        newest.write_bytes(newest.read_bytes()[:-1])
        journal, offset = find_in_journal(data / "store", b"configmaps/default/kept")
        journal.write_bytes(journal.read_bytes()[:offset])
        restore = suggested(failed_start(nodes, "a", "up", "store"), "store snapshot restore")
        expect_in(str(intact), restore)
        nodes.run(*restore)
        nodes.start("a", "up")
        expect_stored(nodes, "a", "kept")


@long_only("volatile_shards.events_outlive_any_one_host_and_are_recorded_again_after_all_were_lost")
def test_a_lost_shard_of_events_blocks_neither_a_backup_nor_the_removal_of_its_host(k):
    with k.folder() as folder, PlacedNodes(k.cluster.troupe, folder) as nodes:
        nodes.start("a", "up")
        nodes.add("b", "store")
        command(nodes, "a", "store", "shards", "add", "--hosts", "b")
        command(nodes, "a", "store", "move", "events", "--to", "1")
        wait_for("the end of the move", lambda: not json.loads(command(nodes, "a", "store", "shards", "-o", "json"))["moves"])
        nodes.kill("b")
        saved = nodes.call("store", "snapshot", "save", nodes.dir("backup"), "--data-dir", nodes.dir("a"))
        expect_equal(saved.returncode, 0)
        expect_in("omits shard 1", saved.stderr)
        expect_in("BackupIncomplete", nodes.call("inspect", "problems", "--data-dir", nodes.dir("a")).stdout)
        command(nodes, "a", "node", "remove", "b")
        expect_equal(nodes.shards(by="a")[1]["voters"], ["a"])
        client = nodes.kubectl(k, "a")
        client.run("run", "web", "--image", "app")
        wait_for("new Events", lambda: any("web" in name for name in client.names("events")))
        command(nodes, "a", "down")
        command(nodes, "a", "store", "snapshot", "restore", nodes.dir("backup"), "--replace")
        nodes.start("a", "up")
        client.run("get", "events")
