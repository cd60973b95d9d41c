"""Replacements for built-in components. The long tests need Kubernetes' kubelet, kubeadm and kube-scheduler on the PATH."""

import json
import pathlib
import shutil

from bootstrap_test import create_token
from containerd import CONFIG, PAUSE_IMAGE, pause_image
from fleet import API_PORT, Fleet, holder
from harness import (
    IMAGE,
    Skipped,
    deployment,
    expect,
    expect_equal,
    expect_in,
    expect_not_in,
    free_port,
    pod,
    service,
    wait_for,
)
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
NEEDS = ("node", "token")

# The kubelet writes to these directories and sets these sysctls of the whole machine, so its host gets private ones.
ISOLATE = """set -e
mount -t tmpfs tmpfs /var/log
mount -t tmpfs tmpfs /var/lib
for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \\
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run); echo ${pair#*=} >$file; mount --bind $file /proc/sys/${pair%=*}
done
mount --make-rshared /
"""


def program(name):
    path = shutil.which(name)
    if not path:
        raise Skipped(f"{name} is not on the PATH")
    return path


def finish(process):
    expect(process.wait(120) == 0, process.text())


def write(host, name, content):
    path = pathlib.Path(host.folder, name)
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())
    return str(path)


def start_containerd(host, image):
    config = write(host, "containerd.toml", CONFIG.format(folder=host.folder, image=PAUSE_IMAGE).encode())
    host.start("containerd", "--config", config).says("successfully booted")
    socket = f"{host.folder}/containerd.sock"
    for archive in (write(host, "pause.tar", pause_image()), image):
        finish(host.start("ctr", "--address", socket, "--namespace", "k8s.io", "images", "import", archive))
    return socket


def bootstrap_kubeconfig(k, host, server, token):
    cluster = k.json("config", "view", "--raw")["clusters"][0]["cluster"] | {"server": f"https://{server.address}:{API_PORT}"}
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "c", "cluster": cluster}],
        "users": [{"name": "u", "user": {"token": token}}],
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "c",
    }
    return write(host, "bootstrap.conf", config)


def start_kubelet(kubelet, host, server, socket, bootstrap, serving_certificate, **settings):
    config = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "authentication": {"x509": {"clientCAFile": f"{server.data}/pki/ca.crt"}},
        "clusterDNS": ["10.96.0.10"],
        "clusterDomain": "cluster.local",
        "rotateCertificates": True,
        "serverTLSBootstrap": serving_certificate,
        "containerRuntimeEndpoint": f"unix://{socket}",
        # The rest suits a test host, which shares the machine's cgroups and disk.
        "cgroupsPerQOS": False,
        "enforceNodeAllocatable": [],
        "failCgroupV1": False,
        "failSwapOn": False,
        "protectKernelDefaults": True,
        "makeIPTablesUtilChains": False,
        "evictionHard": {"memory.available": "1Mi"},
        "imageGCHighThresholdPercent": 100,
        "volumePluginDir": f"{host.folder}/plugins",
    }
    return host.start(
        kubelet,
        f"--config={write(host, 'kubelet.json', config | settings)}",
        f"--bootstrap-kubeconfig={bootstrap}",
        f"--kubeconfig={host.folder}/kubelet.conf",
        f"--root-dir={host.folder}/kubelet",
        f"--containerd={socket}",
        f"--node-ip={host.address}",
    )


def connect_pod_network(k, host):
    cidr = wait_for("the pod CIDR", lambda: k.json("get", "node", host.name)["spec"]["podCIDR"])
    ipam = {"type": "host-local", "subnet": cidr}
    bridge = {"type": "bridge", "bridge": "cni0", "isDefaultGateway": True, "hairpinMode": True, "ipam": ipam}
    write(host, "net.d/10-bridge.conflist", {"cniVersion": "1.0.0", "name": "pods", "plugins": [bridge]})
    host.run("iptables", "-t", "nat", "-A", "POSTROUTING", "-s", cidr, "!", "-d", "10.244.0.0/16", "-j", "MASQUERADE")
    return cidr


def check_streams(k, server):
    wait_for("the log", lambda: k.run("logs", "stock") == "one\ntwo\n")
    expect_equal(k.run("logs", "stock", "--tail=1"), "two\n")
    with k.stream("logs", "-f", "stock") as log:
        log.until("two")
        k.run("exec", "stock", "--", "sh", "-c", "echo three >/proc/1/fd/3")
        log.until("three")
    expect_in("previous terminated container", k.fails("logs", "stock", "--previous"))
    large = "0123456789abcde\n" * 500_000
    expect(k.run("exec", "-i", "stock", "--", "cat", stdin=large) == large, "exec changed its input")
    failed = k.call("exec", "stock", "--", "sh", "-c", "echo bad >&2; exit 5")
    expect_equal((failed.returncode, failed.stderr.splitlines()[0]), (5, "bad"))
    with k.stream("attach", "-it", "shell", terminal=True) as shell:
        shell.send("echo $((6 * 7))x\n")
        shell.until("42x")
    port, closed = free_port(), free_port()
    with k.stream("port-forward", "stock", f"{port}:8080", f"{closed}:9") as forward:
        forward.until("-> 9")
        outside = server.hosts.outside
        expect_in("Hello from stock", outside.run("curl", "-s", f"http://127.0.0.1:{port}/"))
        outside.call("curl", "-s", f"http://127.0.0.1:{closed}/")
        forward.until("connection refused")
    expect_in("Hello from stock", k.run("get", "--raw", "/api/v1/namespaces/default/pods/stock:8080/proxy/"))


