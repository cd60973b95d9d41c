"""The checks that a release must pass, with the quick ones first. Their minutes are for two cores, without the builds."""

import dataclasses
import os
import re
import shutil
import sys
from collections.abc import Iterable, Iterator

import catalog
import conformance
import previous_release
from source import Source
from steps import Step

sys.path.append(str(catalog.ROOT / "tests/bench/node"))

import systems  # type: ignore[import-not-found]

PYTHON = sys.executable, "-B"
CLUSTER_BUILD = catalog.build("release", "troupe", "troupe_releases", "troupe_drivers")


def needs_root() -> str:
    return "" if os.geteuid() == 0 else "this check needs root"


def check(name: str, steps: Iterable[Step], pattern: str = "") -> list[Step]:
    """Puts the steps whose names match into one row of the table."""
    return [dataclasses.replace(step, check=name) for step in steps if re.match(pattern, step.name)]


def end_to_end() -> Iterator[Step]:
    run = *PYTHON, "tests/e2e/run.py", "--max-failures=0"
    yield Step("end-to-end-variants", (*run, "--release"), 15, "summary", CLUSTER_BUILD, obstacle=needs_root)
    yield Step("end-to-end-runc", (*run, "--oci-runtime=runc"), 12, "summary", CLUSTER_BUILD, obstacle=needs_root)
    for step in check("neighbors", catalog.neighbors()):
        yield dataclasses.replace(step, obstacle=needs_root)
    yield Step(
        "upgrade-and-rollback",
        (*run, f"--previous={previous_release.BINARY}", "--upgrades"),
        10,
        "summary",
        (*CLUSTER_BUILD, (*PYTHON, "tests/suites/previous_release.py")),
        obstacle=lambda: needs_root() or previous_release.obstacle(),
    )


def benchmarks() -> Iterator[Step]:
    """Runs the benchmarks behind the README's results at a small size. This checks that they work, and not their results."""

    def step(name: str, command: Iterable[str], peers: Iterable[str]) -> Step:
        def obstacle() -> str:
            missing = [program for program in peers if not shutil.which(program)]
            return needs_root() or (f"the benchmark's peer is not on PATH: {', '.join(missing)}" if missing else "")

        return Step(f"benchmark-{name}", (*PYTHON, *command), 3, setup=CLUSTER_BUILD, check="benchmarks", obstacle=obstacle)

    size = "--runs=1", "--pods=7", "--burst=3", "--jobs=10", "--settle-seconds=1", "--idle-seconds=2"
    node = "tests/bench/node/measure.py", *size
    yield step("node", node, systems.PEER_PROGRAMS)
    for mode in ("slow-disk", "disk-only", "after-use"):
        yield step(f"node-{mode}", (*node, f"--{mode}"), systems.PEER_PROGRAMS)
    paths = (f"--{name}={shutil.which(name)}" for name in systems.PROGRAMS)
    control_plane = "tests/bench/kubernetes/measure.py", *paths, "--nodes=10", "--pods=100", "pods", "requests"
    yield step("control-plane", control_plane, systems.PROGRAMS)


def fresh(source: Source) -> Iterator[Step]:
    """Each root runs both commands of the README, which share one build."""

    def obstacle() -> str:
        return needs_root() or ("" if source.is_committed else "this check tests the last commit; commit your changes")

    # The installation guide and tools/release configure the preset without the packages that tests/run adds.
    script = "tools/quickstart && build/release/troupe down --purge && cmake --preset release -B build/guide && tests/run"
    for version, checkout in (("12", "shallow"), ("13", "archive")):
        command = *PYTHON, "tests/fresh/run.py", f"--checkout={checkout}", version, "sh", "-c", script
        yield Step(f"debian-{version}", command, 25, "summary", (("tools/packages", "run", "vm"),), obstacle=obstacle)


def asan_and_conformance() -> list[Step]:
    """Conformance mostly waits, so the ASan steps run beside it. A setup waits for all steps, so the first one builds for all."""
    build = catalog.build("asan", "tests_unit", "tests_simulation", "tests_actor")
    first, *others = (dataclasses.replace(step, setup=build) for step in catalog.sanitizers() if step.name.startswith("asan-"))
    upstream = Step(
        "conformance",
        (*PYTHON, "tests/suites/conformance.py"),
        40,
        "summary",
        CLUSTER_BUILD,
        parallel=True,
        obstacle=lambda: needs_root() or conformance.obstacle(),
    )
    return [*check("asan", [first]), upstream, *check("asan", others, "asan-(?!scenario|determinism)")]


def machines() -> Iterator[Step]:
    setup = ("tools/packages", "vm"), ("tools/release", "--fast")
    for step in check("vm", catalog.vm(), "vm-(package|docker|lxc|openrc|selinux|arm64-16k)"):
        yield dataclasses.replace(step, setup=setup, parallel=True, obstacle=needs_root)


def steps(source: Source) -> list[Step]:
    tsan = check("tsan", catalog.sanitizers(), "tsan-")
    return [*end_to_end(), *benchmarks(), *tsan, *asan_and_conformance(), *machines(), *fresh(source)]
