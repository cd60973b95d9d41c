"""Lists and watches of large objects are complete in every format, and need little memory."""

import base64
import gzip
import http.client
import json
import pathlib
import random
import urllib.parse
from collections.abc import Iterator

from api_client import tls_of
from cluster_test import beside
from extension_test import convert, own_cluster
from extensions import Document, Server, backup, define, definition, version
from harness import Kubectl, expect, expect_equal, expect_in, wait_for

RUNS = "clusters"
SECRETS = "/api/v1/namespaces/default/secrets"
JSON, PROTOBUF = "application/json", "application/vnd.kubernetes.protobuf"
CLIENT_GO = f"{PROTOBUF},{JSON}"
TABLE, METADATA = (f";as={kind};g=meta.k8s.io;v=v1" for kind in ("Table", "PartialObjectMetadataList"))


class Client:
    def __init__(self, kubeconfig: str, k: Kubectl) -> None:
        self.tls = tls_of(kubeconfig)
        self.address = urllib.parse.urlsplit(k.json("config", "view")["clusters"][0]["cluster"]["server"]).netloc

    def open(
        self, path: str, accept: str = JSON, method: str = "GET", body: Document | None = None, status: int = 200
    ) -> http.client.HTTPResponse:
        connection = http.client.HTTPSConnection(self.address, context=self.tls, timeout=120)
        headers = {"Accept": accept, "Accept-Encoding": "gzip", "Connection": "close"}
        connection.request(method, path, json.dumps(body) if body else None, headers)
        response = connection.getresponse()
        expect_equal(response.status, status)
        return response

    def json(self, path: str, accept: str = JSON, method: str = "GET") -> Document:
        return dict(json.loads(content(self.open(path, accept, method))))

    def create(self, path: str, body: Document) -> Document:
        return dict(json.loads(content(self.open(path, JSON, "POST", body, 201))))

    def create_secrets(self, count: int, size: int) -> list[Document]:
        data = {"a": base64.b64encode(random.Random(1).randbytes(size)).decode()}
        metadata = [{"name": f"s{n:03}", "labels": {"odd": str(n % 2)}, "annotations": {"n": str(n)}} for n in range(count)]
        return [self.create(SECRETS, {"metadata": each, "data": data}) for each in metadata]


def content(response: http.client.HTTPResponse) -> bytes:
    return gzip.decompress(response.read()) if response.getheader("Content-Encoding") else response.read()


def fields(message: bytes, number: int) -> Iterator[bytes]:
    """Yields the length-delimited protobuf fields with that number."""
    at = 0

    def varint() -> int:
        nonlocal at
        at += 1
        byte = message[at - 1]
        return byte if byte < 128 else byte - 128 + 128 * varint()

    while at < len(message):
        tag, length = varint(), varint()
        at += length if tag % 8 == 2 else 0
        expect(at <= len(message), "a field ends within its message")
        if tag == number * 8 + 2:
            yield message[at - length : at]


def field(message: bytes, *path: int) -> bytes:
    for number in path:
        (message,) = fields(message.removeprefix(b"k8s\0"), number)
    return message


def protobuf_event(watch: http.client.HTTPResponse) -> tuple[bytes, bytes]:
    frame = watch.read(int.from_bytes(watch.read(4), "big"))
    return field(frame, 1), field(frame, 2, 1, 2)


