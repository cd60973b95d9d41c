"""Nodes choose their addresses from the routes, verify them, and follow changes."""

import contextlib
import fcntl
import os
import select
import socket
import struct
import threading

from dns_client import QueryLoad, resolves
from fleet import Fleet
from harness import expect_equal, expect_in, service, wait_for
from hosts import Hosts
from multi_host_network_test import fetch, get, web
from pod_sockets import Pod, socket_in, take_down

RUNS = "hosts"


def internal_ip(k, host):
    return k.json("get", "node", host.name, "--request-timeout=2s")["status"]["addresses"][0]["address"]


def add_interface(host, name, cidr):
    host.run("ip", "link", "add", name, "up", "type", "veth", "peer", "name", f"{name}-peer")
    host.run("ip", "link", "set", f"{name}-peer", "up")
    host.run("ip", "address", "add", cidr, "dev", name)


def change_lease(host):
    subnet, _, last = host.address.rpartition(".")
    host.address = f"{subnet}.{int(last) + 100}"
    host.run("ip", "-4", "address", "flush", "dev", "eth0")
    host.run("ip", "address", "add", f"{host.address}/24", "dev", "eth0")


@contextlib.contextmanager
def vpn(hosts):
    """Connects two hosts with a layer-3 device that, like WireGuard, passes only packets for the peer's address."""
    tunsetiff, tun_without_header = 0x400454CA, 0x1001
    devices, stop = {}, threading.Event()
    for number, host in enumerate(hosts, 1):
        with host.network():
            device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, tunsetiff, struct.pack("16sH22x", b"wg0", tun_without_header))
        host.run("ip", "address", "add", f"10.8.0.{number}/24", "dev", "wg0")
        host.run("ip", "link", "set", "wg0", "mtu", "1420", "up")
        devices[socket.inet_aton(f"10.8.0.{number}")] = device

    def forward():
        while not stop.is_set():
            for source in select.select(list(devices.values()), [], [], 0.1)[0]:
                packet = os.read(source, 2000)
                if target := devices.get(packet[16:20]):
                    os.write(target, packet)

    thread = threading.Thread(target=forward)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
        for device in devices.values():
            os.close(device)


def expect_pod_traffic_over_vxlan(c, hosts, mtu, *flags):
    fleet = Fleet(c, hosts, "embedded")
    fleet.up(hosts[0], "--tls-san", hosts[0].address, *flags)
    k = fleet.kubectl(hosts[0])
    for host in hosts:
        if host is not fleet.first:
            fleet.join(host, roles="worker")
        fleet.load_image(host)
        k.apply(web(host))
    k.ready("web-host1", "web-host2")
    address = k.json("get", "pod", "web-host2")["status"]["podIP"]
    wait_for("pod traffic", lambda: "web-host2" in fetch(k, "web-host1", f"http://{address}:8080/"))
    expect_in("-v ", hosts[0].run("ip", "route", "get", address))
    expect_equal(int(k.run("exec", "web-host1", "--", "cat", "/sys/class/net/eth0/mtu")), mtu)
    for host in hosts:
        expect_equal(host.start(c.troupe, "down", "--data-dir", host.data, "--purge", "--force").wait(), 0)


def test_nodes_in_one_subnet_of_a_vpn_use_vxlan(c):
    with Hosts(2) as hosts, vpn(hosts):
        expect_pod_traffic_over_vxlan(c, hosts, 1370, "--node-interface", "wg0")


def test_vxlan_can_be_chosen_for_one_subnet(c):
    with Hosts(2) as hosts:
        expect_pod_traffic_over_vxlan(c, hosts, 1450, "--network", "vxlan")


def test_the_default_route_decides_until_the_node_has_peers(c):
    with Hosts(2) as hosts:
        (first, second), fleet = hosts, Fleet(c, hosts)
        for host in hosts:
            add_interface(host, "br-lan", f"198.51.100.{host.number}/24")
            host.run("ip", "route", "replace", "default", "via", "198.51.100.254")
        k = fleet.kubectl(first)

        def expect_address(host, address):
            wait_for(f"{host.name} at {address}", lambda: internal_ip(k, host) == address)

        fleet.up(first, "--tls-san", first.address)
        expect_address(first, f"198.51.100.{first.number}")
        fleet.processes[first].stop()
        fleet.up(first, "--node-interface", "eth0")
        fleet.join(second, roles="worker")
        expect_address(first, first.address)
        expect_address(second, second.address)
        fleet.processes[first].stop()
        fleet.again(first)
        wait_for("the API endpoint", lambda: f"{first.address}:6443" in k.run("get", "endpoints", "kubernetes"))
        expect_equal(internal_ip(k, first), first.address)

        fleet.processes[second].stop()
        fleet.start(second, "node", "--node-ip", "198.51.100.77").says("has the --node-ip 198.51.100.77")
        if os.environ.get("TROUPE_NIGHTLY"):
            fleet.processes[second].says("NodeAddressMissing")
            fleet.processes[first].says("NodeAddressUnreachable")


def test_a_node_follows_a_new_lease_with_its_load_balancer_and_dns(c):
    with Hosts(1) as hosts:
        host, fleet, external = hosts[0], Fleet(c, hosts, "embedded"), "198.51.100.1"
        add_interface(host, "wan", f"{external}/24")
        fleet.up(host, "--node-external-ip", external)
        fleet.load_image(host)
        k, client = fleet.kubectl(host), Pod("client", host, "client")
        k.apply(client.manifest, web(host), service("web", "web", type="LoadBalancer"))
        client.find(k)
        wait_for("DNS", lambda: resolves(client))

        def reaches_api():
            with socket_in(client) as connection:
                connection.settimeout(0.5)
                return connection.connect_ex(("10.96.0.1", 443)) == 0

        with QueryLoad(client) as load:
            change_lease(host)
            wait_for("the new address", lambda: internal_ip(k, host) == host.address)
            wait_for("the API from a pod", reaches_api)
            hosts.outside.run("ip", "route", "add", external, "via", host.address)
            for address in (external, host.address):
                wait_for(f"the Service at {address}", lambda at=address: "Hello" in get(hosts.outside, f"http://{at}/"))
        expect_equal(load.failures, [])
        k.run("get", "nodes", f"--server=https://{external}:6443")
        take_down(fleet, host)


def test_a_voter_and_a_worker_follow_new_leases(c):
    with Hosts(4) as hosts:
        fleet, first, worker = Fleet(c, hosts), hosts[0], hosts[3]
        fleet.up(first)
        for host in hosts[1:]:
            fleet.join(host, roles="worker" if host is worker else "control-plane,worker")
        fleet.grown(*hosts[:3])
        k = fleet.kubectl(first)
        for host in (first, worker):
            change_lease(host)
        wait_for("the new addresses", lambda: all(internal_ip(k, host) == host.address for host in hosts))
        wait_for("the API endpoint", lambda: f"{first.address}:" in k.run("get", "endpoints", "kubernetes"))
        k.run("create", "configmap", "written")
