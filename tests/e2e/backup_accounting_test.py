"""Restores, the status and the metrics account for every backup, also after a part of the destination was lost."""

import os
import pathlib
import re
import shlex
import shutil

from backup_destinations import run_inside, with_flipped_bit
from backup_safety_test import site_with_share
from backup_sites import EXCLUDED, FRESH
from harness import expect, expect_equal, expect_in, expect_not_in, wait_for
from long_tests import long_only

RUNS = "hosts"
long_variant = long_only("backup_accounting.restore_all_names_a_recreated_pvc_until_it_is_restored")


def gauge(site, name, target):
    found = re.search(rf'^troupe_backup_{name}\{{target="{target}"\}} (\S+)', site.request("GET", "/metrics"), re.M)
    return float(found[1]) if found else 0


def corrupt_largest_pack(row):
    pack = max(pathlib.Path(row["repository"]).glob("data/*/*"), key=os.path.getsize)
    pack.write_bytes(with_flipped_bit(pack.read_bytes()))


def test_restore_all_names_a_recreated_pvc_until_it_is_restored(c):
    with site_with_share(c) as (site, share):
        site.add_claim("files")
        site.backup("create")
        site.add_claim("late").file.write_text("all orders")
        site.backup("create", "late")
        site.restore_cluster(share.path).add_claim("late")
        (error,) = site.run("backup", "restore", "--all", ok=(1,))["errors"]
        expect_in("default/late was recreated", error)
        site.run(*shlex.split(re.search("'troupe (.+?)'", error)[1]))
        expect_equal(site.volume("late").file.read_text(), "all orders")
        expect_equal(site.run("backup", "restore", "--all")["warnings"], [])


@long_variant
def test_a_removed_node_is_not_protected_and_its_excluded_pvc_is_a_warning(c):
    with site_with_share(c) as (site, _):
        worker = site.fleet.hosts.add()
        site.add_worker(worker)
        site.add_claim("cache", EXCLUDED, worker.name)
        site.add_claim("files", node=worker.name)
        site.backup("create")
        site.fleet.processes[worker].kill()
        site.fleet.of(site.host, "node", "remove", worker.name)
        site.wait_until_deleted(f"/api/v1/nodes/{worker.name}")
        expect_in("node was removed", site.status()["files"]["message"])
        result = site.run("backup", "restore", "--all", "--node", site.node)
        expect_equal([row["name"] for row in result["items"]], ["files"])
        expect_in("default/cache is excluded", result["stderr"])
        expect_in(site.states()["files"], FRESH)


@long_variant
def test_a_failed_restore_deletes_the_copy_that_it_created(c):
    with site_with_share(c) as (site, _):
        site.add_claim("files").file.write_bytes(os.urandom(1 << 20))
        corrupt_largest_pack(*site.backup("create", "files"))
        site.fails("damaged", "restore", "files", "--to", "copy")
        site.wait_until_deleted(f"{site.claims}/copy")


@long_variant
def test_a_share_that_lost_the_last_cluster_backup_is_reported(c):
    with site_with_share(c) as (site, _):
        site.backup("create")
        (newest,) = site.backup("create")
        expect_not_in("went to", site.run("backup", "status", ok=(0, 1))["stderr"])
        os.remove(newest["location"])
        expect_in("the last backup of the cluster went to", site.run("backup", "status", ok=(0, 1))["warnings"][0])


@long_variant
def test_an_unmounted_share_is_not_adopted(c):
    with site_with_share(c) as (site, share):
        fstab = pathlib.Path(site.host.folder, "fstab")
        fstab.write_text(f"nas:/backups {share.path} nfs defaults 0 0\n")
        run_inside(site.host, "mount", "--bind", fstab, "/etc/fstab")
        site.fails("/etc/fstab", "create")
        expect_equal(share.names(), [])
        expect_in("root or data file system", site.run("backup", "init")["stderr"])
        site.backup("create")


@long_variant
def test_damage_reaches_the_destination_once_it_is_writable(c):
    with site_with_share(c) as (site, share):
        content = os.urandom(1 << 20)
        site.add_claim("files").file.write_bytes(content)
        _, intact = site.backup("create")
        saved, damaged = site.backup("create")
        corrupt_largest_pack(saved)
        file = pathlib.Path(damaged["location"])
        file.write_bytes(with_flipped_bit(file.read_bytes()))
        with share.read_only():
            site.fails("damaged", "verify")
        site.backup("create")  # It fails if the new backup refers to the corrupt pack.
        expect(site.restored_copy("files") == content, "the content differs")
        site.restore_cluster(intact["location"])
        expect_equal([row["state"] for row in site.backup("list") if row["id"] == damaged["id"]], ["Damaged"])


@long_variant
def test_the_schedule_reports_the_same_disk_and_deletes_unused_records(c):
    with site_with_share(c, "--backup-interval=3s") as (site, share):
        site.add_claim("files")
        site.add_claim("gone")
        wait_for("the backups", lambda: gauge(site, "last_success_timestamp_seconds", "volumes") > 0, 120)
        wait_for("the status", lambda: set(site.states().values()) == {"SameDisk"}, 120)
        expect_equal([gauge(site, "on_same_disk", target) for target in ("cluster", "volumes")], [1, 1])

        def has_record():
            snapshot = pathlib.Path(site.host.folder, "snapshot")
            snapshot.unlink(missing_ok=True)
            site.fleet.of(site.host, "store", "snapshot", "save", snapshot)
            return b"/troupe/backup/last/default/gone" in snapshot.read_bytes()

        wait_for("the record", has_record)
        site.delete_claim("gone")
        shutil.rmtree(next(share.path.glob("*-volumes/index/default/gone")))
        wait_for("the deletion of the record", lambda: not has_record())
