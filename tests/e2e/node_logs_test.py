"""`troupe logs` reads and follows the log of another host."""

import json
from typing import Any

from fleet import Fleet
from harness import expect, expect_in
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node", "token", "inspect", "logs")


def test_logs_are_filtered_and_followed_across_a_restart(c: Any) -> None:
    with Hosts(2) as hosts:
        server, worker = hosts
        fleet = Fleet(c, hosts)
        fleet.up(server)
        fleet.join(worker, roles="worker")
        follower = server.start(c.troupe, "logs", "-f", "--data-dir", server.data)
        fleet.of(server, "inspect", "log-level", "info", "--node", worker.name)
        follower.says("inspector: log_level", 20)

        last = ("--actor", "inspector", "--level", "warning", "--tail", "1")
        (line,) = json.loads(fleet.of(server, "logs", worker.name, *last, "-o", "json"))
        expect_in("log_level", line["message"])
        # With a worker's data directory, the command bypasses the API server.
        expect_in("log_level", fleet.of(worker, "logs", *last))

        fleet.processes[worker].stop()
        fleet.again(worker)
        follower.says(f"node {worker.name}: Troupe restarted", 20)
        expect("inspect/logs" not in follower.text(), follower.text())
