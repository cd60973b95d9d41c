"""`troupe import` from k3s: its configuration, an export, and the data of local-path volumes."""

import base64
import gzip
import json
import pathlib

from cluster import Cluster
from harness import Kubectl, config_map, deployment, expect, expect_equal, expect_in, expect_not_in, manifest, run_command
from import_test import imported
from own_client import own_client, own_cluster

RUNS = "clusters"


def local_path(name, directory):
    """A PVC and its PersistentVolume, as k3s returns them."""
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": "local-path"}
    claim = common | {"resources": {"requests": {"storage": "1Gi"}}, "volumeName": f"pvc-{name}"}
    volume = common | {"capacity": {"storage": "1Gi"}, "local": {"path": str(directory)}}
    volume["claimRef"] = {"namespace": "default", "name": name, "uid": name}
    annotations = {"pv.kubernetes.io/provisioned-by": "rancher.io/local-path"}
    metadata = {"name": f"pvc-{name}", "uid": "1", "annotations": annotations}
    return [
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name, "uid": name}, "spec": claim},
        {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": volume},
    ]


def test_a_node_starts_with_the_translated_configuration(k):
    with k.folder() as home:
        old, new = pathlib.Path(home, "k3s"), pathlib.Path(home, "troupe")
        (old / "config.yaml.d").mkdir(parents=True)
        (old / "config.yaml").write_text("kubelet-arg: [max-pods=999]\nnode-label: [a=1]\ntoken: hidden\n")
        (old / "registries.yaml").write_text(
            "mirrors: {hub.test: {endpoint: [mirror.test]}}\nconfigs: {mirror.test: {auth: {username: a, password: b}}}"
        )
        line = ("--k3s-config", str(old), "--output-dir", str(new))
        expect_in("refused", imported(k, *line, status=1).stdout)
        (old / "config.yaml.d/more.yaml").write_text("kubelet-arg: max-pods=42\nnode-label+: [b=2]\n")
        expect_not_in("hidden", imported(k, *line, "--check").stdout)
        (old / "k3s.service").write_text("ExecStart=k3s server --etcd-s3 --etcd-s3-endpoint s3.test --etcd-s3-bucket old")
        with_service = (*line, "--k3s-service", str(old / "k3s.service"), "--check", "-o", "json")
        expect_in("no backup would reach S3", imported(k, *with_service, status=1).stdout)
        (old / "k3s.service.env").write_text("AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=hidden\n")
        report = imported(k, *with_service).stdout
        expect_not_in("hidden", report)
        expect_equal(json.loads(report)["settings"]["backup-s3-url"], "https://s3.test/old/troupe")
        expect(not new.exists(), "files were written")
        imported(k, *line)
        expect_equal(json.loads((new / "registry-auth.json").read_text()), {"auths": {"mirror.test": {"auth": "YTpi"}}})
        cluster = Cluster(k.cluster.troupe, home, "k3s", "hollow", "--config", str(new / "config.yaml"))
        try:
            cluster.start()
            node = Kubectl(k.binary, k.minor, cluster, home).json("get", "nodes")["items"][0]
            expect_equal([node["metadata"]["labels"][key] for key in "ab"], ["1", "2"])
            expect_equal(node["status"]["capacity"]["pods"], "42")
        finally:
            cluster.stop()
        (new / "config.yaml").write_text("flannel-iface: eth1\n")
        expect_in("exists and differs", imported(k, *line, status=1).stderr)
        expect_in('write "node-interface: eth1"', run_command(cluster.command()).stderr)


