"""Every command finds its cluster, user and namespace in a kubeconfig as kubectl does."""

import base64
import contextlib
import json
import os
import pathlib
from collections.abc import Iterator

from cluster import Cluster
from harness import Kubectl, Stream, expect, expect_equal, expect_in, expect_not_in, run_command

RUNS = "clusters"
PLUGIN_API = "client.authentication.k8s.io/v1"


@contextlib.contextmanager
def hollow_cluster(k: Kubectl, folder: str) -> Iterator[Cluster]:
    cluster = Cluster(k.cluster.troupe, folder, "one", "hollow", "--allow-chaos", "--link-port=0", "--node-name=one")
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.stop()


def environment(cluster: Cluster, kubeconfig: str) -> dict[str, str]:
    return dict(os.environ, KUBECONFIG=kubeconfig, HOME=os.path.dirname(cluster.dir))


def troupe(cluster: Cluster, kubeconfig: str, *args: str) -> str:
    done = run_command([cluster.troupe, *args], env=environment(cluster, kubeconfig))
    expect(done.returncode == 0, f"troupe {' '.join(args)}: {done.stdout}{done.stderr}")
    return str(done.stdout)


def plugin_kubeconfig(cluster: Cluster) -> str:
    """The context "plugin" takes its cluster from another file and its certificate from a credential plugin."""
    admin = json.loads(troupe(cluster, cluster.kubeconfig, "kubectl", "config", "view", "--raw", "--flatten", "-ojson"))
    user = admin["users"][0]["user"]
    status = {
        "clientCertificateData": base64.b64decode(user["client-certificate-data"]).decode(),
        "clientKeyData": base64.b64decode(user["client-key-data"]).decode(),
    }
    credential = pathlib.Path(cluster.dir).with_name("credential.json")
    credential.write_text(json.dumps({"apiVersion": PLUGIN_API, "kind": "ExecCredential", "status": status}))
    plugin = {"apiVersion": PLUGIN_API, "command": "cat", "args": [str(credential)], "interactiveMode": "Never"}
    context = {"cluster": admin["clusters"][0]["name"], "user": "plugin", "namespace": "shop"}
    config = {
        "current-context": "missing",
        "contexts": [{"name": "plugin", "context": context}],
        "users": [{"name": "plugin", "user": {"exec": plugin}}],
    }
    path = credential.with_name("plugin.json")
    path.write_text(json.dumps(config))
    return f"{path}:{cluster.kubeconfig}"


def test_every_command_takes_a_list_a_context_and_a_plugin(k: Kubectl) -> None:
    with k.folder() as folder, hollow_cluster(k, folder) as cluster:
        files = plugin_kubeconfig(cluster)
        for command in (
            "kubectl create namespace shop",
            "kubectl create deployment web --image=web",
            "inspect why deployment/web",  # The Deployment exists only in the context's namespace.
            "inspect store",
            "node list",
            "token list",
            "store shards",
            "store encryption status",
            f"store snapshot save {folder}/backup",
            "chaos status",
            "bench api --mode create --count 1 --keep",
        ):
            troupe(cluster, files, *command.split(), "--context=plugin")
        dashboard = [cluster.troupe, "dashboard", "--no-browser", "--context=plugin"]
        with Stream(dashboard, environment(cluster, files)) as output:
            output.until("The dashboard of")


def test_chaos_status_and_heal_use_the_same_cluster_as_inject(k: Kubectl) -> None:
    with k.folder() as folder, hollow_cluster(k, folder) as cluster:
        files = cluster.kubeconfig
        troupe(cluster, files, "chaos", "inject", "slowDisk", "--node=one", "--by=20ms", "--for=2m")
        expect_in("slowDisk", troupe(cluster, files, "chaos", "status"))
        status = json.loads(troupe(cluster, files, "chaos", "status", "--output=json"))
        expect_equal({"nodes", "runs"} - set(status), set())
        expect_in("1 fault was stopped", troupe(cluster, files, "chaos", "heal"))
        expect_not_in("slowDisk", troupe(cluster, files, "chaos", "status", "--kubeconfig", files))
