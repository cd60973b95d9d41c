"""Pod and node features of Kubernetes 1.37 and 1.38."""

import contextlib
import json
import socketserver
import ssl
import struct
import threading

from cluster_test import beside
from harness import config_map, expect_equal, expect_in, manifest, pod, run_command, wait_for

RUNS = "once"
DATA, HEADERS, SETTINGS = 0, 1, 4
END_STREAM, END_HEADERS = 1, 4


def frame(kind, flags, payload, stream=1):
    return len(payload).to_bytes(3, "big") + struct.pack("!BBI", kind, flags, stream) + payload


def header(name, value):
    return bytes([0, len(name)]) + name + bytes([len(value)]) + value


@contextlib.contextmanager
def http2_server(status=b"200", tls=None):
    """Speaks only HTTP/2, and responds to any request like a healthy gRPC service. Yields its port."""

    def serve(connection, *_):
        with contextlib.suppress(OSError), tls.wrap_socket(connection, server_side=True) if tls else connection as peer:
            peer.settimeout(60)
            with peer.makefile("rb") as received:
                if not received.read(24).startswith(b"PRI *") or (tls and peer.selected_alpn_protocol() != "h2"):
                    return
                peer.sendall(frame(SETTINGS, 0, b"", stream=0))
                while head := received.read(9):
                    received.read(int.from_bytes(head[:3], "big"))
                    if head[3] in (DATA, HEADERS) and head[4] & END_STREAM:
                        peer.sendall(frame(HEADERS, END_HEADERS, header(b":status", status)))
                        peer.sendall(frame(DATA, 0, b"\0\0\0\0\2\x08\1"))
                        peer.sendall(frame(HEADERS, END_HEADERS | END_STREAM, header(b"grpc-status", b"0")))

    with socketserver.ThreadingTCPServer(("", 0), serve) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def test_probes_with_h2c_and_grpc_over_tls(k):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.set_alpn_protocols(["h2"])
    with k.folder() as folder:
        files = ["-out", f"{folder}/crt", "-keyout", f"{folder}/key"]
        run_command(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test", *files])
        tls.load_cert_chain(f"{folder}/crt", f"{folder}/key")
    with http2_server() as plain, http2_server(b"503") as failing, http2_server(tls=tls) as secure:
        probes = {
            "h2c": {"httpGet": {"port": plain, "protocol": "HTTP2"}},
            "grpc-tls": {"grpc": {"port": secure, "mode": "TLS"}},
            "h2c-fails": {"httpGet": {"port": failing, "protocol": "HTTP2"}},
            "grpc-fails": {"grpc": {"port": plain, "mode": "TLS"}},
        }
        timing = {"periodSeconds": 1, "timeoutSeconds": 10}
        k.apply(*(pod(n, spec={"hostNetwork": True}, readinessProbe=p | timing) for n, p in probes.items()))
        k.ready("h2c", "grpc-tls")
        wait_for("the HTTP status", lambda: "statuscode: 503" in k.run("describe", "pod", "h2c-fails"))
        wait_for("the TLS error", lambda: "handshake failure" in k.run("describe", "pod", "grpc-fails"))
        k.run("delete", "pod", *probes, "--wait=false")


def test_owners_of_volume_files(k):
    items = [{"key": "a", "path": "default"}, {"key": "a", "path": "own", "user": 1001}]
    tokens = [{"serviceAccountToken": {"path": "default"}}, {"serviceAccountToken": {"path": "own", "user": 0}}]
    volumes = [
        {"name": "a", "configMap": {"name": "owned", "defaultUser": 1000, "defaultMode": 0o400, "items": items}},
        {"name": "b", "projected": {"defaultUser": 1002, "sources": tokens}},
    ]
    mounts = [{"name": name, "mountPath": f"/{name}"} for name in "ab"]
    spec = {"volumes": volumes, "securityContext": {"runAsUser": 1000}}
    k.apply(config_map("owned", a="first"), pod("owners", spec=spec, volumeMounts=mounts))
    k.ready("owners")
    expect_equal(k.run("exec", "owners", "--", "sh", "-c", "stat -Lc %u /a/* /b/*").split(), ["1000", "1001", "1002", "0"])
    k.apply(config_map("owned", a="second"))
    wait_for("the update", lambda: k.run("exec", "owners", "--", "cat", "/a/default") == "second")


def test_a_custom_stop_signal(k):
    script = "trap 'echo got-usr1; exit 0' USR1; echo waiting; sleep 1000 & wait"
    spec = {"os": {"name": "linux"}, "terminationGracePeriodSeconds": 60}
    k.apply(pod("signal", script, spec=spec, lifecycle={"stopSignal": "SIGUSR1"}))
    k.ready("signal")
    expect_equal(k.json("get", "pod", "signal")["status"]["containerStatuses"][0]["stopSignal"], "SIGUSR1")
    with k.stream("logs", "-f", "signal") as log:
        log.until("waiting")
        k.run("delete", "pod", "signal", "--wait=false")
        log.until("got-usr1")


def test_invalid_values_of_newer_fields(k):
    invalid = pod(
        "invalid",
        spec={"volumes": [{"name": "v", "secret": {"secretName": "s", "defaultUser": -1}}]},
        lifecycle={"stopSignal": "SIGINT"},
        livenessProbe={"httpGet": {"port": 1, "protocol": "HTTP2", "scheme": "HTTPS", "host": "localhost"}},
        startupProbe={"grpc": {"port": 1, "mode": "tls"}},
    )
    error = k.fails("create", "--dry-run=server", "-f", "-", stdin=manifest([invalid]))
    for cause in "defaultUser: Invalid", "stopSignal: Forbidden", "protocol: Invalid", "host: Invalid", "mode: Unsupported":
        expect_in(cause, error)


def test_pod_level_defaults_include_what_admission_adds(k):
    limits = {"cpu": "100m", "memory": "32Mi"}
    ranges = {"limits": [{"type": "Container", "default": limits}]}
    k.apply({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "defaults"}, "spec": ranges})
    text = manifest([pod("whole", spec={"resources": {"limits": {"cpu": "1"}}})])

    def resources():
        return json.loads(k.run("create", "--dry-run=server", "-o", "json", "-f", "-", stdin=text))["spec"]["resources"]

    wait_for("the defaults", lambda: resources() == {"requests": limits, "limits": {**limits, "cpu": "1"}})
    k.run("delete", "limitrange", "defaults")


