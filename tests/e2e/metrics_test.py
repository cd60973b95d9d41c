"""What nodes, pods and containers use: kubectl top, the pages of a kubelet and the names that dashboards ask for."""

import json
import ssl
import urllib.error
import urllib.request

from diagnosis_oracle import breaks
from harness import Kubectl, container, expect, expect_equal, expect_in, pod, wait_for

RUNS = "once"
BUSY = "while :; do :; done"
BOTH = ("-l", "app in (busy,calm)")


@breaks(later=["FailedGetResourceMetric", "TooManyReplicas"])
def test_set_up(k: Kubectl) -> None:
    # The autoscaler needs half a minute to believe what it sees: it works beside the other tests.
    resources = {"requests": {"cpu": "20m"}, "limits": {"cpu": "50m"}}
    load = container(BUSY, resources=resources)
    template = {"metadata": {"labels": {"app": "load"}}, "spec": {"containers": [load]}}
    spec = {"selector": {"matchLabels": {"app": "load"}}, "template": template}
    limits = {"limits": {"cpu": "100m", "memory": "64Mi"}}
    k.apply(
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "load"}, "spec": spec},
        pod("busy", labels={"app": "busy"}, containers=[container(BUSY, resources=limits), container(name="idle")]),
        pod("calm", labels={"app": "calm"}),
    )
    k.run("autoscale", "deployment", "load", "--cpu-percent=100", "--min=1", "--max=2")
    k.ready("busy", "calm")


def table(text: str) -> list[list[str]]:
    return [line.split() for line in text.splitlines()]


def memory_of(rows: list[list[str]], name: str) -> int:
    return next(int(row[2].removesuffix("Mi")) for row in rows if row[0] == name)


def test_top_pods(k: Kubectl) -> None:
    wait_for("figures of both pods", lambda: len(table(k.run("top", "pods", *BOTH))) == 3)
    head, first, second = table(k.run("top", "pods", "--sort-by=cpu", *BOTH))
    expect_equal(head, ["NAME", "CPU(cores)", "MEMORY(bytes)"])
    expect_equal((first[0], second[0]), ("busy", "calm"))
    used = int(first[1].removesuffix("m"))
    expect(5 <= used <= 130, f"a pod with a tenth of a core uses {used}m")
    expect(first[2].endswith("Mi"), first)
    expect_equal([row[0] for row in table(k.run("top", "pods", "-l", "app=calm", "--no-headers"))], ["calm"])
    rows = table(k.run("top", "pod", "busy", "--containers", "--no-headers"))
    expect_equal(sorted(row[1] for row in rows), ["idle", "main"])
    expect_equal(len(table(k.run("top", "pods", "--sum", "--no-headers", *BOTH))), 4)
    total = table(k.run("top", "pods", "--sum", *BOTH))[-1]
    expect(total[0].endswith("m") and total[1].endswith("Mi"), total)
    by_memory = table(k.run("top", "pods", "--sort-by=memory", "--no-headers", *BOTH))
    expect_equal([row[0] for row in by_memory], sorted((r[0] for r in by_memory), key=lambda n: -memory_of(by_memory, n)))
    chosen = table(k.run("top", "pods", "--field-selector=metadata.name=calm", "--no-headers"))
    expect_equal([row[0] for row in chosen], ["calm"])
    expect_equal(table(k.run("top", "pods", "--use-protocol-buffers=false", "--no-headers", "-l", "app=calm"))[0][0], "calm")
    expect_in(k.namespace, k.run("top", "pods", "-A"))


def test_top_nodes(k: Kubectl) -> None:
    node = k.json("get", "pod", "busy")["spec"]["nodeName"]
    rows = {row[0]: row for row in table(k.run("top", "nodes"))}
    expect_equal(rows["NAME"][1], "CPU(cores)")
    expect(int(rows[node][1].removesuffix("m")) > 0, rows[node])
    for options in (("--show-capacity",), ("--sort-by=memory",), ("-l", f"kubernetes.io/hostname={node}")):
        expect_equal(table(k.run("top", "node", "--no-headers", *options))[0][0], node)
    expect_equal(k.call("top", "node", "-l", "none=there").stdout.strip(), "")


def test_what_is_not_there(k: Kubectl) -> None:
    expect_in('pods "none" not found', k.fails("top", "pod", "none"))
    expect_in('nodes "none" not found', k.fails("top", "node", "none"))


def test_the_resource_as_a_table(k: Kubectl) -> None:
    expect_equal(table(k.run("get", "pods.metrics.k8s.io", "busy"))[0], ["NAME", "CPU", "MEMORY", "WINDOW"])


