"""Runs a Kubernetes control plane on loopback, with its client rate limits raised."""

import http.client
import json
import os
import pathlib
import secrets
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]
UNLIMITED = ["--kube-api-qps=100000", "--kube-api-burst=100000"]
PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


class ControlPlane:
    """`programs` has the path of each of PROGRAMS."""

    def __init__(self, programs: dict[str, str], home: pathlib.Path) -> None:
        self.programs, self.home = programs, home
        self.port, self.token = free_port(), secrets.token_hex(16)
        self.kubeconfig = home / "kubeconfig"
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.local = threading.local()

    def launch(self, name: str, *flags: str) -> None:
        with open(self.home / f"{name}.log", "w") as log:
            self.processes[name] = subprocess.Popen([self.programs[name], *flags], stdout=log, stderr=subprocess.STDOUT)

    def start_api(self) -> None:
        etcd, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
        urls = [f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}", f"--listen-peer-urls={peer}"]
        self.launch("etcd", f"--data-dir={self.home}/etcd", f"--quota-backend-bytes={8 << 30}", *urls)
        key = self.home / "accounts.key"
        if not key.exists():
            subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        (self.home / "tokens.csv").write_text(f"{self.token},admin,admin,system:masters\n")
        self.launch(
            "kube-apiserver",
            f"--etcd-servers={etcd}",
            f"--cert-dir={self.home}",
            f"--secure-port={self.port}",
            "--bind-address=127.0.0.1",
            "--advertise-address=192.0.2.1",  # Loopback is not allowed here, and nothing connects to this address.
            "--endpoint-reconciler-type=none",
            "--service-cluster-ip-range=10.96.0.0/16",
            "--authorization-mode=Node,RBAC",
            f"--token-auth-file={self.home}/tokens.csv",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-account-key-file={key}",
            f"--service-account-signing-key-file={key}",
        )
        cluster = {"server": f"https://127.0.0.1:{self.port}", "insecure-skip-tls-verify": True}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "bench", "cluster": cluster}],
            "users": [{"name": "bench", "user": {"token": self.token}}],
            "contexts": [{"name": "bench", "context": {"cluster": "bench", "user": "bench"}}],
            "current-context": "bench",
        }
        self.kubeconfig.write_text(json.dumps(config))
        self.wait_for("/api/v1/namespaces/default")

    def start_controllers(self) -> None:
        for name in ("kube-controller-manager", "kube-scheduler"):
            self.launch(name, f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0", *UNLIMITED)
        self.wait_for("/api/v1/namespaces/default/serviceaccounts/default")

    def stop(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()

    def check_alive(self) -> None:
        for name, process in self.processes.items():
            if process.poll() is not None:
                raise SystemExit(f"{name} exited:\n{(self.home / f'{name}.log').read_text()[-2000:]}")

    def wait_for(self, path: str) -> None:
        deadline = time.monotonic() + 120
        while time.monotonic() < deadline:
            self.check_alive()
            try:
                self.request("GET", path)
                return
            except OSError:
                self.local = threading.local()
                time.sleep(0.1)
        raise SystemExit(f"{path} did not appear")

    def connect(self) -> http.client.HTTPSConnection:
        unverified = ssl.create_default_context()
        unverified.check_hostname, unverified.verify_mode = False, ssl.CERT_NONE
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=unverified)

    def request(self, method: str, path: str, body: Json | None = None) -> bytes:
        """Each thread has its own connection."""
        if not hasattr(self.local, "connection"):
            self.local.connection = self.connect()
        content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": content_type}
        self.local.connection.request(method, path, json.dumps(body) if body else None, headers)
        response = self.local.connection.getresponse()
        text: bytes = response.read()
        if response.status >= 300:
            raise OSError(f"{method} {path}: {response.status} {text[:300]!r}")
        return text

    def watch_additions(self, path: str) -> Iterator[Json]:
        """Starts over if the server ends the watch, so it may yield an object twice."""
        while True:
            connection = self.connect()
            connection.request("GET", path, headers={"Authorization": f"Bearer {self.token}"})
            for line in connection.getresponse():
                if line.startswith(b'{"type":"ADDED"'):
                    yield json.loads(line)["object"]

    def mebibytes(self, field: str) -> float:
        """Sums a field of /proc/PID/status over the processes."""
        texts = [pathlib.Path(f"/proc/{process.pid}/status").read_text() for process in self.processes.values()]
        return sum(int(text.split(f"{field}:")[1].split()[0]) for text in texts) / 1024

    def cpu_seconds(self) -> float:
        cpu = 0.0
        for process in self.processes.values():
            fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
            cpu += (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
        return cpu
