"""`troupe join` and `troupe restart` without systemd. tests/vm/checks.py has the cases with it."""

import contextlib
import json
import os
import pathlib
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster
from harness import expect, expect_equal, expect_in, expect_not_in, run_command, wait_for

RUNS = "clusters"


def troupe(k, data, *words, status=0, **options):
    done = run_command([k.cluster.troupe, *words, "--data-dir", str(data)], **options)
    expect(done.returncode == status, f"{words[0]} exited with {done.returncode}: {done.stdout}{done.stderr}")
    return done.stderr if status else done.stdout


@contextlib.contextmanager
def foreground_cluster(k, folder, *flags):
    cluster = Cluster(k.cluster.troupe, folder, "first", "hollow", "--link-port", "0", *flags)
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.stop()


def test_restart_checks_the_settings_and_keeps_a_node_in_the_foreground(k):
    with k.folder() as folder:
        expect_in("there is no node in", troupe(k, folder, "restart", status=1))
        config, policy = pathlib.Path(folder, "config.yaml"), pathlib.Path(folder, "policy.yaml")
        config.write_text("")
        policy.write_text("rules: [")
        secret = pathlib.Path(folder, "secret")
        secret.write_text(run_command([k.cluster.troupe, "token", "discovery-secret"]).stdout)
        secret.chmod(0o644)
        with foreground_cluster(k, folder, "--config", str(config)) as cluster:
            for broken in (
                "max-pods: many",
                "node-ip: 192.0.2.77",
                "cluster-domain: other.example",
                f"audit-policy-file: {policy}",
                f"kubeconfig: {policy}",
                f"kubeconfig: {policy}/file",
                f"audit-log-path: {folder}/audit.log",
                "oidc-client-id: alone",
                "backup-s3-url: https://127.0.0.1:1/bucket",
                f"discovery-secret-file: {secret}",
            ):
                config.write_text(broken)
                expect_in("was not restarted", troupe(k, cluster.dir, "restart", status=1))
            config.write_text("tls-san: [restarted.example]")
            expect_in("is ready", troupe(k, cluster.dir, "restart"))
            expect_equal(cluster.process.poll(), None)
            expect_equal(pathlib.Path(cluster.log).read_text().count("restart_requested"), 1)
            expect_in("restarted.example", pathlib.Path(cluster.dir, "cluster.json").read_text())


def test_restart_accepts_a_flag_that_needs_a_stored_setting(k):
    with k.folder() as folder:
        config, policy = pathlib.Path(folder, "config.yaml"), pathlib.Path(folder, "policy.yaml")
        policy.write_text("{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}")
        config.write_text("")
        with foreground_cluster(k, folder, "--config", str(config)) as cluster:
            troupe(k, cluster.dir, "config", "set", f"audit-log-path={folder}/first.log", f"audit-policy-file={policy}")
            config.write_text(f"audit-policy-file: {policy}")  # This deletes the file of the stored policy.
            expect_in("is ready", troupe(k, cluster.dir, "restart"))
            config.write_text(f"audit-log-path: {folder}")
            expect_in("Is a directory", troupe(k, cluster.dir, "restart", status=1))
            config.write_text(f"audit-log-path: {folder}/second.log")
            expect_in("is ready", troupe(k, cluster.dir, "restart"))
            troupe(k, cluster.dir, "node", "list")
            wait_for("an audit event", pathlib.Path(folder, "second.log").read_text)
            expect_not_in("restart-check", os.listdir(cluster.dir))


