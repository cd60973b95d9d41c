"""What a volume backup writes, uploads and requests, on a disk that has no room for a copy."""

import contextlib
import hashlib
import os
import pathlib
import random
import shutil
import sqlite3
import time
from typing import NamedTuple

from backup_sites import BackupCommands, Site
from harness import Skipped, expect, expect_equal, expect_not_in, pod, wait_for
from hosts import Hosts
from long_tests import long_only
from scheduled_backup_test import s3_flags, s3_server
from volume_backups import Lab

RUNS = "hosts"
# Each transaction keeps the sum of the balances at zero.
TRANSFER = """
begin;
update accounts set balance = balance + 1, note = randomblob(900) where id = $((RANDOM % ROWS));
update accounts set balance = balance - 1 where id = $((RANDOM % ROWS));
insert into transfers values (null);
commit;
"""
LOAD = f'trap exit TERM; while :; do echo "{TRANSFER}"; usleep 5000; done | /host/sqlite3 -bail -cmd ".timeout 60000" /a/db'


class Cost(NamedTuple):
    written: int
    uploaded: int
    requests: int
    seconds: float


def cost_of(backup, node, server):
    def counters():
        # This includes the child processes that have ended, and data that was deleted before it reached the disk.
        fields = dict(line.split(": ") for line in pathlib.Path(f"/proc/{node.pid}/io").read_text().splitlines())
        return int(fields["write_bytes"]), server.uploaded_bytes, server.request_count, time.monotonic()

    before = counters()
    backup()
    return Cost(*(last - first for first, last in zip(before, counters(), strict=True)))


def digests(directory):
    files = (path for path in directory.rglob("*") if path.is_file() and not path.name.startswith("db"))
    return {path.relative_to(directory): hashlib.sha256(path.read_bytes()).digest() for path in files}


def test_a_volume_that_fills_its_disk_costs_only_its_changes(c):
    with Hosts(1, disks=True, disk_bytes=256 << 20) as hosts, s3_server(hosts[0]) as server:
        server.page_size = 1000
        site = Site(c, hosts[0], *s3_flags(server, hosts[0])).start()
        volume, block = site.add_claim("a", {}), os.urandom(4 << 20)
        volume.file.write_bytes(block * 30)
        for number in range(300):
            (volume.path / str(number)).mkdir()
            (volume.path / str(number) / "file").write_text(str(number))
        site.backup("create", "a")
        (volume.path / "7" / "file").write_text("changed")
        second = cost_of(lambda: site.backup("create", "a"), site.fleet.processes[site.host], server)
        expect(second.written < 2 << 20 and second.uploaded < 256 << 10 and second.requests < 100, second)
        expected = digests(volume.path)
        shutil.rmtree(volume.path)
        site.backup("restore", "a")
        expect_equal(digests(volume.path), expected)


def test_a_destination_that_is_too_small_gets_no_data(c):
    with Hosts(1, disks=True, disk_bytes=256 << 20) as hosts:
        site = Site(c, hosts[0]).start()
        volume = site.add_claim("a", {})
        volume.file.write_bytes(os.urandom(110 << 20))
        site.fails("MiB free for backups", "create", "a")
        expect_equal(list(pathlib.Path(site.host.data).glob("scheduled-backups/*/repositories/**/data/*/*")), [])
        volume.file.write_bytes(b"compressible" * (9 << 20))
        site.backup("create", "a")


def start_database(lab, rows):
    """Replaces the lab's writer with the machine's sqlite3."""
    if not (program := shutil.which("sqlite3")):
        raise Skipped("sqlite3 is not installed")
    lab.k.run("delete", "pod", "writer")
    with contextlib.closing(sqlite3.connect(lab.path("a") / "db")) as database, database:
        database.executescript("create table accounts(id integer primary key, balance, note); create table transfers(id)")
        database.executemany("insert into accounts values (?, 0, randomblob(900))", ((row,) for row in range(rows)))
    shared = {program: "/host/sqlite3", **{path: path for path in ("/usr/lib", "/lib", "/lib64") if os.path.exists(path)}}
    mounts = [{"name": f"host{i}", "mountPath": target, "readOnly": True} for i, target in enumerate(shared.values())]
    volumes = [{"name": f"host{i}", "hostPath": {"path": path}} for i, path in enumerate(shared)]
    volumes.append({"name": "a", "persistentVolumeClaim": {"claimName": "a"}})
    script, mounts = f"ROWS={rows}; {LOAD}", [*mounts, {"name": "a", "mountPath": "/a"}]
    lab.k.apply(pod("database", script, spec={"volumes": volumes}, volumeMounts=mounts))
    lab.k.ready("database")


