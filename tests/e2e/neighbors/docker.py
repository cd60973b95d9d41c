"""Docker, with a container that publishes a port."""

import contextlib
import os
import pathlib

from harness import IMAGE, expect_equal, expect_in, wait_for

from .lab import INTERNET, OPEN_PORT
from .neighbor import Neighbor


def remove_cgroups(name: str) -> None:
    top = pathlib.Path("/sys/fs/cgroup")
    for parent in (*top.glob(name), *top.glob(f"*/{name}")):
        for directory, _, _ in os.walk(parent, topdown=False):
            with contextlib.suppress(FileNotFoundError):  # Several controllers can share a hierarchy.
                os.rmdir(directory)


class Docker(Neighbor):
    def start(self) -> None:
        self.cgroup = "docker-" + os.path.basename(self.lab.hosts.home)
        self.lab.after_hosts.callback(remove_cgroups, self.cgroup)
        self.start_daemon()
        self.lab.run(f"docker load -i {self.lab.bench.image()}")
        self.lab.run(f"docker run --detach --name box --hostname box --restart always --publish 8088:8080 {IMAGE}")

    def start_daemon(self) -> None:
        # The root is an overlay, which cannot hold further overlays.
        self.daemon = self.lab.debian.start("dockerd", "--storage-driver=vfs", f"--cgroup-parent=/{self.cgroup}")
        self.daemon.says("API listen on")

    def reload(self) -> None:
        expect_equal(self.daemon.stop(), 0)
        self.start_daemon()

    def check(self) -> None:
        lab = self.lab
        curl = "curl", "-fsSm2", "--noproxy", "*", f"{lab.host.address}:8088"
        wait_for("the published port", lambda: lab.outside.run(*curl) == "Hello from box\n", 30)
        expect_equal(lab.run(f"docker exec box nc -w 10 {INTERNET} {OPEN_PORT}"), lab.host.address)
        expect_in("-A FORWARD -j DOCKER-USER", lab.run("iptables -S FORWARD"))
