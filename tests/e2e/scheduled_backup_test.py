"""Scheduled backups to a directory and to S3."""

import pathlib

from fleet import Fleet, made
from harness import expect, expect_equal, expect_in, wait_for
from hosts import Hosts
from s3_server import S3Server, write_credentials

RUNS = "hosts"


def condition(k, node, kind):
    conditions = k.json("get", "node", node)["status"]["conditions"]
    return next((each for each in conditions if each["type"] == kind), {})


def test_a_scheduled_backup_restores_the_cluster(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        directory = pathlib.Path(host.data, "scheduled-backups")
        node = fleet.up(host, "--backup-interval", "1s", "--backup-retention", "2")
        k = fleet.kubectl(host)
        made(k, "configmap", "saved")

        def backups():
            return sorted(directory.glob("*.backup"))

        newest = wait_for("a backup", backups)[-1]
        wait_for("newer backups to replace it", lambda: not newest.exists())
        expect_equal(directory.stat().st_mode & 0o777, 0o700)
        expect_in('troupe_backup_last_success_timestamp_seconds{target="directory"} 1', k.run("get", "--raw", "/metrics"))

        kept = directory.rename(directory.with_name("moved"))
        directory.touch()
        wait_for("the condition", lambda: "Not a directory" in condition(k, host.name, "BackupDegraded").get("message", ""))
        k.run("delete", "configmap", "saved")
        node.stop()
        directory.unlink()
        kept.rename(directory)
        fleet.of(host, "store", "snapshot", "restore", str(backups()[-1]), "--replace")
        fleet.again(host)
        expect_in("saved", k.names("configmaps"))


def s3_server(host):
    with host.network():
        return S3Server()


def s3_flags(server, host):
    write_credentials(pathlib.Path(host.folder, "credentials"))
    return "--backup-s3-url", f"{server.url}/lab", "--backup-s3-credentials-file", f"{host.folder}/credentials"


def test_backups_are_copied_to_s3(c):
    with Hosts(1) as hosts, s3_server(hosts[0]) as server:
        host, fleet = hosts[0], Fleet(c, hosts)
        flags, credentials = s3_flags(server, host), pathlib.Path(host.folder, "credentials")
        write_credentials(credentials, "wrong")
        node = fleet.up(host, "--backup-interval", "1s", "--backup-retention", "2", *flags)
        k = fleet.kubectl(host)
        wait_for("the event", lambda: "SignatureDoesNotMatch" in k.run("get", "events"))
        expect_equal(server.keys(), [])

        def uploads():
            return [key for key in server.keys() if key.endswith(".backup")]

        write_credentials(credentials)
        first = wait_for("an upload", uploads)[0]
        wait_for("newer backups to replace it", lambda: first not in uploads())
        expect(server.continued_listings, "no listing had a second page")
        node.stop()
        download = pathlib.Path(host.folder, "download")
        download.write_bytes(server.objects[uploads()[-1]])
        expect_in("with its keys", host.run(c.troupe, "store", "snapshot", "status", str(download)))
