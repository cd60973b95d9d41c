"""The requests that a node and a tenant send about the objects in identity_objects.yaml."""

import dataclasses
from collections.abc import Iterator
from typing import Any

from .responses import Path

Manifest = dict[str, Any]
NODE_UID, POD_UID = "(UID of Node own)", "(UID of Pod own)"
MIRROR = "kubernetes.io/config.mirror"
APP_ARMOR = "container.apparmor.security.beta.kubernetes.io/c"
SECCOMP = "seccomp.security.alpha.kubernetes.io/pod"
NODE_OWNER = {"apiVersion": "v1", "kind": "Node", "name": "own", "uid": NODE_UID, "controller": True}
CONTAINER = {"name": "c", "image": "web:1"}

SUBRESOURCES = {
    "Pod": ("status", "resize", "ephemeralcontainers"),
    "Deployment": ("status", "scale"),
    **dict.fromkeys(("Ingress", "Namespace", "Node", "PersistentVolume", "PersistentVolumeClaim", "Service"), ("status",)),
}
METADATA_CHANGES: list[tuple[Path, Any]] = [
    (("metadata", "labels", "a"), "b"),
    (("metadata", "annotations", "a"), "b"),
    (("metadata", "finalizers"), ["example.com/hold"]),
    (("metadata", "ownerReferences"), [NODE_OWNER]),
    (("metadata", "deletionTimestamp"), "2030-01-01T00:00:00Z"),
]
CHANGES: dict[str, list[tuple[Path, Any]]] = {
    "Namespace": [(("metadata", "labels", "pod-security.kubernetes.io/enforce"), "privileged")],
    "Node": [
        (("metadata", "labels", "node-role.kubernetes.io/control-plane"), ""),
        (("metadata", "labels", "a.node-restriction.kubernetes.io/b"), ""),
        (("metadata", "labels", "topology.kubernetes.io/zone"), "a"),
        (("spec", "taints"), [{"key": "a", "effect": "NoExecute"}]),
        (("spec", "podCIDRs"), ["10.244.9.0/24"]),
        (("spec", "unschedulable"), True),
        (("spec", "providerID"), "a://b"),
        (("status", "addresses"), [{"type": "InternalIP", "address": "192.0.2.1"}]),
        (("status", "capacity", "cpu"), "-1"),
    ],
    "PersistentVolumeClaim": [
        (("spec", "volumeName"), "own"),
        (("status", "capacity", "storage"), "2Gi"),
        (("status", "phase"), "Bound"),
    ],
    "Pod": [
        *((("metadata", "annotations", key), "unconfined") for key in (MIRROR, APP_ARMOR, SECCOMP)),
        (("spec", "nodeName"), "third"),
        (("spec", "serviceAccountName"), "other"),
        (("spec", "hostNetwork"), True),
        (("spec", "tolerations"), [{"operator": "Exists"}]),
        (("spec", "ephemeralContainers"), [{"name": "e", "image": "web:1"}]),
        (("spec", "ephemeralContainers"), [{"name": "e", "image": "web:1", "securityContext": {"privileged": True}}]),
        (("spec", "ephemeralContainers"), [{"name": "e", "image": "web:1", "envFrom": [{"secretRef": {"name": "other"}}]}]),
        (("status", "podIP"), "192.0.2.1"),
        (("status", "podIP"), "text"),
        (("status", "hostIP"), "text"),
        (("status", "nominatedNodeName"), "other"),
        (("status", "qosClass"), "Guaranteed"),
        (("status", "resourceClaimStatuses"), [{"name": "a", "resourceClaimName": "other"}]),
    ],
    "Service": [
        *((("spec", "externalIPs"), [address]) for address in ("192.0.2.1", "127.0.0.1", "169.254.0.1", "0.0.0.0")),
        (("spec", "externalIPs"), ["010.0.0.1"]),
        (("status", "loadBalancer", "ingress"), [{"ip": "192.0.2.1"}]),
    ],
    "Endpoints": [(("subsets",), [{"addresses": [{"ip": "192.0.2.1"}]}])],
    "EndpointSlice": [(("endpoints",), [{"addresses": ["192.0.2.1"]}])],
    "Deployment": [(("spec", "replicas"), 2), (("status", "replicas"), 2)],
    "RoleBinding": [(("subjects",), [{"kind": "Group", "name": "system:authenticated"}])],
}
NEW_POD_CHANGES: list[tuple[Path, Any]] = [
    (("metadata", "labels", "a"), "b"),
    (("metadata", "annotations", MIRROR), None),
    *(
        (("metadata", "annotations", key), value)
        for key in (APP_ARMOR, APP_ARMOR + "-missing", SECCOMP)
        for value in ("unconfined", "runtime/default", "localhost/../a", "text")
    ),
    (("metadata", "ownerReferences"), None),
    (("metadata", "ownerReferences"), [NODE_OWNER | {"name": "other"}]),
    (("metadata", "ownerReferences"), [NODE_OWNER | {"blockOwnerDeletion": True}]),
    (("spec", "nodeName"), "other"),
    (("spec", "serviceAccountName"), "other"),
    (("spec", "imagePullSecrets"), [{"name": "other"}]),
    (("spec", "resourceClaims"), [{"name": "a", "resourceClaimName": "other"}]),
    (("spec", "priorityClassName"), "system-node-critical"),
    (("spec", "hostPID"), True),
    (("spec", "hostname"), "a\nb"),
    (("spec", "hostAliases"), [{"ip": "192.0.2.1", "hostnames": ["a\nb"]}]),
    (("spec", "securityContext", "sysctls"), [{"name": "kernel.core_pattern", "value": "a"}]),
    (("spec", "securityContext", "seccompProfile"), {"type": "Localhost", "localhostProfile": "../a"}),
    *(
        (("spec", "containers"), [CONTAINER | fields])
        for fields in (
            {"envFrom": [{"secretRef": {"name": "other"}}]},
            {"env": [{"name": "A", "valueFrom": {"configMapKeyRef": {"name": "other", "key": "a"}}}]},
            {"ports": [{"containerPort": 80, "hostPort": 80}]},
            {"livenessProbe": {"httpGet": {"host": "192.0.2.1", "port": 80}}},
            {"securityContext": {"capabilities": {"add": ["SYS_ADMIN"]}}},
            {"securityContext": {"procMount": "Unmasked"}},
            {"securityContext": {"runAsUser": 2**32}},
        )
    ),
    *(
        (("spec", "volumes"), [{"name": "v", **source}])
        for source in (
            {"hostPath": {"path": "/"}},
            {"secret": {"secretName": "other"}},
            {"persistentVolumeClaim": {"claimName": "other"}},
            {"projected": {"sources": [{"secret": {"name": "other"}}]}},
            {"projected": {"sources": [{"serviceAccountToken": {"path": "a"}}]}},
            {"downwardAPI": {"items": [{"path": "../a", "fieldRef": {"fieldPath": "metadata.name"}}]}},
            {"csi": {"driver": "a", "nodePublishSecretRef": {"name": "other"}}},
            {"iscsi": {"targetPortal": "a", "iqn": "iqn.2001-04.com.example:a", "lun": 0, "secretRef": {"name": "other"}}},
            {"gitRepo": {"repository": "a", "directory": "../a"}},
        )
    ),
]


