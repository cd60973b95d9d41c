"""The cluster backups and volume repositories of earlier releases are adopted, and can be restored."""

import pathlib
import tarfile

from backup_destinations import Directory
from backup_sites import FRESH, Site
from harness import expect, expect_equal
from hosts import Hosts
from long_tests import long_only, needs_previous_release

RUNS = "hosts"
ARCHIVES = sorted((pathlib.Path(__file__).resolve().parents[1] / "data/backups").glob("*.tar.xz"))
COVERED_BY = "formats.what_an_earlier_release_wrote_is_taken_over", "backup_safety.the_status_shows_what_can_be_restored"


@long_only(*COVERED_BY)
def test_the_backups_of_earlier_releases_restore_a_lost_host(c):
    expect(ARCHIVES, "tests/data/backups has no archive; create one with tests/e2e/keep_backups.py")
    for archive in ARCHIVES:
        with Hosts(1) as hosts, tarfile.open(archive) as kept:
            share = Directory(hosts[0])
            kept.extractall(share.path)
            files = share.files()
            site = Site(c, hosts[0], *share.flags(hosts[0])).restore_cluster(max(share.path.glob("*.backup")))
            expect_equal(site.states(), {"cluster": "Inherited", "files": "Inherited"})
            expect_equal([row["restored"] for row in site.backup("verify", "--restore")], [True, True])
            site.backup("restore", "--all")
            expect_equal(site.volume("files").file.read_text(), "first")
            site.delete_claim("files")
            site.backup("restore", "files")
            site.backup("create")
            expect_equal(set(site.states().values()) - FRESH, set())
            expect(files.items() <= share.files().items(), f"the backups of {archive.name} were changed")


@needs_previous_release(*COVERED_BY)
def test_an_upgraded_cluster_continues_its_repositories(c):
    with Hosts(1) as hosts:
        share = Directory(hosts[0])
        site = Site(c, hosts[0], *share.flags(hosts[0]))
        site.fleet.programs[site.host] = c.previous
        volume = site.start().add_claim("files")
        (old,) = site.run("volume", "backup", "--all")["items"]
        site.fleet.programs.clear()
        site.restart()
        site.backup("verify")
        expect_equal(set(site.states().values()) - FRESH, set())
        volume.file.write_text("second")
        new, _ = site.backup("create")
        expect_equal(new["repository"], old["repository"])
        site.backup("restore", "files", "--backup", old["id"], "--overwrite")
        expect_equal(volume.file.read_text(), "first")
        with share.missing():
            site.fails("troupe backup init", "create")
