"""An S3 server for tests: one bucket in memory, with the checks of AWS that a client can get wrong.

It verifies Signature Version 4 and the checksums of uploads, and pages its listings with opaque tokens.
"""

import base64
import hashlib
import hmac
import http.server
import os
import pathlib
import re
import socket
import socketserver
import threading
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, quote, unquote
from xml.sax.saxutils import escape

BUCKET, REGION = "backups", "us-east-1"
ACCESS_KEY, SECRET_KEY = "id", "a/b+c"
AUTHORIZATION = re.compile(r"AWS4-HMAC-SHA256 Credential=(\S+?), ?SignedHeaders=(\S+?), ?Signature=([0-9a-f]{64})")


class Response(NamedTuple):
    status: int
    body: bytes = b""
    content_range: str = ""


class RequestError(Exception):
    def __init__(self, status: int, code: str) -> None:
        self.status, self.code = status, code


def sha256(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def signature(canonical_request: str, time: str, scope: str) -> str:
    key = f"AWS4{SECRET_KEY}".encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")
    text = "\n".join(["AWS4-HMAC-SHA256", time, scope, sha256(canonical_request.encode())])
    return hmac.digest(key, text.encode(), "sha256").hex()


def write_credentials(path: pathlib.Path, secret_key: str = SECRET_KEY) -> None:
    """Replaces the file at once, because a node may read it at any time."""
    draft = path.with_suffix(".new")
    draft.write_text(f"[default]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {secret_key}\n")
    draft.replace(path)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "S3Server"

    def verify_signature(self, path: str, query: list[tuple[str, str]]) -> None:
        found = AUTHORIZATION.fullmatch(self.headers.get("Authorization", ""))
        if not found:
            raise RequestError(403, "AccessDenied")
        credential, signed, given = found.groups()
        time, names = self.headers.get("x-amz-date", ""), sorted(signed.split(";"))
        scope = f"{time[:8]}/{REGION}/s3/aws4_request"
        if credential != f"{ACCESS_KEY}/{scope}":
            raise RequestError(400, "AuthorizationHeaderMalformed")
        amazon_headers = {name.lower() for name in self.headers if name.lower().startswith("x-amz-")}
        if not {"host", "x-amz-content-sha256", *amazon_headers} <= set(names):
            raise RequestError(403, "AccessDenied")
        parameters = sorted((quote(name, safe=""), quote(value, safe="")) for name, value in query)
        canonical_request = [
            self.command,
            quote(path),
            "&".join(map("=".join, parameters)),
            *(f"{name}:{' '.join(self.headers.get(name, '').split())}" for name in names),
            "",
            ";".join(names),
            self.headers.get("x-amz-content-sha256", ""),
        ]
        if given != signature("\n".join(canonical_request), time, scope):
            raise RequestError(403, "SignatureDoesNotMatch")

    def verify_checksums(self, body: bytes) -> None:
        if self.headers["x-amz-content-sha256"] not in (sha256(body), "UNSIGNED-PAYLOAD"):
            raise RequestError(400, "XAmzContentSHA256Mismatch")
        if self.headers["Content-MD5"] not in (None, base64.b64encode(hashlib.md5(body).digest()).decode()):
            raise RequestError(400, "BadDigest")

    def execute(self, body: bytes) -> Response:
        raw_path, _, raw_query = self.path.partition("?")
        path, query = unquote(raw_path), parse_qsl(raw_query, keep_blank_values=True)
        self.verify_signature(path, query)
        self.verify_checksums(body)
        bucket, _, key = path.removeprefix("/").partition("/")
        if bucket != BUCKET:
            raise RequestError(404, "NoSuchBucket")
        if self.command == "GET" and key in self.server.archived:
            raise RequestError(403, "InvalidObjectState")
        if self.command == "GET" and "/data/" in key and self.server.denies_data:
            raise RequestError(403, "AccessDenied")
        if self.command == "GET":
            return self.server.get(key, self.headers.get("Range", "")) if key else self.server.list_page(dict(query))
        if self.server.is_read_only:
            raise RequestError(403, "AccessDenied")
        if self.command == "PUT":
            return self.server.put(key, body)
        self.server.objects.pop(key, None)
        return Response(204)

    def respond(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with self.server.lock:
            self.server.request_count += 1
            self.server.uploaded_bytes += len(body)
            try:
                response = self.execute(body)
            except RequestError as error:
                response = Response(error.status, f"<Error><Code>{error.code}</Code></Error>".encode())
        self.send_response(response.status)
        self.send_header("Content-Length", str(len(response.body)))
        if response.content_range:
            self.send_header("Content-Range", response.content_range)
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_PUT = do_DELETE = respond

    def handle(self) -> None:
        try:
            super().handle()
        except ConnectionError:  # Tests stop nodes during their requests.
            pass

    def log_message(self, *_: Any) -> None:
        pass


class S3Server(socketserver.ThreadingTCPServer):
    """Listens on the loopback address of the creating thread's network namespace, and serves inside `with`."""

    daemon_threads = True
    request_queue_size = socket.SOMAXCONN

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}/{BUCKET}"
        self.lock = threading.Lock()
        self.objects: dict[str, bytes] = {}
        self.last_key_by_token: dict[str, str] = {}
        self.continued_listings = self.request_count = self.uploaded_bytes = 0
        self.page_size = 1
        self.is_read_only = False
        self.denies_data = False  # As a download cap does once a restore has begun
        self.archived: set[str] = set()
        self.capacity: int | None = None  # In bytes

    def __enter__(self) -> "S3Server":
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def keys(self) -> list[str]:
        with self.lock:
            return sorted(self.objects)

    def put(self, key: str, body: bytes) -> Response:
        if self.capacity is not None and sum(map(len, (self.objects | {key: body}).values())) > self.capacity:
            raise RequestError(507, "InsufficientStorage")
        self.objects[key] = body
        return Response(200)

    def get(self, key: str, byte_range: str) -> Response:
        if key not in self.objects:
            raise RequestError(404, "NoSuchKey")
        content, bounds = self.objects[key], re.fullmatch(r"bytes=(\d+)-(\d*)", byte_range)
        if not bounds:
            return Response(200, content)
        first = int(bounds[1])
        part = content[first : int(bounds[2]) + 1 if bounds[2] else None]
        if not part:
            raise RequestError(416, "InvalidRange")
        return Response(206, part, f"bytes {first}-{first + len(part) - 1}/{len(content)}")

    def entries(self, prefix: str, delimiter: str) -> dict[str, str]:
        """Returns the XML of each key and common prefix. As in AWS, both count toward the size of a page."""
        found = {}
        for key in (key for key in self.objects if key.startswith(prefix)):
            if delimiter and (end := key.find(delimiter, len(prefix))) >= 0:
                common = key[:end] + delimiter
                found[common] = f"<CommonPrefixes><Prefix>{escape(common)}</Prefix></CommonPrefixes>"
            else:
                found[key] = f"<Contents><Key>{escape(key)}</Key><Size>{len(self.objects[key])}</Size></Contents>"
        return found

    def list_page(self, query: dict[str, str]) -> Response:
        token = query.get("continuation-token")
        if query.get("list-type") != "2" or (token is not None and token not in self.last_key_by_token):
            raise RequestError(400, "InvalidArgument")
        self.continued_listings += token is not None
        after = self.last_key_by_token[token] if token else ""
        entries = self.entries(query.get("prefix", ""), query.get("delimiter", ""))
        keys = sorted(key for key in entries if key > after)
        page = keys[: self.page_size]
        xml = f"<IsTruncated>{str(page != keys).lower()}</IsTruncated>"
        if page != keys:
            # The tokens of AWS are in Base64. This one always has the three characters that need encoding in a URL.
            token = "1+/" + base64.b64encode(os.urandom(16)).decode()
            self.last_key_by_token[token] = page[-1]
            xml += f"<NextContinuationToken>{token}</NextContinuationToken>"
        xml += "".join(entries[key] for key in page)
        return Response(200, f"<ListBucketResult>{xml}</ListBucketResult>".encode())
