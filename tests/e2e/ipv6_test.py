"""IPv6-only and dual-stack clusters with real containers. Host 2 is behind a router, so both kinds of routes are in use."""

import contextlib
import ipaddress
import json
import socket
import threading
import time

from doctor_test import doctor, results
from fleet import Fleet
from harness import IMAGE, expect, expect_equal, expect_in, service, wait_for
from hosts import Hosts
from lan_discovery_test import secret_file
from load_balancer_test import connect, fetch, given
from long_tests import release_only
from multi_host_network_test import state
from pod_sockets import Pod, take_down

RUNS = "hosts"
NEEDS = ("node", "token")
BOTH = ("IPv4", "IPv6")
DUAL_STACK = ("--cluster-cidr", "10.244.0.0/16,fd00:10:244::/56", "--service-cidr", "10.96.0.0/16,fd00:10:96::/112")
# Responds with the pod's name and the client's address.
SERVER = """mkdir /tmp/cgi-bin; printf '#!/bin/sh\\nprintf "\\\\r\\\\n"; echo $(hostname) $REMOTE_ADDR\\n' >/tmp/cgi-bin/who
chmod +x /tmp/cgi-bin/who; httpd -p 8080 -h /tmp; """


def start_servers(k, hosts, prefix="web"):
    pods = [Pod(f"{prefix}-{host.name}", host, "web", script=SERVER) for host in hosts]
    k.apply(*(each.manifest for each in pods))
    for each in pods:
        each.find(k)
        each.addresses = [entry["ip"] for entry in k.json("get", "pod", each.name)["status"]["podIPs"]]
    return pods


def who(client, address, port=80):
    """Returns the pod that responds and the client address that it sees, or nothing."""
    status, text = fetch(client, address, port)
    if status != 200:
        return None
    name, seen = text.split()
    seen = ipaddress.ip_address(seen.strip("[]"))
    return name, str(getattr(seen, "ipv4_mapped", None) or seen)


def responders(client, address, port=80, count=12):
    return {(who(client, address, port) or [None])[0] for _ in range(count)}


def expect_full_mesh(pods):
    """Each pod reaches each other pod in each family, with its own address."""
    for client in pods:
        for server in pods:
            for own, address in zip(client.addresses, server.addresses, strict=True):
                found = wait_for(f"{client.name} to reach {address}", lambda c=client, a=address: who(c, a, 8080))
                expect_equal(found, (server.name, own))


def expect_balanced(client, address, pods, port=80):
    names = {each.name for each in pods}
    wait_for(f"all pods to respond at {address}", lambda: responders(client, address, port) == names)


def cluster_ips(k, name):
    return k.json("get", "svc", name)["spec"]["clusterIPs"]


def dig(host, server, *query):
    """Sends the query once, so a lost one fails the test. On a busy machine, a node can stall for seconds."""
    return host.call("dig", "+short", "+time=30", "+tries=1", f"@{server}", *query).stdout.split()


def ipv6_state(host):
    return state(host), host.run("ip", "-6", "route"), host.run("ip", "-o", "address", "show", "lo")


def check_affinity(k, client, pods):
    k.apply(service("sticky", "web", ipFamilies=["IPv6"], sessionAffinity="ClientIP"))
    [address] = cluster_ips(k, "sticky")
    wait_for("the sticky Service", lambda: who(client, address))
    [chosen] = responders(client, address)
    k.run("label", "pod", chosen, "app-")
    wait_for("another endpoint", lambda: (who(client, address) or [chosen])[0] != chosen)
    expect_equal(len(responders(client, address) - {chosen, None}), 1)
    k.run("label", "pod", chosen, "app=web")
    k.run("patch", "svc", "sticky", "-p", '{"spec":{"sessionAffinity":"None","sessionAffinityConfig":null}}')
    expect_balanced(client, address, pods)


def check_policies(k, server, friend, stranger):
    def reached(client):
        return [bool(who(client, address, 8080)) for address in server.addresses]

    def allow(*peers):
        spec = {"podSelector": {"matchLabels": {"role": "server"}}, "ingress": [{"from": peers}]}
        k.apply({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "only"}, "spec": spec})

    everywhere = [True] * len(server.addresses)
    k.run("label", "pod", server.name, "role=server")
    k.run("label", "pod", friend.name, "role=friend")
    allow({"podSelector": {"matchLabels": {"role": "friend"}}})
    wait_for("the isolation", lambda: not any(reached(stranger)))
    wait_for("the selected peer", lambda: reached(friend) == everywhere)
    allow({"ipBlock": {"cidr": "fd00:10:244::/56", "except": [friend.addresses[-1] + "/128"]}})
    wait_for("the IPv6 block", lambda: reached(stranger) == [":" in address for address in server.addresses])
    expect(not any(reached(friend)), "the exception does not apply")
    k.run("delete", "networkpolicy", "only")
    wait_for("the end of the isolation", lambda: reached(friend) == everywhere)


