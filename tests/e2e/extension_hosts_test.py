"""A control plane without routes to pods reaches the servers that extend it through their kubelets."""

from typing import Any

from extensions import Server, api_service
from fleet import API_PORT, Fleet
from harness import expect, expect_in, service
from hosts import Hosts
from pod_sockets import Pod, take_down
from raw_client import RawClient
from remote_things import Things, talk_after_upgrade

RUNS = "hosts"
NEEDS = ("node", "token")


def test_an_api_service_on_a_worker(c: Any) -> None:
    with Hosts(2) as hosts:
        first, worker = hosts
        fleet = Fleet(c, hosts)
        fleet.up(first)
        fleet.runtime = "embedded"
        fleet.join(worker, roles="worker")
        loading = worker.start(c.troupe, "image", "load", "--data-dir", worker.data, c.image())
        expect(loading.wait(180) == 0, loading.text())
        k, pod = fleet.kubectl(first), Pod("things", worker, "things")
        k.apply(pod.manifest)
        pod.find(k)
        with pod.network():
            server = Server(hosts.home, "things.default.svc", Things("things/a").answer, address="")
        with server:
            port = server.server_port
            k.apply(service("things", "things", port, port), api_service("example.com", "v2", "things", server))
            k.run("wait", "--for=condition=Available", "apiservice", "v2.example.com")
            expect_in('"name": "a"', k.run("get", "--raw", "/apis/example.com/v2/namespaces/shop/things"))
            with hosts.outside.network():
                client = RawClient(k, (first.address, API_PORT))
            with client:
                talk_after_upgrade(client)
        take_down(fleet, worker)
