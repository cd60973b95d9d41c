"""firewalld, ufw and fail2ban, with their default settings and the ports that docs/reference/ports.md lists."""

from harness import expect_equal, expect_in, expect_not_in, wait_for

from .lab import CLOSED_PORT, OPEN_PORT, connects, expect_closed, expect_open
from .neighbor import Neighbor

PORTS = f"6443/tcp 6440/tcp 8472/udp 80/tcp {OPEN_PORT}/tcp"
JAIL = f"""[sshd]
backend = polling
logpath = /var/log/auth.log
port = {OPEN_PORT}
"""


class Firewalld(Neighbor):
    def start(self) -> None:
        self.lab.run("firewall-offline-cmd " + " ".join(f"--add-port={port}" for port in PORTS.split()))
        self.lab.debian.start("firewalld", "--nofork", "--nopid", "--log-target=console")
        self.lab.wait("firewall-cmd --state")

    def reload(self) -> None:
        self.lab.run("firewall-cmd --reload")

    def check(self) -> None:
        lab = self.lab
        expect_open(lab.outside, lab.host.address, OPEN_PORT)
        expect_closed(lab.outside, lab.host.address, CLOSED_PORT)
        if not lab.pod:
            expect_not_in("tr-", lab.run("firewall-cmd --get-active-zones"))
        expect_not_in("troupe", lab.run("nft list table inet firewalld"))
        expect_not_in("tr-", lab.run("cat /etc/firewalld/zones/*"))
        expect_equal(lab.run("firewall-cmd --zone=trusted --list-sources").split(), ["10.244.0.0/16"] if lab.pod else [])
        expect_equal(lab.run("firewall-cmd --permanent --zone=trusted --list-sources").split(), [])


class Ufw(Neighbor):
    def start(self) -> None:
        self.lab.run(f"for port in {PORTS}; do ufw allow $port; done; ufw --force enable")

    def reload(self) -> None:
        self.lab.run("ufw reload")

    def check(self) -> None:
        lab = self.lab
        expect_in("Status: active", lab.run("ufw status"))
        expect_open(lab.outside, lab.host.address, OPEN_PORT)
        for source in filter(None, (lab.outside, lab.pod)):
            expect_closed(source, lab.host.address, CLOSED_PORT)


class StrictUfw(Ufw):
    """Also denies outgoing connections, except to the open ports."""

    def start(self) -> None:
        self.lab.run(f"ufw default deny outgoing; for port in {PORTS}; do ufw allow out $port; done")
        super().start()

    def check(self) -> None:
        super().check()
        lab = self.lab
        expect_open(lab.worker, lab.remote.address, CLOSED_PORT)
        expect_closed(lab.host, lab.remote.address, CLOSED_PORT)
        if pod := lab.pod:
            wait_for("the restriction for pods", lambda: not connects(pod, lab.remote.address, CLOSED_PORT), 15)


class Fail2ban(Neighbor):
    """Bans the remote server after five failed logins."""

    crashes_old_nft = True

    def start(self) -> None:
        lab = self.lab
        lab.write("/etc/fail2ban/jail.local", JAIL)
        lab.run("touch /var/log/auth.log; mkdir -p /run/fail2ban")
        lab.debian.start("fail2ban-server", "-f", "--logtarget=stdout", "start").says("Server ready")
        expect_open(lab.remote, lab.host.address, OPEN_PORT)
        line = f"host1 sshd[1]: Failed password for root from {lab.remote.address} port 4000 ssh2"
        lab.run(f'for _ in 1 2 3 4 5; do echo "$(date "+%b %e %T") {line}"; done >>/var/log/auth.log')
        self.wait_for_ban()

    def reload(self) -> None:
        self.lab.run("fail2ban-client reload --restart sshd")
        self.wait_for_ban()

    def wait_for_ban(self) -> None:
        self.lab.wait(f"nft list set inet f2b-table addr-set-sshd | grep -F {self.lab.remote.address}")

    def check(self) -> None:
        expect_open(self.lab.outside, self.lab.host.address, OPEN_PORT)
        expect_closed(self.lab.remote, self.lab.host.address, OPEN_PORT)
