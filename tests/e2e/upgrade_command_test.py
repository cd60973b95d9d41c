"""`troupe upgrade` on three hosts, each with its own copy of the binary."""

import hashlib
import json
import pathlib
import time

from fleet import Fleet
from harness import deployment, expect, expect_equal, expect_in, expect_not_in, run_command, wait_for
from hosts import Hosts
from register_load import Writers
from upgrade_test import workload_identity

RUNS = "hosts"
NEEDS = ("upgrade",)


def write_binary(path, content):
    path.parent.mkdir(mode=0o755, exist_ok=True)
    path.write_bytes(content)
    path.chmod(0o755)
    return path


def checksum(file):
    return hashlib.sha256(file.read_bytes()).hexdigest()


def older_release(troupe):
    """Returns a script that describes itself like `troupe`, except that it reads only shard map format 4."""
    build = json.loads(run_command([troupe, "upgrade", "--print-build"]).stdout)
    build["formats"]["shard map"] = 4
    return f"#!/bin/sh\necho '{json.dumps(build)}'\n".encode()


def test_a_rollback_checks_the_format_of_the_shard_map(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts)
        installed = write_binary(pathlib.Path(host.folder, "bin/troupe"), pathlib.Path(c.troupe).read_bytes())
        write_binary(installed.with_suffix(".previous"), older_release(c.troupe))
        fleet.programs = {host: installed}
        fleet.up(host)
        done = host.call(c.troupe, "upgrade", "--rollback", "--data-dir", host.data)
        expect(done.returncode == 1 and "cannot read shard map format 5" in done.stderr, done.stderr)
        expect_not_in("restarting", done.stderr)
        fleet.of(host, "store", "encryption", "disable")
        expect_in("pending", fleet.of(host, "upgrade", "--rollback", "--dry-run"))


def start_cluster(c, hosts, binary):
    """Only host3 has the flag --allow-chaos. host1 leads the store, so the order is host2, host3, host1."""
    fleet = Fleet(c, hosts, "embedded")
    fleet.programs = {h: write_binary(pathlib.Path(h.folder, "bin/troupe"), binary) for h in hosts}
    fleet.up(hosts[0])
    fleet.join(hosts[1])
    fleet.flags.append("--allow-chaos")
    fleet.join(hosts[2])
    fleet.grown(*hosts)
    for host in hosts:
        fleet.load_image(host)
    k = fleet.kubectl(hosts[0])
    k.apply(deployment("web", 3))
    k.run("rollout", "status", "deploy/web", "--timeout=170s")
    return fleet


def test_a_rollout_stops_at_a_failure_rolls_back_and_resumes(c):
    with Hosts(3) as hosts:
        home = pathlib.Path(hosts.home)
        old = home / "old"
        expect_equal(run_command(["strip", "-o", str(old), c.troupe]).returncode, 0)
        good = write_binary(home / "good", old.read_bytes() + b"another build")
        bad = write_binary(home / "bad", old.read_bytes().replace(b"allow-chaos", b"allow-xxxxx"))
        fleet = start_cluster(c, hosts, old.read_bytes())
        k = fleet.kubectl(hosts[0])
        before = workload_identity(k, hosts)

        def upgrade(*args, error=""):
            done = hosts[0].call(c.troupe, "upgrade", *args, "--data-dir", hosts[0].data, "-o", "json", seconds=600)
            expect(done.returncode == bool(error) and error in done.stderr, done.stderr)
            left = [file for binary in fleet.programs.values() for file in binary.parent.glob("troupe.*")]
            expect_equal([file for file in left if file.suffix != ".previous"], [])
            return [(n["name"], n["status"]) for n in json.loads(done.stdout or "{}").get("items", [])]

        def expect_binaries(*wanted):
            for host, file in zip(hosts, wanted, strict=True):
                expect_equal(checksum(fleet.programs[host]), checksum(file))
                expect_equal(checksum(pathlib.Path(f"/proc/{fleet.processes[host].pid}/exe")), checksum(file))

        k.run("create", "clusterrole", "inspector", "--verb=get,post", "--non-resource-url=/troupe/v1/inspect/*")
        k.run("create", "clusterrolebinding", "inspector", "--clusterrole=inspector", "--user=jane")
        expect_in("Forbidden", k.fails("--as=jane", "create", "--raw", "/troupe/v1/upgrade/apply?node=host2", "-f", "/dev/null"))
        upgrade(good, "--sha256", "0" * 64, error="differs from --sha256")
        upgrade(write_binary(home / "troupe.deb", b"!<arch>\ndebian-binary"), error="Install it with 'apt install'")
        upgrade(write_binary(home / "cut", old.read_bytes()[:4096]), error="does not run on this host")
        expect_equal(upgrade(good, "--dry-run"), [("host2", "pending"), ("host3", "pending"), ("host1", "pending")])

        with Writers(fleet, list(hosts), "upgrade", clients=1) as load:
            stopped = upgrade(bad, error="did not start")
            expect_equal(stopped, [("host2", "done"), ("host3", "failed"), ("host1", "pending")])
            expect_binaries(old, bad, old)
            expect_equal(upgrade("--rollback"), [("host2", "done")])
            expect_binaries(old, old, old)
            expect_equal(upgrade(good, "--node", "host3"), [("host3", "done")])
            expect_equal(sorted(upgrade(good)), [("host1", "done"), ("host2", "done")])
            load.after(time.monotonic())
        load.verify(*hosts)
        expect_binaries(good, good, good)
        expect_equal(upgrade(good), [])
        expect_equal(workload_identity(k, hosts), before)

        # With one voter down, restarting another would lose the quorum.
        expect_equal(fleet.processes[hosts[2]].stop(), 0)
        wait_for("a leader", lambda: fleet.leader(hosts[0]) is not hosts[2])
        upgrade("--rollback", "--node", "host2", "--timeout", "1s", error="host3 does not respond")
        expect_equal(checksum(fleet.programs[hosts[1]]), checksum(good))
        for host in reversed(list(hosts)):
            down = host.start(c.troupe, "down", "--data-dir", host.data, "--purge", "--force")
            expect(down.wait(180) == 0, down.text())
