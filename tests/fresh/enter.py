"""Runs a command in a root file system as if that were a host. All processes and mounts end with the command.

  python3 tests/fresh/enter.py [--bind PATH]... [--directory PATH] [--host-network] ROOT COMMAND...

The command has its own mount, PID, IPC, UTS and network namespaces, and reaches other hosts through slirp4netns. It shares
the kernel, the devices and the cgroups with this host, so this is not a security boundary.
"""

import argparse
import contextlib
import ctypes
import os
import pathlib
import re
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator

import mirrors

# slirp4netns maps .2 to the host's loopback and .3 to its resolver. Local clusters use its default CIDR.
SUBNET = "192.168.213"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWIPC, CLONE_NEWPID, CLONE_NEWNET = 0x20000, 0x4000000, 0x8000000, 0x20000000, 0x40000000
MS_REC, MS_SHARED, MNT_DETACH, PR_SET_PDEATHSIG = 0x4000, 0x100000, 2, 1
FORWARDED = signal.SIGINT, signal.SIGTERM
libc = ctypes.CDLL(None, use_errno=True)


def call(function: str, *arguments: object) -> None:
    if getattr(libc, function)(*arguments):
        raise OSError(ctypes.get_errno(), f"{function}: {os.strerror(ctypes.get_errno())}")


def mount(*arguments: str | pathlib.Path) -> None:
    subprocess.run(["mount", "-o", "X-mount.mkdir", *arguments], check=True)


def environment(host_network: bool) -> dict[str, str]:
    """Only the settings of mirrors and of Troupe's tests are inherited."""
    variables = mirrors.environment()
    if not host_network:
        loopback = re.compile(r"(?<=[/@])(localhost|127\.0\.0\.1)(?=[:/]|$)")
        variables = {name: loopback.sub(f"{SUBNET}.2", value) for name, value in variables.items()}
    variables |= {name: value for name, value in os.environ.items() if name.startswith("TROUPE_")}
    return variables | {"PATH": PATH, "HOME": "/root", "USER": "root", "LANG": "C.UTF-8"}


def mount_file_systems(root: pathlib.Path, options: argparse.Namespace) -> None:
    mount("--make-rprivate", "/")
    mount("--bind", root, root)
    mount("-t", "proc", "proc", root / "proc")
    mount("-t", "sysfs", "sysfs", root / "sys")
    for path in ("/dev", "/sys/fs/cgroup"):
        mount("--rbind", path, root / path[1:])
    mount("-t", "tmpfs", "-o", "nosuid,nodev", "tmpfs", root / "dev/shm")
    mount("-t", "tmpfs", "-o", "nosuid,nodev,noexec,mode=755", "tmpfs", root / "run")
    mount("-t", "tmpfs", "-o", "nosuid,nodev,noexec", "tmpfs", root / "run/lock")
    version = root / "etc/debian_version"
    if version.exists() and not version.read_text().startswith("12."):
        mount("-t", "tmpfs", "-o", "nosuid,nodev", "tmpfs", root / "tmp")  # Debian does this since release 13.
    for path in options.bind:
        mount("--rbind", os.path.realpath(path), root / os.path.abspath(path)[1:])
    resolver = pathlib.Path("/etc/resolv.conf").read_text() if options.host_network else f"nameserver {SUBNET}.3\n"
    (root / "run/resolv.conf").write_text(resolver)
    (root / "etc").mkdir(exist_ok=True)
    (root / "etc/resolv.conf").touch()
    mount("--bind", root / "run/resolv.conf", root / "etc/resolv.conf")


def run_as_init(options: argparse.Namespace) -> int:
    """Runs the command and reaps orphans. After chroot, the kernel would deny user namespaces, so this uses pivot_root."""
    call("unshare", CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC)
    mount_file_systems(options.root.resolve(), options)
    os.chdir(options.root)
    call("pivot_root", b".", b".")
    call("umount2", b".", MNT_DETACH)
    call("mount", None, b"/", None, ctypes.c_ulong(MS_REC | MS_SHARED), None)  # As systemd does.
    # A shell does not pass signals on, so they go to a whole process group. On a terminal, Ctrl-C already does that.
    own_group = not os.isatty(0)
    variables = environment(options.host_network)
    child = subprocess.Popen(
        options.command, cwd=options.directory, env=variables, start_new_session=own_group, preexec_fn=reset_signals
    )
    forward_signals(child.pid, os.killpg if own_group else os.kill)
    while (ended := os.wait())[0] != child.pid:
        pass
    return shell_status(ended[1])


def shell_status(wait_status: int) -> int:
    code = os.waitstatus_to_exitcode(wait_status)
    return code if code >= 0 else 128 - code


def reset_signals() -> None:
    """A background job of a shell starts with SIGINT ignored, and the command would inherit that."""
    for number in FORWARDED:
        signal.signal(number, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, FORWARDED)


def forward_signals(pid: int, send: Callable[[int, int], None] = os.kill) -> None:
    for number in FORWARDED:
        signal.signal(number, lambda received, _: send(pid, received))
    signal.pthread_sigmask(signal.SIG_UNBLOCK, FORWARDED)


@contextlib.contextmanager
def own_network() -> Iterator[None]:
    """Moves this process into a new network namespace. slirp4netns stays outside, and exits when this process does."""
    (ready, ready_writer), (lifeline, lifeline_writer) = os.pipe(), os.pipe()
    with open("/proc/self/ns/net") as outside:
        call("unshare", CLONE_NEWNET)
        command = ["nsenter", f"--net=/proc/self/fd/{outside.fileno()}", "slirp4netns", "--configure", f"--cidr={SUBNET}.0/24"]
        command += [f"--ready-fd={ready_writer}", f"--exit-fd={lifeline}", str(os.getpid()), "eth0"]
        descriptors = outside.fileno(), ready_writer, lifeline
        slirp = subprocess.Popen(
            command, pass_fds=descriptors, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True
        )
    os.close(ready_writer)
    try:
        if not os.read(ready, 1):
            sys.exit("slirp4netns did not start; it needs /dev/net/tun, and `tools/packages run` installs it")
        yield
    finally:
        os.close(lifeline_writer)
        slirp.wait()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bind", action="append", default=[], help="Host directory to mount at the same path")
    parser.add_argument("--directory", default="/", help="Working directory inside the root")
    parser.add_argument("--host-network", action="store_true", help="Stay in the current network namespace")
    parser.add_argument("root", type=pathlib.Path)
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    if not options.command:
        parser.error("the command is missing")
    with contextlib.nullcontext() if options.host_network else own_network():
        call("unshare", CLONE_NEWPID)
        signal.pthread_sigmask(signal.SIG_BLOCK, FORWARDED)  # They stay pending until there is a process to forward them to.
        if init := os.fork():
            forward_signals(init)
            return shell_status(os.waitpid(init, 0)[1])
        # The child must not unwind into the parent's cleanup.
        try:
            call("prctl", PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))
            os._exit(run_as_init(options))
        except (OSError, subprocess.CalledProcessError) as error:
            print(f"cannot run {options.command[0]} in {options.root}: {error}", file=sys.stderr, flush=True)
        finally:
            os._exit(127)


if __name__ == "__main__":
    sys.exit(main())
