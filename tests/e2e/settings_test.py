"""The settings of a node, their precedence, and the commands that stop a node or delete its data."""

import json
import os
import pathlib
import re

import cluster
from harness import Stream, expect, expect_equal, expect_in, expect_not_in, pod, run_command, wait_for
from lifecycle_test import Nodes

RUNS = "clusters"


def kubectl(k, nodes, *args, **options):
    done = run_command([k.binary, "--kubeconfig", f"{nodes.data('a')}/kubeconfig", *args], env=k.env, **options)
    expect(done.returncode == 0, done.stderr)
    return done.stdout


def rejected(done, message):
    expect(done.returncode != 0 and message in done.stderr, f"expected '{message}': {done.stdout}{done.stderr}")


def test_every_command_prefers_flag_to_variable_to_file(k):
    """No directory can be created in /proc, so each command fails and names the one that it chose."""
    with k.folder() as folder:
        config = pathlib.Path(folder, "config.yaml")
        config.write_text("data-dir: /proc/from-file\n")
        with_file = dict(os.environ, TROUPE_CONFIG=str(config))
        with_variable = dict(with_file, TROUPE_DATA_DIR="/proc/from-variable")
        for command in ("up", "node", "service", "down", "down --purge", "node reset", "status", "store recover"):
            for source, flags, env in (
                ("flag", ["--data-dir", "/proc/from-flag"], with_variable),
                ("variable", [], with_variable),
                ("file", [], with_file),
            ):
                done = run_command([k.cluster.troupe, *command.split(), *flags], env=env)
                expect_equal((command, set(re.findall(r"/proc/from-(\w+)", done.stdout + done.stderr))), (command, {source}))
        image = cluster.sample_image(os.path.dirname(k.cluster.dir))
        done = run_command([k.cluster.troupe, "image", "load", image, "--data-dir", folder], env=with_variable)
        expect(done.returncode == 0 and os.path.isdir(f"{folder}/images"), done.stderr)


def test_an_unreadable_settings_file_does_not_select_the_default_directory(k):
    with k.folder() as folder:
        env = {"HOME": folder, "TROUPE_CONFIG": f"{folder}/missing.yaml"}
        for command in ("image ls", "store recover", "token list", "doctor", "kubectl config current-context"):
            rejected(run_command([k.cluster.troupe, *command.split()], env=env), "missing.yaml")
        for arguments in (["version"], ["image", "ls", "--data-dir", folder]):
            expect_equal(run_command([k.cluster.troupe, *arguments], env=env).returncode, 0)


def test_version_flag_and_help_command(k):
    def output(*args):
        return run_command([k.cluster.troupe, *args]).stdout

    expect_equal(output("--version"), output("version"))
    commit = json.loads(output("version", "--json"))["gitCommit"]
    expect(commit or not (pathlib.Path(__file__).parents[2] / ".git").exists(), "a build from a clone has no commit")
    expect_in(f") commit {commit[:12] or 'unknown'}", output("version"))
    expect_in("--purge", output("help", "down"))


