"""An existing cluster switches to kube-proxy and CoreDNS, and back.

TROUPE_KUBE_PROXY and TROUPE_COREDNS name the binaries if they are not in PATH.
"""

import contextlib
import os
import shutil
from typing import Any

from diagnosis_oracle import breaks
from dns_client import dns_endpoints, resolve, resolves
from fleet import API_PORT, Fleet
from gateway_test import definition, gateway
from harness import Skipped, container, expect, expect_equal, expect_not_in, pod, service, wait_for
from hosts import Host, Hosts
from ingress_test import ingress, proxies, rule, serve
from long_tests import long_only
from pod_sockets import Document, Pod, two_nodes
from traffic_hosts_test import addresses, responds

RUNS = "hosts"
NEEDS = ("node", "token", "component")
COREFILE = """.:53 {
  kubernetes cluster.local
  hosts {
    192.0.2.53 coredns.test
    fallthrough
  }
}
"""


def peer(name: str, variable: str) -> str:
    found = os.environ.get(variable) or shutil.which(name)
    if not found:
        raise Skipped(f"needs {name} in PATH or in {variable}")
    return found


def restart_with(fleet: Fleet, disabled: str) -> None:
    fleet.processes[fleet.first].stop()
    fleet.up(fleet.first, "--disable", disabled)


def start_kube_proxy(fleet: Fleet, host: Host, binary: str) -> Any:
    return host.start(
        binary,
        f"--kubeconfig={fleet.kubeconfig}",
        f"--master=https://{fleet.first.address}:{API_PORT}",
        f"--hostname-override={host.name}",
        "--proxy-mode=nftables",
        "--cluster-cidr=10.244.0.0/16",
        "--conntrack-max-per-core=0",  # The limit is shared with the machine that runs the test.
    )


def coredns(binary: str) -> list[Document]:
    """CoreDNS in a pod, as in its own manifests. The static binary comes from the host instead of an image."""

    def named(kind: str, version: str = "v1", **more: Any) -> Document:
        return {"apiVersion": version, "kind": kind, "metadata": {"name": "coredns"}, **more}

    rbac = "rbac.authorization.k8s.io"
    resources = ["endpoints", "services", "pods", "namespaces", "endpointslices"]
    main = container(
        "exec /coredns -conf /config/Corefile",
        volumeMounts=[
            {"name": "binary", "mountPath": "/coredns"},
            {"name": "config", "mountPath": "/config"},
        ],
    )
    volumes = [{"name": "binary", "hostPath": {"path": binary}}, {"name": "config", "configMap": {"name": "coredns"}}]
    ports = [{"name": "dns", "port": 53, "protocol": "UDP"}, {"name": "dns-tcp", "port": 53}]
    return [
        named("ServiceAccount"),
        named(
            "ClusterRole",
            f"{rbac}/v1",
            rules=[{"apiGroups": ["", "discovery.k8s.io"], "resources": resources, "verbs": ["list", "watch"]}],
        ),
        named(
            "ClusterRoleBinding",
            f"{rbac}/v1",
            roleRef={"apiGroup": rbac, "kind": "ClusterRole", "name": "coredns"},
            subjects=[{"kind": "ServiceAccount", "name": "coredns", "namespace": "kube-system"}],
        ),
        named("ConfigMap", data={"Corefile": COREFILE}),
        pod("coredns", containers=[main], spec={"serviceAccountName": "coredns", "volumes": volumes}),
        service("kube-dns", "coredns", clusterIP="10.96.0.10", ports=ports),
    ]


def names(k: Any, kind: str) -> list[str]:
    return [item["metadata"]["name"] for item in k.json("get", kind)["items"]]


def expect_builtin_components(k: Any, hosts: Hosts, client: Pod) -> None:
    everywhere = [host.address for host in hosts]
    wait_for("the DNS endpoints", lambda: dns_endpoints(k) == everywhere)
    wait_for("the built-in DNS", lambda: resolves(client) and resolve(client, "coredns.test").startswith("failed"))
    wait_for("both classes", lambda: names(k, "ingressclasses") == names(k, "gatewayclasses") == ["troupe"])
    for kind, name, port in (("ingress", "shop", 80), ("service", "web", 8000)):
        wait_for(f"the addresses of {name}", lambda kind=kind, name=name: addresses(k, kind, name) == everywhere)
        for address in everywhere:
            wait_for(f"{name} at {address}", lambda at=(address, port): responds(hosts.outside, *at))
    wait_for("the Gateway's Service", lambda: "gateway-shop" in names(k, "services"))


