"""Backups, drills and restores against real S3 servers, with the restic that is first on the PATH."""

import os
import shutil

import real_buckets
from backup_sites import FRESH, Site
from harness import expect, expect_equal
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
long_variant = long_only("volume_backup.lost_data_is_restored_from_s3", "scheduled_backup.backups_are_copied_to_s3")


def content_of(volume):
    return {path.name: path.read_bytes() for path in volume.path.iterdir()}


def back_up_and_restore(c, start_server):
    with Hosts(2) as hosts:
        bucket = start_server(hosts[1])
        site = Site(c, hosts[0], *bucket.flags)
        site.retention = 2
        volume = site.start().add_claim("files")
        # The last backup uses parts of older packs, so its restore reads ranges. It also makes the first one expire.
        for changed in ("123456", "124", "15"):
            for name in changed:
                (volume.path / name).write_bytes(os.urandom(1200 << 10))
            site.backup("create")
        expected = content_of(volume)
        expect_equal([row["state"] for row in site.backup("list", "files")], ["Verified"] * 2)
        expect_equal({row["state"] for row in site.backup("verify")}, {"Verified"})
        drilled = {(row["kind"], row["restored"]) for row in site.backup("verify", "--restore")}
        expect_equal(drilled, {("Cluster", True), ("Volume", True)})
        expect_equal(set(site.states().values()) - FRESH, set())

        shutil.rmtree(volume.path)
        site.restore_cluster(bucket.download_cluster_backup()).backup("restore", "--all")
        expect(content_of(volume) == expected, "the restored files differ")
        site.backup("create")
        expect_equal(set(site.states().values()) - FRESH, set())


@long_variant
def test_backups_in_seaweedfs_can_be_restored(c):
    back_up_and_restore(c, real_buckets.seaweedfs)


@long_variant
def test_backups_in_rclone_can_be_restored(c):
    back_up_and_restore(c, real_buckets.rclone)
