"""A fault in any step of a move loses no acknowledged commit, and never leaves two writers."""

import contextlib
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from harness import expect, expect_equal, expect_in
from hosts import Hosts
from long_tests import long_only
from moving_database import Database, second_disks

RUNS = "hosts"
STEPS = ("Copying", "Stopping", "LastPass", "Activating", "Deleting")


@contextlib.contextmanager
def move_at(db: Database, step: str, source: Any, target: Any) -> Iterator[Any]:
    """Starts a move, and yields its process in that step. Obstacles prolong the last two, which are short."""

    def hidden(host: Any, volume: str = "data") -> list[pathlib.Path]:
        return list(db.path(host, volume).parent.glob(f".move-*{db.names[volume]}"))

    def reach(condition: Any) -> None:
        while not condition():
            expect(process.running(), f"the move ended before {step}:\n{process.text()}")
            time.sleep(0.002)

    (db.path(source) / "ballast").write_bytes(os.urandom(1 << 20) * 32)
    if step == "Deleting":
        (db.path(source, "wal") / "pinned").touch()
        subprocess.run(["chattr", "+i", db.path(source, "wal") / "pinned"], check=True)
    process = db.move("data-db-0", "--to", target.name)
    reach(lambda: hidden(target))
    if step == "Activating":
        db.path(target).mkdir()
    if step == "LastPass":
        reach(lambda: hidden(source) or db.path(target).exists())
    elif step != "Copying":
        reach(lambda: step in db.phases())
    yield process
    if step == "Activating" and hidden(target):
        with contextlib.suppress(OSError):  # A power failure can have discarded the obstacle.
            db.path(target).rmdir()
    if step == "Deleting":
        for copy in hidden(source, "wal"):
            subprocess.run(["chattr", "-f", "-i", copy / "pinned"], check=False)


def interrupt(c: Any, victim: str, power: bool = False, steps: tuple[str, ...] = STEPS) -> None:
    with Hosts(3, disks=True) as hosts:
        db, source = Database(c, hosts, slow_shutdown=True), hosts[1]
        for step in steps:
            target = hosts[2] if source is hosts[1] else hosts[1]
            with move_at(db, step, source, target) as process:
                host = {"source": source, "target": target, "server": hosts[0]}.get(victim)
                if host is None:
                    process.kill()
                else:
                    if power:
                        host.crash()
                        host.boot()
                    else:
                        db.fleet.processes[host].kill()
                    db.fleet.again(host)
            source, status = db.settled(), process.wait()
            print(f"{victim} in {step}: {process.text().splitlines()[-1:]}")
            if status == 0 or victim == "command" or step in ("Activating", "Deleting"):
                expect_equal(source, target)


@long_only("volume_move.a_pod_moves_with_its_volumes")
def test_the_command_is_killed(c: Any) -> None:
    interrupt(c, "command")


@long_only("volume_move.a_pod_moves_with_its_volumes")
def test_the_source_is_killed(c: Any) -> None:
    interrupt(c, "source")


@long_only("volume_move.a_pod_moves_with_its_volumes")
def test_the_target_is_killed(c: Any) -> None:
    interrupt(c, "target")


@long_only("volume_move.a_pod_moves_with_its_volumes")
def test_the_source_loses_power(c: Any) -> None:
    interrupt(c, "source", power=True)


@long_only("volume_move.a_pod_moves_with_its_volumes")
def test_the_target_loses_power(c: Any) -> None:
    interrupt(c, "target", power=True)


@long_only("volume_move.a_pod_moves_with_its_volumes")
def test_the_control_plane_loses_power(c: Any) -> None:
    interrupt(c, "server", power=True, steps=STEPS[2:])


@long_only("volume_move.a_pod_moves_with_its_volumes")
def test_either_disk_fills_up(c: Any) -> None:
    with Hosts(2, disks=True) as hosts:
        db, source = Database(c, hosts, second_disks(hosts), slow_shutdown=True), hosts[1]
        for step in STEPS:
            for fills_target in (True, False):
                target = hosts[0] if source is hosts[1] else hosts[1]
                filler = db.path(target if fills_target else source).parent.with_name("filler")
                with move_at(db, step, source, target) as process, contextlib.suppress(OSError):
                    filler.write_bytes(bytes(129 << 20))
                status = process.wait()
                filler.unlink()
                if status != 0:
                    expect(fills_target, process.text())
                    expect_in("space", process.text())
                source = target if status == 0 else source
                expect_equal(db.settled(), source)
