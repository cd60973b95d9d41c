"""`up`, `join`, `restart`, `config set` and `doctor` share one validation of a node's configuration."""

import contextlib
import json
import os
import pathlib

from harness import expect, expect_equal, expect_in, expect_not_in, run_command

RUNS = "clusters"

STORED_ERRORS = (
    ({"node-monitor-grace-period": "5s"}, "healthy nodes would become NotReady"),
    ({"backup-dir": "/dev/null"}, "backup-dir is not usable"),
    ({"ingress-http-port": 10256}, "which Troupe itself uses"),
)
ERRORS = (
    *STORED_ERRORS,
    ({"image-gc-high-threshold": 50, "image-gc-low-threshold": 60}, "must not exceed image-gc-high-threshold"),
    ({"shutdown-grace-period": "10s", "shutdown-grace-period-critical-pods": "20s"}, "must not be longer"),
    ({"ingress-http-port": 8080, "ingress-https-port": 8080}, "must differ"),
)
# A joining node does not know yet whether the cluster stores another HTTPS port.
DEFAULT_PORT_ERROR = ({"ingress-http-port": 443}, "must differ")


class Node:
    def __init__(self, k, folder, name):
        self.binary, self.data, self.config = k.cluster.troupe, pathlib.Path(folder, name), pathlib.Path(folder, name + ".yaml")
        self.flags = ["--node-name", name, "--config", str(self.config)]
        self.configure({})

    def configure(self, settings):
        self.config.write_text(json.dumps({"runtime": "hollow", "api-port": 0, "link-port": 0, **settings}))

    def call(self, *words):
        # The test runner's variable would take precedence over the file.
        env = {name: value for name, value in os.environ.items() if name != "TROUPE_IMAGE_GC_HIGH_THRESHOLD"}
        return run_command([self.binary, *words, "--data-dir", str(self.data)], env=env)

    def run(self, *words, status=0):
        done = self.call(*words)
        expect(done.returncode == status, f"{words[0]} exited with {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def up(self, status=0):
        return self.run("up", "--detach", *self.flags, status=status)

    def configuration_findings(self):
        findings = json.loads(self.call("doctor", "--skip", "cluster", "-o", "json").stdout)["findings"]
        return [each for each in findings if each["check"] == "configuration"]


@contextlib.contextmanager
def new_node(k, name="first"):
    with k.folder() as folder:
        node = Node(k, folder, name)
        try:
            yield node
        finally:
            node.call("down", "--purge")


def test_a_first_start_rejects_errors_and_a_later_one_only_warns(k):
    with new_node(k) as node:
        for settings, reason in (*ERRORS, DEFAULT_PORT_ERROR):
            node.configure(settings)
            expect_in(reason, node.up(status=1))
            expect(not (node.data / "cluster.json").exists(), "the node was created")
        node.configure({"node-interface": "late0", "image-gc-high-threshold": 50})
        expect_in("Warning: --node-interface late0 does not exist", node.up())
        node.run("down")
        node.configure({"node-monitor-grace-period": "14s"})
        expect_in("Warning: node-monitor-grace-period", node.up())
        # An earlier release may have accepted the settings that the node runs with.
        expect_in("warning: node-monitor-grace-period", node.run("restart"))


def test_join_rejects_errors_before_it_becomes_a_member(k):
    with new_node(k) as first, new_node(k, "second") as second:
        first.up()
        first.run("config", "set", "ingress-https-port=8443")
        token = first.call("token", "create", "--roles", "control-plane,worker").stdout.strip()
        join = ["join", token, "--no-service", *second.flags]
        for settings, reason in ERRORS:
            second.configure(settings)
            expect_in(reason, second.run(*join, "--roles", "control-plane,worker", status=1))
        expect_not_in("second", first.run("node", "list"))
        second.configure(DEFAULT_PORT_ERROR[0])
        expect_not_in("must differ", second.run(*join))
        second.configure({**DEFAULT_PORT_ERROR[0], "roles": "control-plane,worker"})
        expect_in("--roles is ignored", second.run("restart"))


def test_restart_and_doctor_agree_and_leave_the_node_running(k):
    host_errors = (
        ({"node-ip": "192.0.2.77"}, "no active interface of this host has the --node-ip"),
        ({"api-address": "192.0.2.77"}, "not an address of this host"),
        ({"node-interface": "missing0"}, "--node-interface missing0 does not exist"),
    )
    with new_node(k) as node:
        host_errors += (({"runtime": f"unix://{node.data}/missing.sock"}, "cannot connect to the container runtime"),)
        node.up()
        expect_equal([each["status"] for each in node.configuration_findings()], ["passed"])
        for errors, status in (((*ERRORS, DEFAULT_PORT_ERROR), "failed"), (host_errors, "warning")):
            for settings, reason in errors:
                node.configure(settings)
                expect_in(reason, node.run("restart", status=1))
                (finding,) = node.configuration_findings()
                expect_equal(finding["status"], status)
                expect_in(reason, json.dumps(finding))
        expect_not_in("restart_requested", (node.data / "troupe.log").read_text())
        node.run("node", "list")


def test_config_set_reverts_errors_without_a_restart(k):
    with new_node(k) as node:
        node.up()
        for settings, reason in STORED_ERRORS:
            expect_in(reason, node.run("config", "set", *(f"{name}={value}" for name, value in settings.items()), status=1))
        expect_not_in("troupe: restarting", (node.data / "troupe.log").read_text())
        expect_in("Settings applied", node.run("config", "set", "node-monitor-grace-period=20s"))
