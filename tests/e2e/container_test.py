"""A node in a container, or on another host that has no systemd to reap orphans and to share mounts."""

import pathlib

from fleet import Fleet
from harness import expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from real_images_test import shell

RUNS = "hosts"
PRIVILEGED = {"privileged": True}


def mounting(name, path, propagation, script="trap exit TERM; sleep 1000 & wait", **more):
    volume = {"name": "v", "hostPath": {"path": path, "type": "DirectoryOrCreate"}}
    mount = {"name": "v", "mountPath": "/v", "mountPropagation": propagation}
    return pod(name, script, spec={"volumes": [volume]}, volumeMounts=[mount], **more)


def start_as_first_process(fleet, host):
    """As in a Docker container, /run keeps its content from one start to the next."""
    namespaces = "unshare", "--pid", "--fork", "--kill-child", "--mount-proc"
    process = host.start(*namespaces, fleet.bench.troupe, "up", "--data-dir", host.data, *fleet.flags)
    process.says("ready in", 90)
    pathlib.Path(fleet.kubeconfig).write_text(pathlib.Path(host.data, "kubeconfig").read_text())
    return process, shell(host, "pgrep -x troupe-init").strip()


def test_a_node_that_is_the_first_process_does_the_work_of_init(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        shell(host, "mount -t tmpfs tmpfs /var/lib")
        process, init = start_as_first_process(fleet, host)
        fleet.load_image(host)
        k, disks = fleet.kubectl(host), "/run/disks"
        script = "mkdir -p /v/one; mount -t tmpfs disk /v/one; touch /v/one/file; trap 'touch /v/stopped; exit' TERM; sleep 1000 & wait"
        k.apply(
            mounting("driver", disks, "Bidirectional", script, securityContext=PRIVILEGED),
            mounting("app", disks, "HostToContainer"),
            pod("short", "true", spec={"restartPolicy": "Never"}),
        )
        k.ready("driver", "app")
        wait_for("the driver's mount", lambda: k.call("exec", "app", "--", "test", "-e", "/v/one/file").returncode == 0)
        k.run("wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/short", "--timeout=60s")
        wait_for("no zombies", lambda: "Z" not in shell(host, f"ps -o stat= --ppid {init}"))
        shell(host, f"{c.troupe} status --ready --data-dir {host.data}")

        shell(host, f"kill -TERM {init}")
        expect_equal(process.wait(), 0)
        shell(host, f"test -e {disks}/stopped")
        start_as_first_process(fleet, host)
        wait_for("the restarted pod", lambda: k.call("exec", "app", "--", "test", "-e", "/v/one/file").returncode == 0)


def test_propagation_that_the_host_cannot_provide_is_rejected(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        fleet.up(host)
        fleet.load_image(host)
        k = fleet.kubectl(host)
        k.apply(
            mounting("driver", "/run/disks", "Bidirectional", securityContext=PRIVILEGED),
            mounting("agent", "/run/disks", "HostToContainer"),
        )
        message = "--output=jsonpath={..waiting.message}"
        for name, kind in (("driver", "shared"), ("agent", "shared or slave")):
            wait_for(name, lambda name=name: "make-rshared" in k.run("get", "pod", name, message))
            expect_in(f"is not a {kind} mount", k.run("events", f"--for=pod/{name}"))
        shell(host, "mount --make-rshared /")
        k.ready("driver", "agent")
