"""`troupe cluster`, on a host that stands for a developer's machine."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import socket
import threading

from harness import IDLE, IMAGE, deployment, expect, expect_equal, expect_in, manifest, pod, service, wait_for
from hosts import Hosts
from schedule import has_own_mount_namespace

RUNS = "hosts"
NEEDS = ("node", "token")
SERVER = "echo hello >/tmp/index.html; httpd -p 8080 -h /tmp; " + IDLE
MACHINE_ADDRESS = "198.51.100.7"  # The cluster has the same subnet as the hosts of the tests.
OTHER_CONTEXT = {"apiVersion": "v1", "kind": "Config", "contexts": [{"name": "work", "context": {"cluster": "work"}}]}
# Stands for `docker save --output FILE -- NAME`.
DOCKER = '#!/bin/sh\n[ "$5" = {image} ] || {{ echo "No such image: $5" >&2; exit 1; }}\ncp {archive} "$3"\n'
ORDINARY_UID = 54321
AS_USER = f"""mount -t tmpfs tmpfs /dev/net; mknod -m 666 /dev/net/tun c 10 200
mount --bind "$0/etc/passwd" /etc/passwd; mount --bind "$0/etc/subuid" /etc/subuid; mount --bind "$0/etc/subuid" /etc/subgid
cd "$0"; exec setpriv --reuid {ORDINARY_UID} --regid {ORDINARY_UID} --clear-groups --reset-env "$@"
"""


class Machine:
    def __init__(self, bench, hosts):
        self.host, self.troupe, self.home = hosts[0], bench.troupe, pathlib.Path(hosts.home)
        self.kubeconfig, self.clusters = self.home / "config", self.home / "c"
        self.kubeconfig.write_text(json.dumps(OTHER_CONTEXT))
        for engine in ("docker", "podman"):
            (self.home / engine).write_text(DOCKER.format(image=IMAGE, archive=bench.image()))
            (self.home / engine).chmod(0o755)
        path = f"PATH={self.home}:{os.environ['PATH']}"
        directories = [f"TMPDIR={self.home}", f"TROUPE_CLUSTERS_DIR={self.clusters}"]
        self.command = ["env", path, f"KUBECONFIG={self.kubeconfig}", *directories, self.troupe]
        # The mounts that this namespace inherited from other tests disappear when those tests delete the directories.
        mounts = self.host.run("findmnt", "-ln", "-o", "TARGET").splitlines()
        self.foreign_mounts = {each for each in mounts if each.startswith(("/run/", "/tmp/", "/var/"))}

    def become_ordinary_user(self, image):
        """Later commands run as a user with subordinate IDs, who exists only in their mount namespace."""
        home = self.home / "u"
        (home / "etc").mkdir(parents=True)
        (home / "etc/passwd").write_text(f"root:x:0:0::/root:/bin/sh\nuser:x:{ORDINARY_UID}:{ORDINARY_UID}::{home}:/bin/sh\n")
        (home / "etc/subuid").write_text("user:900000:65536\n")
        shutil.copy(image, home / "web.tar")
        shutil.copy(self.troupe, home / "troupe")
        self.home.chmod(0o755)
        self.host.run("chown", "-R", f"{ORDINARY_UID}:{ORDINARY_UID}", str(home))
        self.command = ["unshare", "--mount", "sh", "-ec", AS_USER, str(home), str(home / "troupe")]
        return home

    def run(self, *args):
        return self.host.run(*self.command, *args)

    def fails(self, *args):
        done = self.host.call(*self.command, *args)
        expect(done.returncode != 0, done.stdout)
        return done.stderr

    def apply(self, *objects):
        (self.home / "objects.json").write_text(manifest(list(objects)))
        self.run("kubectl", "apply", "-f", str(self.home / "objects.json"))

    def statuses(self):
        return {each["name"]: each["status"] for each in json.loads(self.run("cluster", "list", "-o", "json"))}

    def state(self):
        expect(has_own_mount_namespace(), "other tests would change the mounts; add this module to OWN_MOUNTS in run.py")
        script = (
            f"ip -o link; ip route; nft list ruleset; ls /run/netns; findmnt -ln -o TARGET; pgrep -fa '{self.clusters}/[a-z]'"
        )
        lines = self.host.call("sh", "-c", script).stdout.splitlines()
        return [line for line in lines if line not in self.foreign_mounts and not self.is_in_other_test(line)]

    def is_in_other_test(self, path):
        """The path of an inherited mount is not constant, because its test still runs."""
        return path.startswith(f"{self.home.parent}/troupe-host-") and not path.startswith(str(self.home))

    def page(self):
        return self.host.call("curl", "-s", "-m", "2", "http://127.0.0.1:8080/").stdout.strip()


@contextlib.contextmanager
def greeter(host):
    """Responds to the first client."""

    def greet():
        with contextlib.suppress(OSError), server.accept()[0] as client:
            client.recv(4096)
            client.sendall(b"HTTP/1.0 200 OK\r\n\r\nwelcome")

    with host.network(), socket.create_server((MACHINE_ADDRESS, 9000)) as server:
        threading.Thread(target=greet, daemon=True).start()
        yield


def test_a_cluster_is_created_stopped_started_and_deleted(c):
    with Hosts(1) as hosts:
        m = Machine(c, hosts)
        m.host.run("ip", "address", "add", MACHINE_ADDRESS, "dev", "lo")
        before = m.state()
        m.run("cluster", "create", "dev", "--nodes", "3", "--control-planes", "3", "--publish", "8080:30080")
        try:
            members = json.loads(m.run("kubectl", "get", "--raw", "/troupe/v1/store"))["members"]
            expect_equal([member["voter"] for member in members], [True] * 3)
            expect_equal(m.run("kubectl", "config", "current-context").strip(), "troupe-dev")
            expect_in("already exists", m.fails("cluster", "create", "dev"))
            expect_in("the port is in use", m.fails("cluster", "create", "other", "-p", "8080:80"))
            expect_equal(m.statuses(), {"dev": "Running"})

            expect_in("docker: No such image: absent:1", m.fails("image", "load", "absent:1", "--cluster", "dev"))
            m.run("image", "load", IMAGE, "--cluster", "dev")
            web = service("web", "web", type="NodePort", ports=[{"port": 80, "targetPort": 8080, "nodePort": 30080}])
            client = deployment("client", template={"nodeName": "dev-2"}, command=["sh", "-c", IDLE])
            m.apply(deployment("web", template={"nodeName": "dev-3"}, command=["sh", "-c", SERVER]), web, client)
            m.run("kubectl", "rollout", "status", "deploy/client", "--timeout=90s")
            wait_for("the published port", lambda: m.page() == "hello")
            in_client = ("kubectl", "exec", "deploy/client", "--")
            wait_for(
                "the Service's name", lambda: m.run(*in_client, "timeout", "5", "wget", "-qO-", "http://web").strip() == "hello"
            )
            with greeter(m.host):
                expect_in("welcome", m.run(*in_client, "timeout", "30", "wget", "-qO-", f"http://{MACHINE_ADDRESS}:9000"))

            # The node's lock has a PID of its own namespace.
            second = ("--data-dir", str(m.clusters / "dev/2/data"))
            expect_in("run 'troupe cluster stop dev'", m.fails("down", *second))
            expect_in("run 'troupe cluster delete dev'", m.fails("down", "--purge", *second))
            expect_in("belongs to the local cluster dev", m.run("status", *second))
            expect_equal(json.loads(m.run("status", "-o", "json", *second))["cluster"], "dev")
            m.run("cluster", "stop", "dev")
            expect_equal((m.statuses(), m.state()), ({"dev": "Stopped"}, before))
            m.run("cluster", "start", "dev")
            wait_for("the pods after the start", lambda: m.page() == "hello")
            instance = json.loads((m.clusters / "dev/3/data/cluster.json").read_text())["instance"]
        finally:
            m.run("cluster", "delete", "dev")
        expect_equal((m.state(), list(m.clusters.iterdir())), (before, []))
        expect_equal(m.run("kubectl", "config", "get-contexts", "-o", "name").split(), ["work"])
        expect_equal(
            [str(path) for depth in ("", "*/") for path in pathlib.Path("/sys/fs/cgroup").glob(f"{depth}*{instance}*")], []
        )


def test_an_ordinary_user_runs_a_cluster_and_adds_a_node(c):
    with Hosts(1) as hosts:
        m = Machine(c, hosts)
        home = m.become_ordinary_user(c.image())
        before = m.state()
        created = m.host.call(*m.command, "cluster", "create", "dev", "--publish", "8080:30080")
        expect(created.returncode == 0, created.stderr)
        try:
            expect_in("limits are not enforced", created.stderr)
            expect_equal((home / ".kube/config").stat().st_uid, ORDINARY_UID)
            m.run("image", "load", str(home / "web.tar"), "--cluster", "dev")
            m.run("cluster", "add-node", "dev")
            web = service("web", "web", type="NodePort", ports=[{"port": 80, "targetPort": 8080, "nodePort": 30080}])
            template = {"nodeName": "dev-2", "securityContext": {"runAsUser": 65534, "fsGroup": 2000}}
            template["volumes"] = [{"name": "tmp", "emptyDir": {}}]
            container = {"resources": {"limits": {"memory": "64Mi"}}, "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}]}
            m.apply(deployment("web", template=template, command=["sh", "-c", SERVER], **container), web)
            wait_for("the published port", lambda: m.page() == "hello")
            checks = [{"http": "http://web/", "timeout": "300ms", "recoverWithin": "30s"}]
            faults = [{"fault": kind, "pods": "app=web", "for": "1s"} for kind in ("pause", "partition")]
            (home / "chaos.json").write_text(
                json.dumps({"name": "n", "app": {}, "run": "1s", "faults": faults, "checks": checks})
            )
            expect_in("probes failed", m.run("chaos", "run", str(home / "chaos.json"), "--cluster", "dev"))
            m.run("cluster", "add-node", "dev")
            m.run("kubectl", "delete", "node", "dev-3")
            wait_for("the removal", lambda: json.loads(m.run("cluster", "list", "-o", "json"))[0]["nodes"] == 2)
            expect_in("without root, use a host port from", m.fails("cluster", "create", "low", "-p", "80:80"))
            m.run("cluster", "stop", "dev")
            m.run("cluster", "start", "dev")
            wait_for("the pod after the start", lambda: m.page() == "hello")
            (home / ".local/share/troupe-clusters/dev/local-cluster.json").write_text("")
            expect_equal(m.statuses(), {"dev": "Damaged"})
        finally:
            m.run("cluster", "delete", "dev")
        expect_equal((m.state(), list((home / ".local/share/troupe-clusters").iterdir())), (before, []))


def test_each_result_is_usable_when_its_command_returns(c):
    name = "memcached-operator-test-e2e-on-kubernetes-v1.34"
    with Hosts(1) as hosts:
        m = Machine(c, hosts)
        m.host.run("ip", "address", "add", MACHINE_ADDRESS, "dev", "lo")
        (m.home / "docker").write_text('#!/bin/sh\ncp "$ENGINE_SETTING" "$3"\n')
        (m.home / "podman").write_text("#!/bin/sh\nexit 127\n")
        m.command.insert(1, f"ENGINE_SETTING={c.image()}")
        m.run("cluster", "create", name)
        try:
            expect_in(f"{name}-1", m.run("kubectl", "get", "nodes", "-l", "node-role.kubernetes.io/control-plane"))
            m.run("kubectl", "get", "serviceaccount/default", "storageclass/standard")
            m.run("image", "load", IMAGE)
            m.apply(pod("client", IDLE))
            m.run("cluster", "add-node", name)
            expect_equal(m.run("kubectl", "get", "node", f"{name}-2", "-o", "jsonpath={.spec.taints[*].key}").strip(), "")
            server = json.loads(m.run("cluster", "list", "-o", "json"))[0]["server"]
            m.run("kubeconfig", "create", "jane", "--server", server, "--out", str(m.home / "jane"))
            expect_in("jane", m.run("kubectl", "--kubeconfig", str(m.home / "jane"), "auth", "whoami"))
            m.run("store", "snapshot", "save", str(m.home / "backup"))
            m.run("store", "snapshot", "status", str(m.home / "backup"))

            m.run("kubectl", "wait", "--for=condition=Ready", "pod/client", "--timeout=90s")
            expect((m.clusters / name / "1/data/device-plugins/kubelet.sock").is_socket(), "the socket is missing")
            fetch = ("kubectl", "exec", "client", "--", "timeout", "30", "wget", "-qO-", "http://host.docker.internal:9000")
            with m.host.network(), socket.create_server(("127.0.0.1", 9000)):
                expect_in("refused", m.fails(*fetch))
            with greeter(m.host):
                expect_in("welcome", m.run(*fetch))
        finally:
            m.run("cluster", "delete", name)


def test_concurrent_commands_take_turns_and_a_new_kubeconfig_belongs_to_the_user(c):
    with Hosts(1) as hosts:
        m = Machine(c, hosts)
        before, user_home = m.state(), m.home / "user"
        user_home.mkdir()
        os.chown(user_home, 1234, 1234)
        m.command.insert(1, "SUDO_UID=1234")
        m.run("cluster", "create", "x", "--kubeconfig", str(user_home / ".kube/config"))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda verb: m.host.call(*m.command, "cluster", verb, "x"), ("stop", "start", "delete")))
        expect_equal((m.state(), list(m.clusters.iterdir())), (before, []))
        expect_equal({(user_home / name).stat().st_uid for name in (".kube", ".kube/config")}, {1234})


def test_invalid_requests_create_nothing(c):
    with Hosts(1) as hosts:
        m = Machine(c, hosts)
        for args, error in (
            (["create", "../x"], "invalid cluster name"),
            (["create", "a" * 51], "use up to 50"),
            (["create", "a" * 50, "--nodes", "10"], "a shorter cluster name or fewer nodes"),
            (["delete", "."], "invalid cluster name"),
            (["stop", "absent"], "there is no cluster absent"),
            (["create", "a", "-p", "8080"], "invalid port"),
            (["create", "a", "-p", "8080:70000"], "invalid port"),
            (["create", "a", "-p", "5353:53/udp"], "UDP needs another address"),
            (["create", "a", "--control-planes", "3"], "must not be greater"),
            (["create", "a", "--up-flag=--no-such-flag"], "--no-such-flag"),
        ):
            expect_in(error, m.fails("cluster", *args))
        expect_equal(m.statuses(), {})
