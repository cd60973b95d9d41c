"""The hosts of one test: the node with its Debian 13 programs, a worker, and a remote server."""

import contextlib
import itertools
import pathlib
import socket
import threading
from collections.abc import Iterator
from typing import Any

from harness import Skipped, expect, report, run_command, wait_for
from hosts import Host, Hosts
from hosts.root import with_root
from pod_sockets import Pod, socket_in

DEBIAN_13 = pathlib.Path(__file__).resolve().parents[3] / "build/neighbors/root"
INTERNET = "203.0.113.9"  # A second address of the remote server
OPEN_PORT, CLOSED_PORT = 2222, 2223  # Both have a listener, but firewalls allow only the first.
# A new network namespace inherits the machine's IPv4 settings, and filters all bridges if the machine has br_netfilter.
DEFAULTS = """sysctl net.ipv4.ip_forward=0 net.ipv4.conf.all.route_localnet=0
for file in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $file ] || echo 0 >$file; done"""


def shell(host: Host, script: str, stdin: str = "") -> str:
    done = run_command(host.inside("sh", "-ec", script), stdin)
    expect(done.returncode == 0, report([script], done.returncode, done.stdout, done.stderr))
    return done.stdout


def connects(source: Host | Pod, address: str, port: int) -> bool:
    with socket_in(source) as client:
        client.settimeout(0.5)
        return client.connect_ex((address, port)) == 0


def expect_open(source: Host | Pod, address: str, port: int) -> None:
    wait_for(f"a connection from {source.name} to {address}:{port}", lambda: connects(source, address, port), 30)


def expect_closed(source: Host | Pod, address: str, port: int) -> None:
    expect(not connects(source, address, port), f"{source.name} can connect to {address}:{port}")


def public_address(source: Host | Pod) -> str:
    """Returns the source address that the remote server sees, or "" if it is unreachable."""
    with socket_in(source) as client, contextlib.suppress(OSError):
        client.settimeout(0.5)
        client.connect((INTERNET, OPEN_PORT))
        return client.recv(100).decode()
    return ""


@contextlib.contextmanager
def address_server(host: Host, port: int) -> Iterator[None]:
    """Sends each client its address."""

    def serve() -> None:
        with contextlib.suppress(OSError):  # The listener was shut down.
            while True:
                connection, (address, _) = listener.accept()
                with connection, contextlib.suppress(ConnectionError):
                    connection.sendall(address.encode())

    with socket_in(host) as listener:
        listener.bind(("", port))
        listener.listen()
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()


class Lab(contextlib.ExitStack):
    """Pod traffic to a worker in subnet 0 uses routes, and in subnet 1 VXLAN. `debian` is `host` with Debian 13's files."""

    def __init__(self, bench: Any, worker_subnet: int) -> None:
        super().__init__()
        if not DEBIAN_13.exists():
            raise Skipped("needs the Debian 13 root that tests/fresh/neighbors_root.py creates")
        self.bench = bench
        self.pod: Pod | None = None  # A pod on `host`, while Troupe runs
        self.after_hosts = self.enter_context(contextlib.ExitStack())
        self.hosts = self.enter_context(Hosts(1, subnets=2))
        self.host, self.outside = self.hosts[0], self.hosts.outside
        self.worker, self.remote = self.hosts.add(worker_subnet), self.hosts.add(1)
        self.remote.run("ip", "address", "add", INTERNET, "dev", "lo")
        self.hosts.network.batch(self.hosts.network.core, [f"route add {INTERNET} via {self.remote.address}"])
        for host, port in itertools.product((self.host, self.remote), (OPEN_PORT, CLOSED_PORT)):
            self.enter_context(address_server(host, port))
        shell(self.host, DEFAULTS)
        self.debian = with_root(self.host, DEBIAN_13, (bench.home,))
        self.run("mkdir /run/dbus; dbus-daemon --system --fork")

    def __exit__(self, kind: Any, error: BaseException | None, traceback: Any) -> bool | None:
        if isinstance(error, Exception):
            error.args = (f"{error}\n--- nft list ruleset\n{run_command(self.debian.inside('nft', 'list', 'ruleset')).stdout}",)
        return super().__exit__(kind, error, traceback)

    def run(self, script: str, stdin: str = "") -> str:
        return shell(self.debian, script, stdin)

    def write(self, path: str, text: str) -> None:
        self.run(f"umask 077; cat >{path}", text)

    def wait(self, script: str) -> None:
        wait_for(script, lambda: self.run(script) is not None, 60)
