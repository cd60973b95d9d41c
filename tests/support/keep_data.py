"""Makes a small data directory, a backup and a join string with a released program, for tests/e2e/formats_test.py.

  python3 tests/support/keep_data.py --troupe PROGRAM --into tests/data/releases/NAME.tar.xz [OPTION]...

With --volatile there is a volatile shard, which the map of shards tells in a format of its own.
With --encrypted, ConfigMaps are encrypted like Secrets and the key is rotated once (shard map format 3).
With --hosts, shard 1 is placed on a chosen host (shard map format 4).
With --keyring, the keyring gets a second secret, which then encrypts the Secrets (shard map format 5).
With --worker, the archive also has the data directory of a stopped worker, with its offline state.
"""

import argparse
import pathlib
import subprocess
import sys
import tarfile
import tempfile
import time

OBJECTS = """
apiVersion: v1
kind: ConfigMap
metadata: {name: kept}
data: {word: "of long ago"}
---
apiVersion: v1
kind: Secret
metadata: {name: kept}
stringData: {word: "hidden long ago"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kept}
spec:
  replicas: 2
  selector: {matchLabels: {app: kept}}
  template:
    metadata: {labels: {app: kept}}
    spec: {containers: [{name: main, image: docker.io/library/none:1}]}
"""


def keep_worker(troupe: str, directory: pathlib.Path, token: str) -> None:
    """Runs a worker until it has saved its offline state."""
    flags = ["--runtime", "hollow", "--node-name", "worker", "--node-ip", "127.0.0.1", "--link-port", "0"]
    subprocess.run([troupe, "node", "--detach", "--join", token, "--data-dir", str(directory), *flags], check=True)
    try:
        state, deadline = directory / "offline-state", time.monotonic() + 60
        while not state.exists() or '"name":"worker"' not in state.read_text():
            if time.monotonic() > deadline:
                raise TimeoutError("the worker did not save its offline state")
            time.sleep(0.2)
    finally:
        subprocess.run([troupe, "down", "--data-dir", str(directory)], check=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--troupe", required=True)
    parser.add_argument("--into", required=True, type=pathlib.Path)
    parser.add_argument("--volatile", action="store_true")
    parser.add_argument("--encrypted", action="store_true")
    parser.add_argument("--hosts", action="store_true")
    parser.add_argument("--keyring", action="store_true")
    parser.add_argument("--worker", action="store_true")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as home:
        data = pathlib.Path(home, "data")

        def run(*command: str, text: str | None = None) -> str:
            return subprocess.run(command, input=text, stdout=subprocess.PIPE, text=True, check=True, cwd=home).stdout

        def troupe(*words: str) -> str:
            return run(options.troupe, *words, "--data-dir", str(data))

        def kubectl(*words: str, text: str | None = None) -> str:
            return run("kubectl", "--kubeconfig", str(data / "kubeconfig"), *words, text=text)

        ports = "--api-port", "0", "--link-port", "0"
        troupe("up", "--detach", "--runtime", "hollow", "--node-name", "kept", "--node-ip", "127.0.0.1", *ports)
        try:
            kubectl("apply", "-f", "-", text=OBJECTS)
            troupe("store", "shards", "add", *(["--hosts", "kept"] if options.hosts else []))
            if options.volatile:
                troupe("store", "shards", "add", "--volatile")
            troupe("store", "move", "configmaps", "--to", "1")
            if options.encrypted:
                troupe("store", "encryption", "enable", "--type", "secrets", "--type", "configmaps")
                troupe("store", "encryption", "rotate")
            if options.keyring:
                troupe("rotate", "encryption-key", "--yes")
            kubectl("rollout", "status", "deployment/kept", "--timeout=60s")
            pathlib.Path(home, "join").write_text(troupe("token", "create", "--ttl", "0"))
            if options.worker:
                keep_worker(options.troupe, pathlib.Path(home, "worker"), troupe("token", "create").strip())
                troupe("node", "remove", "worker")
            troupe("store", "snapshot", "save", "cluster.backup")
        finally:
            troupe("down")
        for log in pathlib.Path(home).rglob("*.log"):
            log.write_text("")
        for identity in pathlib.Path(home).rglob("cluster.json"):
            identity.write_text(identity.read_text().replace(str(identity.parent), "/var/lib/troupe"))
        (data / "store/reserve").unlink(missing_ok=True)
        options.into.parent.mkdir(parents=True, exist_ok=True)
        with tarfile.open(options.into, "w:xz") as archive:
            for name in "data", "join", "cluster.backup", *(["worker"] if options.worker else []):
                archive.add(pathlib.Path(home, name), name)
    print(f"{options.into}: {options.into.stat().st_size} bytes")
    return 0


if __name__ == "__main__":
    sys.exit(main())
