"""What libraries for other languages say to the API server, byte by byte: HTTP/1.1 and WebSocket over one connection."""

import base64
import os
import re
import socket
import ssl
import struct
from collections.abc import Iterator

from api_client import tls_of
from harness import Kubectl, expect_in

TEXT, BINARY, CLOSE = 1, 2, 8


class RawClient:
    """One connection to the API server as its administrator; `with` ends it."""

    def __init__(self, k: Kubectl, at: tuple[str, int] | None = None) -> None:
        with open(k.cluster.kubeconfig, encoding="utf-8") as f:
            found = re.search(r"server: https://(\S+):(\d+)", f.read())
        assert found
        context: ssl.SSLContext = tls_of(k.cluster.kubeconfig)
        self.host, port = at or (found.group(1), int(found.group(2)))
        plain = socket.create_connection((self.host, port), 60)
        self.socket = context.wrap_socket(plain, server_hostname=self.host)
        self.file = self.socket.makefile("rb")
        self.head = ""

    def __enter__(self) -> "RawClient":
        return self

    def __exit__(self, *_: object) -> None:
        self.file.close()
        self.socket.close()

    def ask(self, target: str, method: str = "GET", **fields: str) -> str:
        """Sends a request; returns the status line and fields of its answer."""
        lines = [
            f"{method} {target} HTTP/1.1",
            f"Host: {self.host}",
            *(f"{name.replace('_', '-')}: {text}" for name, text in fields.items()),
        ]
        self.socket.sendall("\r\n".join([*lines, "", ""]).encode())
        self.head = ""
        while (line := self.file.readline().decode()).strip():
            self.head += line
        return self.head

    def upgrade(self, target: str, protocol: str = "") -> None:
        """Begins to speak WebSocket."""
        fields = {
            "Connection": "Upgrade",
            "Upgrade": "websocket",
            "Origin": f"https://{self.host}",
            "Sec_WebSocket_Version": "13",
            "Sec_WebSocket_Key": base64.b64encode(os.urandom(16)).decode(),
        }
        if protocol:
            fields["Sec_WebSocket_Protocol"] = protocol
        expect_in(" 101 ", self.ask(target, **fields))

    def send(self, data: bytes) -> None:
        """One binary message of less than 126 bytes."""
        mask = os.urandom(4)
        self.socket.sendall(bytes([0x80 | BINARY, 0x80 | len(data)]) + mask + bytes(b ^ mask[i % 4] for i, b in enumerate(data)))

    def messages(self) -> Iterator[tuple[int, bytes]]:
        """Kind and bytes of each message until the server closes."""
        while len(head := self.file.read(2)) == 2 and head[0] & 15 != CLOSE:
            size = head[1] & 127
            if size == 126:
                (size,) = struct.unpack(">H", self.file.read(2))
            elif size == 127:
                (size,) = struct.unpack(">Q", self.file.read(8))
            yield head[0] & 15, self.file.read(size)
