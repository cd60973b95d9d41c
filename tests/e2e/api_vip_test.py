"""--api-vip: one address that reaches a healthy API server."""

import http.client
import json
import time

from api_client import Api, NotSent, Unknown
from fleet import API_PORT, Fleet
from harness import expect, expect_equal, expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"


def test_the_address_follows_the_healthy_api_servers(c):
    with Hosts(3) as hosts:
        vip = hosts[0].address.rpartition(".")[0] + ".200"
        fleet = Fleet(c, hosts, flags=["--api-vip", vip])
        fleet.up(hosts[0])
        for host in hosts[1:]:
            fleet.join(host)
        fleet.grown(*hosts)

        def holders(among):
            return [host for host in among if f"{vip}/32" in host.run("ip", "-o", "address")]

        def responds():
            client = Api(fleet.kubeconfig, hosts.outside, [(vip, API_PORT)], 0.2)
            try:
                return client.request("GET", "/version")[0] == 200
            except (NotSent, Unknown, http.client.HTTPException):
                return False
            finally:
                client.close()

        def outage(fault):
            wait_for("the address", responds)
            fault()
            began = time.monotonic()
            wait_for("the address to move", responds)
            return time.monotonic() - began

        kubectl = [c.kubectl, "--kubeconfig", fleet.kubeconfig, "--context", "troupe-vip"]
        wait_for("kubectl", lambda: hosts.outside.call(*kubectl, "get", "nodes").returncode == 0)
        issued = json.loads(fleet.of(hosts[1], "kubeconfig", "create", "jane", "-o", "json"))
        expect_equal(issued["clusters"][0]["cluster"]["server"], f"https://{vip}:{API_PORT}")

        [first] = holders(hosts)
        seconds = outage(lambda: hosts.network.unplug(first))
        print(f"the address moved in {seconds:.2f} s")
        expect(seconds < 4, f"the address moved in {seconds:.2f} s")  # The simulation checks the limit of 2 s.
        wait_for("the unplugged host to release the address", lambda: not holders([first]))
        hosts.network.plug(first)
        fleet.ready(first)

        [second] = holders(hosts)
        fleet.processes[second].stop()
        expect_equal(holders([second]), [])
        wait_for("the address to move", responds)

        [third] = holders(hosts)
        fleet.processes[third].kill()
        wait_for("the kernel to remove the address of a killed process", lambda: not holders([third]))


def test_an_address_that_is_in_use_is_rejected(c):
    with Hosts(1) as hosts:
        host = hosts[0]
        host.run("ip", "address", "add", "192.0.2.7/32", "dev", "lo")
        host.run("ip", "address", "add", "192.0.2.8/32", "dev", "lo", "valid_lft", "3600", "preferred_lft", "3600")
        subnet = host.address.rpartition(".")[0]
        host.run("ip", "route", "add", "198.51.100.0/24", "via", f"{subnet}.201")
        errors = dict.fromkeys((host.address, "192.0.2.7", "192.0.2.8"), "is already an address of this host")
        errors |= {f"{subnet}.201": "is a gateway", f"{subnet}.255": "broadcast address"}
        for address, error in errors.items():
            done = host.call(c.troupe, "up", "--runtime", "hollow", "--data-dir", host.data, "--api-vip", address)
            expect_in(error, done.stderr)
