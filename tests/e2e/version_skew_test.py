"""Features of Kubernetes 1.37 and 1.38 while part of the control plane runs Troupe 0.1.0."""

from controllers_test import named
from fleet import Fleet
from harness import Skipped, expect_equal, expect_in, expect_not_in, wait_for
from hosts import Hosts
from long_tests import needs_previous_release, previous_is_first_release
from statefulsets_test import stateful_set

RUNS = "hosts"


def start_first_release(c, hosts):
    """The first host runs the API server, and the second runs the scheduler and the controllers."""
    if not previous_is_first_release(c):
        raise Skipped("pass --previous with the binary of release 0.1.0")
    fleet = Fleet(c, hosts)
    fleet.programs = dict.fromkeys(hosts, c.previous)
    fleet.up(hosts[0])
    fleet.add(hosts[1], "scheduler,controller-manager")
    fleet.of(hosts[0], "component", "remove", "scheduler,controller-manager", "--from", hosts[0].name)
    return fleet, fleet.kubectl(hosts[0])


def upgrade(fleet, host):
    expect_equal(fleet.processes[host].stop(), 0)
    del fleet.programs[host]
    fleet.start(host, fleet.begun[host]).says("ready in", 90)


@needs_previous_release("upgrade.a_cluster_is_upgraded_and_back_node_by_node_under_load")
def test_newer_values_wait_for_the_controllers(c):
    external = {"metric": {"name": "queue"}, "target": {"type": "Value", "value": "1"}}
    spec = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db"},
        "minReplicas": 0,
        "maxReplicas": 1,
        "metrics": [{"type": "External", "external": external}],
    }
    gated = [
        stateful_set("db", 0, updateStrategy={"type": "Recreate"}),
        named("autoscaling/v2", "HorizontalPodAutoscaler", "db", spec=spec),
    ]
    parallel = stateful_set("web", 0, updateStrategy={"rollingUpdate": {"maxUnavailable": 2}})
    with Hosts(2) as hosts:
        fleet, k = start_first_release(c, hosts)
        upgrade(fleet, hosts[0])
        cause = f"because Troupe 0.1.0 still runs on {hosts[1].name};"
        for each in gated:
            wait_for("the rejection", lambda each=each: cause in k.fails("create", "-f", "-", stdin=each))
        expect_in(f"maxUnavailable may be ignored or dropped, {cause}", k.done("create", "-f", "-", stdin=parallel).stderr)
        expect_not_in("Warning", k.done("annotate", "sts/web", "a=b").stderr)
        expect_in(
            cause, k.fails("patch", "sts/web", "-p", '{"spec":{"updateStrategy":{"type":"Recreate","rollingUpdate":null}}}')
        )
        upgrade(fleet, hosts[1])
        wait_for("the new version", lambda: k.run("create", "-f", "-", stdin=gated[0]))
        k.apply(gated[1])


@needs_previous_release("upgrade.a_cluster_is_upgraded_and_back_node_by_node_under_load", "dra.device_taints_evict_pods")
def test_the_scheduler_reports_that_it_ignores_taint_rules(c):
    with Hosts(2) as hosts:
        fleet, k = start_first_release(c, hosts)
        upgrade(fleet, hosts[1])
        k.apply(named("resource.k8s.io/v1", "DeviceClass", "any", spec={}))

        def status():
            return hosts[1].call(c.troupe, "status", "--data-dir", hosts[1].data).stdout

        wait_for("the problem", lambda: "so the scheduler ignores them" in status())
        upgrade(fleet, hosts[0])
        wait_for("the rules", lambda: (text := status()) and "DeviceTaintRulesUnavailable" not in text)
