"""A node beside the other software of its host."""

import contextlib
import pathlib
import socket
import subprocess
import threading

from fleet import Fleet
from harness import Skipped, expect, expect_equal, expect_not_in, pod, service, wait_for
from hosts import Hosts

RUNS = "hosts"
BRIDGE_SYSCTLS = [f"net.bridge.bridge-nf-call-{name}" for name in ("iptables", "ip6tables")]
GUESTS = """ip link add br0 up type bridge
for n in 1 2; do
  ip netns add guest$n
  ip link add vnet$n up master br0 type veth peer name eth0 netns guest$n
  ip -n guest$n address add 192.0.2.$n/24 dev eth0
  ip -n guest$n link set eth0 up
done
nft 'add table inet own; add chain inet own forward { type filter hook forward priority 0; }'
nft add rule inet own forward ip saddr 192.0.2.0/24 drop
"""


def shell(host, script):
    return subprocess.run(host.inside("sh", "-ec", script), capture_output=True, text=True, check=False)


def start_node(bench, hosts):
    fleet = Fleet(bench, hosts, "embedded")
    fleet.up(hosts[0])
    fleet.load_image(hosts[0])
    return fleet.kubectl(hosts[0])


@contextlib.contextmanager
def name_server(host, address, name):
    """Resolves `name` to 192.0.2.99, and no other name."""
    wanted = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    record = bytes([192, 12, 0, 1, 0, 1, 0, 0, 0, 1, 0, 4, 192, 0, 2, 99])

    def serve():
        while (received := server.recvfrom(512))[0]:
            query, client = received
            end = query.index(0, 12)
            exists = query[12:end].lower() == wanted
            count = int(exists and query[end + 2] == 1)
            header = query[:2] + bytes([129, 128 if exists else 131, 0, 1, 0, count, 0, 0, 0, 0])
            server.sendto(header + query[12 : end + 5] + record * count, client)

    with host.network(), socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind((address, 53))
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield
        finally:
            server.sendto(b"", (address, 53))
            thread.join()


def test_pods_resolve_the_split_dns_of_systemd_resolved(c):
    with Hosts(1) as hosts, name_server(hosts[0], "127.0.0.53", "nas.vpn.test"):
        host, router = hosts[0], f"nameserver {hosts.outside.address}"
        host.write_etc("resolv.conf", "nameserver 127.0.0.53\n")
        shell(host, f"mkdir -p /run/systemd/resolve; echo {router} >/run/systemd/resolve/resolv.conf").check_returncode()
        k = start_node(c, hosts)
        direct = {"dnsPolicy": "Default"}
        k.apply(pod("usual"), pod("on-host", spec={"hostNetwork": True}), pod("direct", spec=direct))
        k.apply(pod("name-server", spec=direct, ports=[{"containerPort": 53, "protocol": "UDP"}]))
        k.ready("usual", "on-host", "direct", "name-server")
        for name in ("usual", "on-host", "direct"):
            wait_for(
                f"the lookup in {name}",
                lambda name=name: "192.0.2.99" in k.call("exec", name, "--", "nslookup", "-type=a", "nas.vpn.test.").stdout,
                30,
            )
        expect_not_in("cluster.local", k.run("exec", "direct", "--", "cat", "/etc/resolv.conf"))
        expect_equal(k.run("exec", "name-server", "--", "cat", "/etc/resolv.conf"), f"{router}\n")


def test_guests_on_a_bridge_of_the_host_keep_their_network(c):
    if not pathlib.Path("/proc/sys/net/bridge").exists():
        raise Skipped("needs the module br_netfilter")
    with Hosts(1) as hosts:
        host, ping = hosts[0], "ip netns exec guest1 busybox ping -c1 -W2 192.0.2.2"
        host.run("sysctl", "-w", *(f"{name}=0" for name in BRIDGE_SYSCTLS))
        shell(host, GUESTS).check_returncode()
        wait_for("the guests' network", lambda: shell(host, ping).returncode == 0)
        k = start_node(c, hosts)
        k.apply(pod("web", "echo hello >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"), pod("client"), service("web", "web"))
        k.ready("web", "client")
        # The response crosses only the pods' bridge, and gets the Service's address only if that bridge is filtered.
        wait_for("the Service", lambda: k.call("exec", "client", "--", "timeout", "2", "wget", "-qO-", "web").stdout == "hello\n")
        expect(shell(host, ping).returncode == 0, "the host's firewall drops the guests' packets")
        expect_equal(host.run("sysctl", "-n", *BRIDGE_SYSCTLS).split(), ["0", "0"])
