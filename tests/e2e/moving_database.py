"""A pod that commits to two local volumes, and the checks of its moves."""

import json
import pathlib
from typing import Any

from fleet import Fleet
from harness import container, expect, expect_equal, wait_for

# Each commit gets the next number, and is acknowledged outside the volumes. Lost data or a second writer would repeat
# a number. The shutdown writes some data, so that the last pass has work to do.
SCRIPT = """
trap 'sleep $LINGER; dd if=/dev/urandom of=/data/checkpoint bs=1M count=$MEBIBYTES; exit 0' TERM
n=$(tail -n 1 /wal/log)
commit() { echo $n >>$1 && dd if=/dev/null of=$1 conv=notrunc,fsync 2>/dev/null; }
while :; do
  n=$((n + 1))
  for each in /data/table-*; do [ -f $each ] && echo $n | dd of=$each bs=8k seek=$n conv=notrunc 2>/dev/null; done
  commit /wal/log && commit /data/log && echo $n $NODE $(cat /proc/uptime) >>/acks/log
  sleep 0.05
done
"""


class Database:
    """Starts on the second host. The volume "data" has the StorageClass directory `disk`, if there is one."""

    def __init__(self, c: Any, hosts: Any, disk: str = "", slow_shutdown: bool = False, old: Any = ()) -> None:
        self.hosts, self.disk, self.fleet = hosts, disk, Fleet(c, hosts, "embedded")
        self.fleet.programs = dict.fromkeys(old, c.previous)
        self.fleet.up(hosts[0])
        for host in list(hosts)[1:]:
            self.fleet.join(host, roles="worker")
        for host in hosts:
            self.fleet.load_image(host)
        self.k, self.api = self.fleet.kubectl(hosts[0]), self.fleet.api(hosts[0], seconds=60)
        self.log = pathlib.Path(hosts.home, "acks", "log")
        self.log.parent.mkdir()
        self.log.touch()
        storage_class = {
            "apiVersion": "storage.k8s.io/v1",
            "kind": "StorageClass",
            "metadata": {"name": "disk"},
            "provisioner": "local.troupe.dev",
            "volumeBindingMode": "WaitForFirstConsumer",
            "parameters": {"directory": disk} if disk else {},
        }
        self.k.apply(storage_class, self.stateful_set(slow_shutdown))
        self.commits_on(hosts[1])
        self.names = {v["spec"]["claimRef"]["name"].split("-")[0]: v["metadata"]["name"] for v in self.volumes()}

    def stateful_set(self, slow_shutdown: bool) -> dict[str, Any]:
        env = [
            {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}},
            {"name": "LINGER", "value": "1" if slow_shutdown else "0"},
            {"name": "MEBIBYTES", "value": "32" if slow_shutdown else "1"},
        ]
        mounts = [{"name": name, "mountPath": f"/{name}"} for name in ("data", "wal", "acks")]
        pod = {
            "containers": [container(SCRIPT, env=env, volumeMounts=mounts)],
            "volumes": [{"name": "acks", "hostPath": {"path": str(self.log.parent)}}],
        }
        size = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "3Gi"}}}
        placed = {"annotations": {"volume.kubernetes.io/selected-node": self.hosts[1].name}}
        spec = {
            "selector": {"matchLabels": {"app": "db"}},
            "template": {"metadata": {"labels": {"app": "db"}}, "spec": pod},
            "volumeClaimTemplates": [
                {"metadata": {"name": "data", **placed}, "spec": {**size, "storageClassName": "disk"}},
                {"metadata": {"name": "wal", **placed}, "spec": size},
            ],
        }
        return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec}

    def volumes(self) -> Any:
        return self.api.request("GET", "/api/v1/persistentvolumes")[1]["items"]

    def phases(self) -> set[str]:
        states = [volume["metadata"]["annotations"].get("local.troupe.dev/move") for volume in self.volumes()]
        return {json.loads(state)["phase"] for state in states if state}

    def path(self, host: Any, volume: str = "data") -> pathlib.Path:
        parent = f"{self.disk}/troupe-volumes" if self.disk and volume == "data" else f"{host.data}/volumes"
        return pathlib.Path(f"/proc/{host.pid}/root{parent}", self.names[volume])

    def acks(self) -> list[list[str]]:
        """The number, node and time of each commit."""
        return [line.split() for line in self.log.read_text().split("\n")[:-1]]

    def commits_on(self, host: Any) -> None:
        count = len(self.acks())
        wait_for(f"a commit on {host.name}", lambda: self.acks()[count:][-1][1] == host.name, 180)

    def move(self, *arguments: str) -> Any:
        first = self.hosts[0]
        return first.start(self.fleet.bench.troupe, "volume", "move", *arguments, "--data-dir", first.data)

    def settled(self) -> Any:
        """Waits for the end of a move, checks the data, and returns the host that has it."""
        self.api.next()  # The server may have closed the idle connection.
        wait_for("the move to end", lambda: not self.phases(), 240)
        (name,) = {volume["spec"]["csi"]["volumeAttributes"]["local.troupe.dev/node"] for volume in self.volumes()}
        home = next(host for host in self.hosts if host.name == name)
        self.commits_on(home)
        numbers = [int(ack[0]) for ack in self.acks()]
        expect(numbers == sorted(set(numbers)), f"a commit number was used twice: {self.acks()}")
        for volume, directory in self.names.items():
            stored = {int(number) for number in (self.path(home, volume) / "log").read_text().split()}
            expect_equal(set(numbers) - stored, set())
            copies = [found for host in self.hosts for found in self.path(host, volume).parent.glob(f"*{directory}")]
            expect_equal(copies, [self.path(home, volume)])
        return home


def second_disks(hosts: Any) -> str:
    """Gives each host a small file system of its own, and returns its path."""
    path = pathlib.Path(hosts.home, "second disk")
    path.mkdir()
    for host in hosts:
        expect_equal(host.start("mount", "-t", "tmpfs", "-o", "size=128m", "disk", path).wait(), 0)
    return str(path)