@breaks("NoEndpoints")
def test_built_in_components_release_their_objects_and_return(c: Any) -> None:
    with Hosts(1) as hosts:
        (host,), fleet = hosts, Fleet(c, hosts, "embedded")
        fleet.up(host)
        k = fleet.kubectl(host)
        k.apply(service("web", "web", port=8000, type="LoadBalancer"))

        def expect_enabled(enabled: bool) -> None:
            wait_for("the rules", lambda: ("troupe_" in host.run("nft", "list", "tables")) == enabled)
            wait_for("kube-dns", lambda: ("kube-dns" in names(k.within("kube-system"), "services")) == enabled)
            wait_for("the IngressClass", lambda: bool(names(k, "ingressclasses")) == enabled)
            wait_for("the load balancer", lambda: bool(addresses(k, "service", "web")) == enabled)
            wait_for("the default StorageClass", lambda: ("(default)" in k.run("get", "storageclasses")) == enabled)
            wait_for("the metrics", lambda: ("no host runs the metrics" in k.call("top", "nodes").stderr) != enabled)

        expect_enabled(True)
        restart_with(fleet, "proxy,dns,ingress,load-balancer,local-storage,metrics")
        expect_enabled(False)
        restart_with(fleet, "")
        expect_enabled(True)
        wait_for("the built-in DNS", lambda: resolves(host))


@long_only(
    "traffic_replacements.built_in_components_release_their_objects_and_return",
    "proxy_ports.ports_follow_the_node_and_the_component",
)
def test_kube_proxy_and_coredns_take_over_and_hand_back(c: Any) -> None:
    kube_proxy, coredns_binary = peer("kube-proxy", "TROUPE_KUBE_PROXY"), peer("coredns", "TROUPE_COREDNS")
    with Hosts(2) as hosts, contextlib.ExitStack() as stack:
        fleet = two_nodes(c, hosts)
        k = fleet.kubectl(hosts[0])
        system = k.within("kube-system")
        client, web = Pod("client", hosts[1], "client"), Pod("web", hosts[0], "web")
        k.apply(client.manifest, web.manifest, service("web", "web", port=8000, type="LoadBalancer"))
        k.apply(service("plain", "web"), ingress("shop", rule("shop.test", ("Prefix", "/", "plain"))))
        k.apply(definition("GatewayClass", "gatewayclasses", "Cluster"), definition("Gateway", "gateways"))
        wait_for("the Gateway", lambda: k.apply(gateway("shop")) is None)
        client.find(k)
        web.find(k)
        serve(stack, web)
        expect_builtin_components(k, hosts, client)
        cluster_ip = k.json("get", "service", "plain")["spec"]["clusterIP"]

        restart_with(fleet, "proxy")
        for host in hosts:
            wait_for("our rules to go", lambda host=host: "troupe_" not in host.run("nft", "list", "tables"))
            wait_for("the DNS address to go", lambda host=host: "10.96.0.10" not in host.run("ip", "address"))
        expect(not responds(client, cluster_ip), "without a proxy, Services do not work")
        running = [start_kube_proxy(fleet, host, kube_proxy) for host in hosts]
        wait_for("a Service through kube-proxy", lambda: responds(client, cluster_ip))
        wait_for("the built-in DNS through kube-proxy", lambda: all(resolves(p) for p in (client, web, *hosts) * 5))
        wait_for("the built-in load balancer through kube-proxy", lambda: responds(hosts.outside, hosts[1].address, 8000))

        restart_with(fleet, "proxy,dns,ingress,load-balancer")
        wait_for("kube-dns to go", lambda: "kube-dns" not in names(system, "services") and not dns_endpoints(k))
        wait_for("both classes to go", lambda: not names(k, "ingressclasses") and not names(k, "gatewayclasses"))
        wait_for("the Gateway's Service to go", lambda: "gateway-shop" not in names(k, "services"))
        wait_for("the addresses to go", lambda: not addresses(k, "ingress", "shop") and not addresses(k, "service", "web"))
        wait_for("the finalizer to go", lambda: "finalizers" not in k.json("get", "service", "web")["metadata"])
        wait_for("HAProxy to stop", lambda: not any(proxies(host) for host in hosts))
        system.apply(*coredns(coredns_binary))
        wait_for("CoreDNS", lambda: resolve(client, "coredns.test") == "192.0.2.53")
        wait_for("a Service's name from CoreDNS", lambda: resolve(client, "plain.default.svc.cluster.local") == cluster_ip)

        for host, process in zip(hosts, running, strict=True):
            process.stop()
            expect_equal(host.start(kube_proxy, "--cleanup").wait(), 0)
            expect_not_in("kube-proxy", host.run("nft", "list", "tables"))
        restart_with(fleet, "")
        wait_for("CoreDNS through our proxy", lambda: resolve(client, "coredns.test") == "192.0.2.53")
        system.run("delete", "service/kube-dns", "configmap/coredns")
        expect_builtin_components(k, hosts, client)
