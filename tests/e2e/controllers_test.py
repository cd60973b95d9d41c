"""Scaling to zero, versions of the metrics API, StatefulSet strategies, and scheduling for storage and resizes."""

import json

from claims_test import claim, using
from cluster_test import beside
from extension_test import adapter, own_cluster
from extensions import Document, Request, Server, api_service, local_service
from harness import Kubectl, deployment, expect_equal, expect_in, pod, wait_for
from statefulsets_test import images, pods, stateful_set

RUNS = "clusters"


def reasons(k: Kubectl, *target: str) -> list[str]:
    return [each.get("reason") for each in k.json("get", *target).get("status", {}).get("conditions") or []]


def patch(k: Kubectl, target: str, spec: Document, *flags: str) -> None:
    k.run("patch", target, "-p", json.dumps({"spec": spec}), *flags)


def named(api_version: str, kind: str, name: str, **fields: object) -> Document:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}


def test_scaling_to_zero_and_metrics_versions(outer: Kubectl) -> None:
    queue = {"metricName": "queue", "value": "0"}

    def respond(request: Request) -> Document:
        return adapter(request) | {"items": [queue]}

    with own_cluster(outer) as (_, k, folder), Server(folder, "adapter.default.svc", respond) as server:
        k.apply(local_service("adapter"), api_service("external.metrics.k8s.io", "v1beta1", "adapter", server), deployment("web"))
        wait_for("the adapter", lambda: "ExternalMetricValueList" in k.call("api-resources", "--cached=false").stdout)
        external = {"metric": {"name": "queue"}, "target": {"type": "AverageValue", "averageValue": "10"}}
        spec = {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            "minReplicas": 0,
            "maxReplicas": 9,
            "metrics": [{"type": "External", "external": external}],
            "behavior": {"scaleDown": {"stabilizationWindowSeconds": 0}},
        }
        k.apply(named("autoscaling/v2", "HorizontalPodAutoscaler", "web", spec=spec))
        wait_for("no replicas", lambda: k.json("get", "deployment", "web")["spec"]["replicas"] == 0)
        expect_in("ScaledToZero", reasons(k, "hpa", "web"))
        queue["value"] = "20"
        patch(k, "hpa/web", {"maxReplicas": 8})  # A new spec is synced at once.
        wait_for("the scale-up", lambda: "NotScaledToZero" in reasons(k, "hpa", "web"))
        expect_equal(k.json("get", "deployment", "web")["spec"]["replicas"], 2)
        k.run("scale", "deployment", "web", "--replicas=0")
        patch(k, "hpa/web", {"maxReplicas": 7})
        wait_for("the sync", lambda: k.json("get", "hpa", "web")["status"]["observedGeneration"] == 3)
        expect_in("ScalingDisabled", reasons(k, "hpa", "web"))

        def versions() -> list[str]:
            return [each["version"] for each in json.loads(k.run("get", "--raw", "/apis/metrics.k8s.io"))["versions"]]

        expect_equal(versions(), ["v1", "v1beta1"])
        k.apply(api_service("metrics.k8s.io", "v1beta1", "adapter", server))
        wait_for("Metrics Server to replace both versions", lambda: versions() == ["v1beta1"])
        k.run("delete", "apiservice", "v1beta1.metrics.k8s.io")
        wait_for("the built-in API", lambda: versions() == ["v1", "v1beta1"])


def check_stateful_set_strategies(k: Kubectl) -> None:
    rolling = {"rollingUpdate": {"maxUnavailable": 2}}
    k.apply(stateful_set("db", 3, podManagementPolicy="Parallel", updateStrategy=rolling))
    k.run("rollout", "status", "sts/db")
    stuck = {"nodeSelector": {"no": "node"}, "containers": [{"name": "main", "image": "db:2"}]}
    patch(k, "sts/db", {"template": {"spec": stuck}})
    wait_for("two new pods", lambda: images(k) == ["db:1", "db:2", "db:2"])

    k.run("patch", "pod/db-2", "-p", '{"metadata":{"finalizers":["example.com/hold"]}}')
    fixed = {"nodeSelector": None, "containers": [{"name": "main", "image": "db:3"}]}
    patch(k, "sts/db", {"template": {"spec": fixed}, "updateStrategy": {"type": "Recreate", "rollingUpdate": None}})
    wait_for("only the held pod", lambda: [each["metadata"]["name"] for each in pods(k)] == ["db-2"])
    k.run("patch", "pod/db-2", "-p", '{"metadata":{"finalizers":null}}')
    wait_for("the update", lambda: "RecreateComplete" in reasons(k, "sts", "db"))
    expect_equal(images(k), ["db:3"] * 3)


