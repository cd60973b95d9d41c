"""Containers respect the mounts of their host, and leave them as they are."""

import collections
import pathlib

from fleet import Fleet
from harness import config_map, container, expect_equal, expect_in, expect_not_in, pod, wait_for
from hosts import Hosts
from oci_runtimes import require_crun, runtime_class
from real_images_test import shell

RUNS = "hosts"
HANDLERS = "crun", "runc"


def start_node(bench, hosts, set_up):
    require_crun()
    host, fleet = hosts[0], Fleet(bench, hosts, "embedded")
    shell(host, set_up)
    fleet.up(host)
    fleet.load_image(host)
    k = fleet.kubectl(host)
    k.apply(*map(runtime_class, HANDLERS))
    return k


def host_volume(name, path):
    return {"name": name, "hostPath": {"path": path, "type": "DirectoryOrCreate"}}


def mount_points(host, *prefixes):
    points = (line.split()[4] for line in pathlib.Path(f"/proc/{host.pid}/mountinfo").read_text().splitlines())
    return sorted(point for point in points if point.startswith(prefixes))


def test_volumes_inside_a_bidirectional_volume_do_not_reach_the_host(c):
    volumes = [host_volume("outer", "/run/outer"), host_volume("inner", "/run/inner"), {"name": "own", "emptyDir": {}}]
    mounts = [
        {"name": "outer", "mountPath": "/v", "mountPropagation": "Bidirectional"},
        {"name": "inner", "mountPath": "/v/disk/inner", "mountPropagation": "Bidirectional"},
        {"name": "own", "mountPath": "/v/own"},
    ]
    with Hosts(1) as hosts:
        host = hosts[0]
        set_up = "mount -t tmpfs tmpfs /var/lib; mount -t tmpfs -o X-mount.mkdir disk /run/outer/disk; mount --make-rshared /"
        k = start_node(c, hosts, set_up)

        for handler in HANDLERS:
            spec = {"runtimeClassName": handler, "volumes": volumes}
            k.apply(pod(handler, spec=spec, volumeMounts=mounts, securityContext={"privileged": True}))
        k.ready(*HANDLERS)
        expected = ["/run/outer/disk"]
        expect_equal(mount_points(host, "/run/outer", "/run/inner"), expected)
        for handler in HANDLERS:
            paths = {
                f"/v/{handler}": "/run/outer",
                f"/v/disk/{handler}": "/run/outer/disk",
                f"/v/disk/inner/{handler}": "/run/inner",
            }
            k.run(
                "exec",
                handler,
                "--",
                "sh",
                "-ec",
                f"for path in {' '.join(paths)}; do mkdir $path; mount -t tmpfs new $path; done",
            )
            expected += [f"{directory}/{handler}" for directory in paths.values()]
        shell(host, "mount -t tmpfs -o X-mount.mkdir late /run/outer/late; touch /run/outer/late/file")
        for handler in HANDLERS:
            k.run("exec", handler, "--", "sh", "-ec", "test -e /v/late/file; grep -q ' /v/own ' /proc/mounts")
        k.run("delete", "pod", *HANDLERS)
        expect_equal(mount_points(host, "/run/outer", "/run/inner"), sorted([*expected, "/run/outer/late"]))


def test_a_bidirectional_volume_can_contain_the_files_of_the_runtime(c):
    mounts = [
        {"name": "host", "mountPath": "/host", "mountPropagation": "Bidirectional"},
        {"name": "own", "mountPath": "/host/run/own"},
        {"name": "run", "mountPath": "/var/run", "mountPropagation": "Bidirectional"},  # The pod's token is mounted in it.
    ]
    volumes = [host_volume("host", "/"), host_volume("run", "/run"), {"name": "own", "emptyDir": {}}]
    with Hosts(1) as hosts:
        k = start_node(c, hosts, "mount -t tmpfs tmpfs /var/lib; mount --make-rshared /")

        before = collections.Counter(mount_points(hosts[0], "/"))
        for handler in HANDLERS:
            spec = {"runtimeClassName": handler, "volumes": volumes}
            k.apply(pod(handler, spec=spec, volumeMounts=mounts, securityContext={"privileged": True}))
        k.ready(*HANDLERS)
        k.run("delete", "pod", *HANDLERS)

        def is_restored():
            after = collections.Counter(mount_points(hosts[0], "/"))
            expect_equal((after - before, before - after), ({}, {}))
            return True

        wait_for("the host's original mounts", is_restored, 20)


