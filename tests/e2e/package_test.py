"""The program as a package has it: installed to a prefix, run as a service, and what shells and man(1) know of it."""

import fnmatch
import gzip
import os
import pathlib
import re
import socket
import subprocess

from harness import Skipped, expect, expect_equal, expect_in, run_command, wait_for

RUNS = "clusters"
ROOT = pathlib.Path(__file__).resolve().parents[2]


class Service:
    """`troupe service` as systemd runs it: with a socket on which it says when it is ready."""

    def __init__(self, troupe: str, folder: str, *args: str, **env: str) -> None:
        self.ear = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        path = os.path.join(folder, f"notify-{os.urandom(4).hex()}")
        self.ear.bind(path)
        self.ear.settimeout(90)
        self.log = pathlib.Path(path + ".log")
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                [troupe, "service", "--runtime", "hollow", *args],
                stdout=log,
                stderr=log,
                env=dict(os.environ, NOTIFY_SOCKET=path, **env),
            )

    def message(self) -> str:
        return self.ear.recv(4096).decode()

    def status(self) -> str:
        """What it says next when it is ready."""
        first, _, rest = self.message().partition("\n")
        expect_equal(first, "READY=1")
        return rest.strip()

    def stop(self) -> int:
        self.process.terminate()
        try:
            return self.process.wait(90)
        finally:
            self.ear.close()


def taken_by_purge(names: list[str]) -> list[str]:
    """Returns the entries of a data directory that a purge of the package would remove."""
    script = (ROOT / "tools/package/debian/postrm").read_text()
    patterns = script.partition("for entry in ")[2].partition(";")[0].split()
    return sorted(name for name in names if any(fnmatch.fnmatch(name, pattern) for pattern in patterns))


def test_a_purge_of_the_package_keeps_only_the_users_files(k):
    section = (ROOT / "docs/reference/files.md").read_text().partition("## Data directory")[2].partition("\n## ")[0]
    first_cells = " ".join(re.findall(r"^\| (`.*?) \|", section, re.MULTILINE))
    names = set(re.findall(r"`([^`/]+)[^`]*`", first_cells))
    expect_equal(names - set(taken_by_purge(names)), {"certs.d", "config.json", "replaced-<time>", "seccomp", "volumes"})


def test_a_service_takes_over_and_says_when_it_is_ready(k):
    with k.folder() as folder:
        data, troupe = os.path.join(folder, "data"), k.cluster.troupe
        ports = ["--api-port", "0", "--link-port", "0", "--data-dir", data]
        try:
            expect_equal(run_command([troupe, "up", "--detach", "--runtime", "hollow", *ports], timeout=90).returncode, 0)
            by_hand = int(pathlib.Path(data, "lock").read_text())
            expect_equal(pathlib.Path(f"/proc/{by_hand}/comm").read_text(), "troupe\n")
            service = Service(troupe, folder, *ports)
            expect_equal(service.status(), "STATUS=ready")
            expect_in(f"taking over from process {by_hand}", service.log.read_text())
            expect_equal(int(pathlib.Path(data, "lock").read_text()), service.process.pid)
            names = sorted(os.listdir(data))
            expect_equal(taken_by_purge(names), names)
            # systemd starts again what ends with another status.
            expect_equal(run_command([troupe, "down", "--data-dir", data], timeout=90).returncode, 0)
            expect_equal(service.process.wait(90), 0)
            service.ear.close()
        finally:
            run_command([troupe, "down", "--purge", "--data-dir", data], timeout=90)


