"""The server of an API service for example.com/v2, with objects in the namespace `shop` and a stream."""

from extensions import Document, Request
from harness import expect_equal, expect_in
from raw_client import RawClient

VERBS = {"things": ["list", "delete", "deletecollection"], "singles": ["list", "delete"]}


def failure(code: int) -> Document:
    return {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code}


class Things:
    """Objects are named `TYPE/NAME`. One with the name `held` stays when it is deleted, as if it had a finalizer."""

    def __init__(self, *kept: str) -> None:
        self.kept = set(kept)

    def answer(self, request: Request) -> Document:
        path = request.path.split("?")[0].removeprefix("/apis/example.com/v2")
        if not path:
            types = [{"name": name, "namespaced": True, "kind": name.title(), "verbs": VERBS[name]} for name in VERBS]
            return {"kind": "APIResourceList", "groupVersion": "example.com/v2", "resources": types}
        plural, _, name = path.removeprefix("/namespaces/shop/").partition("/")
        if plural not in VERBS:
            return failure(404)
        meant = {each for each in self.kept.copy() if each == f"{plural}/{name or each.split('/')[1]}"}
        if request.command == "DELETE":
            if not name and "deletecollection" not in VERBS[plural]:
                return failure(405)
            self.kept -= meant - {f"{plural}/held"}
        return {"kind": "List", "items": [{"metadata": {"name": each.split("/")[1]}} for each in meant]}


def talk_after_upgrade(client: RawClient) -> None:
    """More bytes than any window on the way holds go there and back, and the server's end reaches the client."""
    expect_in("HTTP/1.1 101", client.ask("/apis/example.com/v2/console", Connection="Upgrade", Upgrade="echo"))
    expect_in(b"hello ", client.file.readline())
    for number in range(40):
        line = b"%d" % number * 50_000 + b"\n"
        client.socket.sendall(line)
        expect_equal(client.file.readline(), line)
    client.socket.sendall(b"\n")
    expect_equal(client.file.read(), b"")
