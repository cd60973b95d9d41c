"""The cluster and the pod of the volume backup tests."""

import json
import pathlib
import shutil

from fleet import Fleet
from harness import Skipped, expect, expect_in, pod, wait_for

# At any instant, the first volume has as many lines as the second, or one more.
WRITER = "trap exit TERM; while :; do echo x >>/a/log; echo x >>/b/log; usleep 2000; done"


def claim(name):
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": spec}


class Lab:
    def __init__(self, c, hosts):
        if not shutil.which("restic"):
            raise Skipped("restic is not installed")
        self.hosts, self.fleet = hosts, Fleet(c, hosts, "embedded")
        self.k = self.fleet.kubectl(hosts[0])

    def start(self, *flags, claims="ab", **fields):
        """Starts the cluster, and the writer on its last host."""
        self.fleet.up(self.hosts[0], *flags)
        for host in list(self.hosts)[1:]:
            self.fleet.join(host, roles="worker")
        self.fleet.load_image(self.hosts[-1])
        self.k.apply(*map(claim, claims))
        self.add_writer(claims, **fields)
        self.k.ready("writer")
        self.keeps_writing()
        return self

    def add_writer(self, claims, **fields):
        sources = {name: {"persistentVolumeClaim": {"claimName": name}} for name in claims}
        spec = {
            "nodeSelector": {"kubernetes.io/hostname": self.hosts[-1].name},
            "volumes": [{"name": name, **sources.get(name, {"emptyDir": {}})} for name in "ab"],
        }
        mounts = [{"name": name, "mountPath": f"/{name}"} for name in "ab"]
        self.k.apply(pod("writer", WRITER, spec=spec, **{"volumeMounts": mounts, **fields}))

    def begin(self, *args):
        return self.hosts[0].start(self.fleet.bench.troupe, "volume", *args, "--data-dir", self.hosts[0].data)

    def volume(self, *args):
        return json.loads(self.fleet.of(self.hosts[0], "volume", *args, "-o", "json"))["items"]

    def fails(self, text, *args):
        process = self.begin(*args)
        expect(process.wait(180) == 1, process.text())
        expect_in(text, process.text())

    def row(self, name):
        return next(row for row in self.volume("list") if row["name"] == name)

    def path(self, name):
        volume = self.k.json("get", "pvc", name)["spec"]["volumeName"]
        node = self.k.json("get", "pv", volume)["spec"]["csi"]["volumeAttributes"]["local.troupe.dev/node"]
        return pathlib.Path(next(h.data for h in self.hosts if h.name == node), "volumes", volume)

    def annotate(self, **values):
        pairs = [f"troupe.dev/backup-{key.replace('_', '-')}={value}" for key, value in values.items()]
        self.k.run("annotate", "--overwrite", "pod", "writer", *pairs)
        wanted = self.k.json("get", "pod", "writer")["metadata"]["annotations"]
        page = f"/api/v1/nodes/{self.hosts[-1].name}/proxy/pods"

        def seen():
            return json.loads(self.k.run("get", "--raw", page))["items"][0]["metadata"].get("annotations")

        wait_for("the node to see the annotations", lambda: seen() == wanted)

    def keeps_writing(self, directory=None):
        log = (directory or self.path("a")) / "log"
        wait_for("the log", log.exists)
        size = log.stat().st_size
        wait_for("the pod to write", lambda: log.stat().st_size > size)

    def leftovers(self):
        return [found for host in self.hosts for found in pathlib.Path(host.data, "volumes").glob(".backup-*")]
