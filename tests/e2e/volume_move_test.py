"""`troupe volume move` and the directory of a StorageClass."""

import json
import os
import pathlib
from typing import Any

from harness import expect, expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from long_tests import long_only, needs_previous_release, previous_is_first_release
from moving_database import Database, second_disks

RUNS = "hosts"


def fails(process: Any, text: str) -> None:
    expect_equal(process.wait(), 1)
    expect_in(text, process.text())


def test_a_pod_moves_with_its_volumes(c: Any) -> None:
    with Hosts(2) as hosts:
        target, source = hosts
        db = Database(c, hosts, second_disks(hosts))
        before = db.path(source, "wal") / "file"
        before.write_text("content")
        os.truncate(before, 1 << 34)
        os.chown(before, 70, 71)
        before.chmod(0o4750)
        os.setxattr(before, "trusted.note", b"kept")
        os.link(before, before.with_name("link"))
        before.with_name("outside").symlink_to(db.log)
        fails(db.move("missing", "--to", target.name), "PVC default/missing does not exist")
        fails(db.move("data-db-0", "--to", "missing"), 'node "missing" does not exist')
        move = db.move("data-db-0", "--to", target.name)
        expect(move.wait() == 0, move.text())
        expect_in(f"default/wal-db-0 moved from {source.name} to {target.name}", move.text())
        expect_equal(db.settled(), target)
        after = db.path(target, "wal") / "file"
        s = after.stat()
        expect_equal((s.st_uid, s.st_gid, s.st_mode, s.st_nlink, s.st_size), (70, 71, 0o104750, 2, 1 << 34))
        expect(s.st_blocks < 10_000, "the file is still sparse")
        expect_equal(os.getxattr(after, "trusted.note"), b"kept")
        expect_equal(after.with_name("outside").readlink(), db.log)


def test_a_canceled_move_rolls_back_at_once(c: Any) -> None:
    with Hosts(2) as hosts:
        target, source = hosts
        db = Database(c, hosts)
        volumes = [{"name": "v", "persistentVolumeClaim": {"claimName": "data-db-0"}}]
        spec = {"terminationGracePeriodSeconds": 600, "volumes": volumes}
        db.k.apply(pod("slow", "trap '' TERM; sleep 600", spec=spec))
        db.k.ready("slow")
        move = db.move("data-db-0", "--to", target.name, "--force")
        move.says("waiting for pod slow to stop", 120)
        db.fleet.of(target, "volume", "cancel")
        # The controller would wait for at least 65 seconds.
        wait_for("the rollback", lambda: not db.phases(), 40)
        fails(move, "canceled")
        expect_equal(db.settled(), source)


@long_only("volume_move.a_pod_moves_with_its_volumes")
def test_a_node_is_emptied_and_other_commands_point_to_the_move(c: Any) -> None:
    with Hosts(2) as hosts:
        first, second = hosts
        db = Database(c, hosts)
        db.k.run("create", "pdb", "db", "--selector=app=db", "--min-available=1")
        fails(db.move("data-db-0", "--to", first.name, "--timeout", "1s"), "PodDisruptionBudget")
        db.k.run("drain", second.name, "--disable-eviction")
        db.k.run("wait", "--for=create", "pod/db-0")
        db.k.run("wait", "--for=condition=PodScheduled=False", "pod/db-0")
        expect_in("troupe volume move", db.fleet.of(first, "inspect", "why", "pod/db-0"))
        result = db.fleet.of(first, "volume", "move", "--from", second.name, "--to", first.name, "-o", "json")
        expect_equal({item["claim"] for item in json.loads(result)["items"]}, {"data-db-0", "wal-db-0"})
        expect_equal(db.settled(), first)
        fails(db.move("data-db-0", "--to", second.name), "is cordoned")
        db.k.run("uncordon", second.name)
        db.fleet.of(first, "volume", "move", "data-db-0", "--to", second.name, "--disable-eviction")
        expect_equal(db.settled(), second)
        removal = first.call(c.troupe, "node", "remove", second.name, "--data-dir", first.data)
        expect_in("default/data-db-0", removal.stderr)
        expect_in("troupe volume move", removal.stderr)


@needs_previous_release(
    "volume_move.a_pod_moves_with_its_volumes",
    "upgrade.a_cluster_is_upgraded_and_back_node_by_node_under_load",
)
def test_a_pod_of_the_previous_release_moves_after_the_upgrade(c: Any) -> None:
    with Hosts(2) as hosts:
        target, source = hosts
        db = Database(c, hosts, slow_shutdown=True, old=hosts)
        for host in hosts:
            if previous_is_first_release(c):
                fails(db.move("data-db-0", "--to", target.name), "upgrade it first")
            db.commits_on(source)
            db.fleet.processes[host].kill()
            del db.fleet.programs[host]
            db.fleet.again(host)
            wait_for("the link", lambda: "is not connected" not in db.fleet.of(target, "volume", "list", "-o", "json"))
        # These mounts keep a move from taking the volumes of a running pod.
        mounts = pathlib.Path(f"/proc/{source.pid}/mountinfo")
        wait_for("the mounts", lambda: all(f"troupe~local/{name}/" in mounts.read_text() for name in db.names.values()))
        db.fleet.of(target, "volume", "move", "data-db-0", "--to", target.name)
        expect_equal(db.settled(), target)


@long_only("volume_move.a_pod_moves_with_its_volumes")
def test_two_gigabytes_move_with_little_downtime(c: Any) -> None:
    """The pod keeps changing both large files, so the last pass must compare all of the data."""
    with Hosts(3) as hosts:
        db, block = Database(c, hosts), os.urandom(1 << 20)
        for number in range(2):
            with (db.path(hosts[1]) / f"table-{number}").open("wb") as table:
                table.writelines([block] * 1024)
        move = db.move("data-db-0", "--to", hosts[2].name)
        expect(move.wait(900) == 0, move.text())
        expect_equal(db.settled(), hosts[2])
        old, new = ([ack for ack in db.acks() if ack[1] == hosts[n].name] for n in (1, 2))
        with (db.path(hosts[2]) / "table-1").open("rb") as moved:
            moved.seek(int(old[-1][0]) * 8192)
            expect_equal(int(moved.readline()), int(old[-1][0]))
            moved.seek(1023 << 20)
            expect(moved.read() == block, "the end of the file is intact")
        downtime = float(new[0][2]) - float(old[-1][2])
        print(f"{move.text()}downtime: {downtime:.1f} s")
        expect(downtime < 10, f"the downtime was {downtime:.1f} s")
