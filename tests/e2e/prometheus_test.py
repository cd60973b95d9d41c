"""A Prometheus server finds and reads a cluster by its usual configuration, and has what well-known dashboards ask for."""

import base64
import json
import os
import re
import shutil
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Callable

from harness import Kubectl, Skipped, expect, expect_equal, free_port, pod, wait_for

RUNS = "once"
# Past the cache: only what a device does is counted.
DISK = "dd if=/dev/zero of=/tmp/d bs=4096 count=4 oflag=direct; dd if=/tmp/d of=/dev/null bs=4096 iflag=direct"
PAGE = f"{DISK}; mkdir /tmp/w; echo 'shop_orders_total 42' >/tmp/w/metrics.txt; exec busybox httpd -f -p 8080 -h /tmp/w"

# The names that the dashboards and rules of kubernetes-mixin and etcd's own ask for, by the job that has them.
ASKED_FOR = {
    "apiserver": """apiserver_request_total apiserver_request_duration_seconds_bucket
        apiserver_request_sli_duration_seconds_bucket apiserver_request_sli_duration_seconds_count apiserver_storage_objects
        workqueue_adds_total workqueue_depth workqueue_queue_duration_seconds_bucket kubernetes_build_info
        process_cpu_seconds_total process_resident_memory_bytes scheduler_pending_pods
        scheduler_scheduling_algorithm_duration_seconds_bucket scheduler_scheduling_attempt_duration_seconds_bucket
        scheduler_pod_scheduling_sli_duration_seconds_bucket etcd_server_has_leader etcd_server_leader_changes_seen_total
        etcd_server_proposals_committed_total etcd_mvcc_db_total_size_in_bytes etcd_disk_wal_fsync_duration_seconds_bucket
        rest_client_requests_total rest_client_request_duration_seconds_bucket""",
    "kubelet": """kubelet_node_name kubelet_running_pods kubelet_running_containers kubelet_pod_start_duration_seconds_bucket
        kubelet_runtime_operations_total kubelet_runtime_operations_duration_seconds_bucket process_cpu_seconds_total
        process_resident_memory_bytes kubernetes_build_info kubelet_evictions kubelet_pod_worker_duration_seconds_bucket
        kubelet_cgroup_manager_duration_seconds_bucket kubelet_certificate_manager_client_ttl_seconds
        kubelet_certificate_manager_server_ttl_seconds storage_operation_duration_seconds_bucket volume_manager_total_volumes
        rest_client_requests_total kubeproxy_sync_proxy_rules_duration_seconds_bucket
        kubeproxy_network_programming_duration_seconds_bucket""",
    "cadvisor": """container_cpu_usage_seconds_total container_cpu_cfs_periods_total container_cpu_cfs_throttled_periods_total
        container_memory_working_set_bytes container_memory_usage_bytes container_memory_rss container_memory_cache
        container_memory_swap container_network_receive_bytes_total container_network_transmit_bytes_total
        container_network_receive_packets_total container_network_receive_packets_dropped_total machine_memory_bytes
        container_oom_events_total""",
}

if os.path.exists("/sys/fs/cgroup/cgroup.controllers"):  # Version 1 does not count what nobody limits.
    ASKED_FOR["cadvisor"] += """ container_fs_reads_total container_fs_writes_total container_fs_reads_bytes_total
        container_fs_writes_bytes_total"""

Relabel = list[dict[str, object]]


def found(k: Kubectl, role: str) -> list[dict[str, object]]:
    """What the discovery of Prometheus finds, for builds without it, as Debian's."""
    meta = "__meta_kubernetes_"
    out: list[dict[str, object]] = []
    if role == "node":
        for node in k.json("get", "nodes")["items"]:
            status, name = node["status"], node["metadata"]["name"]
            address = f"{status['addresses'][0]['address']}:{status['daemonEndpoints']['kubeletEndpoint']['Port']}"
            out.append({"targets": [address], "labels": {f"{meta}node_name": name, "instance": name}})
    elif role == "endpoints":
        for subset in k.within("default").json("get", "endpoints", "kubernetes")["subsets"]:
            port = subset["ports"][0]
            labels = {"namespace": "default", "service_name": "kubernetes", "endpoint_port_name": port["name"]}
            targets = [f"{address['ip']}:{port['port']}" for address in subset["addresses"]]
            out.append({"targets": targets, "labels": {meta + name: value for name, value in labels.items()}})
    else:
        for pod_ in k.json("get", "pods")["items"]:
            annotations = {re.sub(r"\W", "_", a): v for a, v in pod_["metadata"]["annotations"].items()}
            labels = {f"pod_annotation_{name}": value for name, value in annotations.items()}
            labels |= {"namespace": k.namespace or "", "pod_name": pod_["metadata"]["name"]}
            named = {meta + name: value for name, value in labels.items()}
            out.append({"targets": [pod_["status"]["podIP"]], "labels": named})
    return out