def test_volumes_keep_nosymfollow(c):
    mounts = [
        {"name": "host", "mountPath": "/rw"},
        {"name": "host", "mountPath": "/ro", "readOnly": True},
        {"name": "own", "mountPath": "/own"},
        {"name": "host", "mountPath": "/own/ro", "readOnly": True},
    ]
    volumes = [host_volume("host", "/run/no-links"), {"name": "own", "emptyDir": {}}]
    with Hosts(1) as hosts:
        k = start_node(c, hosts, "mount -t tmpfs -o X-mount.mkdir,nosymfollow tmpfs /run/no-links")
        k.apply(
            *(pod(handler, spec={"runtimeClassName": handler, "volumes": volumes}, volumeMounts=mounts) for handler in HANDLERS)
        )
        k.ready(*HANDLERS)
        for handler in HANDLERS:
            table = [line.split() for line in k.run("exec", handler, "--", "cat", "/proc/mounts").splitlines()]
            expect_equal(sorted(line[1] for line in table if "nosymfollow" in line[3]), ["/own/ro", "/ro", "/rw"])


def test_scripts_in_config_maps_run_from_a_noexec_data_directory(c):
    volumes = [{"name": "scripts", "configMap": {"name": "scripts", "defaultMode": 0o755}}, {"name": "own", "emptyDir": {}}]
    places = {"/plain": "scripts", "/outer": "scripts", "/outer/inner": "scripts", "/own": "own", "/own/inner": "scripts"}
    mounts = [{"name": name, "mountPath": path} for path, name in places.items()]
    with Hosts(1) as hosts:
        data = hosts[0].data
        k = start_node(c, hosts, f"mkdir {data}; mount --bind -o noexec {data} {data}")
        k.apply(config_map("scripts", hello="#!/bin/sh\necho hello\n"))
        for handler in HANDLERS:
            k.apply(
                pod(handler, containers=[container(volumeMounts=mounts)], spec={"runtimeClassName": handler, "volumes": volumes})
            )
        k.ready(*HANDLERS)
        for handler in HANDLERS:
            for path in (path for path, name in places.items() if name == "scripts"):
                expect_equal(k.run("exec", handler, "--", f"{path}/hello"), "hello\n")
            expect_in("Permission denied", k.fails("exec", handler, "--", "sh", "-c", "cp /plain/hello /own && /own/hello"))


def test_up_reports_a_data_directory_that_cannot_hold_overlays(c):
    """The kernel refuses an overlay as an upper layer. It accepts ramfs, which lacks extended attributes."""
    overlay = "mkdir -p /run/o/l /run/o/u /run/o/w; mount -t overlay -o lowerdir=/run/o/l,upperdir=/run/o/u,workdir=/run/o/w"
    with Hosts(1) as hosts:
        host = hosts[0]
        for kind, mount in {"ramfs": "mount -t ramfs", "overlay": overlay}.items():
            shell(host, f"mkdir /run/{kind}; {mount} {kind} /run/{kind}")
            up = host.start(c.troupe, "up", f"--data-dir=/run/{kind}/data")
            up.says("cannot hold the writable layers of containers", 20)
            up.stop()
            expect_in("--data-dir to a directory on ext4, XFS or Btrfs", up.text())
            expect_not_in("ready in", up.text())
            expect_equal(shell(host, f"find /run/{kind} -name '.overlay-test-*'; ! grep overlay-test /proc/mounts"), "")