def check_ingress(k, hosts):
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    k.apply(
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "Ingress",
            "metadata": {"name": "web"},
            "spec": {"defaultBackend": backend},
        }
    )
    addresses = {address for host in hosts for address in host.addresses}

    def listed():
        return {entry["ip"] for entry in k.json("get", "ingress", "web")["status"]["loadBalancer"].get("ingress", [])}

    wait_for("the addresses of the Ingress", lambda: listed() == addresses)
    for address in addresses:
        wait_for(f"the Ingress at {address}", lambda a=address: who(hosts.outside, a))
    k.run("delete", "ingress", "web")


@contextlib.contextmanager
def requests_to(client, address, port):
    """Sends requests during the block, and fails if one of them gets no response."""
    outcomes, stop = [], threading.Event()

    def run():
        while not stop.wait(0.02):
            outcomes.append(fetch(client, address, port, seconds=5)[0])

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    expect_equal(set(outcomes), {200})


def test_a_dual_stack_cluster_serves_both_families(c):
    with Hosts(3, subnets=2, families=BOTH, disks=True) as hosts:
        one, far, worker = hosts
        # The kernel adds this route asynchronously, after the link comes up.
        wait_for("the link-local route", lambda: far.run("ip", "-6", "route", "show", "fe80::/64"))
        clean = ipv6_state(far)
        fleet = Fleet(c, hosts, "embedded", ["--load-balancer-pool", "10.77.0.200,fd77:1::200"])
        fleet.up(one, *DUAL_STACK)
        for host in (far, worker):
            fleet.join(host, roles="worker")
        for host in hosts:
            fleet.load_image(host)
        k = fleet.kubectl(one)
        expect_equal(k.json("get", "node", far.name)["spec"]["podCIDRs"], ["10.244.1.0/24", "fd00:10:244:1::/64"])
        expect_equal(far.run("sysctl", "-n", "net.ipv6.conf.eth0.accept_ra").strip(), "2")
        pods = start_servers(k, hosts)
        expect_full_mesh(pods)
        expect_equal(who(hosts[0], pods[1].addresses[1], 8080)[0], pods[1].name)
        with hosts.outside.network(), socket.create_server(("::", 9000), family=socket.AF_INET6) as outside:
            with connect(pods[1], hosts.outside.addresses[1], 9000, 10):
                expect_equal(outside.accept()[1][0], far.addresses[1])

        k.run("label", "node", far.name, "node.kubernetes.io/exclude-from-external-load-balancers=")
        k.apply(service("web", "web", type="LoadBalancer", ipFamilyPolicy="RequireDualStack", ipFamilies=["IPv6", "IPv4"]))
        ipv6, ipv4 = cluster_ips(k, "web")
        port = k.json("get", "svc", "web")["spec"]["ports"][0]["nodePort"]
        for address in (ipv4, ipv6):
            for client in (*pods, far):
                expect_balanced(client, address, pods)
        for address in far.addresses:
            expect_balanced(hosts.outside, address, pods, port)
        expect_equal(given(k, "web"), ["10.77.0.200", "fd77:1::200"])
        k.run("patch", "svc", "web", "-p", '{"spec":{"externalTrafficPolicy":"Local"}}')
        for address, own in zip(given(k, "web"), hosts.outside.addresses, strict=True):
            wait_for(f"the client's address at {address}", lambda a=address, o=own: o in (who(hosts.outside, a) or []))

        name = "web.default.svc.cluster.local"
        expect_equal([dig(far, "10.96.0.10", name, kind) for kind in ("A", "AAAA")], [[ipv4], [ipv6]])
        expect_equal(dig(far, "10.96.0.10", "-x", ipv6), [name + "."])
        check_affinity(k, pods[1], pods)
        check_policies(k, *pods)
        check_ingress(k, hosts)

        worker.crash()
        k.run("delete", "pod", pods[2].name, "--force")
        expect_balanced(pods[1], ipv6, pods[:2])
        wait_for("the load balancer on the remaining node", lambda: responders(hosts.outside, "fd77:1::200") == {pods[0].name})
        take_down(fleet, far)
        expect_equal(ipv6_state(far), clean)
        take_down(fleet, one)
        take_down(fleet, worker.boot())