def test_settings_apply_to_all_nodes_and_survive_a_restart(k):
    with k.folder() as folder, Nodes(k, folder) as nodes:
        config = pathlib.Path(folder, "config.yaml")
        config.write_text("tls-san: [API.example.test, 192.0.2.7]\nnode-label:\n- disk=ssd\n- rack=7\ndetach: true\n")
        network = ["--cluster-cidr", "198.19.0.0/17", "--service-cidr", "198.19.200.128/25", "--cluster-domain", "corp.test"]
        reserved = ["--system-reserved", "cpu=1,memory=1Gi", "--kube-reserved", "cpu=500m,ephemeral-storage=24Gi"]
        nodes.ready("a", "up", "--config", str(config), *network, *reserved)
        join = ["node", "--join", nodes.token(), "--node-taint", "gpu=yes:NoSchedule", "--max-pods", "20"]
        rejected(nodes.start("b", *join, "--cluster-domain", "other.test"), "the cluster was created with corp.test")
        expect_not_in(" b ", nodes.of("a", "node", "list").stdout)
        nodes.ready("b", *join, "--link-port", "0")
        for name in ("b", "a"):
            nodes.of(name, "down")
        rejected(nodes.start("a", "up", "--service-cidr", "198.19.201.0/24"), "cannot be changed")
        rejected(nodes.start("b", "node", "--node-taint", "other:NoExecute"), "kubectl taint")
        nodes.ready("a", "up")
        nodes.ready("b", "node")

        a, b = json.loads(kubectl(k, nodes, "get", "nodes", "-o", "json", "--tls-server-name", "api.example.test"))["items"]
        expect_equal((a["spec"]["podCIDR"], b["spec"]["podCIDR"]), ("198.19.0.0/24", "198.19.1.0/24"))
        expect_equal((a["metadata"]["labels"]["disk"], a["metadata"]["labels"]["rack"]), ("ssd", "7"))
        allocatable = [a["status"]["allocatable"][name] for name in ("cpu", "memory", "ephemeral-storage")]
        expect_equal(allocatable, ["30500m", "255Gi", "1000Gi"])
        expect_in({"key": "gpu", "value": "yes", "effect": "NoSchedule"}, b["spec"]["taints"])
        expect_equal(b["status"]["allocatable"]["pods"], "20")
        addresses = kubectl(k, nodes, "get", "services", "-A", "-o", "jsonpath={.items[*].spec.clusterIP}")
        expect_equal(addresses, "198.19.200.129 198.19.200.138")
        for name in ("192.0.2.7", "198.19.200.129", "kubernetes.default.svc.corp.test"):
            kubectl(k, nodes, "get", "--raw", "/readyz", "--tls-server-name", name)


def test_ready_means_that_the_node_is_registered(k):
    with k.folder() as folder, Nodes(k, folder) as nodes:
        nodes.names.append("a")
        up = [k.cluster.troupe, "up", "--detach", "--runtime", "hollow", "--api-port", "0", "--data-dir", nodes.data("a")]
        rejected(run_command([*up, "--node-name", "my_laptop"]), "is not a valid node name")
        rejected(run_command([*up, "--node-label", "node-role.kubernetes.io/worker=true"]), "kubectl label")
        done = run_command(["prlimit", "--nofile=1024:", *up, "--node-name", "Edge-One"])
        expect_in("Cluster ready", done.stdout + done.stderr)
        expect_equal(kubectl(k, nodes, "get", "nodes", "-o", "name"), "node/edge-one\n")
        pid = json.loads(nodes.of("a", "status", "-o", "json").stdout)["pid"]
        soft, hard = re.search(r"open files +(\d+) +(\d+)", pathlib.Path(f"/proc/{pid}/limits").read_text()).groups()
        expect_equal(int(soft), min(int(hard), 524288))


def test_down_and_reset_keep_the_data_of_a_claim(k):
    with k.folder() as folder, Nodes(k, folder) as nodes:
        nodes.ready("a", "up")
        nodes.names.append("b")
        join = ["node", "--detach", "--link-port", "0", "--join", nodes.token()]
        expect_equal(nodes.of("b", *join, "--node-name", "b").returncode, 0)
        nodes.of("b", "image", "load", cluster.sample_image(os.path.dirname(k.cluster.dir)))
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
        claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": spec}

        def run_pod(name, script):
            placement = {
                "nodeSelector": {"kubernetes.io/hostname": "b"},
                "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
                "terminationGracePeriodSeconds": 60,
            }
            mounts = [{"name": "data", "mountPath": "/data"}]
            kubectl(k, nodes, "create", "-f", "-", stdin=json.dumps(pod(name, script, spec=placement, volumeMounts=mounts)))

        def files(name):
            return list(pathlib.Path(nodes.data("b"), "volumes").glob(f"*/{name}"))

        kubectl(k, nodes, "create", "-f", "-", stdin=json.dumps(claim))
        run_pod("writer", "trap 'echo orders >/data/closed; exit' TERM; touch /data/open; sleep 600 & wait")
        wait_for("the pod", lambda: files("open"))
        graceful = {name: value for name, value in os.environ.items() if name != "TROUPE_DOWN_FORCE"}
        expect_equal(nodes.of("b", "down", env=graceful).returncode, 0)
        expect(files("closed"), "the container got SIGTERM and time to handle it")

        with Stream([nodes.troupe, "down", "--purge", "--data-dir", nodes.data("b")], None, terminal=True) as purge:
            purge.until(str(files("closed")[0].parent))
            purge.until("[y/N]")
            purge.send("\n")
            purge.until("nothing was changed")

        kubectl(k, nodes, "delete", "pod", "writer", "--force")
        expect_equal(nodes.of("a", "node", "remove", "b").returncode, 0)
        expect_equal(nodes.of("b", "node", "reset").returncode, 0)
        expect_equal(nodes.of("b", *join).returncode, 0)
        run_pod("reader", "cp /data/closed /data/copy; sleep 600")
        wait_for("the old data in the new pod", lambda: [f.read_text() for f in files("copy")] == ["orders\n"])
        expect_equal(nodes.of("b", "node", "reset").returncode, 0)
        expect_equal(nodes.of("b", "down", "--purge").returncode, 0)
        expect(not os.path.exists(nodes.data("b")), "a purge also deletes a directory that was reset")


