"""The checks of the container image, under Podman and under Docker."""

import re
from functools import partial

from install_guide import code_block
from machine import Machine, expect
from release_checks import PODS, WAIT_SECONDS, Checks, check_debian_host, from_script

COMPOSE = "docker compose --project-directory /root"
ON_SERVER = f"{COMPOSE} exec -T server"


def wait_until_healthy(engine: str, m: Machine) -> None:
    docker = "docker inspect --format '{{.State.Health.Status}}' troupe | grep -x healthy"
    m.wait_for("podman healthcheck run troupe" if engine == "podman" else docker, WAIT_SECONDS)


def check_start(engine: str, m: Machine) -> None:
    script = re.sub(r"\S+\.tar", "/mnt/image.tar", code_block("docker load")).replace("docker ", f"{engine} ")
    start, read_kubeconfig = script.rstrip().rsplit("\n", 1)
    m.run(f"set -e\n{start}")
    wait_until_healthy(engine, m)
    m.run(f"cd /root; {read_kubeconfig}")


def check_published_port(engine: str, m: Machine) -> None:
    """The host has no kubectl, so the client runs in a container that has the host's network."""
    image = f"$({engine} inspect --format '{{{{.Image}}}}' troupe)"
    client = f"{engine} run --rm --no-healthcheck --network host --volume /root/troupe.yaml:/config --env KUBECONFIG=/config"
    nodes = m.run(f"{client} {image} kubectl get nodes --no-headers")
    expect(nodes.split()[:2] == ["troupe", "Ready"], f"the nodes are: {nodes}")


def check_restart(engine: str, m: Machine) -> None:
    m.run(f"{engine} stop troupe")
    status = m.run(f"{engine} inspect --format '{{{{.State.ExitCode}}}}' troupe").strip()
    expect(status == "0", f"the container exited with status {status}")
    expect(m.run(PODS) == "", "pods are still running")
    m.run(f"{engine} start troupe")
    wait_until_healthy(engine, m)


def single_node(engine: str) -> Checks:
    return {
        "host": check_debian_host,
        "start": partial(check_start, engine),
        **from_script("/examples", ["sample", "policy"], f"{engine} exec troupe"),
        "published_port": partial(check_published_port, engine),
        "restart": partial(check_restart, engine),
        **from_script("/examples", ["survived"], f"{engine} exec troupe"),
    }


def check_compose_up(m: Machine) -> None:
    m.run("docker rm --force troupe")  # It has the port that the server publishes.
    nodes = m.run(f"set -e; cd /root; cp /mnt/compose.yaml .\n{code_block('docker compose up')}", 1800)
    ready = sorted(re.findall(r"^(\w+) +Ready ", nodes, re.M))
    expect(ready == ["server", "worker1", "worker2"], f"not all nodes are Ready: {nodes}")


DOCKER: Checks = {
    **single_node("docker"),
    "compose_up": check_compose_up,
    **{f"compose_{name}": check for name, check in from_script("/examples", ["sample", "spread"], ON_SERVER).items()},
}
PODMAN = single_node("podman")
