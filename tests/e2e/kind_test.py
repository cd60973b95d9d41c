"""A local cluster as a replacement for kind, and the recipes of docs/guide/local-clusters.md. Troupe runs without root."""

import contextlib
import json
import pathlib
import re
import shutil
import socket

from harness import IDLE, IMAGE, Skipped, deployment, expect, expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from image_test import Registry
from local_cluster_test import ORDINARY_UID, Machine
from long_tests import long_only

RUNS = "hosts"
NEEDS = ("node", "token")
PAGE = pathlib.Path(__file__).parents[2] / "docs/guide/local-clusters.md"
CONFIG = """kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
name: dev
nodes:
- role: control-plane
  image: kindest/node:v1.34.0
- role: worker
  labels: {tier: web}
  extraPortMappings: [{containerPort: 7000, hostPort: 7001}]
  extraMounts: [{hostPath: ./etc, containerPath: /kind-test/etc, readOnly: true}]
"""


class Developer(Machine):
    def __init__(self, bench, hosts):
        super().__init__(bench, hosts)
        self.archive = bench.image()
        self.project = self.become_ordinary_user(self.archive)

    def shell(self, script):
        return self.host.call(*self.command[:-1], "sh", "-ec", f"PATH=$PWD:$PATH; {script}")

    def write(self, name, content):
        (self.project / name).write_text(content)
        (self.project / name).chmod(0o755)

    def copy_recipe(self, name):
        self.write(name, re.search(f"\n# {name}\n(.*?)```", PAGE.read_text(), re.S)[1])

    def copy_image(self, target, *flags):
        self.host.run(
            "skopeo", "copy", "--insecure-policy", "--dest-tls-verify=false", *flags, f"docker-archive:{self.archive}", target
        )

    def image_names(self):
        return {tag for image in json.loads(self.run("image", "ls", "-o", "json")) for tag in image["tags"]}

    @contextlib.contextmanager
    def cluster(self, *flags):
        created = self.host.call(*self.command, "cluster", "create", *flags)
        expect(created.returncode == 0, created.stderr)
        try:
            yield created.stderr
        finally:
            self.run("cluster", "delete", "dev")


def echo_in_parallel(port, count):
    """Each client half-closes its connection before it reads the response."""
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(socket.create_connection(("127.0.0.1", port), timeout=60)) for _ in range(count)]
        for number, client in enumerate(clients):
            client.sendall(bytes([number]) * 40000)
            client.shutdown(socket.SHUT_WR)
        return all(client.makefile("rb").read() == bytes([number]) * 40000 for number, client in enumerate(clients))


def test_a_kind_configuration_and_a_local_registry_survive_a_restart(c):
    with Hosts(1) as hosts, hosts[0].network(), Registry(hosts.home) as registry:
        m = Developer(c, hosts)
        address = registry.address.replace("127.0.0.1", "localhost")
        m.copy_image(f"docker://{address}/web:1")
        m.write("kind.yaml", CONFIG)
        with m.cluster("--config", "kind.yaml", "--registry", address) as warnings:
            expect_in("not applied: nodes[0].image", warnings)
            m.run("cluster", "stop", "dev")
            expect_in("troupe cluster start dev", m.shell("troupe status").stdout)
            m.run("cluster", "start", "dev")
            hosting = m.run("kubectl", "get", "cm", "-n", "kube-public", "local-registry-hosting", "-o", "yaml")
            expect_in(f'host: "{address}"', hosting)

            claim = {
                "storageClassName": "standard",
                "accessModes": ["ReadWriteOnce"],
                "resources": {"requests": {"storage": "1Mi"}},
            }
            volumes = [
                {"name": "host", "hostPath": {"path": "/kind-test/etc"}},
                {"name": "data", "ephemeral": {"volumeClaimTemplate": {"spec": claim}}},
            ]
            spec = {"nodeSelector": {"tier": "web"}, "hostNetwork": True, "volumes": volumes}
            mounts = [{"name": name, "mountPath": f"/{name}"} for name in ("host", "data")]
            m.apply(pod("echo", f"nc -ll -p 7000 -e cat & {IDLE}", spec=spec, image=f"{address}/web:1", volumeMounts=mounts))
            m.run("kubectl", "wait", "--for=condition=Ready", "pod/echo", "--timeout=90s")
            expect_in(str(ORDINARY_UID), m.run("kubectl", "exec", "echo", "--", "cat", "/host/passwd"))
            expect_in("Read-only", m.fails("kubectl", "exec", "echo", "--", "touch", "/host/new"))
            expect(not pathlib.Path("/kind-test").exists(), "the mount point is on the machine")

            wait_for("the server", lambda: ":7000" in m.run("kubectl", "exec", "echo", "--", "netstat", "-ltn"))
            expect(echo_in_parallel(7001, 4), "a response is incomplete")
            queues = [int(line.split()[2]) for line in m.host.run("ss", "-Hltn").splitlines()]
            expect(len(queues) == 3 and min(queues) >= 128, queues)


