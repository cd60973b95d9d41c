"""Control-plane nodes that come and go by their owner's commands, and the way out when most of them are lost."""

import contextlib
import json
import os
import signal
import subprocess

from harness import expect, expect_equal, expect_in, report, run_command, wait_for

RUNS = "clusters"


class Nodes:
    """Control-plane nodes on this machine, each with a data directory of its own; the first is `a`."""

    def __init__(self, troupe, folder):
        self.troupe, self.folder, self.there = troupe, folder, set()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for name in sorted(self.there):
            self.call("down", "--data-dir", self.dir(name), "--purge", timeout=300)

    def dir(self, name):
        return os.path.join(self.folder, name)

    def call(self, *args, timeout=120):
        return run_command([self.troupe, *args], timeout=timeout)

    def run(self, *args, timeout=120):
        done = self.call(*args, timeout=timeout)
        expect(done.returncode == 0, report(args, done.returncode, done.stdout, done.stderr))
        return done.stdout

    def start(self, name, *command):
        self.there.add(name)
        self.run(
            *command,
            "--detach",
            "--runtime",
            "hollow",
            "--api-port",
            "0",
            "--link-port",
            "0",
            "--data-dir",
            self.dir(name),
            "--node-name",
            name,
        )

    def join(self, name, by="a"):
        token = self.run("token", "create", "--data-dir", self.dir(by), "--roles", "control-plane,worker").split()[-1]
        self.start(name, "node", "--roles", "control-plane,worker", "--join", token)

    def again(self, name, command="node"):
        self.start(name, command)

    def purge(self, name):
        self.run("down", "--data-dir", self.dir(name), "--purge", timeout=300)
        self.there.discard(name)

    def kill(self, name):
        with open(os.path.join(self.dir(name), "lock")) as f:
            os.kill(int(f.read()), signal.SIGKILL)
        wait_for("its end", lambda: self.call("status", "--data-dir", self.dir(name)).returncode != 0)

    def store(self, by):
        return json.loads(self.run("store", "members", "--data-dir", self.dir(by), "-o", "json"))

    def voters(self, by):
        return sorted(m["name"] for m in self.store(by)["members"] if m["voter"])

    def vote(self, *names, by=None):
        wait_for(f"the voters {names}", lambda: self.voters(by or names[0]) == sorted(names))

    def write(self, k, by, name):
        """A write through that node's API server."""
        command = [
            k.binary,
            "--kubeconfig",
            os.path.join(self.dir(by), "kubeconfig"),
            "--request-timeout=10s",
            "create",
            "configmap",
            name,
        ]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60)
        return done.returncode == 0 or "already exists" in done.stderr


@contextlib.contextmanager
def three(k):
    with k.folder() as folder, Nodes(k.cluster.troupe, folder) as nodes:
        nodes.start("a", "up")
        nodes.join("b")
        nodes.join("c")
        nodes.vote("a", "b", "c")
        yield nodes


def test_the_owner_shrinks_to_one_the_leader_last(k):
    with three(k) as nodes:
        store = json.loads(nodes.run("store", "transfer-leader", "c", "-o", "json", "--data-dir", nodes.dir("a")))
        expect_equal([member["name"] for member in store["members"] if member["leader"]], ["c"])
        table = nodes.run("store", "members", "--data-dir", nodes.dir("a")).splitlines()
        expect_equal([row.split()[4] for row in table[:4]], ["MATCH", "-", "-", "-"])
        expect_equal(nodes.run("node", "remove", "b", "--data-dir", nodes.dir("a")), "node b removed\n")
        expect_equal(len(nodes.voters("a")), 1)  # At once, so that the loss of the other one does no harm.
        nodes.run("node", "remove", "c", "--data-dir", nodes.dir("a"))
        expect_equal(nodes.voters("a"), ["a"])
        nodes.purge("b")
        nodes.purge("c")
        expect(nodes.write(k, "a", "alone"), "the one that is left takes writes")
        done = nodes.call("node", "remove", "a", "--data-dir", nodes.dir("a"))
        expect(done.returncode != 0, "the last one stays")
        expect_in("a is the only control-plane node", done.stderr)


def test_the_cluster_moves_to_another_host_by_the_words_of_the_first(k):
    with three(k) as nodes:
        nodes.run("node", "remove", "b", "--data-dir", nodes.dir("a"))
        nodes.purge("b")
        # The node that leads, or votes alone, takes itself out.
        nodes.run("node", "remove", "a", "--data-dir", nodes.dir("a"))
        nodes.purge("a")
        nodes.vote("c")
        expect(nodes.write(k, "c", "moved"), "the new host takes writes")
        listed = [n["name"] for n in json.loads(nodes.run("node", "list", "--data-dir", nodes.dir("c"), "-o", "json"))["items"]]
        expect_equal(listed, ["c"])


def test_a_majority_is_lost_for_good(k):
    with three(k) as nodes:
        expect(nodes.write(k, "a", "kept"), "a write")
        nodes.kill("b")
        nodes.kill("c")
        away = wait_for("both to be missed", lambda: len(nodes.store("a")["quorum"]["away"]) == 2 and nodes.store("a")["quorum"])
        expect_equal((away["voters"], away["needed"], away["present"]), (3, 2, 1))
        said = nodes.run("store", "members", "--data-dir", nodes.dir("a"))
        expect_in("nothing can be written until b or c is back", said)
        refused = nodes.call("node", "remove", "c", "--data-dir", nodes.dir("a"))
        expect(refused.returncode != 0, "no majority can take it out")
        expect_in("1 of 3 voters are reachable", refused.stderr)

        recover = ("store", "recover", "--data-dir", nodes.dir("a"))
        expect_in("is running in", nodes.call(*recover, "--yes").stderr)
        nodes.run("down", "--data-dir", nodes.dir("a"), timeout=300)
        told = nodes.call(*recover)
        expect(told.returncode != 0, "it asks first")
        expect_in("b, c must never run again", told.stdout)
        expect_in("No longer members: b, c", nodes.run(*recover, "--yes"))
        nodes.again("a", "up")
        expect_equal(nodes.voters("a"), ["a"])
        wait_for("a write", lambda: nodes.write(k, "a", "after"))
        expect(nodes.write(k, "a", "kept"), "what was there is there")
        # The others join anew.
        for name in ("b", "c"):
            nodes.purge(name)
            nodes.join(name)
        nodes.vote("a", "b", "c")
