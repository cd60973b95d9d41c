"""The embedded runtime prefers crun, and containers behave as they do under runc."""

import pathlib
import subprocess

from differential_test import observe, without_crun_differences
from fleet import Fleet
from harness import expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from oci_runtimes import PREFER_CRUN, require_crun, runtime_class, runtime_of
from pod_sockets import Pod

RUNS = "hosts"

DESCRIBE = "echo $HOME; cat /proc/self/oom_score_adj; test -p /dev/stdin; echo $?; grep ' /dev/shm ' /proc/mounts"


def test_crun_is_the_default_and_running_containers_keep_runc(c) -> None:
    require_crun()
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")

        def shell(script: str) -> str:
            return subprocess.check_output(host.inside("sh", "-ec", script), text=True)

        def start(name: str) -> None:
            k.apply(pod(name, securityContext={"runAsUser": 1234}))
            k.ready(name)

        shell(f"{PREFER_CRUN}; mount --bind /bin/false $(command -v crun)")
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
            expect_equal(runtime_of(k, name), name)
            expect_in('exec: "nosuch": executable file not found in $PATH', k.fails("exec", name, "--", "nosuch"))


def test_containers_get_the_same_devices_mounts_and_limits_under_crun_and_runc(c):
    require_crun()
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
        script = f"mount -t tmpfs -o X-mount.mkdir,{','.join(restricted)} tmpfs /run/restricted"
        subprocess.run(host.inside("sh", "-ec", script), check=True)
        fleet.up(host)
        fleet.load_image(host)
        k = fleet.kubectl(host)
        pods = {}
        for runtime in ("crun", "runc"):
            k.apply(runtime_class(runtime))
            for name, context in contexts.items():
                each = pods[runtime, name] = Pod(f"{runtime}-{name}", host, name, securityContext=context, volumeMounts=mounts)
                each.manifest["spec"] |= {"runtimeClassName": runtime, "hostname": name, "volumes": volumes}
                k.apply(each.manifest)

        def facts_of(each):
            each.find(k)
            facts = observe(pathlib.Path(f"/proc/{each.pid}"), host.pid, top=b"/dev")
            del facts["command line"]
            return without_crun_differences(facts)

        for name in contexts:
            crun, runc = facts_of(pods["crun", name]), facts_of(pods["runc", name])
            expect_equal([runtime_of(k, f"{runtime}-{name}") for runtime in ("crun", "runc")], ["crun", "runc"])
            differences = {key for key in {*crun, *runc} if crun.get(key) != runc.get(key)}
            expect_equal({key: (crun.get(key), runc.get(key)) for key in differences}, {})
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