def test_an_ipv6_only_cluster_needs_no_ipv4(c):
    with Hosts(3, subnets=2, families=("IPv6",)) as hosts:
        one, far, near = hosts
        fleet = Fleet(c, hosts, "embedded")
        secret = secret_file(c, one)
        fleet.up(one, "--node-ip", one.address, "--api-vip", "fd77:1::100", "--discovery-secret-file", secret)
        fleet.join(far, roles="worker")
        fleet.start(near, "node", "--discover", "--discovery-secret-file", secret)
        fleet.ready(near)
        wait_for("the API at its virtual address", lambda: connect(hosts.outside, "fd77:1::100", 6443, 1)).close()
        for host in hosts:
            fleet.load_image(host)
        k = fleet.kubectl(one)
        pods = start_servers(k, hosts)
        expect_full_mesh(pods)
        k.apply(service("web", "web", type="LoadBalancer", port=8000), service("empty", "nothing"))
        for each in pods:
            wait_for(
                "the Service by name", lambda p=each: k.call("exec", p.name, "--", "wget", "-qO-", "web:8000/cgi-bin/who").stdout
            )
            wait_for("the kubernetes Service", lambda p=each: connect(p, "fd00:10:96::1", 443, 1)).close()
        expect_equal(k.run("exec", pods[1].name, "--", "cat", "/sys/class/net/eth0/mtu").strip(), "1430")
        wait_for("the load balancer", lambda: who(hosts.outside, given(k, "web")[0], 8000))
        expect_in(pods[1].name, k.run("get", "--raw", f"/api/v1/namespaces/default/pods/{pods[1].name}:8080/proxy/cgi-bin/who"))
        began = time.monotonic()
        expect(not connect(pods[0], cluster_ips(k, "empty")[0], 80, 20), "a Service without endpoints accepts connections")
        expect(time.monotonic() - began < 10, "the connection was dropped instead of rejected")
        check_policies(k, *pods)
        k.run(
            "patch",
            "svc",
            "web",
            "-p",
            '{"spec":{"type":"ClusterIP","ports":[{"port":8000,"$patch":"delete"},{"port":80,"targetPort":8080}]}}',
        )
        check_ingress(k, hosts)
        expect_in("passed: 9 of 9 tested paths", results(doctor(c, one, "--skip", "host", "--image", IMAGE)[1], "pod-traffic"))
        for host in (far, near, one):
            take_down(fleet, host)


def test_control_plane_nodes_agree_on_the_second_family(c):
    with Hosts(3, families=BOTH) as hosts:
        one, two, three = hosts
        fleet = Fleet(c, hosts)
        fleet.up(one)
        for host in (two, three):
            fleet.join(host)

        def internal_ips(host):
            addresses = fleet.kubectl(one).json("get", "node", host.name)["status"]["addresses"]
            return [each["address"] for each in addresses if each["type"] == "InternalIP"]

        fleet.processes[two].stop()
        fleet.start(two, "node", *DUAL_STACK)
        fleet.ready(two)
        wait_for("both addresses", lambda: internal_ips(two) == list(two.addresses))
        fleet.processes[three].stop()
        expect_in(DUAL_STACK[1], fleet.refused(three, *(flag.replace(":244:", ":245:") for flag in DUAL_STACK)))
        fleet.start(three, "node", *DUAL_STACK)
        wait_for("the corrected flags to apply", lambda: internal_ips(three) == list(three.addresses))


@release_only("ipv6.a_dual_stack_cluster_serves_both_families")
def test_an_ipv4_cluster_becomes_dual_stack_while_its_pods_run(c):
    """The hosts have no IPv6 addresses, so WireGuard carries both families over IPv4."""
    with Hosts(2, subnets=2) as hosts:
        one, worker = hosts
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(one, "--network", "wireguard")
        fleet.join(worker, roles="worker")
        for host in hosts:
            fleet.load_image(host)
        k = fleet.kubectl(one)
        old = start_servers(k, hosts, "old")
        k.apply(service("web", "web"))
        [ipv4] = cluster_ips(k, "web")
        expect_balanced(old[0], ipv4, old)

        with requests_to(old[0], ipv4, 80):
            fleet.processes[worker].stop()
            expect_in("first restart all control-plane nodes", fleet.refused(worker, *DUAL_STACK))
            fleet.processes[one].stop()
            failed = fleet.start(one, "up", *DUAL_STACK[:2])
            expect_equal(failed.wait(), 1)
            expect_in("pass both", failed.text())
            fleet.up(one, *DUAL_STACK)
            fleet.again(worker)
        wait_for("the second CIDR", lambda: len(k.json("get", "node", worker.name)["spec"]["podCIDRs"]) == 2)
        expect_equal(k.json("get", "servicecidr", "kubernetes")["spec"]["cidrs"], DUAL_STACK[3].split(","))
        new = start_servers(k, hosts, "new")
        expect_full_mesh(new)
        k.run("patch", "svc", "web", "-p", json.dumps({"spec": {"ipFamilyPolicy": "PreferDualStack"}}))
        expect_equal(cluster_ips(k, "web")[0], ipv4)
        expect_balanced(old[1], ipv4, old + new)
        for client in (*new, worker):
            expect_balanced(client, cluster_ips(k, "web")[1], new)
        restarts = {each["status"]["containerStatuses"][0]["restartCount"] for each in k.json("get", "pods")["items"]}
        expect_equal(restarts, {0})
        for host in (worker, one):
            take_down(fleet, host)
