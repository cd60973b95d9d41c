"""For each node fault, an application with the matching weakness must fail, and its fixed version must pass."""

import contextlib

from chaos_harness_test import CLAIM, ON_CLAIM, PAGE, PROBE, SCRATCH, hit, selected, web
from chaos_pairs import Pair, verify
from harness import IDLE
from hosts import Hosts
from local_cluster_test import Machine
from long_tests import long_only

RUNS = "hosts"
NEEDS = ("node", "token")
ZONE = "topology.kubernetes.io/zone"
# Requests reach a lost node until it is NotReady, so a client needs retries.
RETRYING = {
    "command": "ip=$(troupe kubectl get service web -o jsonpath={.spec.clusterIP}); troupe cluster exec dev -- "
    "sh -c \"for try in $(seq -s' ' 20); do curl -sf --connect-timeout 0.2 http://$ip/ && exit; done; exit 1\"",
    "timeout": "1m",
}


def on_nodes(objects, *numbers):
    """Runs one replica on each of the nodes."""
    spec = objects[0]["spec"]
    required = "requiredDuringSchedulingIgnoredDuringExecution"
    nodes = {"key": "kubernetes.io/hostname", "operator": "In", "values": [f"dev-{each}" for each in numbers]}
    spec["replicas"] = len(numbers)
    spec["template"]["spec"]["affinity"] = {
        "nodeAffinity": {required: {"nodeSelectorTerms": [{"matchExpressions": [nodes]}]}},
        "podAntiAffinity": {required: [{"labelSelector": spec["selector"], "topologyKey": nodes["key"]}]},
    }
    return objects


def replicas(*numbers):
    return on_nodes(web(**PROBE), *numbers)


def database(before=""):
    """Only a clean shutdown removes its lock."""
    script = "mkdir /data/lock || exit; trap 'rmdir /data/lock; exit' TERM; serve & wait"
    return [*on_nodes(web(before + script, ON_CLAIM, **PROBE), 1), CLAIM]


def store(volume):
    """It saves its state when it stops."""
    return on_nodes(web("trap 'touch /data/saved; exit' TERM; serve & wait", volume, **PROBE), 2)


def api_client(on_error):
    loop = f"while sleep 0.3; do timeout 5 nc $KUBERNETES_SERVICE_HOST 443 </dev/null || {on_error}; done"
    return on_nodes(web(f"echo ok >/tmp/index.html; httpd -p 8080 -h /tmp; {loop} & {IDLE}"), 2)


SAVED = {"command": "troupe kubectl exec deploy/web -- ls /data/saved", "when": "after"}
PAIRS = [
    Pair("powerLoss", hit("powerLoss", **{"for": "1s"}), [PAGE], database(), database("rm -rf /data/lock; "), "did not recover"),
    Pair("reboot", hit("reboot"), [PAGE, SAVED], store(SCRATCH), [*store(ON_CLAIM), CLAIM], "did not recover"),
    Pair("nodePartition", hit("nodePartition", **{"for": "9s"}), [RETRYING], replicas(2), replicas(2, 3), "error budget"),
    Pair("zoneLoss", hit("zoneLoss", **{"for": "9s"}), [RETRYING], replicas(2, 3), replicas(1, 3), "error budget"),
    Pair(
        "controlPlaneOutage",
        [{"fault": "controlPlaneOutage", "for": "4s"}],
        [{"http": "http://web/", "timeout": "5s"}],
        api_client("rm -f /tmp/index.html"),
        api_client("true"),
        "HTTP status 404",
    ),
]


@contextlib.contextmanager
def rootless_cluster(bench):
    with Hosts(1) as hosts:
        m = Machine(bench, hosts)
        home = m.become_ordinary_user(bench.image())
        m.run("cluster", "create", "dev", "--nodes", "3")
        try:
            m.run("image", "load", str(home / "web.tar"), "--cluster", "dev")
            m.run("kubectl", "label", "node", "dev-1", f"{ZONE}=a")
            m.run("kubectl", "label", "node", "dev-2", "dev-3", f"{ZONE}=b")
            yield m
        finally:
            m.run("cluster", "delete", "dev")


@long_only("app_chaos.node_faults_have_their_effect_and_heal")
def test_weak_applications_fail_and_fixed_ones_pass_without_root(c):
    with rootless_cluster(c) as m:
        verify(m, selected(*PAIRS))
