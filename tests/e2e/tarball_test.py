"""The release's tarball: its content, its install script, and a node on a host that has nothing but busybox."""

import contextlib
import functools
import hashlib
import http.server
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading

from harness import Skipped, expect, expect_equal, expect_in, run_command
from long_tests import release_only
from oci_runtimes import PREFER_CRUN

RUNS = "hosts"
TREE = pathlib.Path(__file__).resolve().parents[2]
CHECKS = "sample", "policy", "ingress", "host_port", "time_zone", "backup", "doctor"


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


def output_of(*command):
    done = run_command([str(word) for word in command], timeout=600)
    expect(done.returncode == 0, f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


def build_release(bench, kind, output):
    """A run with runc covers crun with a script, but the release needs Debian's binary."""
    uncovered = "unshare", "--mount", "sh", "-ec", f'{PREFER_CRUN}; exec "$@"', "sh"
    output_of(*uncovered, TREE / "tools/release", "--binary", bench.troupe, f"--format={kind}", "--fast", "--output", output)


def checksum(file):
    return hashlib.sha256(file.read_bytes()).hexdigest()


def install_over_http(tarball, prefix):
    handler = functools.partial(QuietHandler, directory=tarball.parent)
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}/{tarball.name}"
        install = [str(tarball.parent / "install.sh"), "--prefix", f"{prefix}/", url]
        expect_in("pass --sha256", run_command(install).stderr)
        expect_in("the SHA-256 of", run_command([*install, "--sha256", "0" * 64]).stderr)
        expect_equal(list(prefix.glob("*/*")), [])
        output_of(*install, "--sha256", checksum(tarball))
        server.shutdown()


def check_content(prefix, sbom):
    doc = prefix / "lib/troupe/share/doc/troupe"
    expect_in(f"ExecStart={prefix}/bin/troupe service", (prefix / "lib/systemd/system/troupe.service").read_text())
    for file in ("docs/guide/install.md", "examples/shop.yaml", "scenarios/mixed.yaml", "LICENSE"):
        expect((doc / file).is_file(), f"{file} is missing")
    packages = {line.split()[0] for line in (doc / "licenses/SOURCES").read_text().splitlines()}
    expect({"libc6", "runc", "haproxy", "librocksdb-dev"} <= packages, f"SOURCES lacks packages: {packages}")
    expect_equal([name for name in packages if not (doc / "licenses" / name).is_file()], [])
    described = json.loads(sbom.read_text())["packages"]
    expect_equal(packages - {each["name"] for each in described}, set())
    expect_equal(len({each["SPDXID"] for each in described}), len(described))


def check_launcher(home, folder):
    """The host has its own copies of these libraries, which the bundle must not load or pass to its children."""
    loaded = {line.split()[-1] for line in output_of("env", "-i", home / "programs/cat", "/proc/self/maps").splitlines()}
    expect_equal([file for file in loaded if ".so" in file and not file.startswith(f"{home}/lib/")], [])
    expect_equal(
        output_of("env", "-i", "ONLY=this", home / "fallback/sh", "-c", "cd / && /usr/bin/env -u OLDPWD -u PWD"), "ONLY=this\n"
    )
    with_colon = folder / "12:00"
    output_of("cp", "--archive", "--link", home, with_colon)
    expect_in("has a colon", run_command([str(with_colon / "bin/troupe"), "version"]).stderr)
    moved = shutil.copy(home / "bin/troupe", folder)
    expect_in("Keep the files of the release together", run_command([moved, "version"]).stderr)


def check_cni_plugins(home: pathlib.Path, folder: pathlib.Path) -> None:
    """One binary serves as all of Debian's plugins, also through a link with another name."""
    for debian in pathlib.Path("/usr/lib/cni").iterdir():
        link = folder / f"renamed-{debian.name}"
        link.symlink_to(home / "cni" / debian.name)
        about = run_command([str(debian)]).stderr
        expect_in(debian.name, about)
        for plugin in (home / "cni" / debian.name, link):
            expect_equal(run_command([str(plugin)]).stderr, about)


def check_symbols(stripped: pathlib.Path, original: str) -> None:
    def symbols(binary: object) -> list[str]:
        return output_of("nm", "--defined-only", "--print-size", binary).splitlines()

    [main] = (line.replace(" T ", " t ") for line in symbols(original) if line.endswith((" T main", " t main")))
    kept = symbols(stripped)
    expect(main in kept, f"the release lacks the symbol {main}")
    expect(any(line.endswith(" net::process::stack_of") for line in kept), "the release lacks short function names")


