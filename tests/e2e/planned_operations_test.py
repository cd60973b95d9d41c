"""Planned operations keep the number of host failures that the cluster tolerates."""

import json

from fleet import Fleet
from harness import expect_equal, expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"


def test_a_voter_stays_until_its_successor_is_ready(c):
    with Hosts(4) as hosts:
        fleet = Fleet(c, hosts)
        first, second, source, target = hosts
        fleet.up(first)
        fleet.join(second)
        fleet.join(source)
        fleet.grown(first, second, source)
        fleet.join(target)
        fleet.processes[target].stop()

        def call(*args):
            return first.call(c.troupe, *args, "--data-dir", first.data)

        def tolerated():
            report = json.loads(call("doctor", "--skip", "host", "--skip", "pod-traffic", "-o", "json").stdout)
            return [each.get("toleratedFailures") for each in report["findings"] if each["check"] == "tolerance"]

        removal = ("component", "remove", "store", "--from", source.name)
        expect_in(f"while {target.name} is unreachable", call(*removal, "--timeout", "1s").stderr)
        fleet.again(target)
        fleet.of(first, *removal)
        expect_equal(fleet.voters(first), sorted(host.name for host in (first, second, target)))
        wait_for("one tolerated failure", lambda: tolerated() == [1])
