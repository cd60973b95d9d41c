"""A WireGuard tunnel for all traffic except that of the LAN, with two kinds of kill switch."""

from harness import expect_equal, wait_for
from hosts.root import with_root

from .lab import DEBIAN_13, public_address, shell
from .neighbor import Neighbor

LAN, TUNNEL_ADDRESS = "10.77.0.0/16", "10.99.0.2"
# This is the example of wg-quick(8), with an exception for the LAN.
REJECT = f"OUTPUT ! -o %i ! -d {LAN} -m mark ! --mark $(wg show %i fwmark) -m addrtype ! --dst-type LOCAL -j REJECT"
TABLE = f"""table inet killswitch
delete table inet killswitch
table inet killswitch {{
  chain output {{
    type filter hook output priority 0; policy drop
    oifname {{ "lo", "wg0" }} accept
    ip daddr {LAN} accept
  }}
  chain forward {{
    type filter hook forward priority 0; policy drop
    oifname "wg0" accept
    iifname "wg0" ct state established accept
  }}
}}
"""


class Vpn(Neighbor):
    refuses_pods = True
    hooks = ""

    def start(self) -> None:
        lab = self.lab
        keys = 'key=$(wg genkey); echo "$key"; echo "$key" | wg pubkey'
        (own_key, own_public), (server_key, server_public) = lab.run(keys).split(), lab.run(keys).split()
        shell(
            with_root(lab.remote, DEBIAN_13),
            "cat >/etc/wireguard/wg0.conf; wg-quick up wg0",
            f"[Interface]\nPrivateKey = {server_key}\nAddress = 10.99.0.1/24\nListenPort = 51820\n"
            f"[Peer]\nPublicKey = {own_public}\nAllowedIPs = {TUNNEL_ADDRESS}\n",
        )
        lab.write(
            "/etc/wireguard/wg0.conf",
            f"[Interface]\nPrivateKey = {own_key}\nAddress = {TUNNEL_ADDRESS}/32\n{self.hooks}\n"
            f"[Peer]\nPublicKey = {server_public}\nAllowedIPs = 0.0.0.0/0\nEndpoint = {lab.remote.address}:51820\n",
        )
        lab.run(f"ip route add {LAN} via 10.77.0.1; wg-quick up wg0")

    def reload(self) -> None:
        self.lab.run("wg-quick down wg0; wg-quick up wg0")

    def check(self) -> None:
        """Without the tunnel's route, packets would leave through the real address."""
        lab = self.lab
        sources = [source for source in (lab.host, lab.pod) if source]
        for source in sources:
            wait_for(f"the tunnel for {source.name}", lambda source=source: public_address(source) == TUNNEL_ADDRESS, 30)
        lab.run("ip route delete default table 51820")
        expect_equal({source.name: public_address(source) for source in sources}, {source.name: "" for source in sources})
        lab.run("ip route add default dev wg0 table 51820")


class WgQuickKillSwitch(Vpn):
    hooks = f"PostUp = iptables -I {REJECT}\nPreDown = iptables -D {REJECT}"


class NftablesKillSwitch(Vpn):
    hooks = "PreUp = nft -f /etc/wireguard/killswitch.nft"

    def start(self) -> None:
        self.lab.write("/etc/wireguard/killswitch.nft", TABLE)
        super().start()