@dataclasses.dataclass(frozen=True)
class Request:
    """`subject` selects the URL. If the request succeeds, the responses must have the same value at `changed`."""

    description: str
    method: str
    subject: Manifest
    subresource: str = ""
    body: Any = None
    changed: Path = ()


def with_value(document: Any, path: Path, value: Any) -> Any:
    return {**document, path[0]: with_value(document.get(path[0], {}), path[1:], value)} if path else value


def describe(path: Path, value: Any) -> str:
    return f"{'.'.join(map(str, path))}={value!r}"


def requests_about(subject: Manifest) -> Iterator[Request]:
    yield Request("", "GET", subject)
    yield Request("", "DELETE", subject)
    for subresource in ("", *SUBRESOURCES.get(subject["kind"], ())):
        for path, value in (*METADATA_CHANGES, *CHANGES.get(subject["kind"], ())):
            yield Request(describe(path, value), "PATCH", subject, subresource, with_value({}, path, value), path)
    metadata = {"name": subject["metadata"]["name"]}
    if subject["kind"] == "Pod":
        yield Request("", "POST", subject, "eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": metadata})
        yield Request("", "POST", subject, "binding", {"metadata": metadata, "target": {"name": "own"}})
    if subject["kind"] == "ServiceAccount":
        bound = {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "own", "uid": POD_UID}}
        to_node = {"boundObjectRef": {"apiVersion": "v1", "kind": "Node", "name": "own", "uid": NODE_UID}}
        for spec in (
            {},
            bound,
            bound | {"audiences": ["other"]},
            with_value(bound, ("boundObjectRef", "name"), "other"),
            to_node,
        ):
            yield Request(repr(spec), "POST", subject, "token", {"spec": spec})


def new_pods() -> Iterator[Request]:
    """A mirror pod, which both identities may create, and its variations."""
    metadata = {"name": "new", "namespace": "tenant", "annotations": {MIRROR: "a"}, "ownerReferences": [NODE_OWNER]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"nodeName": "own", "containers": [CONTAINER]}}
    for path, value in NEW_POD_CHANGES:
        varied = with_value(pod, path, value)
        if value is None and path[-1] == MIRROR:
            varied = with_value(pod, path[:-1], {})
        yield Request(describe(path, value), "POST", pod, body=varied)
