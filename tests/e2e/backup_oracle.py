"""Reads backups from a copy of their files, without the cluster that lists them."""

import pathlib
import subprocess
import tempfile

from harness import run_command
from s3_server import sha256


class Oracle:
    def __init__(self, troupe, home, key):
        self.troupe, self.home, self.key, self.results = troupe, home, key, {}

    def is_intact_cluster_backup(self, content):
        digest = sha256(content)
        if digest not in self.results:
            path = pathlib.Path(self.home, "oracle.backup")
            path.write_bytes(content)
            self.results[digest] = run_command([self.troupe, "store", "snapshot", "status", str(path)]).returncode == 0
        return self.results[digest]

    def volume_content(self, row, repository):
        """Returns the content of the volume's file, or None. `repository` maps relative paths to their content."""
        # restic names its files after their hash. A file that does not match its name counts as lost.
        intact = {
            name: content
            for name, content in repository.items()
            if name == "config" or (name.endswith(sha256(content)) and not name.startswith("locks/"))
        }
        hashes = {(name, sha256(content)) for name, content in intact.items()}
        known, content = self.results.get(row["id"], (None, None))
        # Additional files can repair a snapshot, but cannot break it.
        if known != hashes and (content is None or not known <= hashes):
            self.results[row["id"]] = hashes, self.dump(row, intact)
        return self.results[row["id"]][1]

    def dump(self, row, repository):
        with tempfile.TemporaryDirectory(dir=self.home) as directory, tempfile.TemporaryFile() as output:
            password = pathlib.Path(directory, "password")
            password.write_text(sha256(f"{row['uid']}:".encode() + self.key))
            for name, content in repository.items():
                path = pathlib.Path(directory, name)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(content)
            command = [
                "restic",
                "--no-cache",
                "--no-lock",
                "-q",
                "-r",
                directory,
                "-p",
                password,
                "dump",
                row["id"],
                "/data/file",
            ]
            with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.PIPE) as restic:
                # restic would retry a missing file for minutes.
                if any(b"retrying" in line for line in restic.stderr):
                    restic.kill()
            output.seek(0)
            return output.read() if restic.returncode == 0 else None
