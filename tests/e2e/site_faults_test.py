"""The sample application and its clients keep working through a hung disk, a power cut and slow disks."""

import concurrent.futures
import contextlib
import pathlib
import re
import threading
import time

from fleet import Fleet, holder
from harness import expect, expect_equal, expect_in, service, wait_for
from hosts import Hosts
from long_tests import long_only, release_only
from multi_host_network_test import get, web
from register_load import Writers

RUNS = "hosts"
SAMPLE = pathlib.Path(__file__).resolve().parents[2] / "tools/sample/web.yaml"
LEASES = ("kube-scheduler", "kube-controller-manager")


def start_site(c, hosts, flags=()):
    """The first three hosts are servers. Returns the fleet and the application's node port."""
    fleet = Fleet(c, hosts, "embedded", flags)
    fleet.up(hosts[0])
    for host in hosts[1:]:
        fleet.join(host, roles="control-plane,worker" if host in hosts[:3] else "worker")
    fleet.grown(*hosts[:3])
    for host in hosts:
        fleet.load_image(host)
    k = fleet.kubectl(hosts[0])
    k.run("apply", "-f", str(SAMPLE))
    k.apply(service("outside", "web", type="NodePort"))
    k.run("rollout", "status", "deployment/web")
    port = k.json("get", "service", "outside")["spec"]["ports"][0]["nodePort"]
    wait_for("the application", lambda: all(responds(host, port) for host in hosts))
    return fleet, port


def responds(host, port, seconds=10):
    command = "timeout", seconds, "busybox", "wget", "-qO-", f"http://{host.address}:{port}/"
    return "Hello from web-" in host.hosts.outside.call(*command).stdout


@contextlib.contextmanager
def always_responding(hosts, port):
    done = threading.Event()

    def poll():
        while not done.wait(0.2):
            for host in hosts:
                expect(responds(host, port), f"the application did not respond at {host.name}")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        polling = pool.submit(poll)
        try:
            yield
        finally:
            done.set()
        polling.result()


def api_endpoints(k):
    return {each["addresses"][0] for each in k.json("get", "endpointslice", "kubernetes")["endpoints"]}


@release_only("impaired_leader.all_hosts_keep_working_while_the_disk_of_the_leader_hangs")
def test_the_leaders_disk_hangs_under_load(c):
    with Hosts(3, disks=True) as hosts:
        fleet, port = start_site(c, hosts)
        leader = fleet.leader()
        intact = [host for host in hosts if host is not leader]
        k = fleet.kubectl(intact[0])
        with always_responding(hosts, port), Writers(fleet, intact, "hung", seconds=2, interval=0.02) as load:
            since = time.monotonic()
            leader.set_disk_frozen(True)
            load.after(time.monotonic())
            wait_for("a new leader", lambda: fleet.leader(*intact) in intact, 20)
            wait_for("the endpoints", lambda: api_endpoints(k) == {host.address for host in intact}, 20)
            wait_for("the Leases", lambda: all(holder(k, lease) != leader.name for lease in LEASES), 20)
            fleet.kubectl(leader).fails("get", "--raw", "/readyz")
            problems = intact[0].call(c.troupe, "inspect", "problems", "--data-dir", intact[0].data)
            expect_in("DiskUnresponsive", problems.stdout)
            k.run("scale", "deployment/web", "--replicas=6")
            k.run("rollout", "status", "deployment/web", "--timeout=30s")

            leader.set_disk_frozen(False)
            wait_for("the host's return", lambda: leader.address in api_endpoints(k), 40)
        print(f"writes paused for {load.gap(since):.1f} s")
        expect(load.gap(since) < 10, f"writes paused for {load.gap(since):.1f} s")
        load.verify(*hosts)


@long_only("readdress.a_cluster_recovers_after_all_addresses_change")
def test_a_site_boots_with_new_addresses_and_one_server_off(c):
    with Hosts(5, disks=True) as hosts:
        fleet, port = start_site(c, hosts)
        # The Service must also drop an endpoint on the server that stays off.
        k = fleet.kubectl(hosts[0])
        k.apply(web(hosts[0]))
        wait_for("the endpoint", lambda: "web-host1" in get(hosts.outside, f"http://{hosts[1].address}:{port}/"))
        for host in hosts:
            host.crash()
        since = time.monotonic()
        for host in hosts[1:]:
            subnet, _, last = host.address.rpartition(".")
            host.boot(f"{subnet}.{int(last) + 100}")
            fleet.start(host, fleet.begun[host])
        wait_for("the first response", lambda: responds(hosts[1], port, seconds=1))
        print(f"the first response came after {time.monotonic() - since:.1f} s")
        wait_for("every request to succeed", lambda: all(responds(host, port, seconds=1) for host in hosts[1:] * 8))
        elapsed = time.monotonic() - since
        print(f"the application responded after {elapsed:.1f} s")
        expect(elapsed < 60, f"the application responded after {elapsed:.1f} s")
        expect_equal(api_endpoints(fleet.kubectl(hosts[1])), {host.address for host in hosts[1:3]})


@long_only("impaired_leader.all_hosts_keep_working_while_the_disk_of_the_leader_hangs")
def test_slow_disks_under_load_cause_no_failover(c):
    with Hosts(3) as hosts:
        fleet, port = start_site(c, hosts, ["--allow-chaos"])
        k = fleet.kubectl(hosts[0])

        def leadership():
            changes = re.findall(r"^etcd_server_leader_changes_seen_total.*", k.run("get", "--raw", "/metrics"), re.M)
            expect(changes, "the metric is missing")
            leases = [k.within("kube-system").json("get", "lease", lease)["spec"] for lease in LEASES]
            return changes, [(lease["holderIdentity"], lease["acquireTime"]) for lease in leases]

        before = leadership()
        for host in hosts:
            host.start("timeout", "620", "sha256sum", "/dev/zero")
            fleet.of(host, "chaos", "inject", "slowDisk", "--node", host.name, "--by", "500ms", "--for", "10m")
        end = time.monotonic() + 600
        with always_responding(hosts, port), Writers(fleet, list(hosts), "slow", clients=16, seconds=10) as load:
            while time.monotonic() < end:
                load.after(time.monotonic(), count=100)
                expect_equal(leadership(), before)
        load.verify(*hosts)
