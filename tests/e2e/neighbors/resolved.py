"""systemd-resolved, with a name server that only one domain uses."""

from harness import run_command, wait_for
from host_software_test import name_server

from .neighbor import Neighbor

NAMES = "www.public.test", "nas.vpn.test"


class Resolved(Neighbor):
    def start(self) -> None:
        lab = self.lab
        for server, name in zip((lab.outside, lab.remote), NAMES, strict=True):
            lab.enter_context(name_server(server, server.address, name))
        lab.run(f"mkdir -p /run/systemd; echo DNS={lab.outside.address} >>/etc/systemd/resolved.conf")
        self.start_daemon()
        lab.host.write_etc("resolv.conf", "nameserver 127.0.0.53\n")

    def start_daemon(self) -> None:
        self.daemon = self.lab.debian.start("/usr/lib/systemd/systemd-resolved")
        self.lab.wait(f"resolvectl dns eth0 {self.lab.remote.address}; resolvectl domain eth0 '~vpn.test'")

    def reload(self) -> None:
        self.daemon.stop()
        self.start_daemon()

    def check(self) -> None:
        lab = self.lab
        clients = [lab.host.inside("busybox")]
        if lab.pod:
            clients.append(["nsenter", f"--target={lab.pod.pid}", "--net", "--mount", "--root", "busybox"])
        for command in ([*client, "nslookup", "-type=a", name + "."] for client in clients for name in NAMES):
            wait_for(" ".join(command), lambda command=command: "192.0.2.99" in run_command(command).stdout, 30)
