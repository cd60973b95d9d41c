"""`troupe import`: from files, and from one cluster to another."""

import pathlib
import subprocess

from harness import Kubectl, config_map, deployment, expect, expect_equal, expect_in, expect_not_in, manifest, pod, run_command
from own_client import own_cluster

RUNS = "clusters"
OBJECTS = str(pathlib.Path(__file__).with_name("client_objects.yaml"))


def imported(into: Kubectl, *args: str, status: int = 0, stdin: str = "") -> subprocess.CompletedProcess[str]:
    done: subprocess.CompletedProcess[str] = run_command([into.cluster.troupe, "import", *args], stdin, env=into.env)
    expect(done.returncode == status, done)
    return done


def test_from_a_cluster(k: Kubectl) -> None:
    with own_cluster(k, "shop") as source, own_cluster(k) as target:
        source.run("apply", "-f", OBJECTS)
        source.run("wait", "deploy/web", "--for=condition=Available", "--timeout=120s", timeout=180)
        source.within("kube-system").apply(config_map("of-the-distribution"))
        line = ("--from-kubeconfig", source.cluster.kubeconfig)
        report = imported(target, *line, "--check").stdout
        expect_in('there is no StorageClass "none"', report)
        expect_in("0 refused", report)
        expect_not_in("shop", target.names("namespaces"))

        expect_in("configmap/of-the-distribution", report)
        expect_in("every cluster creates its own", report)
        expect_not_in("kube-root-ca.crt", report)
        expect_in("kube-root-ca.crt", imported(target, *line, "--check", "-o", "json").stdout)

        created = "\n".join(row for row in imported(target, *line).stdout.splitlines() if not row.startswith("skipped"))
        for own in (
            "replicaset",
            "pod/web-",
            "endpoints",
            "kube-root-ca.crt",
            "node/",
            "event",
            "of-the-distribution",
            "system:",
        ):
            expect_not_in(own, created)
        shop = target.within("shop")
        shop.run("wait", "deploy/web", "--for=condition=Available", "--timeout=120s", timeout=180)
        shop.ready("solo")
        kinds = "deploy,sts,ds,job,cronjob,svc,cm,secret,ingress,netpol,hpa,pdb,pvc,pv,limits,quota,role,rolebinding"
        expect_equal(shop.run("get", kinds, "-o", "name"), source.run("get", kinds, "-o", "name"))
        expect_equal(shop.json("get", "cm", "notes")["data"], source.json("get", "cm", "notes")["data"])
        expect_in("\n0 to create", imported(target, *line, "--from-namespace", "shop").stdout)
        source.run("delete", "cm", "notes")
        for scope in ((), ("--from-namespace", "shop")):
            rows = imported(target, *line, *scope, "--check").stdout.splitlines()
            expect_equal([row.split()[1:3] for row in rows if row.startswith("extra")], [["shop", "configmap/notes"]])
        imported(target, "--helm-crds")
        expect_not_in("helm-controller", imported(target, *line, "--check").stdout)
        expect_in("the same cluster", imported(source, *line, status=1).stderr)


def test_the_secret_of_an_operator_keeps_its_owner(k: Kubectl) -> None:
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"size": {"type": "integer"}}}}
    spec = {"group": "example.com", "scope": "Namespaced", "names": {"kind": "Database", "plural": "databases"}}
    spec["versions"] = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
    crd = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "spec": spec}
    crd["metadata"] = {"name": "databases.example.com"}
    kind, identity = {"apiVersion": "example.com/v1", "kind": "Database"}, {"name": "db", "uid": "1"}
    database = kind | {"metadata": identity}
    owned = {"name": "db", "uid": "2", "ownerReferences": [kind | identity | {"controller": True}]}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": owned, "stringData": {"password": "a"}}
    objects = manifest([secret, pod("db") | {"metadata": owned}, database, crd])
    with own_cluster(k) as target:
        invalid = manifest([crd, database | {"size": "big"}])
        expect_in("does not match its CRD", imported(target, "-f", "-", "--check", stdin=invalid, status=1).stdout)
        expect_in("the controller of Database db manages it", imported(target, "-f", "-", stdin=objects).stdout)
        [owner] = target.json("get", "secret", "db")["metadata"]["ownerReferences"]
        expect_equal(owner["uid"], target.json("get", "databases", "db")["metadata"]["uid"])
        expect_not_in("differs", imported(target, "-f", "-", stdin=objects).stdout)
        changed = manifest([secret | {"stringData": {"key": "b"}}])
        expect_in("data.key, data.password", imported(target, "-f", "-", stdin=changed).stdout)


def test_nothing_is_created_before_all_is_checked(k: Kubectl) -> None:
    unknown = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "unknown"}}
    objects = manifest([config_map("good"), unknown, pod("Wrong_"), config_map("typo") | {"dta": {}}])
    line = ("-n", k.namespace, "-f", "-")
    done = imported(k, *line, stdin=objects, status=1)
    for reason in (
        "this cluster has no kind Widget in example.com/v1",
        "metadata.name: Invalid value",
        'unknown field "dta"',
        "1 to create",
    ):
        expect_in(reason, done.stdout)
    expect_in("Nothing was created", done.stderr)
    expect_not_in("good", k.names("configmaps"))
    imported(k, *line, "--force", stdin=objects)
    expect_in("good", k.names("configmaps"))
    expect_in("specify either files", imported(k, status=1).stderr)


