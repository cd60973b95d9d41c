"""`troupe inspect top`, `flows` and `store` on clusters with a slow actor or a busy client."""

import json
import re
from typing import Any

from diagnosis_oracle import breaks
from fleet import Fleet
from harness import expect, expect_equal, expect_in, wait_for
from hosts import Hosts
from shards_test import shards

RUNS = "hosts"
NEEDS = ("node", "token", "inspect", "chaos")


@breaks(later=["FaultInjected"])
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


def test_top_names_a_client_over_all_servers_and_store_shows_each_member_once(c: Any) -> None:
    with Hosts(2) as hosts:
        first, second = hosts
        fleet = Fleet(c, hosts)
        fleet.up(first)
        fleet.join(second)
        fleet.ready(second)

        def is_named() -> bool:
            for host in hosts:
                api = fleet.api(host)
                for _ in range(500):
                    api.request("GET", "/api/v1/namespaces/default/limitranges")
                api.close()
            shown = fleet.of(first, "inspect", "top", "--rounds", "1", "--interval", "0.1")
            return re.search(r"^API CLIENT.*\n\S+ +[\d.]+ +\d+% .* list limitranges$", shown, re.MULTILINE) is not None

        wait_for("the client", is_named)
        for node in json.loads(fleet.kubectl(first).run("get", "--raw", "/troupe/v1/inspect/load"))["nodes"]:
            expect_in("limitranges", json.dumps(node["api"]["clients"]))

        # The first host reaches this shard through the second host's member.
        fleet.of(first, "store", "shards", "add", "--hosts", second.name)
        wait_for("the shard's leader", lambda: shards(fleet, first)["shards"][1].get("leader"))
        members = json.loads(fleet.of(first, "inspect", "store", "-o", "json"))
        expect_equal([(each["node"], each["role"]) for each in members if each["shard"] == 1], [(second.name, "leader")])
