"""`troupe volume list`, `backup` and `restore`, with the real restic."""

import base64
import hashlib
import os
import pathlib
import shutil
import subprocess
import time

from harness import expect, expect_equal, expect_in, wait_for
from hosts import Hosts
from long_tests import long_only
from scheduled_backup_test import condition, s3_flags, s3_server
from volume_backups import Lab

RUNS = "hosts"


def test_a_volume_is_restored_into_a_new_pvc_on_another_node(c):
    with Hosts(2) as hosts:
        lab = Lab(c, hosts).start(claims="a")
        source, content = lab.path("a"), os.urandom(3 << 20)
        outside = pathlib.Path(hosts.home, "link target")
        outside.mkdir()
        (source / "link").symlink_to(outside)
        (source / "größe").write_bytes(content)
        os.chown(source / "größe", 70, 71)
        os.setxattr(source / "größe", "user.note", b"kept")
        (source / "sparse").touch()
        os.truncate(source / "sparse", 8 << 20)
        source.chmod(0o2770)
        (saved,) = lab.volume("backup", "a")
        lab.keeps_writing()
        expect_equal(lab.row("a")["lastBackup"], saved["time"])
        expect(lab.row("a")["bytes"] >= len(content), "the size is too small")
        lab.fails("the volume has data", "restore", "a")
        lab.fails("pod writer uses the volume", "restore", "a", "--overwrite")

        lab.volume("restore", "a", "--to", "copy", "--node", hosts[0].name)
        copy = lab.path("copy")
        expect(copy.is_relative_to(hosts[0].data), f"the copy is in {copy}")
        expect((copy / "größe").read_bytes() == content, "the content differs")
        expect_equal(((copy / "größe").stat().st_uid, os.getxattr(copy / "größe", "user.note")), (70, b"kept"))
        expect_equal(((copy / "link").readlink(), copy.stat().st_mode & 0o7777), (outside, 0o2770))
        sparse = (copy / "sparse").stat()
        expect(sparse.st_size == 8 << 20 and sparse.st_blocks < 2048, f"the holes are filled: {sparse}")
        expect_equal(lab.leftovers(), [])


