"""Runs jobs in parallel. A job starts as soon as a slot is free and nothing that it conflicts with is running."""

import dataclasses
import os
import subprocess
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait

from hosts import kernel


@dataclasses.dataclass(frozen=True, eq=False)
class Job:
    name: str
    work: Callable[[], None]
    uses: frozenset[str] = frozenset()  # Resources that the job shares with others.
    locks: frozenset[str] = frozenset()  # Resources that the job needs for itself.

    def conflicts_with(self, other: "Job") -> bool:
        return bool(self.locks & (other.uses | other.locks) or other.locks & self.uses)


def next_job(waiting: list[Job], running: list[Job]) -> Job | None:
    """Returns the first job that can start. Conflicting jobs keep their order, so no job waits forever for a lock."""
    return next((job for at, job in enumerate(waiting) if not any(map(job.conflicts_with, running + waiting[:at]))), None)


def run_jobs(jobs: list[Job], slots: int) -> None:
    waiting, running = list(jobs), dict[Future[None], Job]()
    with ThreadPoolExecutor(slots) as pool:
        while waiting or running:
            if len(running) < slots and (job := next_job(waiting, list(running.values()))):
                waiting.remove(job)
                running[pool.submit(job.work)] = job
                continue
            for future in wait(running, return_when=FIRST_COMPLETED).done:
                del running[future]
                future.result()


def has_own_mount_namespace() -> bool:
    return os.readlink("/proc/thread-self/ns/mnt") != os.readlink("/proc/self/ns/mnt")


def in_own_mount_namespace(work: Callable[[], None]) -> None:
    """The namespace belongs to a new thread and to the processes that it starts."""

    def enter_and_work() -> None:
        kernel.unshare(kernel.NEWNS)
        script = "mount --make-rprivate /; mount --make-rshared /; mount -t tmpfs -o X-mount.mkdir tmpfs /run/netns"
        subprocess.run(["sh", "-ec", script], check=True)
        work()

    with ThreadPoolExecutor(1) as thread:
        thread.submit(enter_and_work).result()
