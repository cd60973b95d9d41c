"""`troupe logs` reads and follows the log of another host."""

import json
from typing import Any

from fleet import Fleet
from harness import expect, expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node", "token", "inspect", "logs")


def check_permissions(k: Any) -> None:
    """Permission to inspect does not include the logs, and the reverse."""
    allowed = {"inspect/*": ("recordings", "recording"), "logs": ("logs", "%6cogs")}
    for number, (rule, paths) in enumerate(allowed.items()):
        user = f"reader{number}"
        k.run("create", "clusterrole", user, "--verb=get", f"--non-resource-url=/troupe/v1/{rule}")
        k.run("create", "clusterrolebinding", user, f"--clusterrole={user}", f"--user={user}")
        k.run("create", "clusterrolebinding", f"{user}-admin", "--clusterrole=admin", f"--user={user}")
        # The allowed paths come first, so the denials are checked after the rule is in effect.
        for path in dict.fromkeys((*paths, *allowed["inspect/*"], *allowed["logs"])):
            request = ("get", "--raw", f"/troupe/v1/inspect/{path}", f"--as={user}")
            if path in paths:
                wait_for(f"access to {path}", lambda request=request: k.call(*request).returncode == 0)
            else:
                expect_in("Forbidden", k.fails(*request))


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
        check_permissions(fleet.kubectl(server))
