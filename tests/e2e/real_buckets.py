"""Starts real S3 servers on a test host."""

import json
import pathlib
import shutil

from harness import Skipped, wait_for

ACCESS_KEY, SECRET_KEY = "test-id", "test-secret"  # rclone rejects very short keys.
CURL = ["curl", "-sf", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{ACCESS_KEY}:{SECRET_KEY}"]
CURL += ["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]


def program(name, title):
    path = shutil.which(name)
    if not path:
        raise Skipped(f"{title} is not installed")
    return path


class RealBucket:
    """The bucket "backups" of a server that listens on the host's address."""

    def __init__(self, host, port):
        self.host, self.url, self.folder = host, f"http://{host.address}:{port}/backups", pathlib.Path(host.folder, "s3")
        self.folder.mkdir()
        credentials = self.folder / "credentials"
        credentials.write_text(f"[default]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {SECRET_KEY}\n")
        self.flags = ["--backup-s3-url", self.url, "--backup-s3-credentials-file", str(credentials)]

    def create(self):
        wait_for("the bucket", lambda: self.host.call(*CURL, "-X", "PUT", self.url).returncode == 0, 120)
        return self

    def download_cluster_backup(self):
        """Returns the path of the newest one."""
        keys = [part.partition("<")[0] for part in self.host.run(*CURL, f"{self.url}?list-type=2").split("<Key>")]
        newest = max(key for key in keys if key.endswith(".backup"))
        self.host.run(*CURL, "-o", f"{self.folder}/saved", f"{self.url}/{newest}")
        return f"{self.folder}/saved"


def seaweedfs(host):
    weed, bucket = program("weed", "SeaweedFS"), RealBucket(host, 8333)
    user = {"name": "lab", "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}], "actions": ["Admin"]}
    (bucket.folder / "users.json").write_text(json.dumps({"identities": [user]}))
    flags = [f"-ip={host.address}", "-volume.max=20", "-master.volumeSizeLimitMB=64", "-master.telemetry=false"]
    host.start(weed, "server", "-s3", f"-dir={bucket.folder}", f"-s3.config={bucket.folder}/users.json", *flags)
    return bucket.create()


def rclone(host):
    path, bucket = program("rclone", "rclone"), RealBucket(host, 8080)
    objects = bucket.folder / "objects"
    objects.mkdir()
    flags = ["--config=", f"--addr={host.address}:8080", f"--auth-key={ACCESS_KEY},{SECRET_KEY}"]
    host.start(path, "serve", "s3", *flags, str(objects))
    return bucket.create()
