"""The interface of a suite, and the code that runs its tests."""

import abc
import argparse
import concurrent.futures
import contextlib
import dataclasses
import hashlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import types
from collections.abc import Callable, Iterator, Sequence

import spread
from fleet import Fleet
from harness import Failure
from hosts import Host, Hosts

from .results import PASSED, Journal, Result

RunTest = Callable[[str], Result]
CLEANUP_SECONDS = 60
LOAD_BALANCER_POOL = "10.77.0.128/26"  # Unused addresses on the hosts' network.
IPV6_LOAD_BALANCER_POOL = "fd77:1::1:0/120"
POD_CIDRS = {"IPv4": "10.244.0.0/16", "IPv6": "fd00:10:244::/56"}
SETS = {"default": "used without this flag"}
cancelled = threading.Event()


class Suite(abc.ABC):
    list_passes = True  # Whether the committed list also has rows for tests that pass.
    families: tuple[str, ...] = ("IPv4",)  # Of the hosts and the cluster, the primary one first.

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options

    @abc.abstractmethod
    def tests(self) -> list[str]:
        """The names of all tests."""

    @abc.abstractmethod
    def inputs(self) -> dict[str, str]:
        """The inputs, other than Troupe, that must be the same when a run resumes."""

    @abc.abstractmethod
    def start(self) -> contextlib.AbstractContextManager[RunTest]:
        """Starts the servers that the tests share, and provides the function that runs one test."""

    def in_set(self, key: str, name: str) -> bool:
        """Whether the test belongs to a set that --set offers, other than `listed` and `all`."""
        return True

    def is_serial(self, name: str) -> bool:
        return False

    def is_slow(self, name: str) -> bool:
        return False

    def log_path(self, name: str) -> pathlib.Path:
        # Long names often differ only at the end, so the shortened name gets a hash.
        stem = re.sub(r"\W+", "-", name).strip("-")[:100]
        path = pathlib.Path(self.options.results, "logs", f"{stem}-{hashlib.sha256(name.encode()).hexdigest()[:8]}.log")
        path.parent.mkdir(exist_ok=True)
        return path

    def fleet(self, hosts: Hosts, runtime: str) -> Fleet:
        bench = types.SimpleNamespace(troupe=str(self.options.troupe), kubectl=str(self.options.kubectl), minor=0)
        pools = (IPV6_LOAD_BALANCER_POOL if family == "IPv6" else LOAD_BALANCER_POOL for family in self.families)
        flags = ["--eviction-hard", "none", "--load-balancer-pool", ",".join(pools)]
        if "IPv6" in self.families:
            flags += ["--cluster-cidr", ",".join(POD_CIDRS[family] for family in self.families)]
        # The RuntimeClass specs expect this handler.
        return Fleet(bench, hosts, runtime, [*flags, "--runtime-handlers", f"test-handler={shutil.which('runc')}"])

    @contextlib.contextmanager
    def three_hosts(self, runtime: str, *up_flags: str) -> Iterator[Fleet]:
        """Two control-plane nodes and a worker, so that tests cover both roles."""
        os.environ["TROUPE_KEEP_LOGS"] = str(self.options.results / "hosts")
        progress("Starting three hosts")
        with Hosts(3, families=self.families) as hosts:
            fleet = self.fleet(hosts, runtime)
            fleet.up(hosts[0], *up_flags)
            fleet.join(hosts[1])
            fleet.join(hosts[2], roles="worker")
            yield fleet

    @contextlib.contextmanager
    def spread_hosts(self, runtime: str) -> Iterator[Fleet]:
        """Every component alone in its own process."""
        os.environ["TROUPE_KEEP_LOGS"] = str(self.options.results / "hosts")
        progress(f"Starting {len(spread.LAYOUT)} processes on {spread.HOSTS} hosts")
        with Hosts(spread.HOSTS, families=self.families) as hosts:
            fleet = self.fleet(hosts, runtime)
            spread.start(fleet)
            yield fleet


def progress(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


def digest(path: pathlib.Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def loopback_key_pair(host: Host) -> tuple[str, str]:
    """Creates a self-signed certificate for 127.0.0.1 and for an administrator. Returns its file and the key's file."""
    certificate, key = f"{host.folder}/loopback.crt", f"{host.folder}/loopback.key"
    subject = ("-subj", "/O=system:masters/CN=admin", "-addext", "subjectAltName=IP:127.0.0.1")
    host.run("openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048", *subject, "-keyout", key, "-out", certificate)
    return certificate, key


def check_nodes(fleet: Fleet) -> None:
    """Stops the run if a node has exited, because all later results would be meaningless."""
    for host, process in fleet.processes.items():
        if not process.running():
            raise Failure(f"Troupe exited on {host.name} with status {process.wait()}")


def run_logged(command: Sequence[str], log: pathlib.Path, timeout: float, env: dict[str, str]) -> int | None:
    """Returns the exit status, or None after a timeout. A test that times out gets SIGINT first, so it can clean up."""
    with log.open("wb") as file:
        process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, env=env, cwd=env["HOME"], start_new_session=True
        )

    def exits_within(seconds: float) -> bool:
        deadline = time.monotonic() + seconds
        while process.poll() is None and time.monotonic() < deadline and not cancelled.wait(0.2):
            pass
        return process.returncode is not None

    if exits_within(timeout):
        return process.returncode
    os.killpg(process.pid, signal.SIGINT)
    if not exits_within(CLEANUP_SECONDS):
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
    return None


def run_tests(suite: Suite, names: list[str], journal: Journal, jobs: int) -> None:
    """Runs the parallel tests and then the serial ones. Tests that are running at an interrupt get no result."""
    finished, last_line = 0, 0.0
    with suite.start() as run_test:

        def timed(name: str) -> Result:
            begin = time.monotonic()
            result = run_test(name)
            return dataclasses.replace(result, seconds=round(time.monotonic() - begin, 1))

        progress(f"Running {len(names)} tests")
        names = sorted(names, key=lambda name: not suite.is_slow(name))  # Others can run while the slow ones wait.
        for serial in (False, True):
            pool = concurrent.futures.ThreadPoolExecutor(1 if serial else jobs)
            try:
                futures = [pool.submit(timed, name) for name in names if suite.is_serial(name) == serial]
                for future in concurrent.futures.as_completed(futures):
                    result = future.result()
                    journal.add(result)
                    finished += 1
                    # Thousands of fast passes would hide the failures.
                    if result.state != PASSED or result.seconds >= 1 or time.monotonic() - last_line >= 1:
                        progress(f"[{finished}/{len(names)}] {result.state:9} {result.seconds:4.0f} s  {result.name}")
                        last_line = time.monotonic()
            except BaseException:
                cancelled.set()
                raise
            finally:
                pool.shutdown(cancel_futures=True)
