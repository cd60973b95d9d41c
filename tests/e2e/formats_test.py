"""Data directories, backups and join strings of earlier releases (tests/data/releases) go on with this program."""

import base64
import json
import os
import pathlib
import re
import tarfile
import types

from harness import Kubectl, expect, expect_equal, expect_in, wait_for
from members_test import Nodes
from recovery_test import failed_start

RUNS = "clusters"

ARCHIVES = sorted((pathlib.Path(__file__).resolve().parents[1] / "data/releases").glob("*.tar.xz"))


def look(k, folder, is_restored=False):
    """What tests/support/keep_data.py made is all there, and the controllers go on with it."""
    cluster = types.SimpleNamespace(kubeconfig=os.path.join(folder, "kubeconfig"))
    client = Kubectl(k.binary, k.minor, cluster, k.env["HOME"], "default")
    expect_equal(client.json("get", "configmap", "kept")["data"], {"word": "of long ago"})
    expect_equal(base64.b64decode(client.json("get", "secret", "kept")["data"]["word"]), b"hidden long ago")
    if is_restored:  # The Leases of the former node would take 15 seconds to expire.
        client.within("kube-system").run("delete", "leases", "--all", "--wait=false")
    client.run("scale", "deployment", "kept", "--replicas=3")
    client.run("rollout", "status", "deployment/kept", "--timeout=90s")
    return client


def at_its_port(joined, folder):
    """The join string with the address that the cluster has now."""
    head, body = joined.strip().split(".")
    said = json.loads(base64.urlsafe_b64decode(body + "=" * (-len(body) % 4)))
    said["addresses"] = re.findall(r"server: https://(\S+)", pathlib.Path(folder, "kubeconfig").read_text())
    return f"{head}.{base64.urlsafe_b64encode(json.dumps(said).encode()).decode().rstrip('=')}"


def starts_offline(nodes):
    nodes.there.add("worker")
    done = nodes.call("node", "--detach", "--runtime", "hollow", "--link-port", "0", "--data-dir", nodes.dir("worker"))
    expect_in("is running from its saved state", done.stdout + done.stderr)
    nodes.purge("worker")


def goes_on(k, archive):
    with k.folder() as folder, Nodes(k.cluster.troupe, folder) as nodes:
        with tarfile.open(archive) as kept:
            kept.extractall(folder)
        os.rename(nodes.dir("data"), nodes.dir("kept"))
        for lost in "store", "store-1":
            path = pathlib.Path(nodes.dir("kept"), lost)
            aside = path.rename(nodes.dir("aside"))
            failed_start(nodes, "kept", "up", lost)
            aside.rename(path)
        if os.path.exists(nodes.dir("worker")):
            starts_offline(nodes)
        nodes.start("kept", "up")
        client = look(k, nodes.dir("kept"))
        joined = at_its_port(pathlib.Path(folder, "join").read_text(), nodes.dir("kept"))
        nodes.start("new", "node", "--join", joined)
        wait_for("the new node", lambda: client.names("nodes") == ["kept", "new"])
        nodes.run("store", "snapshot", "restore", "--data-dir", nodes.dir("back"), nodes.dir("cluster.backup"))
        nodes.start("back", "up")
        look(k, nodes.dir("back"), is_restored=True)


def test_what_an_earlier_release_wrote_is_taken_over(k):
    expect(len(ARCHIVES) >= 6, "no data of earlier releases")
    for archive in ARCHIVES:
        goes_on(k, archive)