def test_conflicts_between_new_objects_are_found(k: Kubectl) -> None:
    name, labels = f"{k.namespace}-new", {"pod-security.kubernetes.io/enforce": "baseline"}
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}
    spec = {"type": "NodePort", "ports": [{"port": 80, "nodePort": 30047}]}
    services = [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": each}, "spec": spec} for each in "ab"]
    objects = manifest([namespace, pod("plain"), pod("host", spec={"hostPID": True}), *services])
    report = imported(k, "-n", name, "-f", "-", "--check", stdin=objects, status=1).stdout
    expect_in('violates PodSecurity "baseline:latest"', report)
    expect_in(f"the Service {name}/a also has the node port 30047", report)
    expect_in("3 to create, 0 already present, 2 refused", report)


def test_classes_of_k3s_are_added_and_missing_ones_are_reported(k: Kubectl) -> None:
    def ingress(name: str) -> dict[str, object]:
        spec = {"ingressClassName": name, "defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}
        return {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": name}, "spec": spec}

    spec = {"storageClassName": "local-path", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": spec}
    objects = manifest([ingress("traefik"), ingress("nginx"), ingress("contour"), claim])
    report = imported(k, "-n", k.namespace, "-f", "-", "--check", stdin=objects).stdout
    expect_in('there is no IngressClass "contour"', report)
    expect_equal((report.count("there is no"), report.count("is added")), (1, 2))
    expect_in("6 to create", report)


def test_ingresses_that_would_return_503_are_reported(k: Kubectl) -> None:
    def ingress(name: str, service: str, users: str) -> dict[str, object]:
        auth = {"nginx.ingress.kubernetes.io/auth-type": "basic", "nginx.ingress.kubernetes.io/auth-secret": users}
        spec = {"ingressClassName": "nginx", "defaultBackend": {"service": {"name": service, "port": {"number": 80}}}}
        metadata = {"name": name, "annotations": auth}
        return {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": metadata, "spec": spec}

    users = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "users"}, "stringData": {"auth": "a:{PLAIN}b"}}
    web = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}}
    nas = web | {"metadata": {"name": "nas"}, "spec": {"type": "ExternalName", "externalName": "nas.example"}}
    ingresses = [ingress("good", "web", "users"), ingress("far", "nas", "users"), ingress("closed", "web", "a/users")]
    report = imported(k, "-n", k.namespace, "-f", "-", "--check", stdin=manifest([*ingresses, users, web, nas])).stdout
    expect_not_in("/far", report)
    expect_in("does not name a Secret in the namespace", report)
    expect_not_in("/good", report)


def test_a_repeated_object_is_compared_with_its_first_definition(k: Kubectl) -> None:
    first, elsewhere = config_map("repeated", value="1"), config_map("repeated", value="3")
    elsewhere["metadata"]["namespace"] = "kube-public"
    objects = manifest([first, config_map("repeated", value="2"), first, elsewhere])
    expect_equal(imported(k, "-f", "-", "--check", stdin=objects).stdout.count("has another one"), 1)


def test_missing_nodes_runtimes_and_ip_families_are_reported(k: Kubectl) -> None:
    gpu = deployment("gpu")
    gpu["spec"]["template"]["spec"] |= {"runtimeClassName": "absent", "nodeSelector": {"gpu": "absent"}}
    spec = {"ipFamilies": ["IPv6"], "ports": [{"port": 80}]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "six", "uid": "1"}, "spec": spec}
    report = imported(k, "-n", k.namespace, "-f", "-", "--check", stdin=manifest([gpu, service])).stdout
    for reason in ('no RuntimeClass "absent"', 'no node matches {"nodeSelector":{"gpu":"absent"}}', "gets an IPv4 address"):
        expect_in(reason, report)


def test_objects_that_need_no_class_are_not_reported(k: Kubectl) -> None:
    backend = {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}
    ingress = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "web"}, "spec": backend}
    spec = {"storageClassName": "manual", "volumeName": "nas", "accessModes": ["ReadWriteOnce"]}
    spec["resources"] = {"requests": {"storage": "1"}}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": spec}
    objects = manifest([ingress, claim])
    with own_cluster(k) as target:
        expect_not_in("no StorageClass", imported(target, "-f", "-", stdin=objects).stdout)
        expect_not_in("other values", imported(target, "-f", "-", stdin=objects).stdout)


def test_a_pvc_does_not_wait_for_a_skipped_volume(k):
    spec = {"volumeName": "restored-1", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data", "uid": "1"}, "spec": spec}
    metadata = {"name": "restored-1", "uid": "2", "annotations": {"pv.kubernetes.io/provisioned-by": "local.troupe.dev"}}
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata}
    expect_in("is not copied", imported(k, "-n", k.namespace, "-f", "-", stdin=manifest([claim, volume])).stdout)
    expect_not_in("volumeName", k.json("get", "pvc", "data")["spec"])
