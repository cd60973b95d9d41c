"""Pod networks from a CNI configuration, with --disable network.

The Flannel test needs TROUPE_FLANNEL_DIR, a directory with a static `flanneld` and the CNI plugin `flannel`.
"""

import json
import os
import pathlib

from containerd import Containerd
from fleet import Fleet
from harness import (
    IMAGE,
    Skipped,
    container,
    expect,
    expect_equal,
    expect_in,
    expect_not_in,
    pod,
    service,
    wait_for,
)
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
NEEDS = ("node", "token")
DISABLE = ("--disable", "network")
PLUGINS = "/usr/lib/cni"
PORTMAP = {"type": "portmap", "capabilities": {"portMappings": True}}


def conf_dir(host):
    return pathlib.Path(host.folder, "net.d")


def bridge_network(host, subnet, *chained):
    ipam = {"type": "host-local", "subnet": subnet, "dataDir": f"{host.folder}/leases"}
    bridge = {"type": "bridge", "isDefaultGateway": True, "hairpinMode": True, "ipam": ipam}
    return json.dumps({"cniVersion": "1.0.0", "name": "test", "plugins": [bridge, *chained]})


def leases(host):
    return {path.name for path in pathlib.Path(host.folder, "leases").glob("*/10.*")}


def start(fleet, host, *command, plugins=PLUGINS):
    """Starts a node without waiting for it to be Ready."""
    conf_dir(host).mkdir(exist_ok=True)
    flags = ("--cni-conf-dir", str(conf_dir(host)), "--cni-bin-dir", plugins) if fleet.runtime == "embedded" else ()
    process = fleet.up(host, *command[1:], *flags) if command[0] == "up" else fleet.start(host, *command, *flags)
    process.says("ready in", 90)
    fleet.load_image(host)
    return process


def run(fleet, host, *command):
    process = host.start(fleet.bench.troupe, *command, "--data-dir", host.data)
    expect(process.wait(180) == 0, process.text())


def server(name, host, annotations=None, **more):
    main = {"name": "main", "image": IMAGE, **more}
    return pod(name, containers=[main], spec={"nodeName": host.name}, annotations=annotations)


def address(k, name):
    return k.json("get", "pod", name)["status"]["podIP"]


def fetch(k, caller, target):
    done = k.call("exec", caller, "--", "timeout", "2", "wget", "-qO-", f"http://{target}/")
    return done.stdout + done.stderr


def reaches(k, caller, name, target=None):
    def responds():
        expect_in(f"Hello from {name}", fetch(k, caller, target or f"{address(k, name)}:8080"))
        return True

    wait_for(f"{caller} to reach {target or name}", responds)


def serves(host, target):
    command = ("timeout", "2", "busybox", "wget", "-qO-", f"http://{target}/")
    wait_for(f"{host.name} to reach {target}", lambda: "Hello from" in host.call(*command).stdout)


def ready_condition(k, host):
    return {c["type"]: c for c in k.json("get", "node", host.name)["status"]["conditions"]}["Ready"]


def daemon_set(name, host_paths, main, **spec):
    main["volumeMounts"] = [{"name": f"v{i}", "mountPath": inside} for i, inside in enumerate(host_paths)]
    volumes = [
        {"name": f"v{i}", "hostPath": {"path": str(path), "type": "DirectoryOrCreate"}}
        for i, path in enumerate(host_paths.values())
    ]
    spec |= {"hostNetwork": True, "tolerations": [{"operator": "Exists", "effect": "NoSchedule"}], "volumes": volumes}
    template = pod(name, containers=[main], spec=spec)
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": name},
        "spec": {
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": template["spec"]},
        },
    }


def dns_passes_a_plugin_that_enforces_policies(k, host):
    """Like Calico, the filter sees the address and the port after their translation."""
    rule = {"to": [{"namespaceSelector": {}}], "ports": [{"port": 53, "protocol": "UDP"}, {"port": 8080}]}
    spec = {"podSelector": {}, "policyTypes": ["Egress"], "egress": [rule]}
    k.apply({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "dns"}, "spec": spec})
    wait_for("the companion", lambda: f"{host.address}/32" in k.run("get", "networkpolicies", "-o", "json"))
    (allowed,) = k.json("get", "networkpolicies", "-l", "troupe.dev/dns-access")["items"][0]["spec"]["egress"]
    cidrs, port = ",".join(peer["ipBlock"]["cidr"] for peer in allowed["to"]), allowed["ports"][0]["port"]
    rules = f'ip daddr {{ {cidrs} }} udp dport {port} accept; iifname "cni0" ip protocol udp drop'
    host.run("nft", f"add table ip plugin {{ chain input {{ type filter hook input priority 0; {rules}; }}; }}")
    reaches(k, "client", "web", "web")
    k.run("delete", "networkpolicy", "dns")
    wait_for("the companion's deletion", lambda: not k.json("get", "networkpolicies")["items"])


