"""A node that is not ready yet stops and restarts like any other."""

import pathlib
import signal
from typing import Any

from fleet import three
from harness import expect_equal, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node", "token")


def test_a_node_without_a_quorum_stops_and_restarts_on_request(c: Any) -> None:
    with Hosts(3) as hosts:
        fleet, host = three(c, hosts), hosts[1]
        for each in hosts:
            fleet.processes[each].stop()

        node = fleet.start(host, "node")
        node.says("not_ready")
        restart = host.start(c.troupe, "restart", "--data-dir", host.data)
        restart.says("waiting up to a minute for the node to become ready", 30)
        expect_equal(node.stop(), 0)
        restart.wait()

        # Without this key, the restarted node waits for the other hosts before it starts any component.
        node = fleet.start(host, "node")
        node.says("not_ready")
        key = pathlib.Path(host.data, "pki/ca.key")
        key.write_text("damaged")
        node.signal(signal.SIGUSR2)
        wait_for("the node to find the damage", key.with_name("ca.key.damaged-1").exists)
        expect_equal(node.stop(), 0)