def test_a_service_pings_the_watchdog_and_disarms_it_when_it_stops(k):
    expect_in("\nEnvironment=TROUPE_WATCHDOG_SECONDS=120\n", (ROOT / "tools/package/troupe.service").read_text())
    with k.folder() as folder:
        ports = ["--api-port", "0", "--link-port", "0", "--data-dir", os.path.join(folder, "data")]
        for env, usec in ({}, 1000000), ({"WATCHDOG_USEC": "200000"}, 200000):
            service = Service(k.cluster.troupe, folder, *ports, TROUPE_WATCHDOG_SECONDS="1", **env)
            messages = iter(service.message, None)
            try:
                expect("READY=1\nSTATUS=ready\n" in messages, "the node is not ready")
                expect_equal([next(messages), next(messages)], [f"WATCHDOG_USEC={usec}\nWATCHDOG=1\n"] * 2)
                service.process.terminate()
                expect("WATCHDOG_USEC=0\n" in messages, "the watchdog is still armed")
                expect_equal(service.process.wait(90), 0)
            finally:
                service.stop()


def test_a_service_is_the_node_that_the_machine_was(k):
    with k.folder() as folder:
        troupe, first, second = k.cluster.troupe, os.path.join(folder, "a"), os.path.join(folder, "b")
        ports = ["--api-port", "0", "--link-port", "0"]
        try:
            founder = Service(troupe, folder, *ports, "--data-dir", first, "--node-name", "a")
            expect_equal(founder.status(), "STATUS=ready")
            join = pathlib.Path(folder, "join")
            join.touch(0o600)
            join.write_text(run_command([troupe, "token", "create", "--data-dir", first], timeout=90).stdout)
            for more in (["--join-file", str(join)], []):  # It has joined then.
                service = Service(troupe, folder, *ports, "--data-dir", second, "--node-name", "b", *more)
                expect_equal(service.status(), "STATUS=ready")
                wait_for(
                    "the second node",
                    lambda: re.search(r" b .*up", run_command([troupe, "node", "list", "--data-dir", first], timeout=90).stdout),
                )
                expect_equal(service.stop(), 0)
        finally:
            for data in (second, first):
                run_command([troupe, "down", "--purge", "--data-dir", data], timeout=90)


def test_threads_take_little_memory_of_their_own(k):
    """A node has some forty threads, and each gets all thread-local variables of the program, also those of other subcommands."""
    segments = run_command(["readelf", "--segments", "--wide", k.cluster.troupe]).stdout
    size = int(re.search(r"^ +TLS +(?:\S+ +){4}(\S+)", segments, re.MULTILINE).group(1), 16)
    expect(size < 4096, f"{size} bytes a thread")


def test_an_installed_program_has_its_manual_and_unit(k):
    build = pathlib.Path(k.cluster.troupe).resolve().parent
    if not (build / "cmake_install.cmake").exists():
        raise Skipped(f"{build} is no build directory")
    with k.folder() as folder:
        prefix = pathlib.Path(folder, "with a space")
        done = run_command(["cmake", "--install", str(build), "--prefix", str(prefix)], timeout=300)
        expect(done.returncode == 0, done.stderr)
        program = prefix / "bin/troupe"
        expect_in("troupe ", run_command([str(program), "version"]).stdout)
        for file in ("docs/guide/install.md", "examples/shop.yaml", "scenarios/mixed.yaml"):
            expect((prefix / "share/doc/troupe" / file).is_file(), f"{file} is missing")
        unit = (prefix / "lib/systemd/system/troupe.service").read_text()
        expect_in(f'ExecStart="{program}" service', unit)
        page = gzip.decompress((prefix / "share/man/man1/troupe.1.gz").read_bytes()).decode()
        script = prefix / "share/bash-completion/completions/troupe"
        # Both know what --help shows.
        shown = run_command([str(program), "--help"]).stdout.partition("Start and stop:")[2]
        listed = re.findall(r"^  (\w+) ", shown, re.MULTILINE)
        expect("up" in listed and "store" in listed, listed)
        for command in listed:
            expect_in(f'.SS "troupe {command}', page)
        ask = f"source '{script}'; PATH='{program.parent}' COMP_LINE='troupe ' COMP_POINT=7; _troupe; echo ${{COMPREPLY[@]}}"
        offered = subprocess.run(["bash", "-c", ask], capture_output=True, text=True).stdout.split()
        expect(set(listed) <= set(offered), f"{listed} are not all in {offered}")
