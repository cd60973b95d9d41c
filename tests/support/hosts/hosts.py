"""All hosts of a test; the keeper's other half."""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading

from .host import Host, HostFailure
from .network import Network, address_of


class Hosts:
    """`with Hosts(3) as hosts:` three running hosts, `hosts[0]` to `hosts[2]`, and `hosts.outside`, where users sit.

    With `subnets=2` they are on both in turn, with a router between. The outside is on the first.
    With `families=("IPv4", "IPv6")` each has both addresses, and `address` is the first. Faults between subnets need IPv4.
    With `disks=True` each has its data directory on a `file_system` of its own, which `Host.crash` requires.
    """

    here = pathlib.Path(__file__).resolve().parent

    def __init__(self, count, subnets=1, beside=None, families=("IPv4",), disks=False, file_system="ext4", disk_bytes=None):
        self.families, self.disks, self.file_system, self.disk_bytes = families, disks, file_system, disk_bytes
        self.lock, self.hosts = threading.Lock(), []
        self.final_checks = []  # These run at the end of a `with` block that has not failed.
        self.keeper = subprocess.Popen([sys.executable, "-E", "-s", str(self.here / "keeper.py"), beside or tempfile.gettempdir()],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        try:
            self.home = self.answer()["home"]
            self.network = Network(self, subnets)
            self.network.start(self.ask({"do": "start", "name": "core", "folder": ""})["pid"])
            self.outside = self.new_host(250, "outside", 0, 250, bare=True).boot()
            for n in range(count):
                self.add(n % subnets)
        except BaseException:
            self.end()
            raise

    def new_host(self, number, name, subnet, host_part, bare=False):
        address, *others = (address_of(subnet, host_part, family) for family in self.families)
        return Host(self, number, name, address, subnet, bare, others)

    def add(self, subnet=0):
        """One more host, running."""
        number = len(self.hosts) + 1
        host = self.new_host(number, f"host{number}", subnet, 10 + number)
        self.hosts.append(host)
        return host.boot()

    def __getitem__(self, at):
        return self.hosts[at]

    def __len__(self):
        return len(self.hosts)

    def __iter__(self):
        return iter(self.hosts)

    def ask(self, request):
        with self.lock:
            self.keeper.stdin.write(json.dumps(request) + "\n")
            self.keeper.stdin.flush()
            return self.answer()

    def answer(self):
        line = self.keeper.stdout.readline()
        answer = json.loads(line) if line else {"error": "the keeper of the hosts ended"}
        if "error" in answer:
            raise HostFailure(answer["error"])
        return answer

    def __enter__(self):
        return self

    def __exit__(self, kind, error, _):
        try:
            if isinstance(error, Exception):
                error.args = (f"{error}\n{self.logs()}",)
            for check in () if error else self.final_checks:
                check()
        finally:
            self.end()

    def logs(self):
        return "\n".join(host.logs() for host in self.hosts if host.processes)

    def end(self):
        """Ends everything and waits until nothing is left."""
        keep = os.environ.get("TROUPE_KEEP_LOGS")
        if keep and self.hosts:
            for log in pathlib.Path(self.home).glob("*/*.log"):
                target = pathlib.Path(keep, os.path.basename(self.home), log.parent.name)
                target.mkdir(parents=True, exist_ok=True)
                shutil.copy(log, target)
        for host in self.hosts:
            for process in host.processes:
                process.resume()  # A door that has stopped with its program would never bury it.
        if self.keeper.stdin and not self.keeper.stdin.closed:
            self.keeper.stdin.close()
        self.keeper.wait(90)
        self.keeper.stdout.close()
        for host in self.hosts:
            for process in host.processes:
                process.door.wait(60)