def test_restart_checks_that_every_listener_can_open(k):
    with k.folder() as folder, socket.socket() as taken:
        data, config = pathlib.Path(folder, "node"), pathlib.Path(folder, "config.yaml")

        def configure(settings):
            config.write_text(json.dumps({"api-address": "127.0.0.1", "api-port": 0, "link-port": 0, **settings}))

        try:
            configure({})
            troupe(k, data, "up", "--detach", "--runtime=hollow", "--config", str(config))
            saved = json.loads((data / "cluster.json").read_text())
            port = saved["apiPort"]
            taken.bind(("127.0.0.2", port))
            taken.listen()
            for settings, reason in (
                ({"api-address": "192.0.2.77"}, "not an address of this host"),
                ({"api-address": "localhost"}, "not an IP address"),
                ({"api-address": "0.0.0.0", "api-port": port}, "another process"),
                ({"api-address": "127.255.255.255"}, "not an address of this host"),
                ({"api-port": saved["linkPort"], "link-port": saved["linkPort"]}, "(--link-port) uses that port"),
                ({"link-port": port}, "another process"),
                ({"ingress-http-port": port}, "which Troupe itself uses"),
                ({"ingress-https-port": saved["linkPort"], "link-port": saved["linkPort"]}, "which Troupe itself uses"),
                ({"ingress-http-port": 10250}, "which Troupe itself uses"),
                ({"ingress-http-port": 10256}, "which Troupe itself uses"),
                ({"ingress-http-port": 8080, "ingress-https-port": 8080}, "must differ"),
                ({"etcd-listen": "192.0.2.77:2379"}, "not an address of this host"),
                ({"etcd-listen": "2379"}, "HOST:PORT"),
                ({"etcd-listen": "etcd.example:0"}, "must be an IP address"),
                ({"etcd-listen": f"127.0.0.2:{port}"}, "another process"),
                ({"etcd-listen": f"localhost:{port}"}, "--api-port) uses that port"),
            ):
                configure(settings)
                output = troupe(k, data, "restart", status=1)
                expect_in("was not restarted", output)
                expect_in(reason, output)
            configure({"link-port": port})
            troupe(k, data, "restart", "--force", status=1)
            expect_equal(json.loads((data / "cluster.json").read_text())["linkPort"], saved["linkPort"])
            configure({"api-port": port, "etcd-listen": f"127.0.0.3:{port}"})
            expect_in("Cluster ready", troupe(k, data, "restart"))
            expect_in("is ready", troupe(k, data, "restart"))  # Now the node itself has both addresses.
            taken.close()
            configure({"api-address": "0.0.0.0", "api-port": port})
            expect_in("is ready", troupe(k, data, "restart"))
        finally:
            run_command([k.cluster.troupe, "down", "--purge", "--data-dir", str(data)])


def test_restart_keeps_no_network_socket_of_the_previous_run(k):
    with k.folder() as folder, socket.socket() as inherited:
        data = pathlib.Path(folder, "node")
        up = [k.cluster.troupe, "up", "--detach", "--runtime=hollow", "--api-port=0", "--link-port=0", f"--data-dir={data}"]

        def is_open():
            path = f"/proc/{(data / 'lock').read_text().strip()}/fd/{inherited.fileno()}"
            return os.path.realpath(path).endswith(f"socket:[{os.fstat(inherited.fileno()).st_ino}]")

        try:
            subprocess.run(up, pass_fds=[inherited.fileno()], capture_output=True, check=True, timeout=60)
            expect(is_open(), "the node did not inherit the socket")
            troupe(k, data, "restart")
            expect(not is_open(), "the socket is still open")
        finally:
            run_command([k.cluster.troupe, "down", "--purge", "--data-dir", str(data)])


def test_kubectl_finds_the_local_node_despite_an_emptied_kubeconfig(k):
    with k.folder() as home:
        pathlib.Path(home, "kubeconfig").symlink_to(k.cluster.kubeconfig)
        pathlib.Path(home, ".kube").mkdir()
        pathlib.Path(home, ".kube/config").write_text("{apiVersion: v1, kind: Config, clusters: [], contexts: [], users: []}")
        done = run_command(
            [k.cluster.troupe, "kubectl", "get", "namespaces"], env={"HOME": str(home), "TROUPE_DATA_DIR": str(home)}
        )
        expect_in("kube-system", done.stdout + done.stderr)


def test_join_can_be_repeated_and_a_stopped_node_keeps_its_flags(k):
    with k.folder() as folder, foreground_cluster(k, folder) as cluster:
        data = pathlib.Path(folder, "worker")
        token = troupe(k, cluster.dir, "token", "create").strip()
        join = ["join", "--no-service", "--runtime", "hollow", "--link-port", "0", "--node-name", "worker"]
        config = pathlib.Path(folder, "config.yaml")
        config.write_text("")

        def of_process(name):
            return pathlib.Path("/proc", (data / "lock").read_text().strip(), name).read_text()

        try:
            expect_in("troupe token create", troupe(k, data, *join, status=1))
            expect_in("Node worker ready", troupe(k, data, *join, "--node-label", "a=b", "--config", str(config), token))
            expect_not_in(token, of_process("cmdline") + of_process("environ") + (data / "cluster.json.command").read_text())
            expect_in("already running", troupe(k, data, *join, "-", stdin=token))
            with foreground_cluster(k, folder) as other:
                expect_in("belongs to another cluster", troupe(k, other.dir, *join, token, status=1))
            config.write_text("etcd-listen: 127.0.0.1:0")
            expect_in("was not restarted", troupe(k, data, "restart", status=1))
            config.write_text("")
            expect_in("Node worker is ready", troupe(k, data, "restart"))
            troupe(k, data, "down")
            troupe(k, data, "restart", env={**os.environ, "TROUPE_MAX_PODS": "many"})
            expect_in("--runtime=hollow", of_process("cmdline"))
            troupe(k, data, "down")
            with ThreadPoolExecutor() as pool:
                list(pool.map(lambda _: troupe(k, data, "restart"), range(2)))
        finally:
            run_command([k.cluster.troupe, "down", "--purge", "--data-dir", str(data)])