@long_only("bootstrap.a_token_is_a_user_until_it_is_deleted", "bootstrap.node_certificates_are_approved_after_a_review")
def test_a_stock_kubelet_joins(c):
    kubelet = program("kubelet")
    with Hosts(3, subnets=2) as hosts:  # The stock node is behind the router, so its pods use the tunnel.
        server, stock, later = hosts
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(server)
        fleet.load_image(server)
        k = fleet.kubectl(server)
        finish(stock.start("sh", "-c", ISOLATE))
        socket = start_containerd(stock, c.image())
        bootstrap = bootstrap_kubeconfig(k, stock, server, create_token(k, "stock1"))
        process = start_kubelet(kubelet, stock, server, socket, bootstrap, serving_certificate=False)
        expect_equal(connect_pod_network(k, stock), "10.244.255.0/24")
        expect_in("kubectl delete node", fleet.refused(later, "--join", fleet.token(), "--node-name", stock.name))
        components = ["--components", "proxy,dns", "--node-name", "stock-network"]
        fleet.start(stock, "node", "--join", fleet.token(), *components).says("ready in")

        # A self-signed certificate is accepted only with the label.
        health = ["get", "--raw", f"/api/v1/nodes/{stock.name}/proxy/healthz"]
        wait_for("the rejection", lambda: "serverTLSBootstrap" in k.call(*health).stderr)
        k.run("label", "node", stock.name, "node-restriction.kubernetes.io/insecure-kubelet-tls=true")
        wait_for("the page", lambda: k.run(*health) == "ok")
        k.run("label", "node", stock.name, "node-restriction.kubernetes.io/insecure-kubelet-tls-")
        process.stop()
        start_kubelet(kubelet, stock, server, socket, bootstrap, serving_certificate=True)
        wait_for("the page, with an approved certificate", lambda: k.run(*health) == "ok")

        here = {"nodeSelector": {"kubernetes.io/hostname": stock.name}}
        k.apply(
            pod("stock", "echo one; echo two; exec serve 3>&1 >/dev/null", spec=here),
            pod("shell", containers=[{"name": "main", "image": IMAGE, "command": ["sh"], "stdin": True, "tty": True}], spec=here),
            pod("native", "exec serve", spec={"nodeName": server.name}),
            service("stock", "stock"),
            service("native", "native"),
        )
        k.ready("stock", "shell", "native")
        check_streams(k, server)
        for caller, target in (("stock", "native"), ("native", "stock"), ("shell", "stock")):
            get = ["exec", caller, "--", "timeout", "5", "wget", "-qO-", f"http://{target}/"]
            wait_for(f"{caller} to reach {target}", lambda get=get, target=target: f"Hello from {target}" in k.run(*get))
        later.start("busybox", "httpd", "-f", "-p", "8080", "-h", f"{later.folder}/etc")
        get = ["exec", "stock", "--", "timeout", "5", "wget", "-qO-", f"http://{later.address}:8080/hostname"]
        wait_for("a server outside the cluster", lambda: later.name in k.run(*get))
        large = ["exec", "native", "--", "sh", "-c", "timeout 20 wget -qO- http://stock/large | wc -c"]
        k.run("exec", "stock", "--", "sh", "-c", "head -c 1000000 /dev/zero >/tmp/large")
        expect_equal(k.run(*large).strip(), "1000000")
        stock.start("busybox", "httpd", "-f", "-p", "8080", "-h", f"{stock.folder}/etc")
        wait_for(
            "a port of the node", lambda: stock.name in k.run("get", "--raw", f"/api/v1/nodes/{stock.name}:8080/proxy/hostname")
        )
        wait_for("the node's metrics", lambda: "Mi" in k.run("top", "node", stock.name))
        wait_for("the pod's metrics", lambda: "Mi" in k.run("top", "pod", "stock"))

        # A restricted host reaches the kubelet through an API server's relay.
        fleet.add(later, "metrics")
        fleet.of(server, "component", "move", "metrics", "--to", later.name)
        wait_for("the metrics from another host", lambda: "Mi" in k.run("top", "pod", "stock"))
        k.run("delete", "pod", "stock", "shell", "native")


