"""With 256 MiB of memory and 512 MiB of disk, a flood leaves the node serving and its pods running.

TROUPE_FLOODS selects floods by name, separated by commas. Names that are joined with "+" run at once, and "all" joins
all of them. TROUPE_FLOOD_SECONDS sets the duration of each run.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import resource
import shutil
import threading
import time

from api_client import NotSent, Unknown
from fleet import Fleet
from floods import FLOODS, Target
from harness import deployment, expect, expect_equal, service, wait_for
from hosts import Hosts
from long_tests import long_only
from pod_sockets import take_down
from small_host_test import MemoryCgroup

RUNS = "hosts"
SECONDS = int(os.environ.get("TROUPE_FLOOD_SECONDS", "600"))


def start_shop(fleet, host):
    """Starts the node as a daemon, so that its log is on the small disk. Returns the tenant's token."""
    expect_equal(fleet.start(host, "up", "--detach").wait(), 0)
    fleet.first = host
    pathlib.Path(fleet.kubeconfig).write_text(pathlib.Path(host.data, "kubeconfig").read_text())
    fleet.load_image(host)
    k = fleet.kubectl(host)
    k.apply(deployment("shop"), service("shop", "shop"))
    k.run("create", "ingress", "shop", "--rule=shop.test/*=shop:80")
    k.run("rollout", "status", "deployment/shop")
    k.run("create", "namespace", "tenant")
    tenant = k.within("tenant")
    tenant.run("create", "serviceaccount", "user")
    tenant.run("create", "rolebinding", "user", "--clusterrole=edit", "--serviceaccount=tenant:user")
    return tenant.run("create", "token", "user").strip()


class Observer:
    """Uses the node as its administrator and the shop's customers do, and records the peaks of memory and disk."""

    def __init__(self, fleet, host, cgroup):
        self.fleet, self.host, self.cgroup = fleet, host, cgroup
        self.rounds = self.failures = self.peak_memory = self.peak_disk = 0
        self.pods = self.shop_pods()

    def shop_pods(self):
        with contextlib.closing(self.fleet.api(self.host, seconds=20)) as api:
            code, pods = api.request("GET", "/api/v1/namespaces/default/pods")
        expect_equal(code, 200)
        states = ((each["metadata"]["uid"], each["status"]) for each in pods["items"])
        return [(uid, status["phase"], status["containerStatuses"][0]["restartCount"]) for uid, status in states]

    def writes(self):
        with contextlib.closing(self.fleet.api(self.host, seconds=20)) as api:
            patch = {"metadata": {"labels": {"round": str(self.rounds)}}}
            return (
                api.request("PATCH", "/api/v1/namespaces/default/services/shop", patch, "application/merge-patch+json")[0] == 200
            )

    def look(self):
        self.rounds += 1
        anonymous = re.search(r"^(?:total_rss|anon) (\d+)", (self.cgroup.path / "memory.stat").read_text(), re.MULTILINE)
        self.peak_memory = max(self.peak_memory, int(anonymous[1]) >> 20)
        disk = shutil.disk_usage(self.host.data)
        self.peak_disk = max(self.peak_disk, disk.used >> 20)
        expect(disk.free > disk.total // 20, "the disk has reached the eviction threshold")
        customer = self.host.call(
            "curl", "-sf", "-m20", "--noproxy", "*", "-H", "Host: shop.test", f"http://{self.host.address}/"
        )
        try:
            expect_equal(self.shop_pods(), self.pods)
            self.failures += not (self.writes() and customer.returncode == 0)
        except (NotSent, Unknown):
            self.failures += 1

    def summary(self):
        return f"{self.failures} of {self.rounds} checks failed; peaks: {self.peak_memory} MiB of memory, {self.peak_disk} MiB of disk"


def run_floods(bench, names):
    with contextlib.closing(MemoryCgroup()) as cgroup, Hosts(1, disks=True, disk_bytes=512 << 20) as hosts:
        host, fleet, stopped = hosts[0], Fleet(bench, hosts, "embedded"), threading.Event()
        cgroup.confine(fleet, host)
        target = Target(hosts.outside, host.address, start_shop(fleet, host), stopped)
        observer = Observer(fleet, host, cgroup)
        try:
            with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
                floods = [pool.submit(FLOODS[name], target) for name in names]
                try:
                    deadline = time.monotonic() + SECONDS
                    while time.monotonic() < deadline and not concurrent.futures.wait(floods, 1, "FIRST_COMPLETED").done:
                        observer.look()
                finally:
                    stopped.set()
                for each in floods:
                    each.result()
            # The checks compete with the flood for the processors, so a rare timeout is no fault.
            expect(observer.failures <= observer.rounds // 50, observer.summary())
            expect_equal(observer.shop_pods(), observer.pods)
            wait_for("a write after the flood", observer.writes)
        except BaseException:
            print(pathlib.Path(host.data, "troupe.log").read_text(errors="replace")[-3000:], flush=True)
            raise
        finally:
            print(f"flood: {'+'.join(names)}: {observer.summary()}", flush=True)
            take_down(fleet, host)


@long_only("capacity.large_requests_take_turns_and_objects_have_a_size_limit")
def test_a_small_node_survives_each_flood(c):
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    for group in os.environ.get("TROUPE_FLOODS", ",".join(FLOODS)).split(","):
        run_floods(c, list(FLOODS) if group == "all" else group.split("+"))
