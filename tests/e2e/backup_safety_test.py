"""Situations in which a user could wrongly believe that they have a backup, or in which a backup could do harm."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import time

from backup_destinations import Bucket, Directory, with_flipped_bit
from backup_sites import EXCLUDED, FRESH, Site
from diagnosis_oracle import breaks
from harness import expect, expect_equal, expect_in, expect_not_in, wait_for
from hosts import Hosts
from long_tests import long_only
from scheduled_backup_test import condition

RUNS = "hosts"
long_variant = long_only("backup_safety.the_status_shows_what_can_be_restored")


@contextlib.contextmanager
def site_with_share(c, *flags, disks=False):
    with Hosts(1, disks=disks) as hosts:
        share = Directory(hosts[0])
        yield Site(c, hosts[0], *share.flags(hosts[0]), *flags).start(), share


def select_local_class(site):
    site.fleet.kubectl(site.host).run("annotate", "storageclass", "local", "troupe.dev/backup=true")


def ids(rows):
    return [row["id"] for row in rows]


@breaks("BackupDegraded")
def test_the_status_shows_what_can_be_restored(c):
    with site_with_share(c) as (site, share):
        helm = {"meta.helm.sh/release-name": "app", "meta.helm.sh/release-namespace": "default"}
        other = {"metadata": {"name": "other"}, "provisioner": "local.troupe.dev", "volumeBindingMode": "WaitForFirstConsumer"}
        site.request("POST", "/apis/storage.k8s.io/v1/storageclasses", other)
        volume = site.add_claim("files", helm)
        site.add_claim("imported", {}, storage_class="other")
        site.add_claim("cache", EXCLUDED)
        select_local_class(site)
        left_out = {"imported": "NotScheduled", "cache": "Excluded"}
        expect_equal(site.states(), {"cluster": "NoBackup", "files": "NoBackup", **left_out})

        created = site.run("backup", "create")
        expect_equal([row["kind"] for row in created["items"]], ["Volume", "Cluster"])
        expect_in("default/imported", created["stderr"])
        expect_not_in("default/cache", created["stderr"])
        expect_equal(site.states(), {"cluster": "SameDisk", "files": "SameDisk", **left_out})
        listed = site.backup("list")
        expect(set(ids(created["items"])) <= set(ids(listed)), listed)
        expect_equal({(row["state"], row["lineage"]) for row in listed}, {("Verified", "initial")})

        volume.file.write_text("second")
        files, volumes = share.files(), site.volumes()
        drilled = site.backup("verify", "--restore")
        expect_equal([(row["kind"], row["restored"]) for row in drilled], [("Cluster", True), ("Volume", True)])
        expect(share.files() == files, "the drill changed the destination")
        expect_equal((site.volumes(), volume.file.read_text()), (volumes, "second"))
        expect_equal(list(volume.path.parent.glob(".backup-*")), [])

        with share.missing():
            site.fails("troupe backup init", "create")
            expect_equal(set(site.states().values()), {"Unknown", "Excluded"})

        volume.file.unlink()
        expect_in("default/files is empty", site.run("backup", "restore", "--all")["stderr"])
        site.delete_claim("files")
        site.backup("restore", "files")
        annotations = site.request("GET", f"{site.claims}/files")["metadata"]["annotations"]
        expect(helm.items() <= annotations.items(), annotations)
        expect_equal(site.volume("files").file.read_text(), "first")

        shutil.rmtree(share.path)
        site.fails("troupe backup init", "create")
        expect(not share.path.exists(), "the directory was created below the mount point")
        expect_equal(site.backup("init"), [{"location": share.location}])
        expect_equal(site.states(), {"cluster": "NoBackup", "files": "NoBackup", **left_out})


@long_variant
def test_a_copied_data_directory_does_not_expire_the_backups_of_its_original(c):
    with site_with_share(c) as (site, _):
        data, copy = pathlib.Path(site.host.data), pathlib.Path(site.host.folder, "copy")
        site.backup("create")
        site.stop()
        site.host.run("cp", "-a", data, copy)
        site.start().backup("create")
        original = site.backup("list")
        expect_equal({row["lineage"] for row in original}, {"initial"})
        site.stop()
        site.host.run("mv", data, f"{copy}.original")
        site.host.run("mv", copy, data)
        site.retention = 1
        site.start().backup("create")
        site.backup("create")
        expect_equal(ids(row for row in site.backup("list") if row["lineage"] == "initial"), ids(original))
        expect_in("BackupLineageShared", site.host.call(c.troupe, "inspect", "problems", "--data-dir", data).stdout)


def test_a_clone_keeps_the_backups_of_its_source_until_they_are_retired(c):
    with site_with_share(c) as (site, share):
        volume, hosts = site.add_claim("files"), site.fleet.hosts
        site.backup("create")
        spare = hosts.add()
        hosts.network.cut([spare], [site.host])
        clone = Site(c, spare, *share.flags(spare))
        clone.retention = 1
        clone.restore_cluster(share.path).backup("restore", "--all")
        expect_equal(clone.states(), {"cluster": "Inherited", "files": "Inherited"})
        expect_equal(clone.backup("retire", "initial", "--yes", "--force"), [])

        volume.file.write_text("second")
        site.backup("create", "files")
        files = share.files()
        (lineage,) = {row["lineage"] for row in clone.backup("create")}
        expect(lineage != "initial" and files.items() <= share.files().items(), "the clone changed its source's backups")
        expect_equal(site.restored_copy("files"), b"second")

        clone.fails("--force", "retire", "initial", "--yes")
        clone.fails("lineage of this cluster", "retire", lineage, "--yes", "--force")
        site.stop()
        clone.backup("retire", "initial", "--yes", "--force")
        expect_equal({row["lineage"] for row in clone.backup("list")}, {lineage})
        clone.backup("verify", "--restore")


@long_variant
def test_a_restored_cluster_finds_a_volume_that_was_moved(c):
    with site_with_share(c) as (site, share):
        worker = site.fleet.hosts.add()
        site.add_worker(worker)
        volume = site.add_claim("files")
        site.backup("create")
        site.move("files", worker.name).file.write_text("second")
        site.restore_cluster(share.path)
        site.fails(f"--node {worker.name}", "restore", "--all")
        expect(not volume.path.exists(), "the older backup was restored")
        (row,) = site.backup("restore", "files", "--node", worker.name)
        expect_equal((row["reused"], site.volume("files").file.read_text()), (True, "second"))


@long_variant
def test_a_restored_cluster_finds_a_pvc_that_is_newer_than_its_backup(c):
    with site_with_share(c) as (site, share):
        site.add_claim("files")
        site.backup("create")
        volume = site.add_claim("late")
        site.backup("create", "late")
        volume.file.write_text("second")
        site.restore_cluster(share.path)
        site.fails("default/late has a backup but no volume", "restore", "--all")
        site.fails(f"--node {site.node}", "restore", "late")
        (row,) = site.backup("restore", "late", "--node", site.node)
        expect_equal((row["reused"], site.volume("late").file.read_text()), (True, "second"))


@long_variant
def test_a_backup_from_a_wrong_clock_is_superseded_and_expires(c):
    with site_with_share(c) as (site, _):
        volume = site.add_claim("files")
        site.retention = 2
        site.set_clock(is_ahead=True)
        future = ids(site.backup("create"))
        site.set_clock(is_ahead=False)
        expect_equal(site.states(), {"cluster": "Stale", "files": "Stale"})
        volume.file.write_text("second")
        current = ids(site.backup("create"))
        expect_equal(set(ids(site.status().values())), set(current))
        expect_equal(site.restored_copy("files"), b"second")
        site.delete_claim("copy")
        site.backup("create")
        expect_equal(set(ids(site.backup("list"))) & set(future + current), set(current))


@long_variant
def test_a_lower_retention_frees_a_full_destination(c):
    with site_with_share(c) as (site, share), share.full(free_bytes=16 << 20):
        volume = site.add_claim("files")
        for _ in range(2):
            volume.file.write_bytes(os.urandom(5 << 20))
            site.backup("create", "files")
        volume.file.write_bytes(os.urandom(5 << 20))
        site.fails("backup-retention", "create", "files")
        expect_equal([row["state"] for row in site.backup("list", "files")], ["Verified"] * 2)
        site.retention = 1
        site.restart()
        expect_equal(ids(site.backup("create", "files")), ids(site.backup("list", "files")))
        expect(site.restored_copy("files") == volume.file.read_bytes(), "the content differs")


@long_variant
def test_backups_and_drills_cause_no_evictions(c):
    with site_with_share(c, "--eviction-hard=nodefs.available<24Gi", disks=True) as (site, _):
        volume, filler = site.add_claim("files"), pathlib.Path(site.host.data).with_name("filler")
        volume.file.write_bytes(b"x" * (64 << 20))
        site.host.run("fallocate", "-l", shutil.disk_usage(volume.path).free - (24 << 30) - (48 << 20), filler)
        site.backup("create", "files")
        site.fails("eviction threshold", "verify", "files", "--restore")
        expect_equal(list(volume.path.parent.glob(".backup-*")), [])
        expect_not_in("EvictionThresholdMet", site.fleet.kubectl(site.host).run("get", "events", "-A"))
        filler.unlink()
        site.host.run("sync", "--file-system", volume.path)
        site.backup("verify", "files", "--restore")


@long_variant
def test_the_metric_covers_unselected_and_failing_volumes(c):
    with site_with_share(c, "--backup-interval=3s") as (site, _):
        k, started = site.fleet.kubectl(site.host), time.time() - 60

        def recent_targets():
            pattern = r'^troupe_backup_last_success_timestamp_seconds\{target="(.+)"\} (\S+)'
            return {name: float(value) > started for name, value in re.findall(pattern, site.request("GET", "/metrics"), re.M)}

        volume = site.add_claim("files", {})
        wait_for("the unselected volume", lambda: recent_targets() == {"directory": True, "unselected-volumes": False})
        aside = volume.path.rename(f"{site.host.folder}/aside")
        select_local_class(site)
        wait_for("the failure", lambda: "default/files" in condition(k, site.node, "BackupDegraded").get("message", ""))
        expect_equal(recent_targets(), {"directory": True, "volumes": False})
        aside.rename(volume.path)
        wait_for("the backup", lambda: recent_targets() == {"directory": True, "volumes": True})


@long_variant
def test_verify_finds_a_corrupt_pack_and_the_next_backup_replaces_it(c):
    with site_with_share(c) as (site, _):
        content = os.urandom(1 << 20)
        site.add_claim("files").file.write_bytes(content)
        (saved,) = site.backup("create", "files")
        pack = max(pathlib.Path(saved["repository"]).glob("data/*/*"), key=os.path.getsize)
        pack.write_bytes(with_flipped_bit(pack.read_bytes()))
        site.fails(pack.name, "verify")
        expect_equal(site.states()["files"], "Damaged")
        expect_equal([row["state"] for row in site.backup("list", "files")], ["Damaged"])
        site.backup("create", "files")
        expect_in(site.states()["files"], FRESH)
        expect(site.restored_copy("files") == content, "the content differs")


@long_variant
def test_the_last_cluster_backup_with_the_key_does_not_expire(c):
    with site_with_share(c) as (site, _):
        site.retention = 1
        site.restart()
        site.add_claim("files")
        _, with_key = site.backup("create")
        secrets, name = "/api/v1/namespaces/kube-system/secrets", "troupe-volume-backup-key"
        data = site.request("GET", f"{secrets}/{name}")["data"]
        site.request("DELETE", f"{secrets}/{name}")
        site.fails(name, "create")
        expect_in(with_key["id"], ids(site.backup("list")))
        site.request("POST", secrets, {"metadata": {"name": name}, "data": data})
        expect_in("lacks the key", site.status()["cluster"]["message"])


@long_variant
def test_a_retirement_and_a_failed_restore_find_unread_damage(c):
    with site_with_share(c) as (site, share):

        def corrupt(row):
            pack = max(pathlib.Path(row["repository"]).glob("data/*/*"), key=os.path.getsize)
            pack.write_bytes(with_flipped_bit(pack.read_bytes()))

        site.add_claim("files").file.write_bytes(os.urandom(1 << 20))
        old, _ = site.backup("create")
        corrupt(site.restore_cluster(share.path).backup("create")[0])
        site.backup("retire", "initial", "--yes", "--force")
        expect_equal(site.status()["files"]["id"], old["id"])
        corrupt(old)
        site.fails(old["id"], "restore", "files", "--overwrite")
        expect_equal({row["state"] for row in site.backup("list", "files")}, {"Damaged"})


@long_variant
def test_a_restore_of_a_corrupt_snapshot_changes_the_status(c):
    with site_with_share(c) as (site, _):
        site.add_claim("files")
        (saved,) = site.backup("create", "files")
        (snapshot,) = pathlib.Path(saved["repository"]).glob("snapshots/*")
        snapshot.write_bytes(with_flipped_bit(snapshot.read_bytes()))
        site.fails("restic restore", "restore", "files", "--overwrite")
        expect_equal(site.states()["files"], "Damaged")


@long_variant
def test_a_restore_names_another_host_with_its_own_directory(c):
    with Hosts(2) as hosts:
        site = Site(c, hosts[0]).start()
        site.fleet.join(hosts[1], roles="control-plane,worker")
        site.add_claim("files")
        site.backup("create")
        expect_in(f"node {hosts[1].name} has not used", site.run("backup", "restore", "files", "--to", "copy")["stderr"])


@long_variant
def test_an_archived_object_and_a_rolled_back_bucket_are_reported(c):
    with Hosts(1) as hosts, contextlib.ExitStack() as servers:
        bucket, content = Bucket(hosts[0], servers), os.urandom(1 << 20)
        site = Site(c, hosts[0], *bucket.flags(hosts[0])).start()
        site.add_claim("files").file.write_bytes(content)
        site.backup("create")
        earlier = dict(bucket.objects)
        bucket.server.archived.add(max(earlier, key=lambda key: len(earlier[key])))
        site.fails("InvalidObjectState", "verify", "files", "--restore")
        expect_equal(site.states()["files"], "Unverified")
        bucket.server.archived.clear()
        site.backup("create", "files")
        expect_in(site.states()["files"], FRESH)
        expect(site.restored_copy("files") == content, "the content differs")
        bucket.server.objects = earlier
        site.backup("create", "copy")
        expect_in("the last backup of default/files went to", site.run("backup", "status", ok=(0, 1))["stderr"])


@long_variant
def test_a_restore_waits_for_a_bucket_that_denies_downloads(c):
    with Hosts(1) as hosts, contextlib.ExitStack() as servers:
        bucket, content = Bucket(hosts[0], servers), os.urandom(1 << 20)
        site = Site(c, hosts[0], *bucket.flags(hosts[0])).start()
        site.add_claim("files").file.write_bytes(content)
        site.backup("create", "files")
        bucket.server.denies_data = True
        # A test run in the background ignores SIGINT, and its commands would inherit that.
        command = "env", "--default-signal=INT", c.troupe, "backup", "verify", "files", "--restore"
        drill = hosts[0].start(*command, "--data-dir", hosts[0].data)
        drill.says("waiting for the bucket", 60)
        drill.signal(signal.SIGINT)
        drill.says("troupe volume cancel", 60)
        expect_equal(len(site.run("volume", "cancel")["items"]), 1)
        restore = hosts[0].start(c.troupe, "backup", "restore", "files", "--to", "copy", "--data-dir", hosts[0].data)
        restore.says("waiting for the bucket", 60)
        expect_in("status 403: AccessDenied", restore.text())
        bucket.server.denies_data = False
        expect(restore.wait() == 0, restore.text())
        expect(site.volume("copy").file.read_bytes() == content, "the content differs")
        expect_in(site.states()["files"], FRESH)


@long_variant
def test_damage_in_a_read_only_destination_is_remembered(c):
    with site_with_share(c) as (site, share):
        site.add_claim("files")
        site.backup("create")
        intact = {name: content for name, content in share.files().items() if name.endswith(".backup") or "/data/" in name}
        for name, content in intact.items():
            share.write(name, with_flipped_bit(content))
        with share.read_only():
            site.fails("damaged", "verify")
        expect_equal(site.states(), {"cluster": "Damaged", "files": "Damaged"})
        for name, content in intact.items():
            share.write(name, content)
        site.restored_copy("files")
        site.delete_claim("copy")
        expect_in(site.states()["files"], FRESH)
        site.backup("verify")
        expect_equal(set(site.states().values()) - FRESH, set())
