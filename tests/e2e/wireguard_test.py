"""--network wireguard: two nodes on a public subnet, and two workers that are each behind their own NAT."""

import contextlib
import json
import os
import socket

from fleet import Fleet
from harness import expect, expect_equal, expect_in, wait_for
from hosts import Hosts, kernel
from multi_host_network_test import get, state, web

RUNS = "hosts"
NEEDS = ("node", "token")
NAT = """table ip nat {
  chain out { type nat hook postrouting priority srcnat
    oifname br0 ip saddr 10.77.1.0/24 snat to 10.77.0.101 random
    oifname br0 ip saddr 10.77.2.0/24 snat to 10.77.0.102 random
  }
  chain in { type filter hook forward priority 0; oifname != br0 ct state new drop; }
}"""
BLOCK = "table ip block { chain in { type filter hook input priority 0; udp dport 6441 drop; }; }"
ALL_PROTOCOLS, SO_RCVBUFFORCE = 3, 33


def frames_during(hosts, action):
    """Returns the frames that cross any wire while `action` runs."""
    with kernel.network_of(hosts.network.core):
        tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS))
    frames = []
    with tap, contextlib.suppress(BlockingIOError):
        tap.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        action()
        while True:
            frames.append(tap.recv(65536, socket.MSG_DONTWAIT))
    return frames


def test_pod_traffic_is_encrypted_and_crosses_nat(c):
    with Hosts(0, subnets=3) as hosts:
        server, spare, left, right = (hosts.add(subnet) for subnet in (0, 0, 1, 2))
        hosts.network.batch(hosts.network.core, [f"addr add 10.77.0.{n}/24 dev br0" for n in (101, 102)])
        hosts.network.at(hosts.network.core, "nft", "-f", "-", stdin=NAT)
        spare.run("nft", BLOCK)
        clean = state(right)
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(server, "--network", "wireguard")
        fleet.add(spare, "worker")
        fleet.add(left, "worker", "--node-external-ip", "10.77.0.101")
        fleet.add(right, "worker")
        for host in (left, right):
            fleet.load_image(host)
        k = fleet.kubectl(server)
        k.apply(web(left), web(right))
        k.ready(f"web-{left.name}", f"web-{right.name}", seconds=180)
        ips = {host: k.json("get", "pod", f"web-{host.name}")["status"]["podIP"] for host in (left, right)}
        url = {host: f"http://{ip}:8080/" for host, ip in ips.items()}

        def reaches(caller, target, seconds="1"):
            done = k.call("exec", f"web-{caller.name}", "--", "timeout", seconds, "wget", "-qO-", url[target])
            return f"Hello from web-{target.name}" in done.stdout

        def connect():
            wait_for("the pods to reach each other", lambda: reaches(left, right) and reaches(right, left), 60)

        def node(host):
            return k.json("get", "node", host.name)

        def failure(host):
            found = [x for x in node(host)["status"]["conditions"] if x["type"] == "WireGuardUnavailable"]
            return found[0]["reason"] if found and found[0]["status"] == "True" else None

        frames = frames_during(hosts, connect)
        expect(any((6441).to_bytes(2, "big") == frame[36:38] for frame in frames), "no WireGuard packets")
        secrets = [b"Hello from", *map(socket.inet_aton, ips.values())]
        expect_equal([frame for frame in frames if any(secret in frame for secret in secrets)], [])
        expect_equal(k.run("exec", f"web-{left.name}", "--", "cat", "/sys/class/net/eth0/mtu").strip(), "1420")
        expect_in({"type": "ExternalIP", "address": "10.77.0.101"}, node(left)["status"]["addresses"])
        expect_equal(os.stat(f"{left.data}/pki/wireguard.key").st_mode & 0o777, 0o600)

        fleet.processes[right].stop()
        expect(reaches(left, right, "15"), "the pod is unreachable while Troupe is stopped")
        fleet.again(right)
        expect(reaches(right, left), "the pod is unreachable after the restart")

        wait_for("the condition", lambda: failure(spare) == "PodsUnreachable", 60)
        expect_equal([failure(host) for host in (server, left, right)], [None] * 3)
        spare.run("nft", "delete table ip block")
        server.run("nft", BLOCK)
        expect(not reaches(left, right), "the control-plane node was not the relay")
        connect()
        wait_for("the condition to clear", lambda: not failure(spare))

        key = json.loads(node(right)["metadata"]["annotations"]["troupe.dev/wireguard"])["publicKey"]
        expect_in("Hello from", get(spare, url[right]))
        fleet.of(server, "node", "remove", right.name)
        wait_for("the key to be removed", lambda: key not in peers_of(spare))
        fleet.processes[right].wait()
        expect_equal(right.start(c.troupe, "down", "--data-dir", right.data, "--purge", "--force").wait(), 0)
        expect_equal(state(right), clean)

        fleet.processes[left].stop()
        failed = left.start(c.troupe, "node", "--data-dir", left.data, "--node-external-ip", "", "--etcd-listen", "127.0.0.1:1")
        expect_equal(failed.wait(), 1)
        fleet.start(left, "node")
        wait_for("the ExternalIP to be removed", lambda: "ExternalIP" not in str(node(left)["status"]["addresses"]))

        fleet.processes[spare].stop()
        [device] = [name for name in state(spare) if name.startswith("tr-") and name.endswith("-w")]
        spare.run("ip", "link", "delete", device)
        expect_in("No route to host", spare.call("ip", "route", "get", ips[left]).stderr)


def peers_of(host):
    process = host.start("wg", "show", "all", "peers")
    expect_equal(process.wait(), 0)
    return process.text()
