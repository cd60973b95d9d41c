"""Turns the pod templates in a directory of manifests into pods that run on the test image.

No command of a manifest runs, and no volume refers to the machine's own files.
"""

import pathlib
import posixpath
import re
import shlex

import yaml

from .workload import HOST_PATHS, IMAGE, PROBES, Workload, add_variables, api_object, containers_of

TEMPLATED = ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job")
PLACEMENT = ("affinity", "nodeSelector", "topologySpreadConstraints", "schedulingGates", "runtimeClassName")
# With these requests, a batch fits on a small machine.
SMALL_REQUESTS = {"cpu": "50m", "memory": "128Mi"}


class Loader(yaml.CSafeLoader):
    """Reads dates and "=" as strings, as Kubernetes does."""


for tag in ("timestamp", "value"):
    Loader.add_constructor(f"tag:yaml.org,2002:{tag}", Loader.construct_yaml_str)


def without_nulls(value):
    if isinstance(value, dict):
        return {key: without_nulls(item) for key, item in value.items() if item is not None}
    return [without_nulls(item) for item in value] if isinstance(value, list) else value


def pod_template(document):
    if document["kind"] == "CronJob":
        return document["spec"]["jobTemplate"]["spec"]["template"]
    if document["kind"] in TEMPLATED:
        return document["spec"]["template"]
    return document if document["kind"] == "Pod" else None


def adapt_handler(handler, container):
    """Directs a probe or hook to the stub, which serves neither TLS nor gRPC. Returns the port, if any."""
    if "exec" in handler:
        handler["exec"]["command"].insert(0, "/bin/report")
    if "grpc" in handler:
        handler["tcpSocket"] = {"port": handler.pop("grpc")["port"]}
    target = handler.get("httpGet") or handler.get("tcpSocket") or {}
    target.pop("scheme", None)
    if target.get("host") not in ("127.0.0.1", "localhost"):
        target.pop("host", None)
    named = {port["name"]: port["containerPort"] for port in container.get("ports", []) if "name" in port}
    return named.get(target.get("port"), target.get("port"))


def shrink_requests(resources):
    """Keeps the QoS class: a limit that equals its request changes with it."""
    requests, limits = resources.setdefault("requests", {}), resources.get("limits", {})
    for name, small in SMALL_REQUESTS.items():
        request = requests.get(name, limits.get(name))
        if request is None or re.fullmatch(r"0|[1-4]?\dm|\d{1,3}Mi?", str(request)):
            continue
        requests[name] = small
        if limits.get(name) == request:
            limits[name] = small


def adapt_container(container, pod_security, served):
    # The stub ignores its arguments, but the kubelet still expands the variables in them.
    container |= {"image": IMAGE, "command": ["/bin/stub", *container.get("command", [])]}
    probes = [container[name] for name in PROBES if name in container]
    for probe in probes:
        probe |= {"initialDelaySeconds": 2, "periodSeconds": 4, "timeoutSeconds": 30}
    ports = {adapt_handler(handler, container) for handler in [*probes, *container.get("lifecycle", {}).values()]}
    add_variables(container, STUB_PORTS=" ".join(sorted(map(str, ports - served - {None}))))
    served |= ports
    shrink_requests(container.get("resources", {}))
    security = pod_security | container.setdefault("securityContext", {})
    if "SYS_RESOURCE" in (added := security.get("capabilities", {}).get("add", [])):
        added.remove("SYS_RESOURCE")  # Many test machines lack this capability, and runc then fails.
    if security.get("runAsNonRoot") and "runAsUser" not in security:  # The original image names a user.
        container["securityContext"]["runAsUser"] = 1000


def relocate(host_path, workload):
    host_path["path"] = f"{HOST_PATHS}/{workload.name}/root" + posixpath.normpath("/" + host_path["path"].lstrip("/"))
    path, kind = shlex.quote(host_path["path"]), host_path.get("type", "")
    workload.host_setup.append(f'mkdir -p "$(dirname {path})"')
    if kind == "Directory":
        workload.host_setup.append(f"mkdir -p {path}")
    elif kind in ("File", "Socket", "CharDevice", "BlockDevice"):
        host_path["type"] = "File"
        workload.host_setup.append(f"touch {path}")


