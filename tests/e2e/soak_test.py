"""Two hours on three hosts: PostgreSQL takes orders through a power failure, key rotations, an upgrade and a restore.

No acknowledged order may be lost. Rollouts then continue without restarts, and the nodes must not grow.
TROUPE_SOAK_MINUTES sets the duration. Events expire after an hour, so the nodes do grow in runs under 100 minutes.
"""

import json
import os
import pathlib
import re
import shutil
import threading
import time

import real_images
from fleet import Fleet
from harness import Failure, expect, expect_equal, run_command, wait_for
from hosts import Hosts
from long_tests import long_only
from real_images_test import WORKLOADS, request, serve_images
from rotation_test import rotated
from upgrade_command_test import write_binary

RUNS = "hosts"
MINUTES = float(os.environ.get("TROUPE_SOAK_MINUTES", 120))
ROLLOUT_INTERVAL = 20
# A resource may grow by a tenth plus this amount between the two periods that are compared.
SLACK = {"anonymous MiB": 4, "descriptors": 4, "disk MiB": 8}


def progress(text):
    print(f"        {time.strftime('%H:%M:%S')} {text}", flush=True)


class Customer:
    """Places orders through the Ingress, and moves to the next host after a failure."""

    def __init__(self, hosts):
        self.hosts, self.acknowledged, self.stopped = hosts, [], threading.Event()
        self.thread = threading.Thread(target=self.place_orders, daemon=True)
        self.thread.start()

    def place_orders(self):
        order = failures = 0
        while not self.stopped.wait(0.5):
            order += 1
            try:
                request(self.hosts, "PUT", f"/orders/{order}", failures % len(self.hosts))
                self.acknowledged.append(order)
            except Failure:
                failures += 1

    def verify(self, after):
        """Waits until the shop takes orders again, and checks that it has all earlier ones."""
        expected = set(self.acknowledged)
        wait_for(f"orders after {after}", lambda: len(self.acknowledged) > len(expected) + 10, 600)
        stored = json.loads(wait_for("the list of orders", lambda: request(self.hosts, "PUT", "/orders/0")))
        expect_equal(sorted(expected.difference(stored)), [])
        progress(f"after {after}: all {len(expected)} orders are stored")


def run_on(fleet, host, *args):
    """Runs the host's installed binary among the host's processes."""
    process = host.start(fleet.programs[host], *args, "--data-dir", host.data)
    expect(process.wait(900) == 0, process.text())


def start_shop(c, hosts):
    fleet = Fleet(c, hosts, "embedded", ["--backup-interval", "5m"])
    binary = pathlib.Path(c.troupe).read_bytes()
    fleet.programs = {host: write_binary(pathlib.Path(host.folder, "bin/troupe"), binary) for host in hosts}
    for host in hosts:
        serve_images(c, host)
    fleet.up(hosts[0])
    for host in hosts[1:]:
        fleet.join(host)
    fleet.grown(*hosts)
    k = fleet.kubectl(hosts[0])
    k.run("apply", "-f", str(real_images.SHOP / "shop.yaml"))
    for workload in WORKLOADS:
        k.run("rollout", "status", workload, "--timeout=600s", timeout=630)
    return fleet


def cut_power_of_database(fleet):
    name = fleet.kubectl(fleet.hosts[0]).json("get", "pod", "postgres-0")["spec"]["nodeName"]
    host = next(host for host in fleet.hosts if host.name == name)
    host.crash()
    host.boot()
    serve_images(fleet.bench, host)
    fleet.again(host)


def rotate_keys(fleet):
    for key in (["ca"], ["service-account-key", "--grace=5s"], ["encryption-key"]):
        rotated(fleet, fleet.hosts[0], *key)


def upgrade(fleet):
    run_on(fleet, fleet.hosts[0], "upgrade", fleet.bench.ahead(1))


def restore(fleet):
    """Follows docs/guide/backup-restore.md."""
    first, *others = fleet.hosts
    backup = f"{fleet.hosts.home}/cluster.backup"
    run_on(fleet, first, "store", "snapshot", "save", backup)
    for host in reversed(list(fleet.hosts)):
        run_on(fleet, host, "down")
    run_on(fleet, first, "store", "snapshot", "restore", backup, "--replace")
    fleet.again(first)
    shutil.copy(f"{first.data}/kubeconfig", fleet.kubeconfig)
    for host in others:
        run_on(fleet, host, "node", "reset", "--yes")
        fleet.join(host)
    fleet.grown(*fleet.hosts)


def usage(fleet, host):
    process = pathlib.Path(f"/proc/{fleet.processes[host].pid}")
    status = (process / "status").read_text()
    anonymous, rss = (int(re.search(rf"{field}:\s*(\d+)", status)[1]) // 1024 for field in ("RssAnon", "VmRSS"))
    # The database's volume grows with the orders, and its images are a constant that would hide other growth.
    disk = run_command(["du", "-sxm", "--exclude=pgdata", "--exclude=images", host.data]).stdout.split()[0]
    return {"anonymous MiB": anonymous, "RSS MiB": rss, "descriptors": len(os.listdir(process / "fd")), "disk MiB": int(disk)}


def measure_rollouts(fleet, until):
    """Returns the lowest usage of each resource on each host. The peaks only show when the store compacts."""
    k, lowest = fleet.kubectl(fleet.hosts[0]), {}
    while time.monotonic() < until:
        next_rollout = time.monotonic() + ROLLOUT_INTERVAL
        k.run("rollout", "restart", "deployment/nginx")
        k.run("rollout", "status", "deployment/nginx", "--timeout=600s", timeout=630)
        time.sleep(max(0, next_rollout - time.monotonic()))
        for host in fleet.hosts:
            for resource, value in usage(fleet, host).items():
                lowest[host.name, resource] = min(value, lowest.get((host.name, resource), value))
    for resource in (*SLACK, "RSS MiB") if lowest else ():
        progress(f"{resource}: {[lowest[host.name, resource] for host in fleet.hosts]}")
    return lowest


@long_only("power.pods_run_again_after_a_power_failure")
def test_a_database_survives_maintenance_and_the_nodes_do_not_grow(c):
    with Hosts(3, disks=True) as hosts:
        fleet = start_shop(c, hosts)
        begin, customer = time.monotonic(), Customer(hosts)
        customer.verify("the start")
        for operation in (cut_power_of_database, rotate_keys, upgrade, restore):
            operation(fleet)
            customer.verify(operation.__name__)
        *_, before, _, after = (measure_rollouts(fleet, begin + 60 * MINUTES * part / 10) for part in range(1, 11))
        customer.verify("the rollouts")
        customer.stopped.set()
        customer.thread.join()
        grown = {
            key: (before[key], value)
            for key, value in after.items()
            if key[1] in SLACK and value > 1.1 * before[key] + SLACK[key[1]]
        }
        expect(after and not grown, f"resources before and after: {grown}")
