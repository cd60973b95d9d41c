"""Scheduled backups to a directory and to S3. The S3 test needs SeaweedFS's `weed` on the PATH."""

import json
import pathlib
import shutil

from fleet import Fleet, made
from harness import Skipped, expect, expect_equal, expect_in, wait_for
from hosts import Hosts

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


def test_backups_are_copied_to_s3(c):
    weed = shutil.which("weed")
    if not weed:
        raise Skipped("SeaweedFS is not installed")
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts)
        folder = pathlib.Path(host.folder, "s3")
        folder.mkdir()
        identity = {"name": "a", "credentials": [{"accessKey": "id", "secretKey": "a/b+c"}], "actions": ["Admin"]}
        (folder / "users.json").write_text(json.dumps({"identities": [identity]}))
        flags = ["-ip=127.0.0.1", "-s3", "-volume.max=20", "-master.volumeSizeLimitMB=16", "-master.telemetry=false"]
        host.start(weed, "server", f"-dir={folder}", f"-s3.config={folder}/users.json", *flags)
        bucket = "http://127.0.0.1:8333/backups"

        def s3(*args):
            signature = ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "id:a/b+c"]
            return host.call("curl", "-sf", *signature, "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *args)

        def objects():
            listing = s3(f"{bucket}?list-type=2").stdout
            return sorted(part.partition("<")[0] for part in listing.split("<Key>")[1:])

        wait_for("the bucket", lambda: s3("-X", "PUT", bucket).returncode == 0)
        credentials = folder / "credentials"
        credentials.write_text("[default]\naws_access_key_id = id\naws_secret_access_key = wrong\n")
        flags = ["--backup-s3-url", f"{bucket}/lab", "--backup-s3-credentials-file", str(credentials)]
        node = fleet.up(host, "--backup-interval", "2s", "--backup-retention", "2", *flags)
        k = fleet.kubectl(host)
        wait_for("the event", lambda: "SignatureDoesNotMatch" in k.run("get", "events"))

        credentials.write_text(credentials.read_text().replace("wrong", "a/b+c"))
        first = wait_for("an upload", objects)[0]
        wait_for("newer backups to replace it", lambda: (now := objects()) and first not in now)
        node.stop()
        expect(s3("-o", f"{folder}/download", f"{bucket}/{objects()[-1]}").returncode == 0, "the download failed")
        expect_in("with its keys", host.run(c.troupe, "store", "snapshot", "status", f"{folder}/download"))
