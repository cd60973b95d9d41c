"""Members with wrong clocks, copies of members, and members that a backup or a health check does not see."""

import contextlib
import glob
import json
import pathlib
import shutil

from fleet import Fleet, three
from harness import expect, expect_equal, expect_in, wait_for
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"


def fake_clock(fleet, host):
    """Returns a function that sets the wall clock of the host's node, and of no other process."""
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    expect(libraries, "install libfaketime")
    offset, wrapper = (pathlib.Path(fleet.hosts.home, name) for name in ("offset", "faked-troupe"))
    # libfaketime hangs with jemalloc, so the system's allocator is loaded first.
    wrapper.write_text(
        f"#!/bin/sh\nLD_PRELOAD='{libraries[0]} libstdc++.so.6 libc.so.6' FAKETIME_TIMESTAMP_FILE={offset} "
        "FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 NO_FAKE_STAT=1 "
        f'exec {fleet.bench.troupe} "$@"\n'
    )
    wrapper.chmod(0o755)
    fleet.programs[host] = str(wrapper)

    def set_offset(value):
        draft = offset.with_suffix(".new")
        draft.write_text(value + "\n")
        draft.replace(offset)

    return set_offset


def problems(fleet, host):
    return {(x["reason"], x["subject"]) for x in json.loads(fleet.of(host, "status", "-o", "json"))["problems"]}


def records(host):
    return {x["name"]: x for x in json.loads(pathlib.Path(host.data, "roster.json").read_text()) if not x["removed"]}


def certificates(host):
    return {path.name: path.read_text() for path in pathlib.Path(host.data, "pki").glob("*.crt")}


def test_wrong_clocks_change_nothing_durable(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts)
        set_clock = fake_clock(fleet, host)
        set_clock("-20y")
        fleet.start(host, "up").says("clock")
        expect(fleet.processes[host].wait(30) != 0 and not certificates(host), "a cluster was created in the past")
        set_clock("+50m")
        fleet.up(host)
        k, before = fleet.kubectl(host), certificates(host)
        k.run("get", "nodes")

        fleet.processes[host].stop()
        set_clock("-800d")
        fleet.again(host)
        wait_for("the report", lambda: ("ClockImplausible", "") in problems(fleet, host))
        set_clock("+0")
        wait_for("the correction", lambda: ("ClockImplausible", "") not in problems(fleet, host))
        set_clock("+5y")
        wait_for("the report of the step", lambda: ("ClockImplausible", "") in problems(fleet, host))
        created = k.json("create", "configmap", "late")["metadata"]["creationTimestamp"]
        expect(created < k.json("get", "namespace", "default")["metadata"]["creationTimestamp"], created)
        expect_equal(certificates(host), before)


def copy_node(original, copy):
    def skipped(directory, names):
        return [name for name in names if pathlib.Path(directory, name).is_socket()]

    def copy_file(source, target):
        with contextlib.suppress(FileNotFoundError):  # The running node renames its temporary files.
            shutil.copy2(source, target)

    shutil.copytree(original.data, copy.data, dirs_exist_ok=True, ignore=skipped, copy_function=copy_file)


def test_copies_of_a_worker_and_of_a_control_plane_node_are_rejected(c):
    with Hosts(4) as hosts:
        server, worker, *copies = hosts
        fleet = Fleet(c, hosts)
        fleet.up(server)
        fleet.join(worker, roles="worker")
        for original, copy in zip((worker, server), copies, strict=True):
            copy_node(original, copy)
            process = fleet.start(copy, fleet.begun[original])
            process.says("this data directory is a copy")
            expect_equal(process.wait(30), 4)
            expect_in(("NodeCloned", f"nodes/{original.name}"), problems(fleet, server))
            expect_equal(records(server)[original.name]["address"], original.address)
        expect("link: down" not in fleet.processes[server].text(), "the original lost its link")

        # Without the original, the copy is the same node at a new address.
        fleet.processes[worker].kill()
        fleet.start(copies[0], "node").says("ready in")


def test_a_restore_keeps_newer_workers(c):
    with Hosts(4) as hosts:
        server, running, stopped, later = hosts
        fleet, backup = Fleet(c, hosts), f"{hosts.home}/backup"
        fleet.up(server)
        server.run(c.troupe, "store", "snapshot", "save", backup, "--kubeconfig", f"{server.data}/kubeconfig")
        for host in (running, stopped):
            fleet.join(host, roles="worker")
        wait_for("the roster", lambda: len(records(server)) == 3)
        before = records(server)
        fleet.processes[stopped].stop()
        for keeps_roster in (True, False):
            fleet.processes[server].stop()
            if not keeps_roster:
                pathlib.Path(server.data, "roster.json").unlink()
            fleet.of(server, "store", "snapshot", "restore", backup, "--replace")
            fleet.again(server)
            expect_equal(stopped.name in records(server), keeps_roster)
        fleet.join(later, roles="worker")
        fleet.again(stopped)
        fleet.ready(running)
        wait_for("the roster", lambda: len(records(server)) == 4)
        after = records(server)
        for field in ("id", "podCIDR"):
            expect_equal(len({x[field] for x in after.values()}), 4)
            expect_equal([after[name][field] for name in before], [x[field] for x in before.values()])


@long_only("placement.components_move_under_load", "inspect.placement_and_hops_of_a_spread_cluster")
def test_a_move_keeps_replicas_and_a_lost_member_is_reported(c):
    with Hosts(3) as hosts:
        fleet, (first, _, last) = three(c, hosts), hosts
        move = ("component", "move", "scheduler", "--to", last.name)
        refused = first.call(c.troupe, *move, "--data-dir", first.data)
        expect(refused.returncode != 0 and "from 3 to 1" in refused.stderr, refused.stderr)
        fleet.of(first, *move, "--yes")
        fleet.processes[last].kill()
        expected = {("NodeUnreachable", f"nodes/{last.name}"), ("ComponentUnavailable", "scheduler")}
        wait_for("the reports", lambda: expected <= problems(fleet, first))
        fleet.again(last)
        wait_for("the recovery", lambda: not expected & problems(fleet, first))


@long_only("multi_host.a_removed_node")
def test_removed_control_plane_nodes_stop_while_another_is_paused(c):
    with Hosts(5) as hosts:
        fleet = Fleet(c, hosts)
        fleet.up(hosts[0])
        for host in hosts[1:]:
            fleet.join(host)
        fleet.grown(*hosts[:3])
        fleet.processes[hosts[1]].pause()
        for host in hosts[3:]:
            fleet.of(hosts[0], "node", "remove", host.name)
        for host in hosts[3:]:
            expect_equal(fleet.processes[host].wait(60), 4)
