"""A cluster with local volumes but no pods, for the tests of `troupe backup`."""

import contextlib
import json
import pathlib
import shutil
import time
from typing import NamedTuple

from fleet import Fleet
from harness import Skipped, expect, expect_in, report, wait_for
from member_faults_test import fake_clock
from volume_backups import claim

SELECTED, EXCLUDED = {"troupe.dev/backup": "true"}, {"troupe.dev/backup": "false"}
# Both states mean a recent, verified backup. The machine's disks decide between them.
FRESH = {"Protected", "SameDisk"}


class Volume(NamedTuple):
    uid: str
    node: str
    path: pathlib.Path

    @property
    def file(self):
        return self.path / "file"


class BackupCommands:
    def __init__(self, fleet, host):
        self.fleet, self.host = fleet, host

    def run(self, *args, ok=(0,)):
        """Returns the JSON result of a command, with its "exit" status and its "stderr"."""
        command = [self.fleet.bench.troupe, *map(str, args), "--data-dir", self.host.data, "-o", "json"]
        done = self.host.call(*command, seconds=300)
        expect(done.returncode in ok, report(command, done.returncode, done.stdout, done.stderr))
        return {"items": [], **json.loads(done.stdout or "{}"), "exit": done.returncode, "stderr": done.stderr}

    def backup(self, *args, ok=(0,)):
        return self.run("backup", *args, ok=ok)["items"]

    def fails(self, text, *args):
        expect_in(text, self.run("backup", *args, ok=(1,))["stderr"])

    def status(self):
        """Returns the rows by the name of the PVC, or by "cluster"."""
        result = self.run("backup", "status", ok=(0, 1))
        expect(result["items"] and result["exit"] == any("message" in row for row in result["items"]), result)
        return {row.get("name", "cluster"): row for row in result["items"]}

    def states(self):
        return {name: row["state"] for name, row in self.status().items()}


class Site(BackupCommands):
    """The control-plane node is always named host1, so that a clone on another host takes over its volumes."""

    node = "host1"

    def __init__(self, c, host, *flags, namespace="default"):
        if not shutil.which("restic"):
            raise Skipped("restic is not installed")
        super().__init__(Fleet(c, host.hosts, "embedded"), host)
        self.fleet.kubeconfig = f"{host.folder}/kubeconfig"
        self.flags, self.namespace, self.nodes = flags, namespace, {self.node: host}
        self.claims = f"/api/v1/namespaces/{namespace}/persistentvolumeclaims"
        self.retention, self.is_ahead = 5, False

    def request(self, method, path, body=None, ok=(200, 201, 202)):
        with contextlib.closing(self.api) as api:
            status, document = api.request(method, path, body)
        expect(status in ok, f"{method} {path}: {status} {document}")
        return document

    def wait_until_deleted(self, path):
        wait_for(f"the deletion of {path}", lambda: self.request("GET", path, ok=(404,)))

    def wait_for_nodes(self):
        def ready():
            for name in self.nodes:
                conditions = self.request("GET", f"/api/v1/nodes/{name}")["status"]["conditions"]
                expect(("Ready", "True") in [(each["type"], each["status"]) for each in conditions], conditions)
            rows = self.run("volume", "list")["items"]
            return all(row["status"] in ("Available", "Missing") for row in rows if row["node"] in self.nodes)

        wait_for("the nodes to report their volumes", ready, 120)

    def start(self):
        self.started = time.monotonic()
        self.fleet.up(self.host, f"--backup-retention={self.retention}", *self.flags)
        self.api = self.fleet.api(self.host, seconds=60)
        for host in self.nodes.values():
            if not self.fleet.processes[host].running():
                self.fleet.start(host, "node").says("ready in", 120)
        self.wait_for_nodes()
        return self

    def stop(self):
        if self.host in self.fleet.processes:
            self.fleet.processes[self.host].stop()

    def restart(self):
        self.stop()
        self.start()

    def add_worker(self, host):
        self.fleet.join(host, roles="worker")
        self.nodes[host.name] = host
        # The status of this volume shows when the worker has reconnected.
        self.add_claim("probe", EXCLUDED, host.name, "default")

    def set_clock(self, is_ahead):
        """Restarts the nodes, because a running node ignores a step. Certificates tolerate less than a day."""
        self.is_ahead = is_ahead
        self.fleet.programs.clear()
        for host in reversed(self.nodes.values()):
            self.fleet.processes[host].stop()
            pathlib.Path(host.data, "clock").unlink(missing_ok=True)
            if is_ahead:
                fake_clock(self.fleet, host)("+20h")
        self.start()

    def restore_cluster(self, source):
        self.stop()
        self.fleet.of(self.host, "backup", "restore", "--from", source, "--replace", "--node-name", self.node)
        return self.start()

    def volumes(self, namespace=None):
        """Returns the bound volumes on this site's nodes, by the name of the PVC."""
        found = {}
        for volume in self.request("GET", "/api/v1/persistentvolumes")["items"]:
            owner, node = volume["spec"]["claimRef"], volume["spec"]["csi"]["volumeAttributes"]["local.troupe.dev/node"]
            is_bound = volume.get("status", {}).get("phase") == "Bound"
            if is_bound and owner["namespace"] == (namespace or self.namespace) and node in self.nodes:
                path = pathlib.Path(self.nodes[node].data, "volumes", volume["metadata"]["name"])
                found[owner["name"]] = Volume(owner["uid"], node, path)
        return dict(sorted(found.items()))

    def volume(self, name, namespace=None):
        return wait_for(f"the volume of {name}", lambda: self.volumes(namespace)[name])

    def add_claim(self, name, annotations=SELECTED, node=node, namespace=None, storage_class="local"):
        body, path = claim(name), f"/api/v1/namespaces/{namespace or self.namespace}/persistentvolumeclaims"
        body["metadata"]["annotations"] = {"volume.kubernetes.io/selected-node": node, **annotations}
        body["spec"]["storageClassName"] = storage_class
        self.request("POST", path, body)
        wait_for(f"PVC {name} to bind", lambda: self.request("GET", f"{path}/{name}")["status"]["phase"] == "Bound")
        volume = self.volume(name, namespace)
        wait_for(f"the directory of {name}", volume.path.exists)
        volume.file.write_text("first")
        return volume

    def delete_claim(self, name):
        volume = self.volume(name)
        self.request("DELETE", f"{self.claims}/{name}")
        self.wait_until_deleted(f"{self.claims}/{name}")
        self.wait_until_deleted(f"/api/v1/persistentvolumes/{volume.path.name}")

    def move(self, name, node):
        # A node that has just restarted may still have a taint.
        wait_for("the move", lambda: self.run("volume", "move", name, "-n", self.namespace, "--to", node))
        self.wait_for_nodes()
        return self.volume(name)

    def restored_copy(self, name):
        """Restores the default backup into the new PVC "copy", and returns its content."""
        self.backup("restore", name, "-n", self.namespace, "--to", "copy")
        return self.volume("copy").file.read_bytes()
