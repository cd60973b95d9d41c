"""The main job on real input: images from a real builder and registry serve through an Ingress while the node is killed.

A normal run kills the node 3 times and the nightly run 100 times. TROUPE_KILLS and TROUPE_SEED override that.
"""

import contextlib
import functools
import http.client
import json
import os
import pathlib
import random
import tempfile

import real_images
from fleet import Fleet
from harness import Failure, expect, expect_equal, wait_for
from hosts import Hosts
from pod_sockets import take_down

RUNS = "hosts"
KILLS = int(os.environ.get("TROUPE_KILLS", 100 if os.environ.get("TROUPE_NIGHTLY") else 3))
SEED = int(os.environ.get("TROUPE_SEED", 1))
REGISTRY = "127.0.0.1:5000"
WORKLOADS = ("deployment/nginx", "deployment/orders", "statefulset/postgres")


def shell(host, script):
    process = host.start("sh", "-ec", script)
    expect(process.wait() == 0, process.text())
    return process.text()


class Bystanders:
    """A process, a mount with a file, a route and an nftables table on the host that are none of the node's business."""

    def __init__(self, host):
        self.host, self.process = host, host.start("sleep", "infinity")
        shell(host, "mkdir /run/bystander; mount -t tmpfs bystander /run/bystander; echo kept >/run/bystander/file")
        shell(host, "ip route add blackhole 198.51.100.0/24; nft 'add table ip bystander; add chain ip bystander kept'")
        self.before = self.state()

    def state(self):
        files = "findmnt /run/bystander; ls -ln /run/bystander; cat /run/bystander/file"
        return shell(self.host, f"{files}; ip route show 198.51.100.0/24; nft list table ip bystander")

    def check(self):
        expect(self.process.running(), "the bystander process was killed")
        expect_equal(self.state(), self.before)


@functools.cache
def image_layout(home):
    return os.environ.get("TROUPE_IMAGES") or real_images.build(pathlib.Path(tempfile.mkdtemp(dir=home), "real-images"))


def serve_images(bench, host):
    layout = image_layout(bench.home)
    config = pathlib.Path(host.folder, "registry.json")
    storage = {"filesystem": {"rootdirectory": f"{host.folder}/registry"}}
    log = {"level": "error", "accesslog": {"disabled": True}}
    config.write_text(json.dumps({"version": "0.1", "log": log, "storage": storage, "http": {"addr": REGISTRY}}))
    host.start("docker-registry", "serve", config)
    wait_for("the registry", lambda: host.run("curl", "--noproxy", "*", "-sf", f"http://{REGISTRY}/v2/"))
    for image in real_images.IMAGES:
        source, target = f"oci:{layout}:{image}", f"docker://{REGISTRY}/shop/{image}:1"
        host.run("skopeo", "copy", "--insecure-policy", "--dest-tls-verify=false", source, target)


def request(hosts, method, path, entry=0):
    try:
        with contextlib.closing(http.client.HTTPConnection("shop.test")) as connection:
            connection.sock = hosts.outside.connect(hosts[entry].address, 80, 20)
            connection.request(method, path)
            response = connection.getresponse()
            body = response.read().decode()
    except (OSError, http.client.HTTPException) as e:
        raise Failure(f"{method} {path}: {e!r}") from None
    expect(response.status == 200, f"{method} {path}: {response.status} {body}")
    return body


def check_shop(hosts, k, order):
    """All rollouts complete, both servers respond, and the database has every order so far."""
    for workload in WORKLOADS:
        done = k.call("rollout", "status", workload, "--timeout=170s")
        expect(done.returncode == 0, done.stderr + k.run("get", "pods") + k.run("events", "--types=Warning"))
    wait_for("a page from nginx", lambda: request(hosts, "GET", "/").startswith("nginx-"))
    orders = wait_for("a new order", lambda: request(hosts, "PUT", f"/orders/{order}"))
    expect_equal(json.loads(orders), list(range(order + 1)))


def kill_during_rollout(fleet, k, rng):
    """Kills the node after a random number of pod updates, so that it dies at different steps of a start or a stop."""
    restarted = [WORKLOADS[0], *rng.sample(WORKLOADS[1:], rng.randrange(3))]
    patch = {"spec": {"template": {"metadata": {"annotations": {"rollout": str(rng.random())}}}}}
    with k.stream("get", "pods", "--watch", "-o", "name") as updates:
        updates.until("postgres-0\n")  # The last line of the initial list.
        k.run("patch", *restarted, "--type=merge", "-p", json.dumps(patch))
        for _ in range(rng.randrange(1, 16)):
            updates.until("\n")
        node = fleet.processes[fleet.first]
        node.kill()
        node.wait()


def test_a_shop_survives_kills_of_its_node(bench):
    with Hosts(1) as hosts:
        host, fleet, rng = hosts[0], Fleet(bench, hosts, "embedded"), random.Random(SEED)
        bystanders = Bystanders(host)
        serve_images(bench, host)
        fleet.up(host)
        k = fleet.kubectl(host)
        k.run("apply", "-f", str(real_images.SHOP / "shop.yaml"))
        check_shop(hosts, k, 0)
        for kill in range(1, KILLS + 1):
            kill_during_rollout(fleet, k, rng)
            fleet.again(host)
            bystanders.check()
            check_shop(hosts, k, kill)
        masters = "pgrep -cf '^nginx: master'; pgrep -cx java; pgrep -cf '^postgres -c'"
        wait_for("the old containers to exit", lambda: expect_equal(shell(host, masters).split(), ["3", "1", "1"]) is None)
        take_down(fleet, host)
        bystanders.check()
        expect_equal(shell(host, f"grep {host.data} /proc/mounts || :; pgrep -l 'nginx|java' || :"), "")
        expect_equal(shell(host, "pgrep -l 'postgres|conmon' || :"), "")
