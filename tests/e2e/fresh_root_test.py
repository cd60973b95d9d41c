"""The tools of the `fresh` suite, on a root that has only busybox."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

from harness import Skipped, expect_equal, run_command

FRESH = pathlib.Path(__file__).resolve().parents[1] / "fresh"
sys.path.append(str(FRESH))
import mirrors  # noqa: E402

RUNS = "plain"


def test_mirrors_come_from_both_formats_of_apt_sources():
    with tempfile.TemporaryDirectory() as name:
        apt = pathlib.Path(name)
        (apt / "sources.list.d").mkdir()
        (apt / "sources.list").write_text(
            "deb https://vendor.test/debian trixie stable\n# deb http://old.test/debian trixie-updates main\n"
        )
        expect_equal(mirrors.debian_mirror("debian", apt), "http://deb.debian.org/debian")
        (apt / "sources.list.d/debian.sources").write_text(
            "URIs: http://security.test/s\nSuites: trixie-security\n\nURIs: http://main.test/m/\nSuites: trixie trixie-updates\n"
        )
        expect_equal(mirrors.debian_mirror("debian", apt), "http://main.test/m")
        expect_equal(mirrors.debian_mirror("debian-security", apt), "http://security.test/s")
        (apt / "sources.list").write_text("deb [arch=amd64] http://line.test/l trixie-updates main\n")
        expect_equal(mirrors.debian_mirror("debian", apt), "http://line.test/l")


@contextlib.contextmanager
def shell_in_a_root():
    if os.geteuid() != 0:
        raise Skipped("namespaces need root")
    with tempfile.TemporaryDirectory() as root:
        os.mkdir(f"{root}/bin")
        shutil.copy("/bin/busybox", f"{root}/bin")
        subprocess.run(["chroot", root, "/bin/busybox", "--install", "/bin"], check=True)
        yield [sys.executable, "-B", str(FRESH / "enter.py"), root, "sh", "-c"]


def test_an_interrupt_reaches_the_children_of_a_shell():
    script = "trap : INT; sh -c 'echo started; exec sleep 60'; echo $?"
    with shell_in_a_root() as shell:
        with subprocess.Popen([*shell, script], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as process:
            process.stdout.readline()
            process.send_signal(signal.SIGINT)
            expect_equal(process.stdout.read(), "130\n")


def test_a_root_behaves_like_a_host():
    script = """ip -o link | cut -d: -f2 | xargs; echo $PPID $https_proxy $UNRELATED
        unshare -Ur id -u; awk '$5 == "/" {print substr($7, 1, 6)}' /proc/self/mountinfo
        sleep 1000 & exit 7"""
    with shell_in_a_root() as shell:
        env = os.environ | {"https_proxy": "http://localhost:3128", "UNRELATED": "set"}
        # The output ends only after the background process has been killed.
        done = run_command([*shell, script], env=env)
    expect_equal((done.stdout + done.stderr, done.returncode), ("lo eth0\n1 http://192.168.213.2:3128\n0\nshared\n", 7))
