"""A paused actor is a health problem that explains its symptoms, and the flight recorder shows it."""

import pathlib
import tarfile
from typing import Any

from fleet import Fleet
from harness import expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"


def test_a_paused_scheduler_is_diagnosed_and_recorded(c: Any) -> None:
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        fleet.ready(host)
        wait_for(
            "the pause", lambda: host.call(c.troupe, "inspect", "pause", "scheduler", "--data-dir", host.data).returncode == 0
        )
        fleet.kubectl(host).run("create", "deployment", "web", "--image=web")
        cause = "Cause: actor/scheduler: ActorPaused"
        wait_for("the diagnosis", lambda: cause in fleet.of(host, "inspect", "why", "deploy/web"))
        expect_in(f"deployment/web\n{cause}", fleet.of(host, "inspect", "why"))
        expect_in("ActorPaused", fleet.of(host, "inspect", "actor", "scheduler"))
        expect_in("is paused", fleet.of(host, "inspect", "recording", "live", "--actor", "scheduler"))
        fleet.of(host, "inspect", "resume", "scheduler")
        wait_for("the end of the problem", lambda: "ActorPaused" not in fleet.of(host, "inspect", "problems"))

        path = pathlib.Path(host.folder, "bundle.tar.gz")
        host.call(c.troupe, "doctor", "--data-dir", host.data, "--skip", "host,pod-traffic", "--bundle", path)
        with tarfile.open(path) as bundle:
            expect_in(f"troupe-doctor/recordings/{host.name}-live.json", bundle.getnames())
