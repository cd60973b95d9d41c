"""The release's container image under Podman, with the commands of docs/guide/install.md."""

import contextlib
import pathlib
import re
import shutil
import tempfile

import real_images_test
from harness import Skipped, expect_equal, expect_in, wait_for
from hosts import Hosts
from long_tests import long_only
from tarball_test import TREE, build_release, output_of

RUNS = "hosts"
INIT_TEST = "container.a_node_that_is_the_first_process_does_the_work_of_init"
# The test hosts have no systemd, and crun rejects a host that mounts both cgroup versions.
PODMAN_SETTINGS = '[engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\n'


def shell(host, script):
    return real_images_test.shell(host, f"export CONTAINERS_CONF=/run/containers.conf; {script}")


@contextlib.contextmanager
def podman_host(c):
    """Yields a host that has the image, the image's name, and the directory of the release."""
    if not shutil.which("podman"):
        raise Skipped("needs podman")
    with tempfile.TemporaryDirectory(dir=c.home) as folder, Hosts(1) as hosts:
        build_release(c, "image", folder)
        [archive], host = pathlib.Path(folder).glob("*.tar"), hosts[0]
        shell(host, "mount -t tmpfs tmpfs /var/lib; mount -t tmpfs tmpfs /dev/shm; mkdir -p /lib/modules")
        shell(host, f"echo '{PODMAN_SETTINGS}' >$CONTAINERS_CONF")
        try:
            yield host, shell(host, f"podman load --quiet --input {archive}").split()[-1], folder
        finally:
            shell(host, "podman rm --all --force --time 0")


def check(host, container, *names):
    for name in names:
        shell(host, f"podman exec --interactive {container} sh -s /examples {name} <{TREE}/tests/release/checks.sh")


def wait_until_healthy(host, container):
    wait_for(
        f"{container} to be healthy", lambda: "passed" in shell(host, f"! podman healthcheck run {container} || echo passed")
    )


def stop(host, container):
    shell(host, f"podman stop {container}")
    expect_equal(shell(host, f"podman inspect --format {{{{.State.ExitCode}}}} {container}"), "0\n")


@long_only(INIT_TEST)
def test_one_container_is_a_cluster_that_survives_a_restart(c):
    with podman_host(c) as (host, image, folder):
        run = "podman run --detach --name troupe --hostname troupe --privileged --cgroupns private --stop-timeout 90"
        run += f" --volume troupe:/var/lib/troupe --volume /lib/modules:/lib/modules:ro --publish 127.0.0.1:6443:6443 {image}"
        shell(host, run)
        wait_until_healthy(host, "troupe")
        shell(host, f"podman exec troupe cat /var/lib/troupe/kubeconfig >{folder}/troupe.yaml")
        expect_in("troupe   Ready", shell(host, f"{c.kubectl} --kubeconfig {folder}/troupe.yaml get nodes"))
        check(host, "troupe", "sample", "policy", "ingress", "host_port", "backup", "doctor")
        stop(host, "troupe")
        shell(host, "podman start troupe")
        check(host, "troupe", "survived")
        shell(host, f"podman rm --force --time 0 troupe; {run}")
        check(host, "troupe", "survived")


@long_only(INIT_TEST)
def test_three_containers_find_each_other(c):
    if not shutil.which("podman-compose") or re.search(r"compose version:? 1\.0\.", output_of("podman-compose", "version")):
        raise Skipped("needs podman-compose 1.1 or later")
    with podman_host(c) as (host, image, folder):
        shell(host, f'cd {folder}; echo "TROUPE_DISCOVERY_SECRET=$(podman run --rm {image} token discovery-secret)" >.env')
        # podman-compose can ignore the file's `cgroup` key, which matters only with cgroup v1.
        shell(host, f"cd {folder}; podman-compose --project-name troupe --podman-run-args=--cgroupns=private up --detach")
        nodes = [f"troupe_{name}_1" for name in ("server", "worker1", "worker2")]
        for node in nodes:
            wait_until_healthy(host, node)
        check(host, nodes[0], "sample", "policy", "spread")
        for node in nodes:
            stop(host, node)
        shell(host, f"podman start {' '.join(reversed(nodes))}")
        check(host, nodes[0], "survived", "spread")