def test_a_claim_gets_its_data_or_waits(k):
    with k.folder() as home, own_cluster(k) as target:
        here, far, volumes = pathlib.Path(home, "here"), pathlib.Path(home, "far"), pathlib.Path(target.cluster.dir, "volumes")
        here.mkdir()
        (here / "rows").write_text("old")
        objects = manifest(local_path("here", here) + local_path("far", far))
        line = ("-f", "-", "--data-dir", target.cluster.dir)

        (volumes / "pvc-here").mkdir(parents=True)
        expect_in("never overwritten", imported(target, *line, "--force", stdin=objects, status=1).stdout)
        expect_equal(target.run("get", "pvc", "-o", "name"), "")
        (volumes / "pvc-here").rmdir()

        expect_in("still wait for their data: 1", imported(target, *line, stdin=objects).stdout)
        expect_equal((volumes / "pvc-here/rows").read_text(), "old")
        waiting = target.json("get", "pvc", "far")
        expect_equal((waiting["spec"]["volumeName"], waiting["status"]["phase"]), ("pvc-far", "Pending"))

        # This is the state after an interruption just before the last step.
        (volumes / "pvc-here").rename(volumes / ".import-pvc-here")
        imported(target, *line, stdin=objects)
        (volumes / "pvc-here/rows").write_text("new")
        far.mkdir()
        imported(target, *line, stdin=objects)
        target.run("wait", "pvc", "here", "far", "--for=jsonpath={.status.phase}=Bound", "--timeout=120s")
        expect_equal([(each / "rows").read_text() for each in (here, volumes / "pvc-here")], ["old", "new"])

        (here / "rows").write_text("two")
        expect_in("has changed since it was copied", imported(target, *line, stdin=objects, status=1).stdout)
        imported(target, *line, "--force", stdin=objects)
        aside = (volumes / "pvc-here").rename(volumes / ".previous")
        imported(target, *line, stdin=objects)
        expect_equal([(each / "rows").read_text() for each in (aside, volumes / "pvc-here")], ["new", "two"])
        imported(target, *line, "--check", stdin=objects)

        disk = pathlib.Path(home, "disk")
        bulk = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "local-path"}}
        target.run("delete", "storageclass", "local-path")
        target.apply(bulk | {"provisioner": "local.troupe.dev", "parameters": {"directory": str(disk)}})
        objects = manifest(local_path("large", here))
        expect_in("mount or create it", imported(target, *line, "--check", stdin=objects, status=1).stdout)
        disk.mkdir()
        imported(target, *line, stdin=objects)
        expect_equal((disk / "troupe-volumes/pvc-large/rows").read_text(), "two")


def test_an_export_has_the_manifests_of_the_user_but_not_of_k3s(k):
    with k.folder() as home, own_cluster(k) as source:
        system, file = source.within("kube-system"), pathlib.Path(home, "export.yaml")
        for name in ("mine", "coredns"):
            applied, owner = config_map(name), "objectset.rio.cattle.io/owner-"
            applied["metadata"]["annotations"] = {owner + "gvk": "k3s.cattle.io/v1, Kind=Addon", owner + "name": name}
            system.apply(applied)
        imported(source, "--from-kubeconfig", source.cluster.kubeconfig, "--export", str(file))
        expect_equal(file.stat().st_mode & 0o777, 0o600)
        system.run("delete", "configmap", "mine", "coredns")
        imported(source, "-f", str(file))
        expect_equal({"mine", "coredns"} & set(system.names("configmaps")), {"mine"})


def test_references_to_traefik_pods_and_missing_nodes_are_reported(k):
    spec = {"podSelector": {}, "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "traefik"}}}]}]}
    policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "web"}, "spec": spec}
    web = deployment("web")
    web["spec"]["template"]["spec"]["nodeSelector"] = {"kubernetes.io/hostname": "nas"}
    report = imported(k, "-n", k.namespace, "-f", "-", "--check", stdin=manifest([policy, web])).stdout
    expect_in("troupe.dev/component=ingress", report)
    expect_in('no node matches {"nodeSelector":{"kubernetes.io/hostname":"nas"}}', report)


def test_the_report_names_files_and_changed_addresses(k):
    spec, status = {"type": "LoadBalancer", "ports": [{"port": 80}]}, {"loadBalancer": {"ingress": [{"ip": "192.0.2.9"}]}}
    web = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": spec, "status": status}
    with k.folder() as home:
        pathlib.Path(home, "a.yaml").write_text(manifest([web, config_map("twice")]))
        pathlib.Path(home, "b.yaml").write_text(manifest([config_map("twice") | {"immutable": True}]))
        pathlib.Path(home, "kustomization.yaml").write_text("resources: [a.yaml]")
        report = json.loads(imported(k, "-n", k.namespace, "-f", str(home), "--check", "-o", "json", status=1).stdout)
    reasons = {pathlib.Path(each["file"]).name: each["reason"] for each in report["items"]}
    expect_in("192.0.2.9 may change", json.dumps(report["items"]))
    expect_in("not served on 127.0.0.1", reasons["a.yaml"])
    expect_in("a.yaml has another one", reasons["b.yaml"])
    expect_in("with -k", reasons["kustomization.yaml"])