@long_only("bootstrap.cluster_info_is_public_and_signed")
def test_kubeadm_discovers_the_cluster(c):
    kubeadm = program("kubeadm")
    with Hosts(2) as hosts:
        server, stock = hosts
        fleet = Fleet(c, hosts)
        fleet.up(server)
        token = server.run(kubeadm, "token", "create", "--kubeconfig", fleet.kubeconfig).strip()
        flags = [f"--token={token}", "--discovery-token-unsafe-skip-ca-verification", "--ignore-preflight-errors=all", "-v=1"]
        process = stock.start(kubeadm, "join", "phase", "preflight", f"{server.address}:{API_PORT}", *flags)
        process.says("Cluster info signature and contents are valid")


def test_another_scheduler_binds_pods_if_the_built_in_one_is_disabled(c):
    with Hosts(1) as hosts:
        fleet = Fleet(c, hosts)
        fleet.up(hosts[0], "--disable", "scheduler")
        fleet.ready(hosts[0])
        k = fleet.kubectl(hosts[0])
        k.apply(pod("web"))
        expect_not_in("kube-scheduler", k.within("kube-system").names("leases"))
        binding = {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": "web"}, "target": {"name": hosts[0].name}}
        path = "/api/v1/namespaces/default/pods/web/binding"
        k.run("create", "--raw", path, "-f", "-", "--as=system:kube-scheduler", stdin=binding)
        k.ready("web")


@long_only("stock.another_scheduler_binds_pods_if_the_built_in_one_is_disabled")
def test_kube_scheduler_replaces_the_scheduler(c):
    scheduler = program("kube-scheduler")
    with Hosts(3) as hosts:
        server, *others = hosts
        fleet = Fleet(c, hosts)
        fleet.up(server, "--disable", "scheduler")
        k = fleet.kubectl(server)
        k.apply(deployment("web"))
        system = k.within("kube-system")
        system.run("create", "serviceaccount", "kube-scheduler")
        account = "--serviceaccount=kube-system:kube-scheduler"
        for role in ("system:kube-scheduler", "system:volume-scheduler"):
            k.run("create", "clusterrolebinding", f"stock-{role}", f"--clusterrole={role}", account)
        token = system.run("create", "token", "kube-scheduler").strip()
        expect_equal(wait_for("the pod", lambda: k.json("get", "pods")["items"])[0]["spec"].get("nodeName"), None)

        processes = {
            host.name: host.start(scheduler, f"--kubeconfig={bootstrap_kubeconfig(k, host, server, token)}", "--secure-port=0")
            for host in others
        }
        k.run("rollout", "status", "deployment/web", "--timeout=90s")
        first = holder(k, "kube-scheduler")
        processes.pop(first).kill()
        k.run("scale", "deployment/web", "--replicas=3")
        k.run("rollout", "status", "deployment/web", "--timeout=90s")
        second = holder(k, "kube-scheduler")
        expect("forbidden" not in processes[second].text(), processes[second].tail())


def claim(name):
    spec = {"storageClassName": "local", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": spec}


def mounting(name):
    return {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]}


@long_only("traffic_replacements.built_in_components_release_their_objects_and_return")
def test_metrics_and_local_storage_can_be_disabled(c):
    with Hosts(1) as hosts:
        server = hosts[0]
        fleet = Fleet(c, hosts)
        process = fleet.up(server, "--disable", "local-storage")
        k = fleet.kubectl(server)
        expect_equal(k.names("storageclasses"), [])

        def restart(disabled):
            nonlocal process
            process.stop()
            process = fleet.up(server, "--disable", disabled)

        restart("metrics")
        k.apply(claim("old"), pod("old", spec=mounting("old")))
        k.ready("old")
        expect_in("no host runs the metrics component", k.fails("top", "nodes"))
        target = {"service": {"namespace": "default", "name": "absent"}, "insecureSkipTLSVerify": True}
        version = {"group": "metrics.k8s.io", "version": "v1beta1", "groupPriorityMinimum": 100, "versionPriority": 100}
        name = {"name": "v1beta1.metrics.k8s.io"}
        k.apply({"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": name, "spec": target | version})
        usage = ["get", "--raw", "/apis/metrics.k8s.io/v1beta1/nodes"]
        wait_for("the APIService to take over", lambda: "no host runs" not in k.fails(*usage))
        k.run("delete", "apiservice", name["name"])

        restart("local-storage")
        wait_for("no default class", lambda: "(default)" not in k.run("get", "storageclasses"))
        k.apply(claim("new"), pod("new", spec=mounting("new")), pod("again", spec=mounting("old")))
        k.ready("again")
        wait_for("the event", lambda: "--disable local-storage" in k.run("get", "events"))
        restart("")
        k.ready("new")
        wait_for("the default class", lambda: "(default)" in k.run("get", "storageclasses"))
