"""A node whose disk is nearly full takes no pods, and says so to those who wait for one."""

from cluster_test import beside
from harness import Kubectl, deployment, expect_in, run_command, wait_for

RUNS = "clusters"


def test_a_full_disk_is_named_as_the_cause(k: Kubectl) -> None:
    with k.folder() as folder:
        full, own = beside(k, folder, "full", "--eviction-hard", "nodefs.available<100%")

        def told(about: str) -> bool:
            said = run_command([full.troupe, "inspect", "why", about, "--data-dir", full.dir]).stdout
            for part in ("kubelet has disk pressure", "nodefs.available is", "--eviction-hard asks for"):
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
