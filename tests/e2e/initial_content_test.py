"""Manifests and image archives in the data directory, and custom DNS settings."""

import pathlib
import shutil

from dns_client import resolve
from fleet import Fleet
from harness import config_map, expect_equal, expect_not_in, manifest, pod, wait_for
from hosts import Hosts

RUNS = "hosts"


def test_a_new_cluster_starts_with_its_manifests_and_images(c):
    with Hosts(2) as hosts:
        first, worker = hosts
        fleet = Fleet(c, hosts, "embedded")
        manifests, archives = pathlib.Path(first.data, "manifests"), pathlib.Path(first.data, "import")
        for directory in (manifests / "dns", archives):
            directory.mkdir(parents=True)
        shutil.copy(c.image(), archives / "web.tar")
        (archives / "broken.tar").write_text("no archive")
        (manifests / "web.yaml").write_text(manifest([pod("web", spec={"nodeName": first.name})]))

        def set_dns(**data):
            settings = config_map("kube-dns", **data)
            settings["metadata"]["namespace"] = "kube-system"
            (manifests / "dns/settings.json").write_text(manifest([settings]))

        set_dns(hosts="192.0.2.5 nas.lan")
        node = fleet.up(first)
        node.says("Warning: cannot import")
        k = fleet.kubectl(first)
        wait_for("the pod", lambda: "web" in k.names("pods"))
        k.ready("web")
        fleet.join(worker, roles="worker")
        wait_for("the entry on the worker", lambda: resolve(worker, "NAS.lan") == "192.0.2.5")

        set_dns(hosts="nas.lan")
        wait_for("the event", lambda: "InvalidDNSSettings" in k.run("get", "events", "-A"))
        expect_equal(resolve(worker, "nas.lan"), "192.0.2.5")
        set_dns(hosts="192.0.2.6 nas.lan")
        wait_for("the new address", lambda: resolve(worker, "nas.lan") == "192.0.2.6")
        rules = "--from-literal=a.override=log\nrewrite name regex .*[.]apps[.]test nas.lan"
        k.run("create", "configmap", "coredns-custom", "--namespace=kube-system", rules)
        wait_for("the rewrite", lambda: resolve(worker, "login.apps.test") == "192.0.2.6")
        wait_for("the event", lambda: "DNSSettingsIgnored" in k.run("get", "events", "-A"))

        (manifests / "pin.yaml").write_text("{apiVersion: v1, kind: Secret, metadata: {name: pin}, stringData: {a: 987654321}}")
        wait_for("the event", lambda: "pin.yaml: Secret pin" in k.run("get", "events"))
        expect_not_in("987654321", k.run("get", "events"))

        (manifests / "shared.yaml").write_text(manifest([config_map("shared")]))
        (manifests / "shared.yaml").chmod(0o666)
        wait_for("the condition", lambda: "other users can change" in k.run("describe", "node", first.name))

        (manifests / "shared.yaml").unlink()
        (manifests / ".team").write_text(manifest([config_map("team")]))
        (manifests / ".team").chmod(0o664)
        (manifests / ".team").rename(manifests / "team.yaml")
        wait_for("the event", lambda: "team.yaml: other users can change" in k.run("get", "events"))
        expect_not_in("team", k.names("configmaps"))
        manifests.chmod(0o775)
        (manifests / "team.yaml").chmod(0o644)
        wait_for("the directory's event", lambda: f"other users can change {manifests};" in k.run("get", "events"))
        expect_not_in("team", k.names("configmaps"))
        manifests.chmod(0o755)
        wait_for("the ConfigMap", lambda: "team" in k.names("configmaps"))

        node.stop()
        (archives / "broken.tar").unlink()
        expect_equal(fleet.again(first).text().count("images: importing"), 0)
        fleet.processes[first].stop()
        fleet.of(first, "down", "--purge")
        expect_equal(sorted(path.name for path in pathlib.Path(first.data).iterdir()), ["import", "manifests"])