def test_a_daemon_set_installs_the_network(c):
    with Hosts(1) as hosts:
        (host,) = hosts
        fleet = Fleet(c, hosts, "embedded")
        start(fleet, host, "up", *DISABLE).says("is NotReady until it has a pod network: no CNI configuration in")
        k = fleet.kubectl(host)
        wait_for("NotReady", lambda: "NetworkPluginNotReady" in ready_condition(k, host)["message"])
        subnet = k.json("get", "node", host.name)["spec"]["podCIDR"]
        network = bridge_network(host, subnet, PORTMAP)
        installer = container(f"echo '{network}' >/net.d/10-test.conflist; exec serve", env=[{"name": "PORT", "value": "81"}])
        k.apply(daemon_set("installer", {"/net.d": conf_dir(host)}, installer))
        fleet.ready(host)
        k.apply(
            server("web", host, ports=[{"containerPort": 8080, "hostPort": 8099}]),
            server("client", host, ports=[{"containerPort": 8472, "hostPort": 8472, "protocol": "UDP"}]),
            server("invalid", host, annotations={"kubernetes.io/egress-bandwidth": "10"}),
            service("web", "web"),
        )
        k.ready("web", "client")
        reaches(k, "client", "web", "web")
        serves(hosts.outside, f"{host.address}:8099")
        dns_passes_a_plugin_that_enforces_policies(k, host)
        wait_for("the error", lambda: "use a quantity between 1k and 1P" in k.run("get", "events"))
        expect_equal(leases(host), {address(k, "web"), address(k, "client")})
        expect_not_in("tr-", host.run("ip", "link"))
        expect_not_in("-pods", host.run("nft", "list", "tables"))
        (conf_dir(host) / "10-test.conflist").unlink()
        run(fleet, host, "down")
        expect_equal(leases(host), set())
        expect_not_in("8099", host.run("iptables-save"))


def test_policies_can_be_left_to_the_plugin(c):
    """Cilium and Calico have their own kinds of policies, which can allow traffic that a NetworkPolicy denies."""
    with Hosts(1) as hosts:
        (host,) = hosts
        fleet = Fleet(c, hosts, "embedded")
        node = start(fleet, host, "up", *DISABLE)
        (conf_dir(host) / "a.conflist").write_text(bridge_network(host, "10.244.0.0/24"))
        k = fleet.kubectl(host)
        policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"}}
        k.apply(policy | {"spec": {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}}, server("web", host))
        k.ready("web")
        expect_in("-policies", host.run("nft", "list", "tables"))
        node.kill()
        start(fleet, host, "up", *DISABLE, "--disable-network-policy")
        k.apply(server("client", host))
        k.ready("client")
        reaches(k, "client", "web")
        expect_not_in("-policies", host.run("nft", "list", "tables"))
        run(fleet, host, "down", "--purge")


@long_only("cni.a_daemon_set_installs_the_network")
def test_failures_leak_no_addresses(c):
    with Hosts(1, disks=True) as hosts:
        (host,) = hosts
        fleet = Fleet(c, hosts, "embedded")
        # This plugin runs after the bridge has leased an address, and does what the file "step" says.
        plugin, step = pathlib.Path(host.folder, "scripted"), pathlib.Path(host.folder, "step")
        plugin.write_text(f"#!/bin/sh\n[ $CNI_COMMAND = DEL ] || . {step}\nexec {PLUGINS}/tuning\n")
        plugin.chmod(0o755)
        step.write_text("""echo '{"code": 11, "msg": "out of order"}'; exit 1""")

        def up():
            return start(fleet, host, "up", *DISABLE, plugins=f"{host.folder}:{PLUGINS}")

        def only_lease_is_the_pods():
            wait_for("one lease", lambda: leases(host) == {address(k, "web")})
            serves(host, f"{address(k, 'web')}:8080")

        node = up()
        shaper = {"type": "bandwidth", "capabilities": {"bandwidth": True}}
        (conf_dir(host) / "a.conflist").write_text(bridge_network(host, "10.244.0.0/24", {"type": "scripted"}, shaper))
        k = fleet.kubectl(host)
        k.apply(server("web", host, annotations={"kubernetes.io/ingress-bandwidth": "10M"}))
        wait_for("the error", lambda: 'plugin type="scripted" failed: out of order' in k.run("get", "events"))
        wait_for("no lease", lambda: not leases(host))

        step.write_text(f"touch {step}.reached; exec sleep 600")
        wait_for("ADD to hang", pathlib.Path(f"{step}.reached").exists)
        node.kill()
        step.write_text("")
        up()
        only_lease_is_the_pods()
        expect_in("rate 10Mbit", host.run("tc", "qdisc"))

        before = address(k, "web")
        host.crash()
        host.boot()
        up()
        wait_for("a new address", lambda: address(k, "web") != before)
        only_lease_is_the_pods()
        run(fleet, host, "down", "--purge")
        expect_equal(leases(host), set())
        expect_equal(pathlib.Path(host.data, "external-network").exists(), False)