def test_every_format_has_all_objects(outer: Kubectl) -> None:
    with own_cluster(outer) as (cluster, k, _):
        client = Client(cluster.kubeconfig, k)
        secrets = client.create_secrets(40, 200_000)
        items = [{key: each[key] for key in each if key not in ("kind", "apiVersion")} for each in secrets]
        metadata = [each["metadata"] for each in secrets]
        names, value = [each["name"].encode() for each in metadata], base64.b64decode(secrets[0]["data"]["a"])

        expect(client.json(SECRETS, "application/yaml")["items"] == items, "the YAML list")
        expect(client.json(f"{SECRETS}?labelSelector=odd=1&fieldSelector=type=Opaque")["items"] == items[1::2], "selectors")
        indented = content(client.open(f"{SECRETS}?pretty=true")).decode()
        expect(indented == json.dumps(json.loads(indented), indent=2) + "\n", "the indentation")
        expect_equal([each["metadata"] for each in client.json(SECRETS, JSON + METADATA)["items"]], metadata)
        rows = client.json(f"{SECRETS}?includeObject=Object", JSON + TABLE)["rows"]
        expect([row["object"] for row in rows] == secrets, "the table")
        # The second list uses the sizes that the first one has measured.
        for accept in (CLIENT_GO, CLIENT_GO, PROTOBUF + METADATA):
            messages = list(fields(field(content(client.open(SECRETS, accept)), 2), 2))
            expect_equal([field(each, 1, 1) for each in messages], names)
            expect_equal({value in each for each in messages}, {accept == CLIENT_GO})
        for path in (f"{SECRETS}/missing", "/api/v1/missing"):
            response = client.open(path, CLIENT_GO, status=404)
            expect_equal((response.getheader("Content-Type"), field(content(response), 2, 4)), (PROTOBUF, b"NotFound"))

        initial = "sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan"
        watch = client.open(f"{SECRETS}?watch=true&{initial}&labelSelector=odd=1", CLIENT_GO)
        for name in names[1::2]:
            kind, message = protobuf_event(watch)
            expect_equal((kind, field(message, 1, 1), value in message), (b"ADDED", name, True))
        expect(b"k8s.io/initial-events-end" in protobuf_event(watch)[1], "the end of the initial events")

        page = client.json(f"{SECRETS}?limit=1")["metadata"]
        expect(client.json(SECRETS, JSON, "DELETE")["items"] == items, "the deleted objects")
        expect(client.json(f"{SECRETS}?continue={page['continue']}")["items"] == items[1:], "the rest at the old revision")
        resumed = client.open(f"{SECRETS}?watch=true&resourceVersion={page['resourceVersion']}", CLIENT_GO)
        for kind, message in (protobuf_event(resumed) for _ in names):
            expect_equal((kind, value in message), (b"DELETED", True))


