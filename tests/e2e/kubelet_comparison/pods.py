"""The copy of a workload that runs on one node."""

import contextlib
import copy
import os
import pathlib
import re
import shlex
import signal
import uuid

from differential_test import MARKER
from harness import wait_for

from . import facts
from .workload import HOST_PATHS, PROBES, add_variables, api_object, containers_of


def stub_processes():
    """Returns the directory in /proc of each running stub, by its marker."""
    out = {}
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # The process has exited.
            if (process / "comm").read_text() == "stub\n":
                out |= dict.fromkeys(re.findall(rf"{MARKER}=(\w+)", (process / "environ").read_text()), process)
    return out


def probe_trace(name, probe):
    """Returns text that the stub logs for a probe. Generated probes carry their own name."""
    return name if name in str(probe) else "exec as" if "exec" in probe else "GET " if "httpGet" in probe else "connection"


class Pod:
    def __init__(self, client, node, workload):
        self.client, self.node, self.workload = client, node, workload
        self.name = f"{node.host.name}-{workload.pod['metadata']['name']}"
        self.path = f"namespaces/{workload.namespace}/pods/{self.name}"
        self.placeholders = facts.node_placeholders(node, client.get(f"nodes/{node.host.name}"))
        self.markers, self.logs, self.exited, self.events = {}, {}, {}, []
        self.events_before_deletion = set()
        self.item = self.create()
        self.uid = self.item["metadata"]["uid"]
        self.placeholders[self.uid] = "<pod UID>"
        self.directory = node.path(f"{node.kubelet_directory}/pods/{self.uid}")
        self.log_directory = node.path(f"/var/log/pods/{workload.namespace}_{self.name}_{self.uid}")

    def create(self):
        if self.workload.host_setup:
            self.node.shell("\n".join(self.workload.host_setup))
        pod = copy.deepcopy(self.workload.pod) | {"apiVersion": "v1", "kind": "Pod"}
        # The finalizer keeps the last status readable.
        pod["metadata"] |= {"name": self.name, "finalizers": ["example.test/comparison"]}
        pod["spec"]["nodeName"] = self.node.host.name
        for container in containers_of(pod["spec"]):
            container["imagePullPolicy"] = "Never"
            self.markers[container["name"]] = uuid.uuid4().hex
            add_variables(container, **{MARKER: self.markers[container["name"]]})
        for volume in pod["spec"]["volumes"]:
            if "persistentVolumeClaim" in volume:
                volume["persistentVolumeClaim"]["claimName"] = self.create_claim(volume["name"])
        return self.client.request("POST", f"namespaces/{self.workload.namespace}/pods", pod)

    def create_claim(self, volume):
        """Both kubelets can mount a local PersistentVolume without a driver."""
        namespace = self.workload.namespace
        name, path = f"{self.name}-{namespace}-{volume}", f"{HOST_PATHS}/{self.workload.name}/{volume}"
        self.node.shell(f"mkdir -p {shlex.quote(path)}")
        common, size = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}, {"storage": "1Gi"}
        term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [self.node.host.name]}]}
        local = {"capacity": size, "local": {"path": path}, "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}
        claim = {"volumeName": name, "resources": {"requests": size}}
        self.client.ensure(api_object("PersistentVolume", name, spec=common | local))
        self.client.ensure(api_object("PersistentVolumeClaim", name, spec=common | claim), namespace)
        claim_path = f"namespaces/{namespace}/persistentvolumeclaims/{name}"
        wait_for(f"the binding of {name}", lambda: self.client.get(claim_path)["status"]["phase"] == "Bound")
        return name

    def refresh(self, processes):
        """Reads the pod and its events, and lets the containers exit that are meant to."""
        self.item = self.client.get(self.path)
        selector = f"fieldSelector=involvedObject.uid={self.uid}"
        self.events = self.client.get(f"namespaces/{self.workload.namespace}/events?{selector}")["items"]
        self.placeholders.setdefault(self.item["status"].get("podIP"), "<pod IP>")
        for container in containers_of(self.item["spec"]):
            name, status = container["name"], self.status_of(container)
            self.placeholders[status.get("containerID", "").partition("://")[2]] = f"<ID of {name}>"
            if name not in self.logs:
                with contextlib.suppress(FileNotFoundError):  # An open log stays readable after the pod's deletion.
                    self.logs[name] = open(self.log_directory / name / "0.log")
            process = processes.get(self.markers[name])
            if process and self.exits(container) and name not in self.exited and status.get("started"):
                self.exited[name] = facts.container_facts(process, self.node)
                os.kill(int(process.name), signal.SIGUSR1)

    def status_of(self, container):
        statuses = self.item["status"].get("initContainerStatuses", []) + self.item["status"].get("containerStatuses", [])
        return next((status for status in statuses if status["name"] == container["name"]), {})

    def exits(self, container):
        is_init = container in self.item["spec"].get("initContainers", []) and "restartPolicy" not in container
        return is_init or any(variable["name"] == "STUB_EXIT" for variable in container["env"])

    def log(self, name):
        self.logs[name].seek(0)
        return self.logs[name].read()

    def has_finished(self):
        return self.item["status"]["phase"] in ("Succeeded", "Failed")

    def is_ready(self):
        return any(c["type"] == "Ready" and c["status"] == "True" for c in self.item["status"].get("conditions", []))

    def has_settled(self):
        warnings = {event["reason"] for event in self.events if event["type"] == "Warning"}
        if self.has_finished() or warnings & {"Failed", self.workload.expected_warning}:
            return True
        spec = self.item["spec"]
        if not self.is_ready() or self.workload.expected_warning or any(map(self.exits, spec["containers"])):
            return False
        return all(probe_trace(p, c[p]) in self.log(c["name"]) for c in containers_of(spec) for p in PROBES if p in c)

    def shows_update(self):
        return (self.directory / "volumes/kubernetes.io~downward-api/label/app").read_text() == "changed"

    def reported_facts(self):
        out = facts.flattened("status", self.item["status"]) | facts.event_facts(self.events)
        for name in self.logs:
            out |= facts.prefixed(f"container {name}", facts.log_facts(self.log(name)))
        return out

    def running_facts(self, processes):
        out = self.reported_facts() | facts.prefixed("directory", facts.files(self.directory))
        out |= facts.prefixed("host", facts.files(self.node.path(f"{HOST_PATHS}/{self.workload.name}")))
        for link in self.node.path("/var/log/containers").glob(f"{self.name}_{self.workload.namespace}_*"):
            out[f"log link {link.name}"] = os.readlink(link)
        for name, marker in self.markers.items():
            running = marker in processes and facts.container_facts(processes[marker], self.node)
            out |= facts.prefixed(f"container {name}", self.exited.get(name) or running or {})
        return facts.normalized(out, self.placeholders)

    def delete(self):
        self.events_before_deletion = {event["metadata"]["uid"] for event in self.events}
        self.client.request("DELETE", self.path)

    def final_facts(self, processes):
        # Whether a probe hits a stopping container is a matter of timing.
        self.events = [
            e for e in self.events if e["reason"] != "Unhealthy" or e["metadata"]["uid"] in self.events_before_deletion
        ]
        out = self.reported_facts() | {"processes": [name for name, marker in self.markers.items() if marker in processes]}
        return facts.normalized(out, self.placeholders)

    def release(self):
        self.client.request("PATCH", self.path, {"metadata": {"finalizers": None}})
        for log in self.logs.values():
            log.close()
