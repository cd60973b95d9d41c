"""Clients and pods cannot make a node hold more files than its limits allow."""

import contextlib
import glob
import http.client
import os
import pathlib
import signal
import ssl
from typing import Any

from fleet import API_PORT, Fleet
from harness import expect, expect_equal, expect_in, expect_not_in, pod, wait_for
from hosts import Hosts
from long_tests import release_only
from pod_sockets import take_down

RUNS = "hosts"
NEEDS = ("image",)

FILE_BYTES, FILES = 1024 * 1024, 4
LOG_FLAGS = ("--container-log-max-size", "1Mi", "--container-log-max-files", str(FILES))
# Each file that appears in /steps runs once, so a test can make the container write while the node is stopped.
RUN_STEPS = "n=1; while :; do until [ -e /steps/$n ]; do sleep 0.05; done; . /steps/$n; touch /steps/$n.done; n=$((n+1)); done"


def disk_usage(pattern: str) -> int:
    return sum(os.stat(file).st_blocks * 512 for file in glob.glob(pattern))


def expect_numbers_up_to(log: str, last: int, at_least: int) -> None:
    numbers = [int(line) for line in log.split()]
    expect(len(numbers) >= at_least, f"only {len(numbers)} lines")
    expect(numbers == list(range(last - len(numbers) + 1, last + 1)), f"a gap or a duplicate in {numbers[0]} to {numbers[-1]}")


def send_anonymous_requests(host: Any, count: int, path: str) -> None:
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with host.network(), contextlib.closing(http.client.HTTPSConnection("127.0.0.1", API_PORT, context=context)) as server:
        for number in range(count):
            server.request("GET", f"{path}{number}")
            server.getresponse().read()


def check_denied_requests(host: Any, node: Any) -> None:
    before = len(node.text())
    send_anonymous_requests(host, 100, "/troupe/v1/inspect/problems?" + "a" * 50_000)
    expect(len(node.text()) - before < 100_000, "the node's log has grown by more than 100 kB")
    expect_in("bytes truncated", node.text())


def check_restarts(k: Any, host: Any) -> None:
    """The first run fails at once, and the second waits."""
    script = "if [ -e /state/ran ]; then echo second; sleep 999; fi; touch /state/ran; seq 30000; exit 1"
    volume = {"volumes": [{"name": "state", "emptyDir": {}}]}
    k.apply(pod("crash", script, spec=volume, volumeMounts=[{"name": "state", "mountPath": "/state"}]))
    wait_for("the second run", lambda: k.call("logs", "crash").stdout == "second\n")
    expect_numbers_up_to(k.run("logs", "crash", "--previous"), 30000, at_least=30000)
    uid = k.json("get", "pod", "crash")["metadata"]["uid"]
    # The node uses one of these directories, and find fails if the other does not exist.
    found = host.call(*host.inside("find", "/var/lib/kubelet/pods/", host.data, "-path", f"*/{uid}/containers/main/[0-9]"))
    expect_equal({os.path.basename(path) for path in found.stdout.split()}, {"1"})


def test_logs_and_writable_host_files_stay_within_their_limits(c: Any) -> None:
    with Hosts(1) as hosts:
        (host,) = hosts
        fleet = Fleet(c, hosts, "embedded", LOG_FLAGS)
        fleet.load_image(host)
        node, k = fleet.up(host), fleet.kubectl(host)
        steps = pathlib.Path(hosts.home, "steps")
        steps.mkdir()

        def step(script: str) -> None:
            file = steps / str(len(list(steps.glob("*.done"))) + 1)
            file.with_suffix(".new").write_text(script)
            file.with_suffix(".new").rename(file)
            wait_for(script, file.with_suffix(".done").exists)

        volume = {"volumes": [{"name": "steps", "hostPath": {"path": str(steps)}}]}
        k.apply(pod("burst", RUN_STEPS, spec=volume, volumeMounts=[{"name": "steps", "mountPath": "/steps"}]))
        k.ready("burst")
        with k.stream("logs", "-f", "burst") as follower:
            step("seq 60000")
            follower.until("\n60000\n")
        logs = f"{host.data}/logs/pods/default_burst_*/main/*"
        wait_for("a rotation", lambda: len(glob.glob(logs)) > 1)
        for options in ((), ("--since=1h",), ("--tail=60000",)):
            expect_numbers_up_to(k.run("logs", "burst", *options), 60_000, at_least=60_000)

        host.run(*host.inside("sh", "-c", f"kill -{signal.SIGKILL.value} $(cat /run/troupe-*/c/*/log-writer.pid)"))
        node.says("its writer was killed")
        step("head -c 5000000 /dev/zero 2>/dev/null >>/etc/hostname; wc -c </etc/hostname >/steps/size")
        expect(int((steps / "size").read_text()) < 1_000_000, "the container can fill /run through /etc/hostname")
        check_denied_requests(host, node)

        node.stop()
        expect_in('log: lines_suppressed kind="inspector: audit allowed=false"', node.text())
        step("head -c 9000000 /dev/zero; echo; seq 300000")
        usage = disk_usage(logs)
        expect(0 < usage <= FILES * FILE_BYTES, f"the log takes {usage} bytes")
        fleet.again(host)
        expect_numbers_up_to(wait_for("the log", lambda: k.call("logs", "burst").stdout), 300_000, at_least=50_000)
        check_restarts(k, host)
        expect_not_in("LogNotRotated", fleet.processes[host].text())
        take_down(fleet, host)


@release_only("file_limits.logs_and_writable_host_files_stay_within_their_limits")
def test_the_hardened_audit_log_takes_a_tenth_of_a_small_disk(c: Any) -> None:
    with Hosts(1, disks=True, disk_bytes=256 << 20) as hosts:
        (host,) = hosts
        Fleet(c, hosts).up(host, "--profile", "hardened")
        send_anonymous_requests(host, 15_000, "/" + "a" * 2000)
        files = f"{host.data}/logs/audit*"
        wait_for("five rotated files", lambda: len(glob.glob(files)) == 6)
        expect(disk_usage(files) < 26 << 20, f"the audit log takes {disk_usage(files)} bytes")
