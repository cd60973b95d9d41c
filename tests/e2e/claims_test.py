"""Claims for storage: a database keeps its data through the end of its pod and of its node, and gives it back with its claim."""

import os
from typing import Any

from diagnosis_oracle import breaks
from harness import Kubectl, container, expect, expect_equal, expect_in, pod, wait_for

RUNS = "alone"
SIZE = {"requests": {"storage": "10Mi"}}


def claim(name: str, **spec: Any) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": SIZE, **spec},
    }


def using(name: str, claimed: str, **more: Any) -> dict[str, Any]:
    return pod(
        name,
        spec={"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": claimed}}], **more},
        volumeMounts=[{"name": "v", "mountPath": "/v"}],
    )


def directories(k: Kubectl) -> list[str]:
    """What the cluster's own volumes take on this node."""
    home = os.path.join(k.cluster.dir, "volumes")
    return sorted(os.listdir(home)) if os.path.exists(home) else []


def data(k: Kubectl) -> str:
    return k.run("exec", "db-0", "--", "cat", "/data/f")


def test_a_stateful_set_gets_its_volumes(k: Kubectl) -> None:
    template = {
        "metadata": {"labels": {"app": "db"}},
        "spec": {
            "terminationGracePeriodSeconds": 1,
            "containers": [container(volumeMounts=[{"name": "data", "mountPath": "/data"}])],
        },
    }
    k.apply(
        {
            "apiVersion": "apps/v1",
            "kind": "StatefulSet",
            "metadata": {"name": "db"},
            "spec": {
                "replicas": 2,
                "serviceName": "db",
                "selector": {"matchLabels": {"app": "db"}},
                "template": template,
                "volumeClaimTemplates": [
                    {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": SIZE}}
                ],
            },
        }
    )
    k.run("rollout", "status", "sts/db", "--timeout=120s")
    bound = k.json("get", "pvc", "data-db-0")
    expect_equal(
        (bound["status"]["phase"], bound["spec"]["storageClassName"], bound["status"]["capacity"]),
        ("Bound", "local", {"storage": "10Mi"}),
    )
    volume = k.json("get", "pv", bound["spec"]["volumeName"])
    expect_equal((volume["status"]["phase"], volume["spec"]["claimRef"]["name"]), ("Bound", "data-db-0"))
    expect_in(bound["spec"]["volumeName"], directories(k))
    wait_for("the event", lambda: "ProvisioningSucceeded" in k.run("describe", "pvc", "data-db-0"))
    k.run("exec", "db-0", "--", "sh", "-c", "echo kept > /data/f")


def test_data_outlives_its_pod_and_its_node(k: Kubectl) -> None:
    before = k.json("get", "pod", "db-0")["metadata"]["uid"]
    k.run("delete", "pod", "db-0")
    wait_for("another pod of that name", lambda: k.json("get", "pod", "db-0")["metadata"]["uid"] != before)
    k.ready("db-0")
    expect_equal(data(k), "kept\n")
    k.cluster.kill()
    k.cluster.start()
    wait_for("the node", lambda: data(k) == "kept\n")
    # A container that starts now gets the volume again.
    k.run("exec", "db-0", "--", "kill", "1", ok=(0, 137))
    wait_for("a restart", lambda: k.json("get", "pod", "db-0")["status"]["containerStatuses"][0]["restartCount"] == 1)
    k.ready("db-0")
    expect_equal(data(k), "kept\n")


def test_data_goes_with_its_claim(k: Kubectl) -> None:
    volume = k.json("get", "pvc", "data-db-0")["spec"]["volumeName"]
    k.run("delete", "pvc", "data-db-0", "--wait=false")
    expect_in("Terminating", k.run("get", "pvc", "data-db-0"))
    expect_equal(data(k), "kept\n")
    k.run("delete", "sts", "db")
    k.run("delete", "pvc", "data-db-1", "--timeout=60s")
    wait_for("the end of the volumes", lambda: not k.names("pv") and not directories(k))
    expect(not k.call("get", "pv", volume).returncode == 0, "the volume is gone")


def test_a_volume_that_somebody_made(k: Kubectl) -> None:
    with k.folder() as folder:
        os.chmod(folder, 0o777)
        node = k.names("nodes")[0]
        affinity = {
            "required": {
                "nodeSelectorTerms": [
                    {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}
                ]
            }
        }
        name = f"disk-{k.minor}"
        k.apply(
            {
                "apiVersion": "v1",
                "kind": "PersistentVolume",
                "metadata": {"name": name},
                "spec": {
                    "capacity": {"storage": "1Gi"},
                    "accessModes": ["ReadWriteOnce"],
                    "storageClassName": "disks",
                    "local": {"path": folder},
                    "nodeAffinity": affinity,
                },
            },
            claim("disk", storageClassName="disks"),
            using("writer", "disk", securityContext={"fsGroup": 4321}),
        )
        k.ready("writer")
        k.run("exec", "writer", "--", "sh", "-c", "echo mine > /v/f")
        with open(os.path.join(folder, "f")) as f:
            expect_equal(f.read(), "mine\n")
        expect_equal(os.stat(os.path.join(folder, "f")).st_gid, 4321)
        k.run("delete", "pod/writer", "pvc/disk", "--timeout=60s")
        wait_for("its release", lambda: k.json("get", "pv", name)["status"]["phase"] == "Released")
        expect_equal(os.listdir(folder), ["f"])
        k.run("delete", "pv", name, "--timeout=20s")


def test_an_ephemeral_volume_goes_with_its_pod(k: Kubectl) -> None:
    template = {"spec": {"accessModes": ["ReadWriteOnce"], "resources": SIZE}}
    k.apply(
        pod(
            "scratch",
            spec={"volumes": [{"name": "v", "ephemeral": {"volumeClaimTemplate": template}}]},
            volumeMounts=[{"name": "v", "mountPath": "/v"}],
        )
    )
    k.ready("scratch")
    expect_equal(k.names("pvc"), ["scratch-v"])
    k.run("delete", "pod", "scratch")
    wait_for("the end of its volume", lambda: not k.names("pvc") and not k.names("pv") and not directories(k))


@breaks("NoStorageClass")
def test_says_what_a_pod_waits_for(k: Kubectl) -> None:
    k.apply(using("lost", "nothing"), claim("plain", storageClassName=""), using("waits", "plain"), claim("later"))
    wait_for("the scheduler's reason", lambda: 'persistentvolumeclaim "nothing" not found' in k.run("describe", "pod", "lost"))
    wait_for("the other one", lambda: "pod has unbound immediate PersistentVolumeClaims" in k.run("describe", "pod", "waits"))
    no_volume = "no persistent volumes available for this claim and no storage class is set"
    wait_for("the event of pvc/plain", lambda: no_volume in k.run("describe", "pvc", "plain"))
    no_consumer = "waiting for first consumer to be created before binding"
    wait_for("the event of pvc/later", lambda: no_consumer in k.run("describe", "pvc", "later"))
    # A pod that no scheduler has looked at hears it from its kubelet.
    k.apply(using("direct", "nothing", nodeName=k.names("nodes")[0]))
    wait_for("the kubelet's reason", lambda: 'persistentvolumeclaims "nothing" not found' in k.run("describe", "pod", "direct"))
    k.run("delete", "pod", "lost", "waits", "direct", "--timeout=60s")
