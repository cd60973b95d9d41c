"""`troupe inspect top` and `flows` on a cluster with a slow actor."""

import json
from typing import Any

from fleet import Fleet
from harness import expect, expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node", "token", "inspect", "chaos")


def test_top_shows_a_slow_actor_and_flows_cross_a_link(c: Any) -> None:
    with Hosts(2) as hosts:
        server, worker = hosts
        fleet = Fleet(c, hosts, flags=["--allow-chaos"])
        fleet.up(server)
        fleet.join(worker, roles="worker")

        def report(*args: str) -> Any:
            return json.loads(fleet.of(server, "inspect", *args, "-o", "json"))

        def has_remote_flow() -> bool:
            found = report("flows", "--by", "component")
            sent = any(flow["from"]["node"] == worker.name and flow["bytesPerSecond"] for flow in found["flows"])
            return sent and any(link["roundTripNs"] for link in found["links"])

        def shows_slow_scheduler() -> bool:
            rows = report("top", "--by", "type", "--rounds", "1", "--interval", "0.1")
            medians = [row.get("recent", {}).get("handlerP50Ns", 0) for row in rows if row["name"] == "scheduler"]
            return max(medians, default=0) >= 100_000_000

        wait_for("bytes from the worker and a round trip", has_remote_flow)
        fault = ("slowActor", "--node", server.name, "--actor", "scheduler", "--by", "100ms", "--for", "30s")
        fleet.of(server, "chaos", "inject", *fault)
        # Reading the actor's state sends it a single message.
        expect_in("Last messages:", fleet.of(server, "inspect", "actor", "scheduler"))
        wait_for("the delay of that message", shows_slow_scheduler)
        # Scripts rely on this order. By delay, the scheduler would be first although it is idle again.
        busy = [row["busy"] for row in report("top", "--rounds", "1", "--interval", "0.5")]
        expect(len(busy) > 1 and busy == sorted(busy, reverse=True), f"JSON rows are not sorted by busy: {busy}")
