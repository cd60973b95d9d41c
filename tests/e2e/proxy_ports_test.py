"""The health and metrics ports of the Service proxy."""

import http.client
import json
import socket

from fleet import Fleet
from harness import expect, expect_equal, expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"
HEALTH_PORT, METRICS_PORT = 10256, 10249


def get(host, port, path):
    """Returns the status and the body, or (0, "") if the port is closed."""
    connection = http.client.HTTPConnection("127.0.0.1", port)
    try:
        connection.sock = host.connect("127.0.0.1", port)
    except ConnectionRefusedError:
        return 0, ""
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


def test_ports_follow_the_node_and_the_component(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        with host.network():
            occupied = socket.create_server(("0.0.0.0", HEALTH_PORT))
        with occupied:
            process = fleet.up(host)
            fleet.ready(host)
            expect_equal(get(host, METRICS_PORT, "/proxyMode"), (200, "nftables"))
            # close() is not enough: a child that another thread has forked keeps the socket listening until its exec.
            occupied.shutdown(socket.SHUT_RDWR)
        wait_for("the health port to open", lambda: get(host, HEALTH_PORT, "/healthz")[0] == 200)
        expect(json.loads(get(host, HEALTH_PORT, "/healthz")[1])["nodeEligible"], "the node is eligible")
        expect_in("kubeproxy_sync_proxy_rules_duration_seconds_count", get(host, METRICS_PORT, "/metrics")[1])
        expect_equal(host.run("cat", "/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait").strip(), "3600")
        expect_in(f"127.0.0.1:{METRICS_PORT}", host.run("ss", "-ltnH").split())

        fleet.kubectl(host).run("taint", "node", host.name, "ToBeDeletedByClusterAutoscaler=1:NoSchedule")
        wait_for("the health check to fail", lambda: get(host, HEALTH_PORT, "/healthz")[0] == 503)
        expect_equal(get(host, HEALTH_PORT, "/livez")[0], 200)

        process.stop()
        fleet.up(host, "--disable", "proxy")
        fleet.ready(host)
        expect_equal([get(host, port, "/healthz")[0] for port in (HEALTH_PORT, METRICS_PORT)], [0, 0])