def check_declared_features(k):
    own = wait_for("the node", lambda: k.json("get", "nodes")["items"][0]["status"])
    expect_in("RestartAllContainersOnContainerExits", own["declaredFeatures"])
    expect_in("runningInUserNamespace", own["nodeInfo"])
    k.apply({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "other", "labels": {"other": "yes"}}})

    def report(version, features=None):
        status = {"allocatable": own["allocatable"], "nodeInfo": {"kubeletVersion": version}, "declaredFeatures": features}
        k.run("patch", "node", "other", "--subresource=status", "-p", json.dumps({"status": status}))

    def expect_scheduled(name):
        k.run("wait", f"pod/{name}", "--for=condition=PodScheduled", "--timeout=90s")

    report("v1.36.0")
    spec = {"nodeSelector": {"other": "yes"}, "tolerations": [{"operator": "Exists"}], "os": {"name": "linux"}}
    rule = {"action": "RestartAllContainers", "exitCodes": {"operator": "In", "values": [1]}}
    k.apply(pod("rules", spec=spec, restartPolicy="Never", restartPolicyRules=[rule]))
    wait_for("the reason", lambda: "didn't match Pod's required features" in k.run("describe", "pod", "rules"))
    k.apply(pod("sized", spec={**spec, "nodeName": "other", "resources": {"requests": {"cpu": "10m"}}}))
    resize = ["patch", "pod", "sized", "--subresource=resize", "-p", '{"spec":{"resources":{"requests":{"cpu":"20m"}}}}']
    # A real resize that passed before admission saw the node's status could not be repeated.
    rejection = "requires features InPlacePodLevelResourcesVerticalScaling"
    wait_for("the rejection", lambda: rejection in k.fails(*resize, "--dry-run=server"))
    expect_in(rejection, k.fails(*resize))

    report("v1.36.0+troupe-0.1.0")
    expect_scheduled("rules")
    wait_for("the resize", lambda: k.run(*resize))
    k.apply(pod("newer", spec=spec, lifecycle={"stopSignal": "SIGINT"}))
    wait_for("the reason", lambda: "didn't match Pod's required features" in k.run("describe", "pod", "newer"))
    report(own["nodeInfo"]["kubeletVersion"], own["declaredFeatures"])
    expect_scheduled("newer")


def test_declared_features_limit_scheduling_and_resizing(k):
    with k.folder() as folder:
        cluster, client = beside(k, folder, "features", runtime="hollow")
        try:
            check_declared_features(client)
        finally:
            cluster.stop()
