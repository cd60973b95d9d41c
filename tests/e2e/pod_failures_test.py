"""The failed lookups, denied requests and dropped connections of a pod on a worker, as the diagnosis reports them."""

import json

from diagnosis_oracle import breaks
from dns_client import resolve, resolves
from harness import expect, expect_equal, expect_in, expect_not_in, service, wait_for
from hosts import Hosts
from pod_sockets import Pod, socket_in, two_nodes

RUNS = "hosts"
NEEDS = ("node", "token")
FAILURES = "/troupe/v1/inspect/failures?namespace=default&pod=client"


def search(place, name):
    """Follows the search path of a pod in the default namespace. The bare name would go to an upstream server."""
    domains = ("default.svc.cluster.local", "svc.cluster.local", "cluster.local")
    return any(not resolve(place, f"{name}.{domain}", seconds=30).startswith("failed") for domain in domains)


def isolate(direction):
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": f"no-{direction.lower()}"},
        "spec": {"podSelector": {}, "policyTypes": [direction]},
    }


def failures(k, *flags):
    (entry,) = json.loads(k.run("get", "--raw", FAILURES, *flags))["pods"].values()
    return entry


def messages(k, *flags):
    return "\n".join(each["message"] for each in failures(k, *flags)["reasons"])


def check_requests(k):
    token = k.run("exec", "client", "--", "cat", "/var/run/secrets/kubernetes.io/serviceaccount/token")
    k.fails("get", "configmaps", "--token", token, "--user", "token-only")
    expect_in("the ServiceAccount default may not list configmaps in the namespace default", messages(k))
    k.run("create", "rolebinding", "app", "--clusterrole=view", "--serviceaccount=default:default")
    wait_for("the granted request to disappear", lambda: "configmaps" not in messages(k))


def check_drops(k, client, db):
    def reports(policy, port):
        with socket_in(client) as connection:
            connection.settimeout(0.1)
            connection.connect_ex((db.address, port))
        expect_in(f"{policy} dropped its connection to port {port}/TCP of pod/db in the namespace data", messages(k))
        return True

    k.within("data").apply(isolate("Ingress"))
    wait_for("a drop on the other node", lambda: reports("no-ingress", 5432))
    k.apply(isolate("Egress"))
    wait_for("a drop on its own node", lambda: reports("no-egress", 6379))
    k.run("delete", "networkpolicy", "no-egress")
    # An attempt that left before the egress rule took effect was dropped by the ingress policy, which still applies.
    expect_equal([line for line in messages(k).splitlines() if "6379" in line and "no-ingress" not in line], [])


def check_permissions(k):
    k.run("create", "role", "pods", "--verb=get", "--resource=pods")
    k.run("create", "rolebinding", "pods", "--role=pods", "--user=jane")
    hidden = wait_for("access to the pod", lambda: failures(k, "--as=jane"))
    expect_equal((hidden["reasons"], hidden["checked"]), ([], []))
    expect_in("pods/log", hidden["notChecked"][0])
    k.run("create", "role", "log", "--verb=get", "--resource=pods/log", "--resource-name=client")
    k.run("create", "rolebinding", "log", "--role=log", "--user=jane")
    visible = wait_for("access to its failures", lambda: "5432/TCP" in (text := messages(k, "--as=jane")) and text)
    for foreign in ("data", "no-ingress", "pod/db"):
        expect_not_in(foreign, visible)
    expect_in("Forbidden", k.fails("get", "--raw", FAILURES, "--as=joe"))


@breaks("NotListening", later=["ServiceInOtherNamespace"])
def test_the_diagnosis_reports_what_a_pod_could_not_reach(c):
    with Hosts(2) as hosts:
        fleet = two_nodes(c, hosts)
        k = fleet.kubectl(hosts[0])
        client, db = Pod("client", hosts[1], "client"), Pod("db", hosts[0], "db", "data")
        k.run("create", "namespace", "data")
        k.run("config", "set-credentials", "token-only")
        k.within("data").apply(service("db", "db"), service("cache", "db"))
        wait_for("the pods", lambda: k.within(None).apply(client.manifest, db.manifest) is None)
        for each in (client, db):
            each.find(k)
        wait_for("the cluster's DNS", lambda: resolves(client) and search(client, "cache.data"))
        expect(not search(client, "db"), "the name must not resolve")
        check_requests(k)
        check_drops(k, client, db)
        check_permissions(k)

        wait_for("the failed lookup", lambda: "the Service db is in the namespace data, not in default" in messages(k))
        expect_not_in("cache", messages(k))
        expect_equal(failures(k)["notChecked"], [])
        k.within("data").run("delete", "networkpolicy", "no-ingress")
        search(client, "db")
        expect_in("Use the name db.data.", fleet.of(hosts[0], "inspect", "why", "pod/client"))
        scan = json.loads(k.run("get", "--raw", "/troupe/v1/inspect/why?namespace=default"))
        expect_in("ServiceInOtherNamespace", [each["reason"] for each in scan["problems"]])