def chart(name, source):
    metadata = {"name": name, "namespace": "default"}
    return {"apiVersion": "helm.cattle.io/v1", "kind": "HelmChart", "metadata": metadata, "spec": {"chart": source}}


def test_applying_a_helm_chart_creates_its_crd(k):
    with own_cluster(k) as target:
        own_client(target).apply(chart("mine", "oci://charts.test/a"))
        target.run("wait", "helmchart/mine", "--for=condition=JobCreated", "--timeout=120s")
        exported = target.run("get", "crds", "-o", "yaml")
    expect_in("is added for the built-in Helm controller", imported(k, "-f", "-", "--check", stdin=exported).stdout)


def test_an_imported_helm_chart_gets_its_crd_and_a_job(k):
    content = base64.b64encode(base64.b64encode(gzip.compress(b'{"chart": {"metadata": {"version": "1.2.3"}}}')))
    labels = {"name": "mine", "status": "deployed", "version": "1"}
    release = {"apiVersion": "v1", "kind": "Secret", "type": "helm.sh/release.v1", "data": {"release": content.decode()}}
    release["metadata"] = {"name": "sh.helm.release.v1.mine.v1", "namespace": "default", "labels": labels}
    charts = [chart("mine", "oci://charts.test/a"), chart("traefik", "https://%{KUBERNETES_API}%/static/charts/traefik.tgz")]
    with own_cluster(k) as target:
        imported(target, "-f", "-", stdin=manifest([*charts, release]))
        expect_equal(target.json("get", "helmchart", "mine")["spec"]["version"], "1.2.3")
        expect_equal(list(target.names("helmcharts")), ["mine"])
        target.run("wait", "helmchart/mine", "--for=condition=JobCreated", "--timeout=120s")
        expect_in("0 to create", imported(target, "--helm-crds").stdout)


def bundled_traefik():
    """The HelmCharts of k3s and the cluster-scoped objects of their releases, as an export has them."""
    archives = {"traefik": "39.0.701+up39.0.7", "traefik-crd": "39.0.701+up39.0.7", "gateway-api-crd": "1.6.103"}
    charts = [chart(name, f"https://%{{KUBERNETES_API}}%/static/charts/{name}-{v}.tgz") for name, v in archives.items()]
    for each in charts:
        each["metadata"] |= {"namespace": "kube-system", "uid": each["metadata"]["name"]}
    release = {"meta.helm.sh/release-name": "traefik", "meta.helm.sh/release-namespace": "kube-system"}
    metadata = {"name": "traefik", "uid": "1", "annotations": release}
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": metadata}
    ingress_class = {"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass", "metadata": metadata}
    return [*charts, role, ingress_class | {"spec": {"controller": "traefik.io/ingress-controller"}}]


def test_the_charts_of_k3s_leave_nothing_behind(k):
    expect_in("0 to create", imported(k, "-f", "-", "--check", stdin=manifest(bundled_traefik())).stdout)


def test_traefik_is_kept_for_a_middleware_in_kube_system(k):
    version = {"name": "v1alpha1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    names = {"kind": "Middleware", "plural": "middlewares"}
    crd = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
    crd["metadata"] = {"name": "middlewares.traefik.io"}
    crd["spec"] = {"group": "traefik.io", "scope": "Namespaced", "names": names, "versions": [version]}
    middleware = {"apiVersion": "traefik.io/v1alpha1", "kind": "Middleware"}
    middleware["metadata"] = {"name": "auth", "namespace": "kube-system"}
    with k.folder() as home, own_cluster(k) as target:
        file, system = pathlib.Path(home, "export.yaml"), target.within("kube-system")
        imported(target, "-f", "-", stdin=manifest([crd, middleware]))
        imported(target, "--from-kubeconfig", target.cluster.kubeconfig, "--export", str(file))
        system.run("delete", "middleware", "auth")
        report = imported(target, "-f", str(file), "-f", "-", stdin=manifest(bundled_traefik()))
        expect_not_in("no effect", report.stdout)
        expect_equal(list(system.names("middlewares")), ["auth"])
        (kept,) = system.json("get", "helmcharts")["items"]
        expect_equal(kept["spec"], {"repo": "https://traefik.github.io/charts", "chart": "traefik", "version": "39.0.7"})
        expect_equal(target.json("get", "ingressclass", "traefik")["spec"]["controller"], "traefik.io/ingress-controller")