def test_down_succeeds_although_the_plugin_needs_the_api(c):
    with Hosts(1) as hosts:
        (host,) = hosts
        fleet = Fleet(c, hosts, "embedded")
        plugin = pathlib.Path(host.folder, "online")
        plugin.write_text(f'#!/bin/sh\n[ $CNI_COMMAND = ADD ] && exec {PLUGINS}/tuning\necho "no API" >&2; exit 1\n')
        plugin.chmod(0o755)
        conf_dir(host).mkdir()
        (conf_dir(host) / "a.conflist").write_text(bridge_network(host, "10.244.0.0/24", {"type": "online"}))
        start(fleet, host, "up", *DISABLE, plugins=f"{host.folder}:{PLUGINS}")
        k = fleet.kubectl(host)
        k.apply(server("web", host))
        k.ready("web")
        down = host.start(c.troupe, "down", "--force", "--data-dir", host.data)
        expect(down.wait(180) == 0 and "no API" in down.text(), down.text())
        expect_equal(len(list(pathlib.Path(host.data, "cni").iterdir())), 1)


def switch_both_ways(fleet, host):
    node = start(fleet, host, "up")
    k = fleet.kubectl(host)
    on_host = pod("on-host", spec={"hostNetwork": True})
    k.apply(server("web", host), server("client", host), on_host, service("web", "web"))
    k.ready("web", "client", "on-host")
    subnet = k.json("get", "node", host.name)["spec"]["podCIDR"]

    node.stop()
    node = start(fleet, host, "up", *DISABLE)
    wait_for("NotReady", lambda: "NetworkPluginNotReady" in ready_condition(k, host)["message"])
    expect_equal(list(conf_dir(host).iterdir()), [])
    expect_not_in("tr-", host.run("ip", "link"))
    (conf_dir(host) / "a.conflist").write_text(bridge_network(host, subnet))
    reaches(k, "client", "web", "web")
    expect_equal(len(leases(host)), 2)
    expect_not_in("-pods", host.run("nft", "list", "tables"))

    node.stop()
    (conf_dir(host) / "a.conflist").unlink()
    start(fleet, host, "up", "--disable", "")
    reaches(k, "client", "web", "web")
    expect_not_in("cni0", host.run("ip", "route"))
    expect_equal(k.json("get", "pod", "on-host")["status"]["containerStatuses"][0]["restartCount"], 0)
    run(fleet, host, "down", "--purge")


def test_a_node_switches_between_networks(c):
    with Hosts(1) as hosts:
        switch_both_ways(Fleet(c, hosts, "embedded"), hosts[0])
        expect_equal(leases(hosts[0]), set())


@long_only("cni.a_node_switches_between_networks")
def test_a_containerd_node_switches_between_networks(c):
    with Hosts(1) as hosts:
        (host,) = hosts
        runtime = Containerd(host.folder)
        script = pathlib.Path(__file__).resolve().parents[1] / "support/containerd.py"
        host.start("python3", script, host.folder).says(runtime.endpoint)
        switch_both_ways(Fleet(c, hosts, runtime.endpoint), host)


