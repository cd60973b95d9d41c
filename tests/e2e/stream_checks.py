"""Checks that logs, exec, attach, cp and port-forward deliver every byte to a slow reader across a link.

TROUPE_STREAM_ROUNDS sets the number of rounds. One round opens 18 streams.
"""

import concurrent.futures
import hashlib
import os
import pathlib
import random
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

from harness import IDLE, container, expect, expect_equal, pod, wait_for
from pod_sockets import socket_in

ROUNDS = int(os.environ.get("TROUPE_STREAM_ROUNDS", "200" if os.environ.get("TROUPE_NIGHTLY") == "1" else "2"))
LINES = 150_000  # About four times the flow-control window of a stream.
DATA = "".join(f"{n}\n" for n in range(1, LINES + 1)).encode()
# Longer than the interval of kubectl's pings, which reset a connection that the server has closed too early.
STALL_SECONDS = 8
TIMEOUT_SECONDS = 180


def summary(data: bytes) -> tuple[int, str]:
    return len(data), hashlib.sha256(data).hexdigest()


class Round:
    """Even rounds use WebSocket and odd rounds SPDY. In two of every 50 rounds, readers also stall once."""

    def __init__(self, k: Any, node: str, number: int) -> None:
        self.k, self.node, self.number = k, node, number
        websockets = "false" if number % 2 else "true"
        self.env = dict(k.env, KUBECTL_REMOTE_COMMAND_WEBSOCKETS=websockets, KUBECTL_PORT_FORWARD_WEBSOCKETS=websockets)
        self.random = random.Random(number)

    def read_slowly(self, read: Callable[[int], bytes]) -> bytes:
        data = bytearray()
        stall = STALL_SECONDS if self.number % 50 >= 48 else 0
        while piece := read(self.random.randint(1, 65536)):
            data += piece
            time.sleep(stall + self.random.uniform(0, 0.005))
            stall = 0
        return bytes(data)

    def output(self, *args: str, stdin: bytes = b"") -> bytes:
        with tempfile.TemporaryFile() as given, tempfile.TemporaryFile() as errors:
            given.write(stdin)
            given.seek(0)
            command = self.k.command(*args)
            with subprocess.Popen(command, stdin=given, stdout=subprocess.PIPE, stderr=errors, env=self.env) as client:
                watchdog = threading.Timer(TIMEOUT_SECONDS, client.kill)
                watchdog.start()
                assert client.stdout
                data = self.read_slowly(client.stdout.read)
                code = client.wait()
                watchdog.cancel()
            errors.seek(0)
            expect(code == 0, f"round {self.number}: {args} exited with {code}: {errors.read().decode()}")
        return data

    def same(self, name: str, got: bytes, wanted: bytes = DATA) -> None:
        expect_equal((self.number, name, summary(got)), (self.number, name, summary(wanted)))

    def logs(self) -> None:
        self.same("logs", self.output("logs", "streams", "-c", "main"), DATA)
        # The node's end of a short stream finishes at once, which races with its data.
        path = "/api/v1/namespaces/default/pods/streams/log?container=short"
        for _ in range(10):
            self.same("short log", self.output("get", "--raw", path), b"hello\n")

    def exec(self) -> None:
        self.same("short exec", self.output("exec", "streams", "-c", "main", "--", "echo", "hello"), b"hello\n")
        self.same("exec", self.output("exec", "streams", "-c", "main", "--", "cat", "/tmp/data"))
        self.same("exec -i", self.output("exec", "-i", "streams", "-c", "main", "--", "cat", stdin=DATA))

    def attach(self) -> None:
        name = f"attach-{self.number}"
        spec = {"nodeName": self.node, "restartPolicy": "Never"}
        self.k.apply(pod(name, f"read go; seq {LINES}", spec=spec, stdin=True, stdinOnce=True))
        self.k.ready(name)
        self.same("attach", self.output("attach", "-i", "--quiet", name, stdin=b"go\n"))
        self.k.run("delete", "pod", name, "--wait=false")

    def cp(self) -> None:
        with self.k.folder() as folder:
            sent, received = pathlib.Path(folder, "sent"), pathlib.Path(folder, "received")
            sent.write_bytes(self.random.randbytes(len(DATA)))
            remote = f"streams:/tmp/copy-{self.number}"
            self.output("cp", "-c", "main", str(sent), remote)
            self.output("cp", "-c", "main", remote, str(received))
            self.same("cp", received.read_bytes(), sent.read_bytes())

    def port_forward(self) -> None:
        with self.k.stream("port-forward", "--address=127.0.0.1", "streams", ":8080", env=self.env) as forwarder:
            forwarder.until("-> 8080")
            listening = re.search(r"127\.0\.0\.1:(\d+)", forwarder.seen)
            assert listening
            with socket_in(self.k.fleet.hosts.outside) as client:
                client.settimeout(TIMEOUT_SECONDS)
                client.connect(("127.0.0.1", int(listening[1])))
                client.sendall(b"GET /data HTTP/1.0\r\n\r\n")
                self.same("port-forward", self.read_slowly(client.recv).partition(b"\r\n\r\n")[2])


def streams_deliver_every_byte(k: Any, node: str) -> None:
    """`k` must use the API server of another host than `node`."""
    main = container(f"seq {LINES} >/tmp/data; httpd -p 8080 -h /tmp; cat /tmp/data; {IDLE}")
    k.apply(pod("streams", containers=[main, container(f"echo hello; {IDLE}", "short")], spec={"nodeName": node}))
    k.ready("streams")
    for name, last_line in (("main", LINES), ("short", "hello")):
        wait_for(
            f"the complete log of {name}",
            lambda name=name, line=last_line: k.run("logs", "streams", "-c", name, "--tail=1") == f"{line}\n",
        )

    def run(number: int) -> None:
        one = Round(k, node, number)
        for check in (one.logs, one.exec, one.attach, one.cp, one.port_forward):
            check()

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(run, range(ROUNDS)))
    k.run("delete", "pod", "streams", "--wait=false")
