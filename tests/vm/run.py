"""Runs the files of a release on a machine in QEMU.

python3 tests/vm/run.py RUN [--release DIR] [--dir DIR] [--only WORD]... [--report FILE.json]
"""

import argparse
import dataclasses
import json
import os
import pathlib
import shutil
import sys
import tempfile
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path += [str(TESTS / "support"), str(TESTS / "fresh")]
import arm64_machine  # noqa: E402
import checks  # noqa: E402
import debian_machine  # noqa: E402
import host_checks  # noqa: E402
import image_checks  # noqa: E402
import release_checks  # noqa: E402
from containerd import pause_image  # noqa: E402
from machine import Image, Machine, MachineFailure  # noqa: E402

# All other checks depend on these.
REQUIRED = "host", "install", "start", "boolean", "sample"
AMD64_TARBALL = {"troupe.tar.gz": "troupe-*-linux-x86_64.tar.gz"}
INSTALLER = AMD64_TARBALL | {"troupe.tar.gz.sha256": "troupe-*-linux-x86_64.tar.gz.sha256", "install.sh": "install.sh"}
AMD64_IMAGE = {"image.tar": "troupe-*-image-amd64.tar"}


@dataclasses.dataclass(frozen=True)
class Run:
    checks: release_checks.Checks
    files: dict[str, str]  # Maps a name in the shared directory to a pattern in the release.
    log_command: str = "journalctl -u troupe -n 40 --no-pager"
    packages: str = ""
    variant: debian_machine.Variant = debian_machine.with_systemd
    arm64_page_kib: int = 0
    cpus: int = 1  # A second CPU makes emulation less efficient.


RUNS = {
    "tarball": Run(release_checks.TARBALL, INSTALLER, packages="busybox"),
    "image": Run(image_checks.PODMAN, AMD64_IMAGE, "podman logs --tail 40 troupe", packages="podman crun nftables"),
    "docker": Run(
        image_checks.DOCKER,
        AMD64_IMAGE | {"compose.yaml": "compose.yaml"},
        "for id in $(docker ps --all --quiet); do docker logs --tail 20 $id; done",
        packages="docker.io docker-cli docker-compose",
    ),
    "lxc": Run(
        host_checks.LXC,
        INSTALLER,
        f"{host_checks.IN_CONTAINER} journalctl -u troupe -n 40 --no-pager",
        packages="lxc uidmap dnsmasq-base nftables busybox",
        variant=debian_machine.with_lxc_container,
    ),
    "openrc": Run(
        host_checks.OPENRC,
        INSTALLER,
        "tail -n 40 /var/log/troupe.log",
        packages="systemd-sysv- sysvinit-core openrc ifupdown busybox",
        variant=debian_machine.with_openrc,
    ),
    "selinux": Run(
        host_checks.SELINUX,
        INSTALLER,
        "journalctl -u troupe -n 40 --no-pager; dmesg | grep avc: | tail",
        packages="selinux-policy-default policycoreutils busybox",
        variant=debian_machine.with_selinux,
    ),
    **{
        f"arm64-{kib}k": Run(
            release_checks.arm64(kib),
            {"troupe.tar.gz": "troupe-*-linux-aarch64.tar.gz"},
            "tail -n 40 /var/lib/troupe/troupe.log",
            arm64_page_kib=kib,
        )
        for kib in arm64_machine.KERNELS
    },
    "package": Run(
        {name.removeprefix("check_"): check for name, check in vars(checks).items() if name.startswith("check_")},
        AMD64_TARBALL | {"troupe.deb": "troupe_*_amd64.deb"},
        packages=checks.PACKAGES,
        cpus=2,
    ),
}


