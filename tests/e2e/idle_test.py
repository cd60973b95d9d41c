"""An idle node sleeps. The limits are generous: they catch a polling loop, or a thread for each actor."""

import collections
import contextlib
import os
import pathlib
import time

from extension_test import own_cluster
from harness import Kubectl, expect, wait_for

RUNS = "clusters"
SAMPLE_SECONDS = 2
WAKEUPS_PER_SECOND_MAX = 60
THREADS_MAX = 40 + (os.cpu_count() or 1)  # The scheduler has a thread for each core.


def wakeups_by_thread(pid: int) -> collections.Counter[str]:
    wakeups: collections.Counter[str] = collections.Counter()
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has exited.
            status = dict(line.split(":", 1) for line in (thread / "status").read_text().splitlines())
            wakeups[f"{status['Name'].strip()}/{thread.name}"] = int(status["voluntary_ctxt_switches"])
    return wakeups


def test_an_idle_node_has_few_threads_and_wakeups(k: Kubectl) -> None:
    with own_cluster(k) as (cluster, _, _):

        def is_quiet() -> bool:
            began, before = time.monotonic(), wakeups_by_thread(cluster.process.pid)
            time.sleep(SAMPLE_SECONDS)
            after = wakeups_by_thread(cluster.process.pid)
            wakeups = after - before
            rate = wakeups.total() / (time.monotonic() - began)
            expect(1 < len(after) <= THREADS_MAX, f"{len(after)} threads: {sorted(after)}")
            expect(rate <= WAKEUPS_PER_SECOND_MAX, f"{rate:.0f} wakeups per second: {wakeups.most_common(5)}")
            return True

        wait_for("a quiet period", is_quiet, 60)
