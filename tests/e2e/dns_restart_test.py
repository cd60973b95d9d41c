"""Cluster DNS loses no query while the only node restarts, is upgraded or is rolled back."""

import os
import pathlib

from dns_client import QueryLoad, resolves
from fleet import Fleet
from harness import expect, expect_equal, expect_in, expect_not_in, wait_for
from hosts import Hosts
from pod_sockets import Pod, take_down
from upgrade_command_test import write_binary

RUNS = "hosts"


def has_standby(host):
    return host.start("sh", "-c", "grep -qx troupe-dns /proc/[0-9]*/comm").wait() == 0


def test_no_query_is_lost(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded", ["--allow-chaos"])
        binary = pathlib.Path(c.troupe).read_bytes()
        fleet.programs = {host: write_binary(pathlib.Path(host.folder, "bin/troupe"), binary)}
        good = write_binary(pathlib.Path(hosts.home, "good"), binary + b"another build")
        fleet.up(host)
        fleet.load_image(host)
        k, client = fleet.kubectl(host), Pod("client", host, "client")
        k.apply(client.manifest)
        client.find(k)
        wait_for("DNS", lambda: resolves(client))

        with QueryLoad(client) as load:
            expect_equal(fleet.processes[host].stop(), 0)
            expect(has_standby(host) and resolves(client), "the standby responds while the node is stopped")
            fleet.again(host)
            fleet.of(host, "upgrade", good)
            if os.environ.get("TROUPE_NIGHTLY"):
                fleet.of(host, "upgrade", "--rollback")
                bad = write_binary(pathlib.Path(hosts.home, "bad"), binary.replace(b"allow-chaos", b"allow-xxxxx"))
                expect_in("did not start", host.call(c.troupe, "upgrade", bad, "--data-dir", host.data).stderr)
            wait_for("the standby to exit", lambda: not has_standby(host))
        expect_equal(load.failures, [])
        expect_not_in("DNSHandoverFailed", fleet.processes[host].text())

        take_down(fleet, host)
        expect_not_in("10.96.0.10", host.run("ip", "address"))
        wait_for("the standby to exit", lambda: not has_standby(host))