def check_preference(troupe, data):
    """A stopped node keeps the setting, so that `troupe doctor` reports what the node would run."""
    flags = "--detach", "--runtime=hollow", "--api-port=0", "--link-port=0", f"--data-dir={data}"
    try:
        output_of(troupe, "up", *flags, "--prefer-programs=host")
        output_of(troupe, "down", f"--data-dir={data}")
        report = run_command([str(troupe), "doctor", "--skip=cluster", f"--data-dir={data}"]).stdout
        expect_in(f"From the host: {shutil.which('runc', path='/usr/sbin:/usr/bin')}", report)
    finally:
        run_command([str(troupe), "down", "--purge", f"--data-dir={data}"], timeout=90)


def run_on_busybox(tarball, root):
    newer = tarball.with_name("newer.tar.gz")
    content = bytearray(tarball.read_bytes())
    content[4] ^= 1  # This byte is part of the timestamp in the gzip header.
    newer.write_bytes(content)
    (root / "bin").mkdir(parents=True)
    (root / "tmp").mkdir()
    shutil.copy("/bin/busybox", root / "bin")
    output_of("chroot", root, "/bin/busybox", "--install", "-s", "/bin")
    scripts = TREE / "tests/release"
    enter = sys.executable, "-B", TREE / "tests/fresh/enter.py", "--host-network", "--bind", scripts, "--bind", tarball.parent
    # The hosts share their cgroups, whose names derive from the data directory's path.
    data = f"/var/lib/troupe-{root.parent.name}"
    output_of("unshare", "--net", *enter, root, scripts / "busybox_host.sh", tarball, newer, data, *CHECKS)


@contextlib.contextmanager
def new_tarball(bench):
    """Yields a temporary directory and the tarball, which is beside the other files of the release."""
    if os.geteuid() != 0:
        raise Skipped("needs root")
    with tempfile.TemporaryDirectory(dir=bench.home) as name:
        output = pathlib.Path(name, "dist")
        build_release(bench, "tarball", output)
        output_of("env", f"--chdir={output}", "sha256sum", "--check", "SHA256SUMS")
        [tarball] = output.glob("*.tar.gz")
        yield output.parent, tarball


def test_the_tarball_installs_and_starts_a_node(c):
    with new_tarball(c) as (folder, tarball):
        prefix, [sbom] = folder / "prefix", tarball.parent.glob("*.spdx.json")
        install_over_http(tarball, prefix)
        check_content(prefix, sbom)
        check_launcher(prefix / "lib/troupe", folder)
        check_cni_plugins(prefix / "lib/troupe", folder)
        check_symbols(prefix / "lib/troupe/libexec/troupe", c.troupe)
        check_preference(prefix / "bin/troupe", folder / "data")


@release_only("tarball.the_tarball_installs_and_starts_a_node")
def test_the_tarball_runs_and_upgrades_on_a_host_with_only_busybox(c):
    with new_tarball(c) as (folder, tarball):
        run_on_busybox(tarball, folder / "root")


def test_installing_twice_keeps_the_files_of_a_running_node(c):
    """A shell stands in for troupe. `troupe version` then runs the empty script of that name."""
    with tempfile.TemporaryDirectory(dir=c.home) as name:
        folder = pathlib.Path(name)
        (folder / "release/bin").mkdir(parents=True)
        shutil.copy("/bin/sh", folder / "release/bin/troupe")
        (folder / "version").touch()

        def install(build):
            (folder / "release/build").write_text(build)
            output_of("tar", "-C", folder, "--mtime=@0", "-czf", folder / "new.tar.gz", "release")
            flags = "--no-service", "--prefix", folder / "prefix", "--sha256", checksum(folder / "new.tar.gz")
            output_of("env", f"--chdir={folder}", TREE / "tools/package/install.sh", *flags, "new.tar.gz")
            return {file.parent.name: file.read_text() for file in folder.glob("prefix/lib/*/build")}

        install("running")
        with subprocess.Popen([folder / "prefix/bin/troupe"], stdin=subprocess.PIPE):
            install("wrong")
            expect_equal(install("right"), {"troupe": "right", "troupe.previous": "running"})
        for _ in range(2):  # The same tarball is installed only once.
            expect_equal(install("later"), {"troupe": "later", "troupe.previous": "right"})
