"""Node agents read the pods of their node from the kubelet's Pods API."""

import json
import pathlib

from fleet import Fleet
from harness import expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from lists_test import field, fields
from real_images_test import shell

RUNS = "hosts"
SOCKET = "/var/lib/kubelet/pods-api/pods-api.sock"
ADDED, MODIFIED, DELETED, INITIAL_SYNC_COMPLETE = 1, 2, 3, 4


class Call:
    def __init__(self, host, method, request=b""):
        source, self.output = (pathlib.Path(host.folder, f"{name}-{host.started}") for name in ("request", "response"))
        source.write_bytes(len(request).to_bytes(5, "big") + request)
        self.output.touch()
        options = "-sSN -D- --http2-prior-knowledge -H content-type:application/grpc -H te:trailers".split()
        files = ("--unix-socket", SOCKET, "--data-binary", f"@{source}", "-o", self.output)
        self.process = host.start("curl", *options, *files, f"http://localhost/v1alpha1.Pods/{method}")

    def messages(self):
        rest = self.output.read_bytes()
        while len(rest) >= (end := 5 + int.from_bytes(rest[:5], "big")):
            yield rest[5:end]
            rest = rest[end:]

    def pods(self, status=0):
        self.process.wait()
        expect_in(f"grpc-status: {status}", self.process.text())
        return sorted(summary(each) for message in self.messages() for each in fields(message, 1))

    def events(self):
        return [(message[1], *map(summary, fields(message, 2))) for message in self.messages()]

    def receives(self, *event):
        wait_for(f"the event {event}", lambda: event in self.events())


def summary(message):
    """Returns the name and phase of a pod."""
    return b" ".join((field(message, 1, 1), *fields(field(message, 3), 1))).decode()


def test_pods_are_served_with_and_without_the_api_server(c):
    with Hosts(2) as hosts:
        server, worker, fleet = hosts[0], hosts[1], Fleet(c, hosts, "embedded")
        shell(worker, "mount -t tmpfs tmpfs /var/lib; mount --make-rshared /")
        manifests, signals = (pathlib.Path(worker.folder, name) for name in ("manifests", "signals"))
        manifests.mkdir()
        signals.mkdir()
        control_plane = fleet.up(server)
        token = fleet.token("--roles", "worker")
        fleet.start(worker, "node", "--join", token, "--roles", "worker", "--pod-manifest-path", manifests)
        fleet.ready(worker)
        fleet.load_image(worker)
        k, here = fleet.kubectl(server), {"nodeName": worker.name, "restartPolicy": "Never"}
        spec = here | {"volumes": [{"name": "v", "hostPath": {"path": str(signals)}}]}
        k.apply(
            pod("job", "until [ -e /v/exit ]; do sleep 0.1; done", spec=spec, volumeMounts=[{"name": "v", "mountPath": "/v"}])
        )
        k.ready("job")

        uid = k.json("get", "pod", "job")["metadata"]["uid"].encode()
        expect_equal(Call(worker, "GetPod", bytes([10, len(uid)]) + uid).pods(), ["job Running"])
        expect_equal(Call(worker, "GetPod", b"\x0a\x01x").pods(status=5), [])
        expect_equal(Call(worker, "GetPod", b"\x0a\x09x").pods(status=3), [])
        watch = Call(worker, "WatchPods")
        watch.receives(INITIAL_SYNC_COMPLETE)
        expect_equal(watch.events()[:2], [(ADDED, "job Running"), (INITIAL_SYNC_COMPLETE,)])

        (manifests / "static.json").write_text(json.dumps(pod("static")))
        k.apply(pod("brief", "exit 1", spec=here))
        watch.receives(ADDED, "brief Pending")
        watch.receives(MODIFIED, "brief Failed")
        k.run("delete", "pod", "brief")
        watch.receives(DELETED, "brief Failed")
        watch.receives(MODIFIED, f"static-{worker.name} Running")

        control_plane.kill()
        (signals / "exit").touch()
        watch.receives(MODIFIED, "job Succeeded")
        expect_equal(Call(worker, "ListPods").pods(), ["job Succeeded", f"static-{worker.name} Running"])
