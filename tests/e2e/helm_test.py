"""HelmChart objects. The long test uses the real Helm, and needs a statically linked `helm` on the PATH."""

import base64
import io
import json
import pathlib
import platform
import shutil
import tarfile
from hashlib import sha256

from fleet import Fleet
from harness import Skipped, expect_equal, expect_not_in, manifest, pod, service, wait_for
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
IMAGE = "localhost/helm:1"
TEMPLATE = b"""apiVersion: v1
kind: ConfigMap
metadata: {name: "{{ .Release.Name }}"}
data: {values: {{ toJson .Values | quote }} }
"""
FAKE_HELM = b"""#!/bin/sh
[ $1 != status ] || exit 1
echo "helm $* in $HELM_NAMESPACE"
cat /chart/chart.tgz /chart/values-* || true
"""


def archive(files, mode="w"):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode=mode) as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            tar.addfile(entry, io.BytesIO(content))
    return out.getvalue()


def helm_image(helm, chart):
    """Has Helm, and a repository with the chart in /www."""
    files = {f"bin/{name}": pathlib.Path("/bin/busybox").read_bytes() for name in ("sh", "cat", "grep", "httpd")}
    files["bin/helm"] = helm
    index = b"apiVersion: v1\nentries: {demo: [{name: demo, version: 1.0.0, urls: [demo.tgz]}]}"
    layer = archive(files | {"www/demo.tgz": chart, "www/index.yaml": index, "httpd.conf": b"/:me:word\n"})
    config = {"os": "linux", "architecture": "arm64" if platform.machine() == "aarch64" else "amd64"}
    config["rootfs"] = {"type": "layers", "diff_ids": ["sha256:" + sha256(layer).hexdigest()]}
    listing = [{"Config": "c.json", "RepoTags": [IMAGE], "Layers": ["l.tar"]}]
    return archive({"manifest.json": json.dumps(listing).encode(), "c.json": json.dumps(config).encode(), "l.tar": layer})


def helm_object(kind, name, **spec):
    return {"apiVersion": "helm.cattle.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def start(c, hosts, image):
    (host,) = hosts
    fleet, data = Fleet(c, hosts, "embedded"), pathlib.Path(host.data)
    for name in ("manifests", "import"):
        (data / name).mkdir(parents=True)
    (data / "import/helm.tar").write_bytes(image)
    fleet.up(host)
    return fleet.kubectl(host), data


def test_a_job_runs_helm_for_each_change_of_a_chart(c):
    with Hosts(1) as hosts:
        k, data = start(c, hosts, helm_image(FAKE_HELM, b""))
        content = base64.b64encode(b"the archive\n").decode()
        chart = helm_object("HelmChart", "web", chartContent=content, jobImage=IMAGE, targetNamespace="apps", set={"a": "$(b)"})

        def wait_for_log(text):
            wait_for(text, lambda: text in k.run("logs", "-l", "job-name", "--tail=-1"))
            k.run("wait", "helmchart/web", "--for=condition=Ready", "--timeout=120s")

        (data / "manifests/chart.yaml").write_text(manifest(chart))
        wait_for_log("--set-string=a=$(b) -- web /chart/chart.tgz in apps\nthe archive")
        k.apply(helm_object("HelmChartConfig", "web", valuesContent="color: blue"))
        wait_for_log("color: blue")

        (data / "manifests/chart.yaml").unlink()
        with k.stream("get", "pods", "--watch", "-o", "jsonpath={.spec.containers[0].command[3]} {.status.phase}{'\\n'}") as pods:
            pods.until("install")
            k.run("delete", "helmchart", "web")
            pods.until("delete Succeeded")
        wait_for("the end of the permissions", lambda: "troupe:helm:" not in k.run("get", "clusterrolebindings"))


@long_only("helm.a_job_runs_helm_for_each_change_of_a_chart")
def test_charts_are_installed_upgraded_and_uninstalled(c):
    helm = shutil.which("helm")
    if not helm:
        raise Skipped("helm is not installed")
    metadata = b"apiVersion: v2\nname: demo\nversion: 1.0.0"
    chart = archive({"demo/Chart.yaml": metadata, "demo/templates/map.yaml": TEMPLATE}, "w:gz")
    with Hosts(1) as hosts:
        k, data = start(c, hosts, helm_image(pathlib.Path(helm).read_bytes(), chart))
        expect_equal(k.run("get", "crds", "-o", "name"), "")

        def wait_for_values(name, wanted):
            wait_for(name, lambda: json.loads(k.within("apps").json("get", "cm", name)["data"]["values"]) == wanted)
            k.run("wait", f"helmchart/{name}", "--for=condition=Ready", "--timeout=120s")

        common = {"jobImage": IMAGE, "targetNamespace": "apps", "createNamespace": True}
        inline = helm_object("HelmChart", "inline", chartContent=base64.b64encode(chart).decode(), bootstrap=True, **common)
        inline["spec"] |= {"valuesContent": "a: 1\nb: 1\n#" + "x" * 9000, "set": {"c": "x,$(NAME)", "d": "true"}}
        config = helm_object("HelmChartConfig", "inline", valuesContent="b: 2\nc: 2")
        (data / "manifests/chart.yaml").write_text(manifest([inline, config]))
        wait_for_values("inline", {"a": 1, "b": 2, "c": "x,$(NAME)", "d": True})
        (data / "manifests/chart.yaml").write_text(manifest([inline, config | {"spec": {"values": {"b": 3}}}]))
        wait_for_values("inline", {"a": 1, "b": 3, "c": "x,$(NAME)", "d": True})

        k.apply(pod("repo", "httpd -f -p 8080 -h /www -c /httpd.conf", {"app": "repo"}, image=IMAGE), service("repo", "repo"))
        k.ready("repo")
        literals = (f"--from-literal={each}" for each in ("username=me", "password=word", "values=a: 1"))
        k.run("create", "secret", "generic", "input", *literals)
        secrets = {"authSecret": {"name": "input"}, "valuesSecrets": [{"name": "input", "keys": ["values"]}]}
        k.apply(helm_object("HelmChart", "remote", repo="http://repo", chart="demo", **secrets, **common))
        wait_for_values("remote", {"a": 1})
        k.run("patch", "secret", "input", "-p", '{"stringData": {"values": "b: 2"}}')
        wait_for_values("remote", {"b": 2})

        k.run("delete", "helmchart", "remote")
        expect_not_in("remote", k.within("apps").names("configmaps"))
        wait_for("the end of the permissions", lambda: "troupe:helm:" not in k.run("get", "clusterrolebindings"))