def test_lost_data_is_restored_from_s3(c):
    with Hosts(1) as hosts, s3_server(hosts[0]) as server:
        lab, content = Lab(c, hosts).start(*s3_flags(server, hosts[0]), claims="a"), os.urandom(1 << 20)
        path = lab.path("a")
        (path / "file").write_bytes(content)
        lab.annotate(pre_hook="until [ -e /a/go ]; do usleep 50000; done", hook_timeout="5m")
        waiting = lab.begin("backup", "a")
        waiting.says("running the pre hook", 120)
        expect_equal((len(lab.volume("cancel")), waiting.wait()), (1, 1))

        (path / "go").touch()
        lab.volume("backup", "a")
        (path / "note").write_text("second")
        continued = server.continued_listings
        (second,) = lab.volume("backup", "a")
        expect(second["addedBytes"] < len(content), f"the backup is not incremental: {second}")
        expect(server.continued_listings > continued, "no listing had a second page")

        lab.k.run("delete", "pod", "writer")
        shutil.rmtree(path)
        expect_equal(lab.row("a")["status"], "Missing")
        wait_for("the restore", lambda: lab.begin("restore", "--all").wait(180) == 0)
        expect((path / "file").read_bytes() == content, "the content differs")
        expect_equal((path / "note").read_text(), "second")


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_a_backup_is_consistent_incremental_and_readable_without_troupe(c):
    with Hosts(1) as hosts:
        lab = Lab(c, hosts).start("--backup-retention", "1")
        (lab.path("a") / "ballast").write_bytes(os.urandom(30 << 20))
        lab.volume("backup", "a")
        lab.fleet.of(hosts[0], "rotate", "ca", "--yes")
        shutil.copy(f"{hosts[0].data}/kubeconfig", lab.fleet.kubeconfig)
        lab.annotate(pre_hook="touch /a/before", post_hook='["touch", "/a/after"]')
        first, second = lab.volume("backup", "a")
        expect(first["addedBytes"] < 5 << 20, f"the backup is not incremental: {first}")
        expect_equal({each["id"] for each in lab.volume("list", "--backups")}, {first["id"], second["id"]})
        expect((lab.path("a") / "after").exists(), "the post hook did not run")
        secret = lab.k.within("kube-system").json("get", "secret", "troupe-volume-backup-key")

        def restic(backup, *args):
            password = hashlib.sha256(f"{backup['uid']}:".encode() + base64.b64decode(secret["data"]["key"]))
            command = ["restic", "--no-cache", "-q", "-r", backup["repository"], *args]
            return hosts[0].run("env", f"RESTIC_PASSWORD={password.hexdigest()}", *command)

        restic(first, "check", "--read-data")
        expect_equal(restic(first, "ls", "latest").split(), ["/data", "/data/ballast", "/data/before", "/data/log"])
        lines = [restic(each, "dump", "latest", "/data/log").count("x") for each in (first, second)]
        expect(lines[1] > 0 and lines[0] - lines[1] in (0, 1), f"the volumes are from different times: {lines}")

        lab.k.within("kube-system").run("delete", "secret", "troupe-volume-backup-key")
        lab.fails("troupe-volume-backup-key is missing", "backup", "a")


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_lost_data_holds_the_pod_until_it_is_restored(c):
    with Hosts(2) as hosts:
        lab = Lab(c, hosts).start(claims="a")
        path = lab.path("a")
        (path / "note").write_text("first")
        (first,) = lab.volume("backup", "a")
        (path / "note").write_text("second")
        lab.volume("backup", "a")
        lab.k.run("delete", "pod", "writer")
        wait_for("the restore", lambda: lab.begin("restore", "a", "--backup", first["id"], "--overwrite").wait() == 0)
        expect_equal((path / "note").read_text(), "first")

        shutil.rmtree(path)
        lab.k.run("patch", "pvc", "a", "-p", '{"spec":{"resources":{"requests":{"storage":"2Gi"}}}}')
        lab.add_writer("a")
        wait_for("the event", lambda: "troupe volume restore" in lab.k.run("get", "events"))
        expect_equal(lab.row("a")["status"], "Missing")
        lab.fails("does not exist", "backup", "a")
        expect_equal(len(lab.volume("restore", "--all")), 1)
        lab.k.ready("writer", seconds=180)
        expect_equal(lab.k.run("exec", "writer", "--", "cat", "/a/note"), "second")
        expect_equal(lab.volume("restore", "--all"), [])

        lab.k.run("delete", "pod", "writer")
        lab.fleet.processes[hosts[1]].kill()
        lab.fails("troupe node remove", "restore", "a", "--node", hosts[0].name)
        lab.fleet.of(hosts[0], "node", "remove", hosts[1].name)
        wait_for("the removal", lambda: hosts[1].name not in lab.k.names("nodes"))
        lab.volume("restore", "--all", "--node", hosts[0].name)
        expect_equal((lab.row("a")["node"], (lab.path("a") / "note").read_text()), (hosts[0].name, "second"))
        lab.k.run("delete", "pvc", "a")
        lab.volume("restore", "a", "--node", hosts[0].name)
        expect_equal((lab.path("a") / "note").read_text(), "second")


def test_a_removed_node_that_returns_never_writes_to_an_unused_copy(c):
    with Hosts(2) as hosts:
        lab, (server, worker) = Lab(c, hosts), hosts
        fleet, gate = lab.fleet, pathlib.Path(hosts.home, "gate")
        gate.mkdir()
        restic = shutil.which("restic")
        shutil.copy(restic, gate / "real")
        # The restore stops between the two volumes of the pod.
        is_closed = f'[ ! -e "{gate}/open" ] && /bin/ls "{server.data}"/volumes/pvc-* >/dev/null 2>&1'
        waits = f'while {is_closed}; do : >"{gate}/reached"; /bin/sleep 0.1; done'
        (gate / "restic").write_text(f'#!/bin/sh\n{waits}\nexec "{gate}/real" "$@"\n')
        (gate / "restic").chmod(0o755)
        subprocess.check_call(server.inside("mount", "--bind", gate / "restic", restic))
        original = lab.start().path("a")
        lab.volume("backup", "a")

        def lose_worker():
            fleet.processes[worker].kill()
            fleet.of(server, "node", "remove", worker.name)
            wait_for("the removal", lambda: worker.name not in lab.k.names("nodes"))
            fleet.of(worker, "node", "reset", "--yes")

        lose_worker()
        restore = lab.begin("restore", "--all", "--node", server.name)
        wait_for("the second volume", (gate / "reached").exists)
        fleet.join(worker, roles="worker")
        (gate / "open").touch()
        expect_equal((restore.wait(180), lab.path("a")), (1, original))
        expect_in(f"delete the unused copy {original.name}", restore.text())

        (original / "newer").touch()
        lab.volume("backup", "a")
        lose_worker()
        lab.fails("older or newer than the backup", "restore", "--all", "--node", server.name)
        lab.volume("restore", "a", "--node", server.name, "--overwrite")
        expect((pathlib.Path(server.data, "volumes", original.name) / "newer").exists(), "the stale copy is in use")
        fleet.join(worker, roles="worker")
        wait_for("the deletion of the pod on the former node", lambda: "writer" not in lab.k.names("pods"))


