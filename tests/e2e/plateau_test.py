"""A node's memory stops growing under repeated work, and `troupe inspect memory` shows where it is.

TROUPE_NIGHTLY=1 adds rounds of churn.
"""

import json
import os

from churn import Churn
from extension_test import own_cluster
from harness import config_map, expect, expect_equal, expect_in, run_command, wait_for
from long_tests import NIGHTLY, long_only, release_only

RUNS = "clusters"


def memory(churn):
    return churn.call("GET", "/troupe/v1/inspect/memory")["nodes"][0]


def test_inspect_attributes_objects_to_their_type(outer):
    with own_cluster(outer) as (cluster, k, _):

        def inspect(*flags):
            done = run_command([cluster.troupe, "inspect", "memory", *flags], env=k.env)
            expect(done.returncode == 0, done.stderr)
            return done.stdout

        def config_map_bytes():
            return {each["name"]: each["bytes"] for each in json.loads(inspect("-o", "json"))[0]["types"]}["configmaps"]

        k.run("create", "-f", "-", stdin=[config_map(f"c{n}", text=os.urandom(2000).hex()) for n in range(40)])
        wait_for("the ConfigMaps to be counted", lambda: 160_000 < config_map_bytes() < 2_000_000)
        [node] = json.loads(inspect("-o", "json"))
        rest = node["unattributedBytes"] + node["overheadBytes"] + node["fileBytes"]
        expect_equal(sum(each["bytes"] for each in node["owners"]) + rest, node["residentBytes"])
        expect(node["unattributedBytes"] > 0, f"the owners report more than the heap: {node['owners']}")
        for text in ("watch_cache", "(unattributed heap)", "configmaps", "Budget:"):
            expect_in(text, inspect("--node", node["name"]))
        expect_in("heapBytes:", inspect("-o", "yaml"))
        expect_in('troupe_memory_owner_bytes{owner="watch_cache",resource="configmaps"}', k.run("get", "--raw", "/metrics"))


@release_only("leak.deleted_objects_leave_no_actors_metrics_or_connections")
def test_closed_watches_keep_no_memory(outer):
    with own_cluster(outer) as (cluster, _, _):
        churn, count = Churn(cluster.kubeconfig), 10_000 if NIGHTLY else 300

        def bytes_per_watch():
            before = memory(churn)["heapBytes"]
            churn.abandon_watches("/api/v1/pods", count)
            return (memory(churn)["heapBytes"] - before) / count

        # Startup and thread caches disturb single batches. A retained session would add over 3,000 bytes in all of them.
        wait_for("a batch of watches that leaves the heap unchanged", lambda: abs(bytes_per_watch()) < 1000, seconds=600)


@long_only("leak.deleted_objects_leave_no_actors_metrics_or_connections")
def test_the_resting_heap_reaches_a_plateau(outer):
    with own_cluster(outer) as (cluster, _, _):
        churn = Churn(cluster.kubeconfig)

        def owned_by(node, prefix):
            return sum(each["bytes"] for each in node["owners"] if each["name"].startswith(prefix))

        def resting_heap_after(rounds):
            churn.close()  # The server has closed the idle connection.
            for number in rounds:
                churn.run_round(f"round{number}")
            # Only the renewals of Leases stay in the history.
            wait_for("the history to expire", lambda: owned_by(memory(churn), "watch_history") < 2 << 20, seconds=900)
            node = memory(churn)
            return node["heapBytes"] - owned_by(node, "store")  # Its buffers fill and empty within their own limits.

        # The first rounds fill the caches that have a fixed size.
        first, second = resting_heap_after(range(48)), resting_heap_after(range(48, 96))
        expect(second - first < 6 << 20, f"48 rounds grew the heap from {first} to {second} bytes")
