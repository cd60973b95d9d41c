"""A client-go program writes and reads every served type with all its fields. The program is in roundtrip/.

It needs Go 1.27 on the PATH, or the built program in TROUPE_ROUNDTRIP.
"""

import os
import pathlib
import shutil

from cluster import Cluster
from extension_test import own_cluster
from harness import Kubectl, Skipped, expect, pod, run_command, wait_for
from long_tests import long_only

RUNS = "clusters"
SOURCE = pathlib.Path(__file__).resolve().parent / "roundtrip"
TABLES = SOURCE.parents[2] / "policies/api/schema/tables"


def build(directory: str) -> str:
    if not shutil.which("go"):
        raise Skipped("install Go, or set TROUPE_ROUNDTRIP to the built program")
    done = run_command(["go", "build", "-C", str(SOURCE), "-o", f"{directory}/roundtrip"], timeout=1200)
    if "requires go >=" in done.stderr:
        raise Skipped(done.stderr.strip())
    expect(done.returncode == 0, done.stderr)
    return f"{directory}/roundtrip"


@long_only("libraries.a_watch_delivers_many_megabytes", "create.from_a_file")
def test_client_go_loses_no_field(outer: Kubectl) -> None:
    with own_cluster(outer) as (running, k, directory):
        program = os.environ.get("TROUPE_ROUNDTRIP") or build(directory)
        k.within("default").apply(pod("measured"))
        for path in ("nodes", "namespaces/default/pods/measured"):
            url = f"/apis/metrics.k8s.io/v1beta1/{path}"
            wait_for(url, lambda url=url: "usage" in k.call("get", "--raw", url).stdout)
        for encoding in ("json", "vnd.kubernetes.protobuf"):
            # Controllers would change the objects between a write and a read.
            empty = Cluster(
                running.troupe, directory, "empty", "hollow", "--components=store,apiserver", "--service-cidr=198.18.0.0/16"
            )
            flags = {"empty": empty.kubeconfig, "running": running.kubeconfig, "encoding": f"application/{encoding}"}
            flags |= {"tables": str(TABLES), "fixtures": str(SOURCE / "fixtures.yaml")}
            empty.start()
            try:
                done = run_command([program, *(f"-{name}={value}" for name, value in flags.items())], timeout=600)
            finally:
                empty.stop()
            expect(done.returncode == 0, f"writes as {encoding}:\n{done.stdout}{done.stderr}")