def test_the_schedule_starts_on_demand_and_reports_failures(c):
    with Hosts(1) as hosts:
        lab, host = Lab(c, hosts).start("--backup-interval", "2s", claims="a"), hosts[0]
        directory = pathlib.Path(host.data, "scheduled-backups")
        wait_for("two cluster backups", lambda: len(list(directory.glob("*.backup"))) > 1)
        expect_equal(list(directory.glob("*-volumes")), [])
        expect("troupe-volume-backup-key" not in lab.k.within("kube-system").names("secrets"), "a key was created")
        actors = lab.fleet.of(host, "inspect", "tree", "-o", "json")
        expect_in("backup_schedule", actors)
        expect_equal([name for name in ("volume_backup", "volume_operation", "move_agent") if name in actors], [])

        lab.annotate(pre_hook="echo no lock; exit 3", post_hook="touch /a/after")
        lab.k.run("annotate", "storageclass", "local", "troupe.dev/backup=true")
        wait_for("the condition", lambda: "default/a" in condition(lab.k, host.name, "BackupDegraded").get("message", ""))
        wait_for("the pod's Event", lambda: "no lock" in lab.k.run("events", "--for", "pod/writer"))
        expect((lab.path("a") / "after").exists(), "the post hook did not run")
        expect_equal(lab.volume("list", "--backups"), [])
        lab.annotate(pre_hook="true")
        wait_for("a backup", lambda: lab.volume("list", "--backups"))
        wait_for("recovery", lambda: condition(lab.k, host.name, "BackupDegraded").get("status") != "True")


@long_only("volume_backup.a_volume_is_restored_into_a_new_pvc_on_another_node")
def test_the_pod_thaws_whatever_happens_to_its_node(c):
    with Hosts(2) as hosts:
        lab, worker = Lab(c, hosts).start(claims="a"), hosts[1]
        path, node = lab.path("a"), lab.fleet.processes[worker]
        for number in range(30000):  # They prolong the freeze.
            (path / str(number)).touch()
        uid = lab.k.json("get", "pod", "writer")["metadata"]["uid"]
        root = pathlib.Path(f"/proc/{worker.pid}/root/sys/fs/cgroup")
        freezer = [*root.glob(f"freezer/**/pod{uid}/freezer.state"), *root.glob(f"**/pod{uid}/cgroup.freeze")][0]

        def frozen_by_backup():
            process = lab.begin("backup", "a")
            while freezer.read_text().strip() not in ("FROZEN", "1"):
                expect(process.running(), f"the pod was not frozen:\n{process.text()}")
                time.sleep(0.001)
            return process

        lab.annotate(freeze_timeout="1ms")
        lab.fails("troupe.dev/backup-freeze-timeout", "backup", "a")
        lab.keeps_writing(path)

        lab.annotate(freeze_timeout="2s")
        process = frozen_by_backup()
        node.pause()
        lab.keeps_writing(path)
        node.resume()
        process.wait(180)
        wait_for("the cleanup", lambda: not lab.leftovers() and lab.row("a")["status"] == "Available")

        lab.annotate(freeze_timeout="5m", post_hook="touch /a/after")
        process = frozen_by_backup()
        node.kill()
        lab.keeps_writing(path)
        expect_equal(process.wait(180), 1)
        expect_in(worker.name, process.text())
        lab.fleet.again(worker)
        wait_for("the post hook and the cleanup", lambda: (path / "after").exists() and not lab.leftovers())
        lab.volume("backup", "a")