def fill_share(share: pathlib.Path, run: Run, release: pathlib.Path) -> None:
    shutil.rmtree(share, ignore_errors=True)
    share.mkdir(parents=True)
    for name, pattern in run.files.items():
        found = sorted(release.glob(pattern), key=lambda file: file.stat().st_mtime)
        if not found:
            sys.exit(f"{release} has no {pattern}; create it with tools/release")
        shutil.copyfile(found[-1], share / name)
    shutil.copyfile(TESTS / "release/checks.sh", share / "checks.sh")
    (share / "pause.tar").write_bytes(pause_image())


def create_image(run: Run, cache: pathlib.Path, directory: pathlib.Path) -> Image:
    if run.arm64_page_kib:
        return arm64_machine.create_image(directory, run.arm64_page_kib, directory / "share/troupe.tar.gz")
    return debian_machine.create_image(cache, directory, run.packages.split(), run.variant)


def run_checks(machine: Machine, run: Run, words: list[str]) -> dict[str, str]:
    """Returns the reason of each failure, and an empty string for each check that passed."""
    results: dict[str, str] = {}
    for name, check in run.checks.items():
        if name not in REQUIRED and not any(word in name for word in words):
            continue
        begin = time.monotonic()
        try:
            check(machine)
            results[name] = ""
        except MachineFailure as e:
            results[name] = str(e)
            print(f"{e}\n{machine.call(run.log_command)[1]}", flush=True)
        print(f"{'FAILED ' if results[name] else 'ok     '} {name} ({time.monotonic() - begin:.0f} s)", flush=True)
        if results[name] and name in REQUIRED:
            break
    return results


def report(file: pathlib.Path, results: dict[str, str]) -> None:
    """As Google Test writes it, which tests/support/count.py reads."""
    cases = [
        {
            "name": n,
            "classname": "vm",
            "status": "RUN",
            "result": "COMPLETED",
            **({"failures": [{"failure": why}]} if why else {}),
        }
        for n, why in results.items()
    ]
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps({"testsuites": [{"name": "vm", "testsuite": cases}]}))


def execute(options: argparse.Namespace, cache: pathlib.Path) -> dict[str, str]:
    run, directory, begin = RUNS[options.run], cache / options.run, time.monotonic()
    fill_share(directory / "share", run, options.release)
    machine = Machine(directory, create_image(run, cache, directory), run.cpus)
    created = time.monotonic()
    print(f"Created the disk in {created - begin:.0f} s", flush=True)
    try:
        machine.start()
        print(f"Booted {machine.run('uname -srm').strip()} in {time.monotonic() - created:.0f} s", flush=True)
        return run_checks(machine, run, options.only or [""])
    finally:
        machine.stop()
        print(f"The machine ran for {time.monotonic() - created:.0f} s, with {machine.cpu_seconds:.0f} s of CPU time")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("run", choices=RUNS)
    parser.add_argument("--release", type=pathlib.Path, default=TESTS.parent / "build/dist", help="Output of tools/release")
    parser.add_argument("--dir", type=pathlib.Path, help="Directory that keeps the root file systems for later runs")
    parser.add_argument("--only", action="append", help="Part of the names of the checks to run after the sample")
    parser.add_argument("--report", type=pathlib.Path, help="File for the results in Google Test's format")
    options = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("creating the machine's disk needs root; run this with sudo")
    tools = "qemu-system-x86_64", "qemu-system-aarch64", "debootstrap", "mke2fs", "depmod", "busybox"
    if missing := [tool for tool in tools if not shutil.which(tool)]:
        sys.exit(f"missing: {', '.join(missing)}; run tools/packages vm")
    if options.dir:
        results = execute(options, options.dir.resolve())
    else:
        # /tmp may be in memory, and is then too small for the disk.
        with tempfile.TemporaryDirectory(prefix="troupe-vm-", dir="/var/tmp") as directory:
            results = execute(options, pathlib.Path(directory))
    if options.report:
        report(options.report, results)
    failed = sum(bool(why) for why in results.values())
    print(f"{len(results) - failed} passed, {failed} failed")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
