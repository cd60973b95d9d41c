"""The embedded runtime prefers crun, and containers behave as they do under runc."""

import pathlib
import subprocess

from fleet import Fleet
from harness import expect_equal, expect_in, pod, wait_for
from hosts import Hosts

RUNS = "hosts"

# crun writes plain files to an empty mount point, so a private file system covers the hybrid mount.
HIDE_HYBRID = "! test -d /sys/fs/cgroup/unified || mount -t tmpfs tmpfs /sys/fs/cgroup/unified"
DESCRIBE = "echo $HOME; cat /proc/self/oom_score_adj; test -p /dev/stdin; echo $?; grep ' /dev/shm ' /proc/mounts"


def test_crun_is_the_default_and_running_containers_keep_runc(c) -> None:
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")

        def shell(script: str) -> str:
            return subprocess.check_output(host.inside("sh", "-ec", script), text=True)

        def start(name: str) -> None:
            k.apply(pod(name, securityContext={"runAsUser": 1234}))
            k.ready(name)

        shell(f"{HIDE_HYBRID}; mount --bind /bin/false $(command -v crun)")
        node = fleet.up(host)
        fleet.load_image(host)
        k = fleet.kubectl(host)
        start("runc")
        node.stop()
        shell("umount $(command -v crun)")
        fleet.again(host)
        expected = wait_for("exec", lambda: k.call("exec", "runc", "--", "sh", "-c", DESCRIBE).stdout)
        start("crun")

        expect_equal(k.run("exec", "crun", "--", "sh", "-c", DESCRIBE), expected)
        for name in ("runc", "crun"):
            status = k.json("get", "pod", name)["status"]["containerStatuses"][0]
            expect_equal(status["restartCount"], 0)
            expect_in(f"/{name} ", shell(f"pgrep -af '[c]onmon.*{status['containerID'].partition('://')[2]}'"))
            expect_in('exec: "nosuch": executable file not found in $PATH', k.fails("exec", name, "--", "nosuch"))


def test_restart_warns_about_a_new_runtime_and_rejects_the_simulated_one(c):
    with Hosts(1) as hosts:
        host, config = hosts[0], pathlib.Path(hosts.home, "config.yaml")
        config.write_text("runtime: hollow")
        host.start(c.troupe, "up", "--data-dir", host.data, "--config", config).says("ready in", 90)
        for runtime, status, message in (("embedded", 0, "will recreate its pods"), ("hollow", 1, "only simulates pods")):
            config.write_text(f"runtime: {runtime}")
            restart = host.start(c.troupe, "restart", "--data-dir", host.data)
            expect_equal(restart.wait(90), status)
            expect_in(message, restart.text())