def query(path, text):
    with contextlib.closing(sqlite3.connect(path / "db", timeout=60)) as database:
        return database.execute(text).fetchone()[0]


def expect_consistent(path, least_transfers):
    expect_equal(query(path, "pragma integrity_check"), "ok")
    expect_equal(query(path, "select sum(balance) from accounts"), 0)
    expect(query(path, "select count(*) from transfers") >= least_transfers, "committed transfers are missing")


@long_only("backup_cost.a_volume_that_fills_its_disk_costs_only_its_changes")
def test_thirty_backups_of_a_photo_library_with_a_busy_database(c):
    disk_bytes, choice = 2 << 30, random.Random(1)
    with Hosts(1, disks=True, disk_bytes=disk_bytes) as hosts, s3_server(hosts[0]) as server:
        server.page_size = 1000
        lab = Lab(c, hosts).start(*s3_flags(server, hosts[0]), claims="a")
        path, commands, node = lab.path("a"), BackupCommands(lab.fleet, hosts[0]), lab.fleet.processes[hosts[0]]
        start_database(lab, 20_000)
        files = [path / f"{number % 1000}" / f"{number}.jpg" for number in range(100_000)]
        for number, file in enumerate(files):
            file.parent.mkdir(exist_ok=True)
            file.write_bytes(os.urandom(16 << 10 if number % 5 < 3 else 12 << 10))
        size = sum(file.stat().st_size for file in [*files, path / "db"])
        expect(size >= 0.7 * shutil.disk_usage(path).total, f"the volume has only {size} bytes")

        costs = []
        for number in range(1, 31):
            for file in choice.sample(files, len(files) // 100):
                file.write_bytes(os.urandom(file.stat().st_size))
            transfers = query(path, "select count(*) from transfers")
            costs.append(cost_of(lambda: commands.backup("create", "a"), node, server))
            print(f"backup {number} of {size} bytes: {costs[-1]}", flush=True)
        wait_for("the load", lambda: query(path, "select count(*) from transfers") > transfers)
        expect(all(max(each.written, each.uploaded) <= size // 20 for each in costs[1:]), costs)
        expect(costs[-1].requests <= 2 * costs[1].requests, costs)

        lab.k.run("delete", "pod", "database")
        expected = digests(path)
        shutil.rmtree(path)
        wait_for("the restore", lambda: commands.backup("restore", "a"), 600)
        expect(digests(path) == expected, "the files differ")
        expect_consistent(path, transfers)


def back_up_large_database(c, file_system):
    """The database is larger than the free space, and changes throughout."""
    with Hosts(1, disks=True, file_system=file_system, disk_bytes=1 << 30) as hosts, s3_server(hosts[0]) as server:
        lab = Lab(c, hosts).start(*s3_flags(server, hosts[0]), claims="a")
        path, commands = lab.path("a"), BackupCommands(lab.fleet, hosts[0])
        start_database(lab, 550_000)
        commands.backup("create", "a")
        transfers = query(path, "select count(*) from transfers")
        commands.backup("create", "a")
        lab.k.run("delete", "pod", "database")
        shutil.rmtree(path)
        wait_for("the restore", lambda: commands.backup("restore", "a"), 600)
        expect_consistent(path, transfers)


@long_only("backup_cost.a_volume_that_fills_its_disk_costs_only_its_changes")
def test_a_large_busy_database_on_ext4(c):
    back_up_large_database(c, "ext4")


@long_only("backup_cost.a_volume_that_fills_its_disk_costs_only_its_changes")
def test_a_large_busy_database_on_xfs(c):
    back_up_large_database(c, "xfs")


@long_only("backup_cost.a_volume_that_fills_its_disk_costs_only_its_changes")
def test_a_clone_never_takes_the_space_that_overwrites_need(c):
    with Hosts(1, disks=True, file_system="xfs", disk_bytes=512 << 20) as hosts, s3_server(hosts[0]) as server:
        lab = Lab(c, hosts).start(*s3_flags(server, hosts[0]), claims="a")
        lab.k.run("delete", "pod", "writer")
        (lab.path("a") / "db").write_bytes(bytes(250 << 20))
        script = "while dd if=/dev/urandom of=/a/db bs=1M count=250 conv=notrunc; do :; done; echo failed; sleep 999"
        spec = {"volumes": [{"name": "a", "persistentVolumeClaim": {"claimName": "a"}}]}
        annotations, mounts = {"troupe.dev/backup-freeze-timeout": "2m"}, [{"name": "a", "mountPath": "/a"}]
        lab.k.apply(pod("database", script, spec=spec, annotations=annotations, volumeMounts=mounts))
        lab.k.ready("database")
        BackupCommands(lab.fleet, hosts[0]).backup("create", "a")
        expect_not_in("failed", lab.k.run("logs", "database"))