def flannel_objects(binaries, hosts, cluster_cidr):
    """The objects of Flannel's manifest, with binaries from the host instead of its images."""
    rbac = "rbac.authorization.k8s.io"
    rules = [("pods", ["get"]), ("nodes", ["get", "list", "watch"]), ("nodes/status", ["patch"])]
    flannel = {
        "type": "flannel",
        "dataDir": "FOLDER/flannel",
        "ipam": {"dataDir": "FOLDER/leases"},
        # Without --ip-masq, the bridge would masquerade traffic to other nodes, and policies would not see the sender.
        "delegate": {"hairpinMode": True, "isDefaultGateway": True, "ipMasq": False},
    }
    network = json.dumps({"name": "cbr0", "cniVersion": "0.3.1", "plugins": [flannel, PORTMAP]})
    # The sample image has no iptables, so flanneld cannot write firewall rules.
    script = f"""echo '{network}' | sed "s|FOLDER|{hosts.home}/$NODE|g" >/hosts/$NODE/net.d/10-flannel.conflist
        echo '{json.dumps({"Network": cluster_cidr, "Backend": {"Type": "vxlan"}})}' >/tmp/net-conf.json
        exec /flannel/flanneld --kube-subnet-mgr --net-config-path /tmp/net-conf.json --iptables-forward-rules=false"""
    fields = {"POD_NAME": "metadata.name", "POD_NAMESPACE": "metadata.namespace", "NODE": "spec.nodeName"}
    main = container(
        script,
        env=[{"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}} for name, path in fields.items()],
        securityContext={"capabilities": {"add": ["NET_ADMIN", "NET_RAW"]}},
    )
    paths = {"/flannel": binaries, "/hosts": hosts.home, "/run/flannel": "/run/flannel"}
    named = {"metadata": {"name": "flannel"}}
    return [
        {"apiVersion": "v1", "kind": "ServiceAccount", **named},
        {
            "apiVersion": f"{rbac}/v1",
            "kind": "ClusterRole",
            **named,
            "rules": [{"apiGroups": [""], "resources": [resource], "verbs": verbs} for resource, verbs in rules],
        },
        {
            "apiVersion": f"{rbac}/v1",
            "kind": "ClusterRoleBinding",
            **named,
            "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": "flannel"},
            "subjects": [{"kind": "ServiceAccount", "name": "flannel", "namespace": "default"}],
        },
        daemon_set("flannel", paths, main, serviceAccountName="flannel"),
    ]


@long_only("cni.a_daemon_set_installs_the_network")
def test_flannel_connects_three_hosts(c):
    binaries = os.environ.get("TROUPE_FLANNEL_DIR")
    if not binaries:
        raise Skipped("set TROUPE_FLANNEL_DIR to a directory with flanneld and flannel")
    with Hosts(3, subnets=2) as hosts:
        first, plugins = hosts[0], f"{binaries}:{PLUGINS}"
        fleet = Fleet(c, hosts, "embedded")
        start(fleet, first, "up", *DISABLE, "--cluster-cidr", "10.244.0.0/16", plugins=plugins)
        for host in hosts[1:]:
            start(fleet, host, "node", "--join", fleet.token("--roles", "worker"), "--roles", "worker", plugins=plugins)
        k = fleet.kubectl(first)
        k.apply(*flannel_objects(binaries, hosts, "10.244.0.0/16"))
        for host in hosts:
            fleet.ready(host)
        names = [host.name for host in hosts]
        k.apply(*(server(h.name, h) for h in hosts), *(service(f"to-{name}", name, type="NodePort") for name in names))
        k.ready(*names)
        port = k.json("get", "service", "to-host1")["spec"]["ports"][0]["nodePort"]
        for host in hosts:
            for name in names:
                reaches(k, host.name, name)
                reaches(k, host.name, name, f"to-{name}")
            serves(hosts.outside, f"{host.address}:{port}")
            expect_equal(host.run("ip", "route", "show", "root", "10.244.0.0/16").count("flannel.1"), 2)
            expect_not_in("tr-", host.run("ip", "link"))

        k.apply(server("neighbor", first))
        reaches(k, "neighbor", "host1")
        only_host2 = [{"from": [{"podSelector": {"matchLabels": {"app": "host2"}}}]}]
        spec = {"podSelector": {"matchLabels": {"app": "host1"}}, "ingress": only_host2}
        k.apply({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "p"}, "spec": spec})
        target = f"{address(k, 'host1')}:8080"
        wait_for("the policy", lambda: all("Hello" not in fetch(k, caller, target) for caller in ("neighbor", "host3")))
        reaches(k, "host2", "host1", "to-host1")
        for host in reversed(list(hosts)):
            run(fleet, host, "down", "--purge")
            expect_equal(leases(host), set())
