"""The embedded runtime prefers crun, and containers behave as they do under runc."""

import os
import pathlib
import re
import subprocess

from differential_test import file_tree, process_facts
from fleet import Fleet
from harness import expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from pod_sockets import Pod

RUNS = "hosts"

# crun writes plain files to an empty mount point, so a private file system covers the hybrid mount.
HIDE_HYBRID = "! test -d /sys/fs/cgroup/unified || mount -t tmpfs tmpfs /sys/fs/cgroup/unified"
DESCRIBE = "echo $HOME; cat /proc/self/oom_score_adj; test -p /dev/stdin; echo $?; grep ' /dev/shm ' /proc/mounts"
DEVICES = "cgroup devices.list"
# No configuration changes these: crun allows the console, has a link to the masked /proc/kcore, gives /dev/null to the
# container's user, and uses other flags for the read-only and masked paths and for the tmpfs of cgroup v1.
CONSOLE = "c 5:1 rwm"
KNOWN = re.compile(rf"{DEVICES}|file b'/(core|null)'|mount /proc/.+|mount /sys/(firmware|devices/.+|fs/cgroup)")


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


def test_containers_get_the_same_devices_mounts_and_limits_under_crun_and_runc(c):
    restricted = "nosuid", "nodev", "noexec"
    volumes = [{"name": "host", "hostPath": {"path": "/run/restricted"}}, {"name": "own", "emptyDir": {}}]
    mounts = [
        {"name": name, "mountPath": f"/{name}-{mode}", "readOnly": mode == "ro"}
        for name in ("host", "own")
        for mode in ("ro", "rw")
    ]
    mounts.append({"name": "host", "mountPath": "/part-ro", "subPath": "part", "readOnly": True})
    contexts = {
        "vpn": {"capabilities": {"add": ["NET_ADMIN"]}},
        "user": {"runAsUser": 1234, "readOnlyRootFilesystem": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "privileged": {"privileged": True},
    }
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        script = f"{HIDE_HYBRID}; mount -t tmpfs -o X-mount.mkdir,{','.join(restricted)} tmpfs /run/restricted"
        subprocess.run(host.inside("sh", "-ec", script), check=True)
        fleet.up(host)
        fleet.load_image(host)
        k = fleet.kubectl(host)
        pods = {}
        for runtime in ("crun", "runc"):
            k.apply({"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": runtime}, "handler": runtime})
            for name, context in contexts.items():
                each = pods[runtime, name] = Pod(f"{runtime}-{name}", host, name, securityContext=context, volumeMounts=mounts)
                each.manifest["spec"] |= {"runtimeClassName": runtime, "hostname": name, "volumes": volumes}
                k.apply(each.manifest)

        def observe(each):
            each.find(k)
            process = pathlib.Path(f"/proc/{each.pid}")
            facts = process_facts(process, host.pid) | file_tree(os.fsencode(process / "root/dev"))
            del facts["command line"]
            return facts

        for name in contexts:
            crun, runc = observe(pods["crun", name]), observe(pods["runc", name])
            differences = {key for key in {*crun, *runc} if crun.get(key) != runc.get(key)}
            expect_equal({key: (crun.get(key), runc.get(key)) for key in differences if not KNOWN.fullmatch(key)}, {})
            expect_equal(set(crun.get(DEVICES, [])) - {CONSOLE}, set(runc.get(DEVICES, [])))
            for path in ("/host-ro", "/host-rw", "/part-ro"):
                expect_in(",".join((path[-2:], *restricted)), crun[f"mount {path}"][0][1])
        k.run("exec", "crun-vpn", "--", "sh", "-c", "mkdir /dev/net && mknod /dev/net/tun c 10 200 && tunctl -t vpn0")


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
