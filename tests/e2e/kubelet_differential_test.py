"""Pods look the same on Troupe's kubelet and on Kubernetes' kubelet. Nightly; needs kubelet and containerd 2 on the PATH.

TROUPE_SEEDS=n sets the number of seeds (300). TROUPE_SEED=n replays one. TROUPE_MANIFESTS names a directory of manifests.

Put kubelet 1.36, and containerd with its ctr, shim and runc, first on the PATH.

The test compares files, mounts, variables, credentials, cgroups, probes, hooks, status and events, but not timing, event
counts, restarts or user namespaces. Every container runs a stub, so the test checks how a pod is set up, not whether its
application works.
"""

import os

from harness import Skipped, expect
from kubelet_comparison.comparison import Comparison
from kubelet_comparison.generated import generate
from kubelet_comparison.nodes import two_nodes
from long_tests import long_only

RUNS = "hosts"


def compare(c, workloads):
    expect(workloads, "there are no pods to compare")
    with two_nodes(c) as (client, nodes):
        comparison = Comparison(client, nodes)
        differences = comparison.run(workloads)
    print(f"compared {len(workloads)} pods: {dict(comparison.outcomes)}")
    expect(not differences, "\n".join([f"{len(differences)} differences", *differences[:200]]))


@long_only("pod.environment", "pod.security_context", "volume.config_maps_and_secrets_change_while_the_pod_runs")
def test_generated_pods(c):
    count = int(os.environ.get("TROUPE_SEEDS", 300))
    seeds = [int(os.environ["TROUPE_SEED"])] if "TROUPE_SEED" in os.environ else range(1, count + 1)
    compare(c, [generate(seed) for seed in seeds])


@long_only("real_images.a_shop_survives_kills_of_its_node")
def test_manifests(c):
    if "TROUPE_MANIFESTS" not in os.environ:
        raise Skipped("set TROUPE_MANIFESTS to a directory of manifests")
    from kubelet_comparison import manifests  # Only this test needs PyYAML.

    compare(c, list(manifests.load(os.environ["TROUPE_MANIFESTS"])))
