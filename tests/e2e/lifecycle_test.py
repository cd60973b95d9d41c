"""Nodes as processes: how they start in the background, what others on the host see of them, how they leave a cluster."""

import os
import pathlib
import subprocess
import time

import cluster
from harness import expect, expect_equal, expect_in, expect_not_in, run_command, wait_for
from long_tests import release_only

RUNS = "clusters"
BOTH = "control-plane,worker"


class Nodes:
    """Several nodes of one cluster on this machine, each a `--detach` in a directory of its own."""

    def __init__(self, k, folder):
        self.troupe, self.folder, self.names = k.cluster.troupe, folder, []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for name in reversed(self.names):
            self.of(name, "down", "--purge")

    def data(self, name):
        return os.path.join(self.folder, name)

    def of(self, name, *args, **options):
        return run_command([self.troupe, *args, "--data-dir", self.data(name)], timeout=90, **options)

    def start(self, name, *args, **options):
        ports = ["--api-port", "0"]
        if name not in self.names:  # Later it has the port that the others know.
            self.names.append(name)
            ports += ["--link-port", "0"]
        return self.of(name, *args, "--detach", "--runtime", "hollow", "--node-name", name, *ports, **options)

    def token(self, roles="worker"):
        return self.of(self.names[0], "token", "create", "--roles", roles).stdout.strip()

    def ready(self, name, *args, **options):
        done = self.start(name, *args, **options)
        expect(done.returncode == 0, f"{name} ended with {done.returncode}: {done.stdout}{done.stderr}")


def test_the_join_string_is_in_no_arguments(k):
    with k.folder() as folder, Nodes(k, folder) as nodes:
        nodes.ready("a", "up")
        # However it is handed over, the process that stays does not show it.
        for name, how in (("b", "flag"), ("c", "input"), ("d", "file"), ("e", "environment")):
            secret = nodes.token()
            if how == "flag":
                nodes.ready(name, "node", "--join", secret)
            elif how == "input":
                nodes.ready(name, "node", "--join", "-", stdin=secret + "\n")
            elif how == "file":
                path = pathlib.Path(folder, "join")
                path.write_text(secret + "\n")
                path.chmod(0o644)
                refused = nodes.start(name, "node", "--join-file", str(path))
                expect(refused.returncode == 1 and "all users on this host can read" in refused.stderr, refused.stderr)
                nodes.names.remove(name)  # It has no port yet.
                path.chmod(0o600)
                nodes.ready(name, "node", "--join-file", str(path))
            else:
                nodes.ready(name, "node", env=dict(os.environ, TROUPE_JOIN=secret))
            expect_equal([line for _, line in cluster.processes() if secret in line], [])
            stays = next(pid for pid, line in cluster.processes() if nodes.data(name) in line)
            expect_not_in(secret, pathlib.Path(f"/proc/{stays}/environ").read_text(errors="replace"))


def test_a_foreground_node_overwrites_the_join_string(k):
    with k.folder() as folder, Nodes(k, folder) as nodes:
        nodes.ready("a", "up")
        secret = nodes.token()
        nodes.names.append("b")
        process = subprocess.Popen(
            [
                nodes.troupe,
                "node",
                "--runtime",
                "hollow",
                "--node-name",
                "b",
                "--link-port",
                "0",
                "--data-dir",
                nodes.data("b"),
                f"--join={secret}",
            ],
            stdout=subprocess.PIPE,
            text=True,
        )
        expect_in("ready in", process.stdout.readline())
        shown = pathlib.Path(f"/proc/{process.pid}/cmdline").read_text()
        expect_not_in(secret, shown)
        expect_in("--join=***", shown)
        nodes.of("b", "down")
        process.wait(90)


@release_only("members.a_majority_is_lost_for_good")
def test_a_start_without_a_majority_says_so_and_ends(k):
    with k.folder() as folder, Nodes(k, folder) as nodes:
        nodes.ready("a", "up")
        secret = nodes.token(BOTH)
        for name in ("b", "c"):
            nodes.ready(name, "node", "--roles", BOTH, "--join", secret)
        wait_for("three voters", lambda: " 3 vote: " in nodes.of("a", "store", "voters").stdout)
        for name in ("c", "b", "a"):
            nodes.of(name, "down")
        # As on three hosts after a power cut: one after another, each command has to end.
        begin = time.monotonic()
        done = nodes.start("a", "up")
        expect(time.monotonic() - begin < 40, "it takes some twenty seconds")
        expect_equal(done.returncode, 3)
        expect_in("1 of 3 voters is reachable, 2 are needed; missing: b (", done.stderr)
        expect_in("running", nodes.of("a", "status").stdout)
        nodes.ready("b", "node")
        wait_for("the first one's readiness", lambda: nodes.of("a", "token", "list").returncode == 0)


def test_a_removed_worker_ends_and_says_so(k):
    with k.folder() as folder, Nodes(k, folder) as nodes:
        nodes.ready("a", "up")
        secret = nodes.token()
        for name in ("here", "away"):
            nodes.ready(name, "node", "--join", secret)
        nodes.of("away", "down")
        listed = wait_for(
            "the one that is away", lambda: "silent since" in (text := nodes.of("a", "node", "list").stdout) and text
        )
        expect(next(line for line in listed.splitlines() if " here " in line).endswith("up"), listed)
        expect_equal(nodes.of("a", "node", "remove", "here", "away").returncode, 0)
        wait_for("the end of the removed node", lambda: "not running" in nodes.of("here", "status").stdout, 30)
        # One that was away learns it when it comes back.
        back = nodes.start("away", "node")
        expect(back.returncode == 4 and "removed from the cluster" in back.stderr, back.stderr)
        for name in ("here", "away"):
            said = nodes.of(name, "status")
            expect_equal(said.returncode, 1)
            expect_in("troupe node reset", said.stdout)
            expect_in("removed", pathlib.Path(nodes.data(name), "troupe.log").read_text())
            expect_in('"removed":true', nodes.of(name, "status", "-o", "json").stdout)
        # Silence is no such word: this one goes on.
        nodes.ready("stays", "node", "--join", secret)
        nodes.of("a", "down")
        wait_for(
            "its knocking in vain", lambda: "link: not_reached" in pathlib.Path(nodes.data("stays"), "troupe.log").read_text()
        )
        expect_equal(nodes.of("stays", "status").returncode, 0)


def test_a_data_directory_that_is_a_mount_point(k):
    with k.folder() as folder:
        script = (
            'mount -t tmpfs tmpfs "$2" && "$1" up --detach --runtime hollow --api-port 0 --link-port 0 --data-dir "$2" &&'
            '"$1" down --purge --data-dir "$2"; code=$?; ls -A "$2"; umount "$2"; exit $code'
        )
        done = run_command(["unshare", "--mount", "sh", "-c", script, "sh", k.cluster.troupe, folder], timeout=90)
        expect_equal((done.returncode, done.stderr), (0, ""))
        expect(done.stdout.endswith("Stopped and removed.\n"), f"it is empty: {done.stdout}")


def test_a_command_that_does_not_exist_is_named(k):
    for words, where in ((("archive",), "troupe"), (("store", "backup"), "troupe store"), (("node", "lst"), "troupe node")):
        done = run_command([k.cluster.troupe, *words])
        expect(done.returncode != 0, "an error")
        expect_in(f'unknown command "{words[-1]}" for "{where}"', done.stderr)
