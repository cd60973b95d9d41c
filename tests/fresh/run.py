"""Runs a command of the README in a new minimal Debian root, on a new checkout of HEAD. Nothing is cached.

  python3 tests/fresh/run.py [--checkout full|shallow|archive] [--keep DIR] 12|13 COMMAND...

The exit status is the command's.
"""

import argparse
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

import checkouts
import debian_root

HERE = pathlib.Path(__file__).resolve().parent
REPOSITORY = HERE.parents[1]
SOURCES = pathlib.Path("/root/troupe")
# The quickstart leaves its cluster running. Its processes end with the namespaces, but its cgroups would stay on the host.
SCRIPT = """trap : INT TERM; begin=$(date +%s); "$@"; status=$?
echo "cold time of $*: $(($(date +%s) - begin)) s, exit status $status"
[ ! -d /var/lib/troupe ] || build/release/troupe down --purge || status=1
exit $status"""


def run(root: pathlib.Path, options: argparse.Namespace) -> int:
    begin = time.monotonic()
    debian_root.create(root, options.release)
    checkouts.create(options.checkout, REPOSITORY, root / SOURCES.relative_to("/"))
    print(f"Created the Debian {options.release} root in {time.monotonic() - begin:.0f} s", flush=True)
    command = [sys.executable, "-B", str(HERE / "enter.py"), f"--directory={SOURCES}", str(root), "sh", "-c", SCRIPT, "sh"]
    with subprocess.Popen([*command, *options.command], stdin=subprocess.DEVNULL, start_new_session=True) as child:
        # The root can be deleted only after its processes have exited.
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: child.send_signal(signal.SIGINT))
        return child.wait()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--checkout", choices=checkouts.KINDS, default="full")
    parser.add_argument("--keep", type=pathlib.Path, help="New directory in which the root stays after the run")
    parser.add_argument("release", choices=debian_root.CODENAMES)
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    if not options.command:
        parser.error("the command is missing")
    if os.geteuid() != 0:
        sys.exit("creating a Debian root needs root; run this with sudo")
    if not (REPOSITORY / ".git").exists():
        sys.exit("the checkouts come from the Git repository, which this tree lacks; run this in a clone")
    if options.keep:
        return run(options.keep.resolve(), options)
    # /tmp may be in memory, and is then too small for a build.
    with tempfile.TemporaryDirectory(prefix="troupe-fresh-", dir="/var/tmp") as directory:
        return run(pathlib.Path(directory, "root"), options)


if __name__ == "__main__":
    sys.exit(main())