def test_commands_follow_the_current_context(c):
    with Hosts(1) as hosts, hosts[0].network(), Registry(hosts.home, private=True) as registry:
        m = Developer(c, hosts)
        private = f"{registry.address}/private:1"
        m.copy_image(f"docker://{private}", *registry.credentials)
        m.copy_image(f"docker-archive:{m.project}/podman.tar:localhost/shop:1")
        m.write("docker", "#!/bin/sh\nexit 127\n")
        m.write("podman", '#!/bin/sh\ncp podman.tar "$3"\n')
        with m.cluster("dev", "--nodes", "2"):
            m.run("kubectl", "config", "rename-context", "troupe-dev", "renamed")
            for source in ("shop:1", "- <podman.tar"):
                expect_in("loaded docker.io/library/shop:1", m.shell(f"troupe image load {source}").stdout)
                m.run("image", "rm", "shop:1")
            m.run("image", "pull", private, "--user", "joe", "--password", "secret")
            expect_equal(m.image_names(), {"localhost/shop:1", private})
            expect_equal([node["name"] for node in json.loads(m.run("status", "-o", "json"))["nodes"]], ["dev-1", "dev-2"])
            report = m.shell("troupe doctor --skip pod-traffic").stdout
            expect("The local cluster dev is running" in report and "responds" in report and "as root" not in report, report)

            m.run("kubectl", "config", "unset", "current-context")
            expect_in("--cluster", m.fails("image", "rm", private))
            expect_in("dev-2", m.shell("troupe cluster kubeconfig dev >copy; KUBECONFIG=copy troupe status").stdout)


def test_the_error_names_the_apparmor_restriction(c):
    with Hosts(1) as hosts:
        m = Developer(c, hosts)
        # Only the command's mount namespace has the imitated sysctl and the failing `unshare`.
        restrict = """mount -t tmpfs tmpfs /proc/sys/kernel; echo 1 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns
            mount --bind /bin/false "$(command -v unshare)"; """
        m.command[4] = restrict + m.command[4]
        expect_in("cluster apparmor-profile | sudo tee", m.fails("cluster", "create", "dev"))
        expect_in(f'"{m.project}/troupe" flags=(unconfined) {{\n  userns,', m.run("cluster", "apparmor-profile"))


@long_only("kind.commands_follow_the_current_context")
def test_the_ci_recipe_returns_the_result_and_deletes_its_cluster(c):
    with Hosts(1) as hosts:
        m = Developer(c, hosts)
        m.copy_recipe("ci.sh")
        m.write("web.yaml", json.dumps(deployment("web", image=IMAGE)))
        for status in (0, 7):
            m.write("run-tests", f"#!/bin/sh\ntroupe kubectl exec deploy/web -- sh -c 'exit {status}'\n")
            done = m.shell("sh ci.sh web.tar")
            expect(done.returncode == status, done.stdout + done.stderr)
            expect_equal(m.statuses(), {})


@long_only("kind.a_kind_configuration_and_a_local_registry_survive_a_restart")
def test_the_tilt_recipe_deploys_through_the_registry(c):
    tilt = shutil.which("tilt")
    if not tilt:
        raise Skipped("tilt is not installed")
    with Hosts(1) as hosts, hosts[0].network(), Registry(hosts.home) as registry:
        m = Developer(c, hosts)
        m.copy_recipe("Tiltfile")
        m.write("web.yaml", json.dumps(deployment("web", image="web")))
        m.write("Dockerfile", "FROM docker-archive:web.tar\nCOPY web.yaml /\n")
        with m.cluster("dev", "--registry", registry.address):
            done = m.shell(
                f"""mkdir app run; mv Tiltfile Dockerfile web.* app; cd app
                XDG_RUNTIME_DIR=~/run STORAGE_DRIVER=vfs TILT_DISABLE_ANALYTICS=1 DOCKER_HOST=unix://$HOME/none {tilt} ci"""
            )
            expect(done.returncode == 0, done.stdout + done.stderr)
            expect_in("Deployment", m.run("kubectl", "exec", "deploy/web", "--", "cat", "/web.yaml"))