def test_readers_need_little_memory_and_are_audited(outer: Kubectl) -> None:
    with outer.folder() as folder:
        policy, log = pathlib.Path(folder, "policy"), pathlib.Path(folder, "audit.log")
        rule = {
            "level": "RequestResponse",
            "verbs": ["list"],
            "resources": [{"resources": ["secrets"]}],
            "namespaces": ["default"],
        }
        policy.write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [rule]}))
        cluster, k = beside(outer, folder, "lists", f"--audit-policy-file={policy}", f"--audit-log-path={log}", runtime="hollow")
        try:
            client = Client(cluster.kubeconfig, k)
            client.create_secrets(50, 750_000)

            def peak_mebibytes() -> int:
                return int(pathlib.Path(f"/proc/{cluster.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) // 1024

            before = peak_mebibytes()
            readers = [client.open(f"{SECRETS}?includeObject=Object", accept) for accept in (JSON, PROTOBUF, JSON + TABLE) * 3]
            expect(peak_mebibytes() < before + 150, "nine readers of 50 MB need less than 150 MiB")
            for reader in readers:
                reader.close()
            wait_for("the audit events", lambda: log.read_text().count('"audit.k8s.io/truncated":"true"') == len(readers))
            content(client.open(f"{SECRETS}?limit=1", CLIENT_GO))
            wait_for("the audited list", lambda: '"responseObject":{"kind":"SecretList"' in log.read_text())
        finally:
            cluster.stop()


def test_custom_resources_are_converted_in_batches(outer: Kubectl) -> None:
    with own_cluster(outer) as (cluster, k, folder), Server(folder, "localhost", convert) as server:
        text, host = {"type": "string"}, "h" * 100_000
        versions = [
            version("v1", {"properties": {"address": text}}),
            version(
                "v2", {"properties": {"host": text, "port": text}}, storage=False, selectableFields=[{"jsonPath": ".spec.port"}]
            ),
        ]
        hook = {"clientConfig": server.client_config("/"), "conversionReviewVersions": ["v1"]}
        define(k, definition("example.com", versions, conversion={"strategy": "Webhook", "webhook": hook}))
        client, path = Client(cluster.kubeconfig, k), "/apis/example.com/v2/namespaces/default/backups"
        k.run(
            "create",
            "-f",
            "-",
            stdin="\n".join(json.dumps(backup("example.com/v1", f"b{n}", address=f"{host}:{n % 2}")) for n in range(10)),
        )

        specs = [each["spec"] for each in client.json(path, CLIENT_GO)["items"]]
        expect(specs == [{"host": host, "port": str(n % 2)} for n in range(10)], "the converted list")
        page = client.json(f"{path}?fieldSelector=spec.port=1&limit=3")
        expect_equal([each["metadata"]["name"] for each in page["items"]], ["b1", "b3", "b5"])
        expect_in("continue", page["metadata"])
        watch = client.open(f"{path}?watch=true&fieldSelector=spec.port=1")
        k.run("patch", "backups.v2.example.com", "b1", "--type=merge", "-p", '{"spec":{"port":"0"}}')
        events = [json.loads(watch.readline()) for _ in range(6)]
        expect_equal(
            [(each["type"], each["object"]["spec"]["port"]) for each in events], [("ADDED", "1")] * 5 + [("DELETED", "1")]
        )
        expect(max(len(each.body["request"]["objects"]) for each in server.seen) <= 4, "each review is small")


def test_shard_selectors_divide_lists_watches_and_deletions(outer: Kubectl) -> None:
    def shard_of(secret: Document) -> int:
        fnv = 0xCBF29CE484222325
        for byte in secret["metadata"]["uid"].encode():
            fnv = (fnv ^ byte) * 0x100000001B3 % 2**64
        return fnv >> 63

    with own_cluster(outer) as (cluster, k, _):
        client = Client(cluster.kubeconfig, k)
        revision = client.json(SECRETS)["metadata"]["resourceVersion"]
        secrets = client.create_secrets(40, 10_000)
        for shard in (0, 1):
            selector = f"shardRange(object.metadata.uid, '{shard << 63:#018x}', '{shard + 1 << 63:#018x}')"
            path = f"{SECRETS}?shardSelector={urllib.parse.quote(selector)}"
            expected = [each["metadata"] for each in secrets if shard_of(each) == shard]
            first = client.json(f"{path}&limit=1")
            rest = client.json(f"{path}&continue={first['metadata']['continue']}")
            expect_equal([each["metadata"] for each in first["items"] + rest["items"]], expected)
            expect_equal(rest["metadata"]["shardInfo"], {"selector": selector})
            expect_equal(field(content(client.open(path, PROTOBUF)), 2, 1, 5, 1), selector.encode())
            for start in ("", revision):
                with client.open(f"{path}&watch=1&resourceVersion={start}") as watch:
                    expect_equal([json.loads(watch.readline())["object"]["metadata"] for _ in expected], expected)
        client.json(path, method="DELETE")
        expect_equal([shard_of(each) for each in client.json(SECRETS)["items"]], [0] * (len(secrets) - len(expected)))
        expect_in("invalid shard selector", content(client.open(f"{SECRETS}?shardSelector=true", status=400)).decode())


def test_resource_slices_are_selected_by_pool(outer: Kubectl) -> None:
    with own_cluster(outer) as (cluster, k, _):
        client, path = Client(cluster.kubeconfig, k), "/apis/resource.k8s.io/v1/resourceslices"
        for pool in "ab":
            spec = {"driver": "example.com", "allNodes": True, "pool": {"name": pool, "resourceSliceCount": 1}}
            client.create(path, {"metadata": {"name": f"slice-{pool}"}, "spec": spec})
        items = client.json(f"{path}?fieldSelector=spec.pool.name=b")["items"]
        expect_equal([each["metadata"]["name"] for each in items], ["slice-b"])
