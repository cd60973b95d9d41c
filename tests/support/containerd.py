"""Debian's containerd with everything that it has in a folder of its own.

python3 tests/support/containerd.py FOLDER

runs one until it is interrupted, and prints its endpoint, for `tests/e2e/run.py --runtime ENDPOINT`.
"""

import hashlib
import io
import json
import os
import pathlib
import signal
import subprocess
import sys
import tarfile
import time
from types import TracebackType

PAUSE_IMAGE = "docker.io/library/troupe-pause:1"

CONFIG = """version = 2
root = "{folder}/root"
state = "{folder}/state"
[grpc]
  address = "{folder}/containerd.sock"
[plugins."io.containerd.internal.v1.opt"]
  path = "{folder}/opt"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{image}"
  # What a container in which tests run may not do.
  restrict_oom_score_adj = true
  disable_apparmor = true
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.crun]
    runtime_type = "io.containerd.runc.v2"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.crun.options]
      BinaryName = "crun"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "{folder}/net.d"
"""


def _add(archive: tarfile.TarFile, name: str, content: bytes, mode: int = 0o644) -> None:
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(content), mode
    archive.addfile(entry, io.BytesIO(content))


def pause_image() -> bytes:
    """A docker archive of an image whose only program, Debian's static busybox, waits."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as files:
        _add(files, "busybox", pathlib.Path("/bin/busybox").read_bytes(), 0o755)
    digest = hashlib.sha256(layer.getvalue()).hexdigest()
    config = json.dumps(
        {
            "architecture": "amd64",
            "os": "linux",
            "config": {"Entrypoint": ["/busybox", "sleep", "inf"]},
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
        }
    ).encode()
    name = hashlib.sha256(config).hexdigest() + ".json"
    manifest = [{"Config": name, "RepoTags": [PAUSE_IMAGE], "Layers": ["layer.tar"]}]
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as files:
        _add(files, "layer.tar", layer.getvalue())
        _add(files, name, config)
        _add(files, "manifest.json", json.dumps(manifest).encode())
    return out.getvalue()


class Containerd:
    """Runs while the block does, and takes its mounts and processes with it."""

    def __init__(self, folder: str, path: str = "") -> None:
        """`path` replaces the PATH on which containerd, ctr and runc are found."""
        self.env = os.environ | {"PATH": path} if path else None
        self.folder = pathlib.Path(folder).resolve()
        self.socket = self.folder / "containerd.sock"
        self.endpoint = f"unix://{self.socket}"
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        self.folder.mkdir(parents=True, exist_ok=True)
        config = self.folder / "config.toml"
        config.write_text(CONFIG.format(folder=self.folder, image=PAUSE_IMAGE))
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(["containerd", "--config", str(config)], stdout=log, stderr=log, env=self.env)
        until = time.monotonic() + 60
        while self.ctr("version").returncode != 0:
            if time.monotonic() > until or self.process.poll() is not None:
                raise RuntimeError("containerd does not start:\n" + (self.folder / "log").read_text()[-2000:])
            time.sleep(0.05)

    def stop(self) -> None:
        """Containers run on, as with any restart of it."""
        if self.process:
            self.process.send_signal(signal.SIGTERM)
            self.process.wait(60)

    def ctr(self, *args: str) -> subprocess.CompletedProcess[str]:
        command = ["ctr", "--address", str(self.socket), "--namespace", "k8s.io", *args]
        return subprocess.run(command, capture_output=True, text=True, timeout=120, env=self.env)

    def __enter__(self) -> "Containerd":
        self.start()
        archive = self.folder / "pause.tar"
        archive.write_bytes(pause_image())
        done = self.ctr("images", "import", str(archive))
        if done.returncode != 0:
            raise RuntimeError(done.stderr)
        return self

    def __exit__(self, kind: type[BaseException] | None, e: BaseException | None, trace: TracebackType | None) -> None:
        for task in self.ctr("tasks", "ls", "-q").stdout.split():
            self.ctr("tasks", "kill", "-s", "SIGKILL", task)
            self.ctr("tasks", "delete", task)
        self.stop()
        mounts = [line.split()[4] for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines()]
        for mount in reversed([m for m in mounts if m.startswith(f"{self.folder}/")]):
            subprocess.run(["umount", "-l", mount], capture_output=True)


def main() -> None:
    with Containerd(sys.argv[1]) as runtime:
        print(runtime.endpoint, flush=True)
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, lambda *_: None)
        signal.pause()


if __name__ == "__main__":
    os.umask(0o022)
    main()
