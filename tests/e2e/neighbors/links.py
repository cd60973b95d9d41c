"""Programs that reconfigure the host's network interface."""

from harness import expect_equal, wait_for

from .lab import OPEN_PORT, public_address
from .neighbor import Neighbor

GUEST, GATEWAY = "10.77.0.50", "10.77.0.1"


class Bridge(Neighbor):
    """Puts a guest on the LAN, as libvirt and Proxmox do. The host refuses to route for it, which must not affect bridging."""

    def start(self) -> None:
        self.lab.run(f"""
            ip link add br0 address $(cat /sys/class/net/eth0/address) up type bridge
            ip address flush dev eth0; ip link set eth0 master br0
            ip address add {self.lab.host.address}/24 dev br0; ip route add default via {GATEWAY}
            ip netns add guest
            ip link add vnet0 up master br0 type veth peer name eth0 netns guest
            ip -n guest address add {GUEST}/24 dev eth0; ip -n guest link set eth0 up; ip -n guest route add default via {GATEWAY}
            nft 'add table inet own; add chain inet own forward {{ type filter hook forward priority 0; }}'
            nft add rule inet own forward ip saddr {GUEST} drop""")

    def reload(self) -> None:
        self.lab.run(f"ip link set br0 down; ip link set br0 up; ip route add default via {GATEWAY}")

    def check(self) -> None:
        connect = f"ip netns exec guest busybox nc -w 2 {self.lab.remote.address} {OPEN_PORT}"
        wait_for("the guest's network", lambda: self.lab.run(connect) == GUEST, 30)


class NetworkManager(Neighbor):
    def start(self) -> None:
        lab = self.lab
        # The test host has no udev, whose rules exclude veth devices. With a read-only /sys, NetworkManager does not wait for udev.
        lab.write("/etc/NetworkManager/conf.d/veth.conf", "[keyfile]\nunmanaged-devices=interface-name:veth*\n")
        # NetworkManager would otherwise overwrite the name servers that `Resolved` sets for the interface.
        lab.write("/etc/NetworkManager/conf.d/dns.conf", "[main]\ndns=none\nsystemd-resolved=false\n")
        lab.write(
            "/etc/NetworkManager/system-connections/lan.nmconnection",
            "[connection]\nid=lan\ntype=ethernet\ninterface-name=eth0\n"
            f"[ipv4]\nmethod=manual\naddress1={lab.host.address}/24,{GATEWAY}\n[ipv6]\nmethod=link-local\n",
        )
        lab.debian.start("unshare", "--mount", "sh", "-ec", "mount -o remount,bind,ro /sys; exec NetworkManager --debug")
        lab.wait("nmcli connection up lan")

    def reload(self) -> None:
        self.lab.run("nmcli general reload; nmcli connection down lan; nmcli connection up lan")

    def check(self) -> None:
        lab = self.lab
        devices = lab.run("nmcli --terse --fields STATE,DEVICE,CONNECTION device").splitlines()
        active = [line for line in devices if line.startswith(("connected:", "connecting"))]
        expect_equal(active, ["connected:eth0:lan"])
        wait_for("the host's network", lambda: public_address(lab.host) == lab.host.address, 30)
