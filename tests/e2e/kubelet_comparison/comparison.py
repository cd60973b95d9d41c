"""Takes batches of pods through their life on both nodes, and compares them after each step."""

import collections
import contextlib

from harness import Failure, wait_for

from .facts import node_facts
from .known import differences
from .pods import Pod, stub_processes
from .workload import api_object, containers_of

BATCH = 12
SETTLE_SECONDS = 120
# The kubelets report at different times, so a difference counts only if it lasts this long.
CONVERGE_SECONDS = 30


def host_ports(workload):
    spec = workload.pod["spec"]
    field = "containerPort" if spec.get("hostNetwork") else "hostPort"
    return {port[field] for container in containers_of(spec) for port in container.get("ports", []) if field in port}


def batches(workloads):
    batch = []
    for workload in workloads:
        if len(batch) == BATCH or any(host_ports(workload) & host_ports(other) for other in batch):
            yield batch
            batch = []
        batch.append(workload)
    yield batch


def poll(pairs, is_done, seconds):
    """Refreshes each pair of pods until it is done. Returns the pairs that timed out."""
    pending = list(pairs)

    def step():
        processes = stub_processes()
        for pair in list(pending):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # A file or process vanished during the scan.
                for pod in pair:
                    pod.refresh(processes)
                if is_done(pair, processes):
                    pending.remove(pair)
        return not pending

    with contextlib.suppress(Failure):
        wait_for("the pods", step, seconds)
    return pending


class Comparison:
    def __init__(self, client, nodes):
        self.client, self.nodes = client, nodes
        self.found, self.outcomes = {}, collections.Counter()

    def record(self, subject, stage, found):
        for key, (ours, theirs) in found.items():
            self.found.setdefault((subject, key), f"{subject}, {stage}: {key}\n  Troupe:  {ours!r}\n  kubelet: {theirs!r}")

    def compare(self, pairs, stage, is_reached, describe):
        for pair in poll(pairs, lambda pair, _: all(map(is_reached, pair)), SETTLE_SECONDS):
            self.record(pair[0].workload.name, stage, {"reached in time": tuple(map(is_reached, pair))})
        latest = dict.fromkeys(pairs, {"could be read": (False, False)})

        def matches(pair, processes):
            latest[pair] = differences(*(describe(pod, processes) for pod in pair))
            return not latest[pair]

        for pair in poll(pairs, matches, CONVERGE_SECONDS):
            self.record(pair[0].workload.name, stage, latest[pair])

    def run_batch(self, workloads):
        for workload in workloads:
            self.client.ensure(api_object("Namespace", workload.namespace))
            for item in [*workload.objects, api_object("ServiceAccount", "default")]:
                self.client.ensure(item, workload.namespace)
            wait_for("the root CA", lambda w=workload: self.client.get(f"namespaces/{w.namespace}/configmaps/kube-root-ca.crt"))
        pairs = [tuple(Pod(self.client, node, workload) for node in self.nodes) for workload in workloads]
        pods = [pod for pair in pairs for pod in pair]
        self.compare(pairs, "started", Pod.has_settled, Pod.running_facts)
        self.outcomes.update("Ready" if theirs.is_ready() else theirs.item["status"]["phase"] for _, theirs in pairs)

        updated = [pair for pair in pairs if pair[0].workload.updates and all(map(Pod.is_ready, pair))]
        for pair in updated:
            for resource, name, patch in pair[0].workload.updates:
                self.client.request("PATCH", f"namespaces/{pair[0].workload.namespace}/{resource}/{name}", patch)
            for pod in pair:
                self.client.request("PATCH", pod.path, {"metadata": {"labels": {"app": "changed"}}})
        self.compare(updated, "updated", Pod.shows_update, Pod.running_facts)

        for pod in pods:
            pod.delete()
        self.compare(pairs, "deleted", Pod.has_finished, Pod.final_facts)
        for pod in pods:
            pod.release()

    def run(self, workloads):
        """Returns a description of each difference that known.py does not list."""
        for batch in batches(workloads):
            self.run_batch(batch)
        self.record("Node", "at the end", differences(*(node_facts(self.client, node) for node in self.nodes)))
        return list(self.found.values())
