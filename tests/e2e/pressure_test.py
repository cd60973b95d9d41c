"""A node whose disk is nearly full takes no pods, and says so to those who wait for one."""

import contextlib
import os
import pathlib
import subprocess

import cluster
from cluster_test import beside
from harness import Failure, Kubectl, Skipped, config_map, deployment, expect, expect_equal, expect_in, run_command, wait_for
from long_tests import release_only

RUNS = "clusters"


def test_a_full_disk_is_named_as_the_cause(k: Kubectl) -> None:
    with k.folder() as folder:
        full, own = beside(k, folder, "full", "--eviction-hard", "nodefs.available<99.999%")

        def told(about: str) -> bool:
            said = run_command([full.troupe, "inspect", "why", about, "--data-dir", full.dir]).stdout
            for part in ("kubelet has disk pressure", "nodefs.available is", "--eviction-hard requires"):
                expect_in(part, said)
            expect_in("node.kubernetes.io/disk-pressure", said if about == "deploy/web" else own.run("describe", about))
            return True

        try:
            wait_for("the node's cause", lambda: told(f"node/{own.names('nodes')[0]}"))
            own.apply(deployment("web", 2))
            wait_for("the deployment's cause", lambda: told("deploy/web"))
            expect_in("eviction_threshold_met", full.log_tail())
        finally:
            full.stop()


def mount_small_disk(kind: str, directory: str) -> None:
    if kind == "tmpfs":
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=128m", "tmpfs", directory], check=True)
        return
    image = pathlib.Path(f"{directory}.img")
    subprocess.run(["truncate", "--size=320M", image], check=True)
    subprocess.run([f"mkfs.{kind}", "-q", image], stdout=subprocess.DEVNULL, check=True)
    mounted = run_command(["mount", "-t", kind, "-o", "loop", str(image), directory])
    if "unknown filesystem type" in mounted.stderr:
        raise Skipped(f"the kernel lacks {kind}")
    expect(mounted.returncode == 0, mounted.stderr)
    with contextlib.suppress(FileNotFoundError):
        os.rmdir(os.path.join(directory, "lost+found"))


def test_a_node_on_a_full_disk_starts_and_serves_deletes(k: Kubectl) -> None:
    check_full_disk(k, "tmpfs")


def test_a_full_btrfs_disk_allows_deletes(k: Kubectl) -> None:
    check_full_disk(k, "btrfs")


@release_only("pressure.a_node_on_a_full_disk_starts_and_serves_deletes")
def test_full_ext4_and_xfs_disks_allow_deletes(k: Kubectl) -> None:
    for kind in ("ext4", "xfs"):
        check_full_disk(k, kind)


@release_only("pressure.a_full_btrfs_disk_allows_deletes")
def test_a_btrfs_journal_of_an_earlier_release_does_not_drain_the_reserve(k: Kubectl) -> None:
    with node_on_small_disk(k, "btrfs") as (node, own):
        node.kill()
        for file in pathlib.Path(node.dir).glob("store/journal/*.journal"):  # The copy lacks the attribute NOCOW.
            content = file.read_bytes()
            file.unlink()
            file.write_bytes(content)
        node.start()
        sizes = []
        for number in range(10):
            fill(node)
            own.apply(config_map(f"small-{number}"))
            sizes.append(reserve_size(node))
        expect(sizes[4] - sizes[-1] < 1 << 20, f"each write takes from the reserve: {sizes}")


def reserve_size(node):
    return os.path.getsize(os.path.join(node.dir, "store/reserve"))


def fill(node):
    for size in (1 << 16, 4096, 4096):  # A sync can free the blocks that delayed writes have reserved.
        with open(os.path.join(node.dir, "filler"), "ab", buffering=0) as filler, contextlib.suppress(OSError):
            while True:
                filler.write(bytes(size))
        subprocess.run(["sync", "--file-system", node.dir], check=True)


@contextlib.contextmanager
def node_on_small_disk(k, kind):
    with k.folder() as folder:
        node = cluster.Cluster(k.cluster.troupe, folder, "filled", "hollow")
        mount_small_disk(kind, node.dir)
        try:
            node.start()
            wait_for("the reserve", lambda: os.path.exists(os.path.join(node.dir, "store/reserve")) and reserve_size(node) > 0)
            yield node, Kubectl(k.binary, k.minor, node, k.env["HOME"], "default")
        except Failure as failure:
            raise Failure(f"on {kind}: {failure}\n{node.log_tail()}") from None
        finally:
            node.stop(purge=False)
            subprocess.run(["umount", "--lazy", node.dir], check=True)


def check_full_disk(k: Kubectl, kind: str) -> None:
    with node_on_small_disk(k, kind) as (node, own):

        def create_large(name: str) -> str:
            return own.call("create", "-f", "-", stdin=config_map(name, text=os.urandom(100_000).hex())).stderr

        for name in ("before", "after"):
            expect_equal(create_large(name), "")
        fill(node)
        node.kill()
        fill(node)
        node.start()
        fill(node)
        wait_for("a rejection", lambda: "is full" in create_large(os.urandom(8).hex()))
        own.run("delete", "configmap", "before")
        node.kill()
        fill(node)
        node.flags += ["--max-pods", "50"]  # The node must save this in cluster.json.
        node.start()
        fill(node)
        own.run("delete", "configmap", "after")
        os.remove(os.path.join(node.dir, "filler"))
        wait_for("large writes to pass again", lambda: create_large("again") == "")
