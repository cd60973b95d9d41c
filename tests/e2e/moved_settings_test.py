"""Discovery, manifests and the API survive a restart, a move, or the loss of the network."""

import json
import pathlib

from fleet import Fleet
from harness import expect, expect_in, wait_for
from hosts import Hosts
from lan_discovery_test import secret_file
from pod_sockets import Pod, socket_in, take_down

RUNS = "hosts"


def add_manifest(host):
    path = pathlib.Path(host.data, "manifests", "kept.json")
    path.parent.mkdir(mode=0o700, exist_ok=True)
    path.touch(mode=0o600)
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "kept"}}))


def output(c, host, *args):
    done = host.call(c.troupe, *args, "--data-dir", host.data)
    return done.stdout + done.stderr


def test_discovery_and_manifests_follow_the_control_plane(c):
    with Hosts(3) as hosts:
        source, target, worker = hosts
        fleet = Fleet(c, hosts)
        secret = secret_file(c, source)
        discover = ("node", "--discover", "--discovery-secret-file", secret)
        first = fleet.up(source, "--discovery-secret-file", secret)
        fleet.join(target, roles="worker")
        first.stop()
        fleet.again(source).says("beacon: answering")

        add_manifest(source)
        fleet.of(source, "component", "move", "control-plane", "--to", target.name)
        expect(pathlib.Path(target.data, "manifests", "kept.json").exists(), "the manifest was not copied")
        fleet.start(worker, *discover).says("ready in", 60)
        wait_for("the warning", lambda: "ManifestsLeftBehind" in output(c, target, "inspect", "problems"))

        expect_in("--discover", fleet.of(target, "token", "list"))
        fleet.of(target, "config", "set", "discovery-secret-file=")
        wait_for("the end of the token", lambda: "--discover" not in fleet.of(target, "token", "list"))


def test_a_host_setting_blocks_a_move_and_a_removed_server_hands_over_manifests(c):
    with Hosts(2) as hosts:
        first, second = hosts
        fleet = Fleet(c, hosts)
        fleet.up(first, "--etcd-listen", "127.0.0.1:2379")
        fleet.add(second, "control-plane,worker", "--storage-quota", "1Gi")
        move = ("component", "move", "apiserver", "--from", first.name, "--to", second.name, "--yes")
        expect_in("--etcd-listen", output(c, first, *move))
        expect_in("The move of apiserver", output(c, first, "doctor", "--skip", "host", "--skip", "pod-traffic"))

        add_manifest(second)
        expect_in("--storage-quota=1Gi", output(c, first, "node", "remove", second.name))
        expect(pathlib.Path(first.data, "manifests", "kept.json").exists(), "the manifest was not copied")


def test_pods_reach_the_api_without_a_network(c):
    with Hosts(1) as hosts:
        host = hosts[0]
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(host)
        fleet.load_image(host)
        k = fleet.kubectl(host)
        client = Pod("client", host, "client")
        k.apply(client.manifest)
        client.find(k)
        address = k.json("get", "service", "kubernetes")["spec"]["clusterIP"]

        def connects():
            with socket_in(client) as connection:
                connection.settimeout(1)
                return connection.connect_ex((address, 443)) == 0

        wait_for("the API", connects)
        host.run("ip", "address", "flush", "dev", "eth0")
        wait_for("the API without an address", connects)
        take_down(fleet, host)