def test_a_shared_data_directory_with_an_unusual_path(k):
    with k.folder() as folder, Nodes(k, folder) as nodes:
        disk = pathlib.Path(folder, "big disk:1")
        os.symlink(disk, nodes.data("a"))
        rejected(nodes.start("a", "up"), "which does not exist")
        for name in ("photos", "store-front"):
            (disk / name).mkdir(parents=True)
            (disk / name).chmod(0o755)
        up = ["up", "--detach", "--node-name", "a", "--api-port", "0", "--link-port", "0", "--api-address", "127.0.0.2"]
        rejected(nodes.of("a", *up, "--kubeconfig=~/.kube/config"), "use an absolute path")
        rejected(nodes.of("a", *up, "--kubeconfig", f"{folder}/x:{folder}/y"), "is a list of files")
        started = nodes.of("a", *up)
        expect(started.returncode == 0, started.stderr)
        expect_in("big\\ disk:1/kubeconfig", started.stdout)
        listed = dict(os.environ, KUBECONFIG=f"{folder}/missing:{nodes.data('a')}/kubeconfig")
        expect_in("control-plane", run_command([nodes.troupe, "node", "list"], env=listed).stdout)

        nodes.of("a", "image", "load", cluster.sample_image(os.path.dirname(k.cluster.dir)))
        kubectl(k, nodes, "create", "-f", "-", stdin=json.dumps(pod("talker", "echo hello; sleep 600")))
        wait_for("the log", lambda: [f.read_text()[-6:] for f in disk.glob("logs/pods/*/*/0.log")] == ["hello\n"])
        expect_not_in("overlaps", nodes.of("a", *up).stderr)

        expect_in("--roles control-plane,worker", nodes.of("a", "node", "reset").stdout)
        expect_in("photos, store-front", nodes.of("a", "down", "--purge").stderr)
        expect_equal({f.name: f.stat().st_mode & 0o777 for f in disk.iterdir()}, {"photos": 0o755, "store-front": 0o755})


def test_an_image_load_reports_a_full_disk(k):
    with k.folder() as folder:
        script = 'mount -t tmpfs -o size=64k tmpfs "$2" && "$1" image load --data-dir "$2" "$3"'
        image = cluster.sample_image(os.path.dirname(k.cluster.dir))
        done = run_command(["unshare", "--mount", "sh", "-c", script, "sh", k.cluster.troupe, folder, image])
        rejected(done, "No space left on device")


def test_a_first_start_reports_a_full_disk_at_every_step(k):
    script = """mount -t tmpfs -o size=$3k tmpfs "$2" || exit
        "$1" up --detach --runtime hollow --api-port 0 --link-port 0 --data-dir "$2/node" && "$1" down --data-dir "$2/node" """
    starts = []
    for kib in (16, 48, 96, 128, 160, 192):
        with k.folder() as folder:
            starts.append(run_command(["unshare", "--mount", "sh", "-c", script, "sh", k.cluster.troupe, folder, str(kib)]))
    failed = [done for done in starts if done.returncode != 0]
    expect(any("a component failed" in done.stderr for done in failed), "no start failed after its components had started")
    for done in failed:
        rejected(done, "No space left on device")