def configuration(k: Kubectl, folder: str) -> str:
    """As in Prometheus' own example for Kubernetes, for a server beside the cluster."""
    cluster = k.json("config", "view", "--raw")["clusters"][0]["cluster"]
    for name, text in (
        ("ca.crt", base64.b64decode(cluster["certificate-authority-data"]).decode()),
        ("token", k.run("create", "token", "prometheus", "--duration=1h").strip()),
    ):
        with open(os.path.join(folder, name), "w") as file:
            file.write(text)
    rights = {"authorization": {"credentials_file": f"{folder}/token"}}
    checked, unchecked = {"tls_config": {"ca_file": f"{folder}/ca.crt"}}, {"tls_config": {"insecure_skip_verify": True}}
    here = ["__meta_kubernetes_namespace", "__meta_kubernetes_service_name", "__meta_kubernetes_endpoint_port_name"]
    of_node: Relabel = [{"action": "labelmap", "regex": "__meta_kubernetes_node_label_(.+)"}]
    annotation = "__meta_kubernetes_pod_annotation_prometheus_io_"
    of_pod: Relabel = [
        {"source_labels": [f"{annotation}scrape"], "action": "keep", "regex": "true"},
        {"source_labels": ["__meta_kubernetes_namespace"], "action": "keep", "regex": k.namespace},
        {
            "source_labels": ["__address__", f"{annotation}port"],
            "regex": r"([^:]+)(?::\d+)?;(\d+)",
            "replacement": "$1:$2",
            "target_label": "__address__",
        },
        {"source_labels": [f"{annotation}path"], "regex": "(.+)", "target_label": "__metrics_path__"},
        {"source_labels": ["__meta_kubernetes_pod_name"], "target_label": "pod"},
    ]
    of_server: Relabel = [{"source_labels": here, "regex": "default;kubernetes;https", "action": "keep"}]
    secure = {"scheme": "https", **rights}
    jobs: list[tuple[str, str, Relabel, dict[str, object]]] = [
        ("apiserver", "endpoints", of_server, {**secure, **checked}),
        ("kubelet", "node", of_node, {**secure, **unchecked}),
        ("cadvisor", "node", of_node, {"metrics_path": "/metrics/cadvisor", **secure, **unchecked}),
        ("pods", "pod", of_pod, {}),
    ]

    def write(discovery: Callable[[str], dict[str, object]]) -> str:
        scrapes = [{"job_name": n, "relabel_configs": r, **discovery(role), **more} for n, role, r, more in jobs]
        path = os.path.join(folder, "prometheus.yml")
        with open(path, "w") as file:
            json.dump({"global": {"scrape_interval": "2s", "scrape_timeout": "2s"}, "scrape_configs": scrapes}, file)
        return path

    def by_file(role: str) -> dict[str, object]:
        path = os.path.join(folder, f"{role}.json")
        with open(path, "w") as file:
            json.dump(found(k, role), file)
        return {"file_sd_configs": [{"files": [path]}]}

    path = write(lambda role: {"kubernetes_sd_configs": [{"role": role, "api_server": cluster["server"], **rights, **checked}]})
    verdict = subprocess.run(["promtool", "check", "config", path], capture_output=True, text=True)
    return write(by_file) if "field kubernetes_sd_configs not found" in verdict.stderr + verdict.stdout else path


def test_reads_a_cluster_by_its_usual_configuration(k: Kubectl) -> None:
    program = shutil.which("prometheus")
    if not program:
        raise Skipped("there is no prometheus on this machine (Debian's package has it)")
    name = f"prometheus-{k.namespace}"
    k.run("create", "serviceaccount", "prometheus")
    k.run("create", "clusterrole", name, "--verb=get,list,watch", "--resource=nodes,nodes/metrics,services,endpoints,pods")
    k.run("create", "clusterrole", f"{name}-page", "--verb=get", "--non-resource-url=/metrics")
    for role in (name, f"{name}-page"):
        k.run("create", "clusterrolebinding", role, f"--clusterrole={role}", f"--serviceaccount={k.namespace}:prometheus")
    said = {"scrape": "true", "port": "8080", "path": "/metrics.txt"}
    k.apply(pod("shop", PAGE, annotations={f"prometheus.io/{name}": value for name, value in said.items()}))
    k.ready("shop")
    address = f"127.0.0.1:{free_port()}"

    def ask(query: str) -> list[dict[str, dict[str, str]]]:
        url = f"http://{address}/api/v1/query?" + urllib.parse.urlencode({"query": query})
        try:
            with urllib.request.urlopen(url, timeout=10) as answer:
                result: list[dict[str, dict[str, str]]] = json.load(answer)["data"]["result"]
                return result
        except OSError:  # It starts.
            return []

    def missing(job: str) -> list[str]:
        there = {one["metric"]["__name__"] for one in ask(f'count by (__name__) ({{job="{job}"}})')}
        return [wanted for wanted in ASKED_FOR[job].split() if wanted not in there]

    with k.folder() as folder:
        command = [program, f"--config.file={configuration(k, folder)}", f"--web.listen-address={address}"]
        command += [f"--storage.tsdb.path={folder}/data", "--log.level=warn"]
        with open(os.path.join(folder, "log"), "w+") as log:
            server = subprocess.Popen(command, stdout=log, stderr=log)
            try:
                jobs = ["apiserver", "cadvisor", "kubelet", "pods"]
                wait_for("all jobs up", lambda: sorted(up["metric"]["job"] for up in ask("up == 1")) == jobs, 60)
                wait_for("no target to be down", lambda: ask("min(up) == 1"))
                for job in ASKED_FOR:
                    wait_for(f"all names of {job}", lambda job=job: not missing(job) or expect(False, missing(job)), 30)
                expect_equal(wait_for("the metric of the pod", lambda: ask("shop_orders_total"))[0]["metric"]["pod"], "shop")
                # How dashboards select containers of pods.
                busy = f'rate(container_cpu_usage_seconds_total{{job="cadvisor",image!="",namespace="{k.namespace}"}}[1m])'
                wait_for("the rate of a container", lambda: ask(f"sum by (pod, container) ({busy})"), 30)
            except Exception:
                log.seek(0)
                print(log.read()[-3000:])
                raise
            finally:
                server.terminate()
                server.wait()
                for role in (name, f"{name}-page"):
                    k.run("delete", "clusterrole,clusterrolebinding", role)