def check_unused_claims(k: Kubectl) -> None:
    k.apply(claim("data"), using("reader", "data"))
    wait_for("a used PVC", lambda: "PodUsingPVC" in reasons(k, "pvc", "data"))
    k.run("delete", "pod", "reader")
    wait_for("an unused PVC", lambda: "NoPodsUsingPVC" in reasons(k, "pvc", "data"))


def check_storage_scheduling(k: Kubectl, nodes: list[str]) -> None:
    storage, driver = "storage.k8s.io/v1", "disk.example.com"
    k.apply(
        named(storage, "CSIDriver", driver, spec={"storageCapacity": True, "preventPodSchedulingIfMissing": True}),
        named(storage, "StorageClass", "disk", provisioner=driver, volumeBindingMode="WaitForFirstConsumer"),
    )
    for node, size in zip(nodes, ("11Mi", "1Gi"), strict=True):
        topology = {"matchLabels": {"kubernetes.io/hostname": node}}
        k.apply(named(storage, "CSIStorageCapacity", node, storageClassName="disk", capacity=size, nodeTopology=topology))
    k.apply(claim("disk", storageClassName="disk"), using("writer", "disk"))
    wait_for("the reason", lambda: "CSI driver is not installed" in k.run("get", "pod", "writer", "-o", "json"))
    patch(k, f"csidriver/{driver}", {"preventPodSchedulingIfMissing": False})
    selected = r"jsonpath={.metadata.annotations.volume\.kubernetes\.io/selected-node}"
    expect_equal(wait_for("a node", lambda: k.run("get", "pvc", "disk", "-o", selected)), nodes[1])


def check_resize_preemption(k: Kubectl, node: str) -> None:
    cpu = k.json("get", "node", node)["status"]["allocatable"]["cpu"]
    total = int(cpu[:-1]) if cpu.endswith("m") else 1000 * int(cpu)
    most = {"requests": {"cpu": f"{total * 2 // 3}m"}}
    invalid = '{"spec":{"podPreemptionPolicy":{"disableResizePreemption":["a b"]}}}'
    expect_in("disableResizePreemption[0]", k.fails("patch", "node", node, "-p", invalid))
    patch(k, f"node/{node}", {"podPreemptionPolicy": {"disableResizePreemption": ["example.com/test"]}})
    k.apply(
        named("scheduling.k8s.io/v1", "PriorityClass", "high", value=10),
        pod("low", spec={"nodeName": node}, resources=most),
        pod("high", spec={"nodeName": node, "priorityClassName": "high"}, resources={"requests": {"cpu": "10m"}}),
    )
    k.run("wait", "--for=condition=Ready", "pod/low", "pod/high")
    patch(k, "pod/high", {"containers": [{"name": "main", "resources": most}]}, "--subresource=resize")
    wait_for("the deferral", lambda: "Deferred" in reasons(k, "pod", "high"))
    others = set(k.names("pods")) - {"low"}
    patch(k, f"node/{node}", {"podPreemptionPolicy": None})
    wait_for("the resize", lambda: "Deferred" not in reasons(k, "pod", "high"))
    wait_for("only the large pod to be preempted", lambda: set(k.names("pods")) == others)


def test_controllers_and_scheduler(outer: Kubectl) -> None:
    with outer.folder() as folder:
        cluster, k = beside(outer, folder, "features", "--hollow-nodes", "1", runtime="hollow")
        try:
            wait_for("two nodes", lambda: [n["spec"].get("taints", []) for n in k.json("get", "nodes")["items"]] == [[], []])
            nodes = k.names("nodes")
            check_stateful_set_strategies(k)
            check_unused_claims(k)
            check_storage_scheduling(k, nodes)
            check_resize_preemption(k, nodes[0])
        finally:
            cluster.stop()
