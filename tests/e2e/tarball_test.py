"""The tarball, its install script, and `troupe upgrade` on a node that was installed from it."""

import functools
import hashlib
import http.server
import json
import pathlib
import shutil
import threading

from harness import Skipped, expect, expect_equal, expect_in, expect_not_in, run_command

RUNS = "clusters"
PACKAGE = pathlib.Path(__file__).resolve().parents[2] / "tools/package"


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


def output_of(*command):
    done = run_command([str(word) for word in command], timeout=300)
    expect(done.returncode == 0, f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


def checksum(file):
    return hashlib.sha256(file.read_bytes()).hexdigest()


def install_over_http(tarball, prefix):
    handler = functools.partial(QuietHandler, directory=tarball.parent)
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}/{tarball.name}"
        install = [str(tarball.parent / "install.sh"), "--prefix", str(prefix), url]
        expect_in("pass --sha256", run_command(install).stderr)
        expect_in("the SHA-256 of", run_command([*install, "--sha256", "0" * 64]).stderr)
        expect_equal(list(prefix.glob("*/*")), [])
        output_of(*install, "--sha256", checksum(tarball))
        server.shutdown()


def check_content(prefix):
    home = prefix / "lib/troupe"
    doc = home / "share/doc/troupe"
    expect_in(f"ExecStart={prefix}/bin/troupe service", (prefix / "lib/systemd/system/troupe.service").read_text())
    for file in ("docs/guide/install.md", "examples/shop.yaml", "scenarios/mixed.yaml", "LICENSE"):
        expect((doc / file).is_file(), f"{file} is missing")
    packages = dict(line.split()[:2] for line in (doc / "licenses/SOURCES").read_text().splitlines())
    expect_equal(sorted(packages), sorted(f.name for f in (home / "lib").iterdir()))
    expect(all((doc / "licenses" / p).is_file() for p in packages.values()), "a license is missing")
    loaded = output_of("ldd", home / "bin/troupe")
    for library in packages:
        expect_in(f"{library} => {home}/", loaded)


def test_a_tarball_is_installed_upgraded_and_rolled_back(k):
    if not shutil.which("patchelf"):
        raise Skipped("patchelf is not installed")
    with k.folder() as folder:
        prefix, data = pathlib.Path(folder, "prefix"), pathlib.Path(folder, "data")
        home, troupe = prefix / "lib/troupe", prefix / "bin/troupe"
        tarball = pathlib.Path(output_of(PACKAGE / "make-tarball", k.cluster.troupe, folder).strip())
        install_over_http(tarball, prefix)
        output_of(PACKAGE / "install.sh", "--prefix", prefix, tarball)
        expect(not (prefix / "lib/troupe.previous").exists(), "the same tarball was installed twice")
        check_content(prefix)

        newer = tarball.with_name("newer.tar.gz")
        content = bytearray(tarball.read_bytes())
        content[4] ^= 1  # This byte is part of the timestamp in the gzip header.
        newer.write_bytes(content)
        try:
            output_of(troupe, "up", "--detach", "--runtime", "hollow", "--api-port", 0, "--link-port", 0, "--data-dir", data)
            process = pathlib.Path("/proc", (data / "lock").read_text().strip())
            for argument, wanted in ((newer, newer), ("--rollback", tarball)):
                result = json.loads(output_of(troupe, "upgrade", argument, "--data-dir", data, "-o", "json"))
                expect_equal([(n["to"]["sha256"], n["status"]) for n in result["items"]], [(checksum(wanted), "done")])
                expect_equal((home / "tarball.sha256").read_text().strip(), checksum(wanted))
                expect_equal((process / "exe").readlink(), home / "bin/troupe")
            expect_not_in(b"LD_LIBRARY_PATH=" + bytes(home), (process / "environ").read_bytes())
        finally:
            run_command([k.cluster.troupe, "down", "--purge", "--data-dir", str(data)], timeout=90)