def test_both_versions(k: Kubectl) -> None:
    for version in ("v1", "v1beta1"):
        usage = k.json("get", f"pods.{version}.metrics.k8s.io", "busy")
        expect_equal(
            (usage["apiVersion"], sorted(usage["containers"][0]["usage"])), (f"metrics.k8s.io/{version}", ["cpu", "memory"])
        )


def test_pages_through_the_proxy(k: Kubectl) -> None:
    node = k.json("get", "pod", "busy")["spec"]["nodeName"]
    at = f"/api/v1/nodes/{node}/proxy"
    summary = json.loads(k.run("get", "--raw", f"{at}/stats/summary"))
    expect_equal(summary["node"]["nodeName"], node)
    refs = {(p["podRef"]["namespace"], p["podRef"]["name"]): p for p in summary["pods"]}
    busy = refs[k.namespace, "busy"]
    expect(busy["network"]["rxBytes"] >= 0 and busy["process_stats"]["process_count"] >= 2, busy)
    expect(summary["node"]["fs"]["capacityBytes"] > 0, summary["node"])
    labels = f'container="main",namespace="{k.namespace}",pod="busy"'
    expect_in(f"container_cpu_usage_seconds_total{{{labels}}}", k.run("get", "--raw", f"{at}/metrics/resource"))
    expect_in("container_network_receive_bytes_total{", k.run("get", "--raw", f"{at}/metrics/cadvisor"))
    expect_in("kubelet_running_pods", k.run("get", "--raw", f"{at}/metrics"))
    expect_in("KubeletConfiguration", k.run("get", "--raw", f"{at}/configz"))


def test_the_port_of_a_node(k: Kubectl) -> None:
    node = k.json("get", "node", k.json("get", "pod", "busy")["spec"]["nodeName"])
    port = node["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]
    address = node["status"]["addresses"][0]["address"]
    name = f"monitor-{k.namespace}"
    k.run("create", "serviceaccount", "monitor")
    k.run("create", "clusterrole", name, "--verb=get", "--resource=nodes/metrics")
    k.run("create", "clusterrolebinding", name, f"--clusterrole={name}", f"--serviceaccount={k.namespace}:monitor")
    trusting = ssl.create_default_context()
    trusting.check_hostname, trusting.verify_mode = False, ssl.CERT_NONE

    def ask(path: str, token: str) -> tuple[int, str]:
        question = urllib.request.Request(f"https://{address}:{port}{path}")
        if token:
            question.add_header("Authorization", f"Bearer {token}")
        try:
            with urllib.request.urlopen(question, timeout=30, context=trusting) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as e:
            return e.code, e.read().decode()

    try:
        token = k.run("create", "token", "monitor").strip()
        expect_in("node_memory_working_set_bytes", ask("/metrics/resource", token)[1])
        code, text = ask("/pods", token)
        expect_equal(code, 403)
        expect_in(f"user=system:serviceaccount:{k.namespace}:monitor, verb=get, resource=nodes", text)
        expect_equal(ask("/metrics", "")[0], 403)
        expect_equal(ask("/metrics", "nonsense")[0], 401)
    finally:
        k.run("delete", "clusterrole,clusterrolebinding", name)


def test_names_that_dashboards_ask_for(k: Kubectl) -> None:
    page = k.run("get", "--raw", "/metrics")
    for start in (
        'apiserver_request_total{code="200"',
        "apiserver_request_duration_seconds_bucket{",
        'apiserver_storage_objects{resource="pods"}',
        'workqueue_depth{name="deployment"}',
        'scheduler_schedule_attempts_total{profile="default-scheduler",result="scheduled"}',
        "process_resident_memory_bytes ",
    ):
        expect_in("\n" + start, page)


def test_an_autoscaler_says_what_it_lacks(k: Kubectl) -> None:
    for kind, version, why in (
        ("Deployment", "apps/v1", 'deployments/scale.apps "none" not found'),
        ("Shop", "example.com/v1", 'no matches for kind "Shop" in group "example.com"'),
    ):
        target = {"apiVersion": version, "kind": kind, "name": "none"}
        spec = {"maxReplicas": 3, "scaleTargetRef": target}
        k.apply({"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "lost"}, "spec": spec})
        text = f"the HPA controller was unable to get the target's current scale: {why}"
        wait_for("its condition", lambda text=text: k.json("get", "hpa", "lost")["status"]["conditions"][0]["message"] == text)
        wait_for("its event", lambda why=why: why in k.run("get", "events", "--field-selector=reason=FailedGetScale"))
        k.run("delete", "hpa", "lost")


def test_an_autoscaler_follows_the_load(k: Kubectl) -> None:
    wait_for("a second replica", lambda: k.json("get", "deployment", "load")["spec"]["replicas"] == 2)
    wait_for("its event", lambda: "New size: 2; reason: cpu resource" in k.run("describe", "hpa", "load"))
    k.run("delete", "hpa/load", "deploy/load", "pod/busy")
