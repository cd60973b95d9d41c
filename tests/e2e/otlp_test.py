"""Exported traces, decoded with the protocol definitions of OpenTelemetry's JavaScript SDK."""

import base64
import http.server
import json
import pathlib
import re
import shutil
import threading
import time
import urllib.request

from api_client import tls_of
from cluster_test import beside
from extensions import Document, Request, Server, configuration, reviewed, webhook
from harness import Kubectl, Skipped, config_map, expect, expect_equal, expect_in, run_command, wait_for
from long_tests import long_only

RUNS = "clusters"
TRACE, CALLER = "0123456789abcdef" * 2, "00000000000000a7"
DECODE = """
const type = require(process.argv[1]).opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
console.log(JSON.stringify(type.decode(Buffer.from(require("fs").readFileSync(0, "utf8"), "base64"))));
"""


def protocol_library(k: Kubectl) -> str:
    if not shutil.which("npm"):
        raise Skipped("there is no npm")
    home, package = pathlib.Path(k.cluster.troupe).resolve().parent / "tests/e2e/otlp", "@opentelemetry/otlp-transformer"
    library = home / "node_modules" / package / "build/src/generated/root.js"
    if not library.exists():
        options = "--no-audit", "--ignore-scripts", "--fetch-retries=0", "--fetch-timeout=20000"
        done = run_command(["npm", "install", "--prefix", str(home), *options, f"{package}@0.57.2"])
        if done.returncode:
            raise Skipped(f"npm reaches no packages: {done.stderr.strip()[-200:]}")
    return str(library)


class Export(http.server.BaseHTTPRequestHandler):
    server: "Collector"

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if (self.path, self.headers["Content-Type"]) == ("/v1/traces", "application/x-protobuf"):
            self.server.bodies.append(body)
        self.send_response(self.server.status if len(self.server.bodies) > 1 else 503)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class Collector(http.server.HTTPServer):
    """Rejects the first export, so that it has to be retried."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Export)
        self.bodies: list[bytes] = []
        self.status = 200
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def spans(self, library: str) -> list[Document]:
        done = run_command(["node", "-e", DECODE, library], stdin=base64.b64encode(b"".join(self.bodies[1:])).decode())
        expect(done.returncode == 0, done.stderr)
        return [
            {
                **span,
                **{key: base64.b64decode(span.get(key, "")).hex() for key in ("traceId", "spanId", "parentSpanId")},
                **{a["key"]: next(iter(a["value"].values())) for a in node["resource"]["attributes"] + span["attributes"]},
            }
            for node in json.loads(done.stdout).get("resourceSpans", [])
            for span in node["scopeSpans"][0]["spans"]
        ]


def slow_review(request: Request) -> Document:
    time.sleep(0.15)
    return reviewed(request, allowed=True)


def create_with_traceparent(kubeconfig: str) -> None:
    server = re.findall(r"server: *(\S+)", pathlib.Path(kubeconfig).read_text())[0]
    headers = {"Content-Type": "application/json", "traceparent": f"00-{TRACE}-{CALLER}-01"}
    body = json.dumps(config_map("traced", key="private-value")).encode()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls_of(kubeconfig)))
    opener.open(urllib.request.Request(f"{server}/api/v1/namespaces/default/configmaps", body, headers), timeout=60).close()


def test_a_trace_continues_in_a_webhook_and_is_exported_below_its_caller(k: Kubectl) -> None:
    library = protocol_library(k)
    with k.folder() as folder, Collector() as collector, Server(folder, "localhost", slow_review) as hook:
        flags = f"--tracing-endpoint=http://127.0.0.1:{collector.server_port}", "--tracing-sampling-rate=1"
        other, second = beside(k, folder, "traced", *flags, runtime="hollow")
        try:
            second.apply(configuration("Validating", webhook("slow", hook.client_config("/"), ["configmaps"])))
            wait_for("the webhook", lambda: second.run("create", "configmap", "probe", "--dry-run=server") and hook.seen)
            create_with_traceparent(other.kubeconfig)
            wait_for("the export", lambda: bytes.fromhex(TRACE) in b"".join(collector.bodies[1:]))
        finally:
            other.stop()
    expect(collector.bodies[0] == collector.bodies[1], "the rejected export is sent again")
    expect(b"private-value" not in b"".join(collector.bodies), "no content is exported")
    exported = collector.spans(library)
    expect(any(span["traceId"] != TRACE for span in exported), "requests without the header are sampled")
    spans = {span["spanId"]: span for span in exported if span["traceId"] == TRACE}
    (root,) = [span for span in spans.values() if span["parentSpanId"] not in spans]
    expect_equal((root["parentSpanId"], root["name"], root["kind"]), (CALLER, "create configmaps", "SPAN_KIND_SERVER"))
    start, end = int(root["startTimeUnixNano"]), int(root["endTimeUnixNano"])
    expect(root["k8s.node.name"] and abs(start / 1e9 - time.time()) < 600, root)
    for span in spans.values():
        expect(start <= int(span["startTimeUnixNano"]) <= int(span["endTimeUnixNano"]) <= end, span)
    (call,) = [span for span in spans.values() if span.get("troupe.detail") == "webhook slow.example.com"]
    expect(int(call["troupe.outside_ns"]) >= 150e6, call)
    expect_in(f"00-{TRACE}-{call['parentSpanId']}-01", [request.headers["traceparent"] for request in hook.seen])


@long_only("otlp.a_trace_continues_in_a_webhook_and_is_exported_below_its_caller")
def test_failed_exports_are_health_problems(k: Kubectl) -> None:
    with k.folder() as folder, Collector() as collector:
        collector.status = 503
        flags = f"--tracing-endpoint=http://127.0.0.1:{collector.server_port}", "--tracing-sampling-rate=0"
        other, second = beside(k, folder, "unexported", *flags, runtime="hollow")

        def has_problem(reason: str, metric: str = "problems") -> bool:
            return f'troupe_health_{metric}{{reason="{reason}"}} 1' in second.run("get", "--raw", "/metrics")

        try:
            create_with_traceparent(other.kubeconfig)
            wait_for("the failing export", lambda: has_problem("TraceExportFailed"))
            collector.status = 400
            wait_for("the dropped trace", lambda: has_problem("TracesDropped", "incidents_total"))
            wait_for("the end of the retries", lambda: not has_problem("TraceExportFailed"))
        finally:
            other.stop()
