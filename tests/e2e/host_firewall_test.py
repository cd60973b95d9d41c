"""A node beside nftables rules that it does not own."""

import json
import pathlib
import re
import socket
import struct

from fleet import Fleet
from harness import expect_equal, expect_in, expect_not_in, pod, service, wait_for
from hosts import Hosts
from long_tests import needs_previous_release

RUNS = "hosts"
WEB = "echo hello >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"
CLOSED_INPUT = """table inet own {
  chain input { type filter hook input priority 0; policy drop; ct state established accept; iifname { lo, eth0 } accept; }
}
"""
NETLINK_NETFILTER, NEW_TABLE, DELETE_TABLE, NEW_SET, TABLE_HAS_OWNER = 12, 0xA00, 0xA02, 0xA09, 2
# nft 1.1.2 and later annotate a plain address set in this way, and nft 1.0.6 crashes when it reads that.
NEWER_ANNOTATIONS = bytes.fromhex("00040200000003080004040000000100")


def attribute(kind, content):
    data = struct.pack(">I", content) if isinstance(content, int) else content
    return struct.pack("HH", 4 + len(data), kind) + data + bytes(-len(data) % 4)


def netfilter_socket(host):
    with host.network():
        return socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)


def change(kernel, kind, *attributes):
    """Creates or deletes an object in the family inet."""

    def message(kind, flags, header, body=b""):
        return struct.pack("IHHII", 20 + len(body), kind, flags, 0, 0) + struct.pack(">BBH", *header) + body

    begin, end = (message(number, 1, (0, 0, 10)) for number in (16, 17))
    kernel.send(begin + message(kind, 0x405, (1, 0, 0), b"".join(attributes)) + end)
    expect_equal(struct.unpack_from("i", kernel.recv(4096), 16)[0], 0)


def fetches(k, address):
    return k.call("exec", "client", "--", "timeout", "1", "wget", "-qO-", address).stdout == "hello\n"


def test_rules_follow_the_api_beside_a_newer_nft_and_pods_wait_for_their_policy(c):
    with Hosts(1) as hosts, netfilter_socket(hosts[0]) as kernel:
        host, table = hosts[0], attribute(1, b"banned\0")
        change(kernel, NEW_TABLE, table)
        key = attribute(4, 7), attribute(5, 4)
        change(kernel, NEW_SET, table, attribute(2, b"s\0"), *key, attribute(10, 1), attribute(13, NEWER_ANNOTATIONS))
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(host)
        fleet.load_image(host)
        k = fleet.kubectl(host)

        # Only the socket that owns a table can change it, so the node cannot write its policies until that closes.
        instance = json.loads(pathlib.Path(host.data, "cluster.json").read_text())["instance"]
        change(kernel, NEW_TABLE, attribute(1, f"troupe-{instance}-policies\0".encode()), attribute(2, TABLE_HAS_OWNER))
        policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "closed"}}
        k.apply(policy | {"spec": {"podSelector": {"matchLabels": {"app": "secret"}}}})
        wait_for("the failure", lambda: "NotEnforced" in k.run("get", "events"))
        k.apply(pod("secret", WEB), pod("web", WEB), pod("client"), service("web", "web"))
        k.ready("web", "client")
        wait_for("the Service", lambda: fetches(k, "web"))
        wait_for("the cause", lambda: "cannot enforce the NetworkPolicy closed" in k.run("describe", "pod", "secret"))
        expect_equal(k.json("get", "pod", "secret")["status"]["phase"], "Pending")

        kernel.close()
        k.ready("secret")
        address = k.json("get", "pod", "secret")["status"]["podIP"] + ":8080"
        wait_for("the server", lambda: host.call("busybox", "wget", "-qO-", address).stdout == "hello\n")
        expect_equal(fetches(k, address), False)

        # A saved ruleset has the rules of its time. The set of the newer nft would crash this one.
        with netfilter_socket(host) as other:
            change(other, DELETE_TABLE, table)
        saved = host.run("nft", "list", "ruleset")
        k.run("delete", "networkpolicy", "closed")
        k.apply(service("later", "secret"))
        wait_for("the policy to end", lambda: fetches(k, "later") and "-policies" not in host.run("nft", "list", "tables"))
        host.run("nft", "-f", "-", stdin="flush ruleset\n" + saved)
        wait_for("the current rules", lambda: fetches(k, "later"), 30)


def test_a_new_node_only_reports_an_unknown_firewall_and_the_advice_ends_the_alarm(c):
    with Hosts(1) as hosts:
        host = hosts[0]
        host.run("nft", "-f", "-", stdin=CLOSED_INPUT)
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(host)

        def alarm():
            conditions = fleet.kubectl(host).json("get", "node", host.name)["status"]["conditions"]
            return "".join(x["message"] for x in conditions if x["type"] == "PodNetworkDegraded" and x["status"] == "True")

        message = wait_for("the alarm", alarm)
        expect_in("the chain input of the table inet own blocks pod traffic", message)
        expect_not_in("10.244", host.run("nft", "list", "table", "inet", "own"))
        host.run("sh", "-ec", re.search("run '(.*?)'", message)[1])
        wait_for("the alarm to end", lambda: not alarm())


@needs_previous_release("host_firewall.a_new_node_only_reports_an_unknown_firewall_and_the_advice_ends_the_alarm")
def test_an_upgraded_node_keeps_opening_an_unknown_firewall(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        fleet.programs = {host: c.previous}
        fleet.up(host)
        fleet.programs = {}
        for _ in ("the upgrade", "the next boot"):
            expect_equal(fleet.processes[host].stop(), 0)
            host.run("nft", "-f", "-", stdin="flush ruleset\n" + CLOSED_INPUT)
            fleet.again(host)
            wait_for("the accept rules", lambda: "saddr 10.244.0.0/16" in host.run("nft", "list", "table", "inet", "own"))