def references(value):
    """Yields (kind, name, keys) for each required Secret and ConfigMap in a part of a pod."""
    children = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for field, child in children:
        match = re.fullmatch(r"(secret|configMap)(KeyRef|Ref)?", str(field))
        if match and not child.get("optional"):
            keys = [item["key"] for item in [child, *child.get("items", [])] if "key" in item]
            yield "Secret" if match[1] == "secret" else "ConfigMap", child.get("secretName") or child["name"], keys
        yield from references(child)


def shared_objects(documents, specs):
    """Returns what the pods refer to, with placeholders for the objects that a Job or an operator would create."""
    objects = {}
    for kind, name, keys in references(specs):
        placeholder = objects.setdefault((kind, name), api_object(kind, name, data={}))
        placeholder["data"] |= dict.fromkeys(keys, "dGV4dA==")
    for name in {spec.get("serviceAccountName") or spec.get("serviceAccount") or "default" for spec in specs}:
        objects["ServiceAccount", name] = api_object("ServiceAccount", name)
    for document in documents:
        kind, name = document["kind"], document["metadata"].get("name")
        if kind in ("ConfigMap", "Secret", "ServiceAccount"):
            objects[kind, name] = document | {"metadata": {"name": name, "annotations": document["metadata"].get("annotations")}}
        elif kind == "Service" and document["spec"].get("clusterIP") != "None" and "ports" in document["spec"]:
            ports = [port | {"nodePort": None} for port in document["spec"]["ports"]]
            objects[kind, name] = api_object(kind, name, spec={"ports": ports})
    return list(objects.values())


def workload_of(document, namespace, objects):
    template = pod_template(document)
    metadata = {key: template.get("metadata", {}).get(key, {}) for key in ("labels", "annotations")}
    spec = {key: value for key, value in template["spec"].items() if key not in PLACEMENT}
    workload = Workload(namespace, {"metadata": metadata | {"name": document["metadata"]["name"]}, "spec": spec}, objects)
    if not spec.get("priorityClassName", "").startswith("system-"):
        spec.pop("priorityClassName", None)
    if document["kind"] == "StatefulSet":
        spec |= {"hostname": f"{document['metadata']['name']}-0", "subdomain": document["spec"].get("serviceName", "")}
    claims = [{"name": claim["metadata"]["name"]} for claim in document["spec"].get("volumeClaimTemplates", [])]
    volumes = {volume["name"]: volume for volume in spec.get("volumes", [])}
    volumes |= {claim["name"]: claim | {"persistentVolumeClaim": {}} for claim in claims}
    spec["volumes"] = list(volumes.values())
    for volume in spec["volumes"]:
        if "hostPath" in volume:
            relocate(volume["hostPath"], workload)
        elif any(volume.pop(kind, None) for kind in ("csi", "ephemeral", "image", "iscsi", "nfs")):
            volume["persistentVolumeClaim"] = {}
    served = set()
    for container in containers_of(spec):
        adapt_container(container, spec.get("securityContext", {}), served)
    return workload


def load(directory):
    """Each file or subdirectory is one application, and gets its own namespace."""
    for entry in sorted(pathlib.Path(directory).iterdir()):
        files = [file for file in [entry, *sorted(entry.rglob("*"))] if file.suffix in (".yaml", ".yml", ".json")]
        documents = [without_nulls(d) for file in files for d in yaml.load_all(file.read_text(), Loader) if d]
        documents = [item for document in documents for item in document.get("items", [document]) if "metadata" in item]
        owners = [document for document in documents if pod_template(document)]
        objects = shared_objects(documents, [pod_template(owner)["spec"] for owner in owners])
        for owner in owners:
            yield workload_of(owner, re.sub("[^a-z0-9]+", "-", entry.stem.lower()), objects)
