"""The cloud controller with the example provider on another host, as a cloud where every fourth request goes wrong."""

import json
import pathlib
import sys
from typing import Any

from diagnosis_oracle import breaks
from fleet import Fleet
from harness import expect, expect_equal, expect_in, service, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node", "token")
PROVIDER = pathlib.Path(__file__).resolve().parents[2] / "tools/sample/cloud_provider.py"


class ExampleCloud:
    """The provider, outside of the cluster, with a certificate and a token of its own."""

    def __init__(self, hosts: Any) -> None:
        self.folder, at = pathlib.Path(hosts.outside.folder), hosts.outside.address
        certificate, key, token = (str(self.folder / name) for name in ("provider.crt", "provider.key", "token"))
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=provider"
        hosts.outside.run(*request.split(), "-addext", f"subjectAltName=IP:{at}", "-out", certificate, "-keyout", key)
        pathlib.Path(token).write_text("of-this-test\n")
        self.has_instances()
        settings = {
            "--instances": self.folder / "instances.json",
            "--state": self.folder / "state.json",
            "--address": at,
            "--certificate": certificate,
            "--key": key,
            "--token-file": token,
            "--timeout": 0.5,
            "--trouble": 0.25,
        }
        words = [word for pair in settings.items() for word in pair]
        hosts.outside.start(sys.executable, PROVIDER, *words).says("listening")
        self.flags = [
            f"--cloud-provider=https://{at}:8443",
            f"--cloud-provider-ca-file={certificate}",
            f"--cloud-provider-token-file={token}",
        ]

    def has_instances(self, *names: str) -> None:
        instances = {name: {"zone": f"zone-{name}", "address": f"198.51.100.{name[-1]}"} for name in names}
        draft = self.folder / "instances.new"
        draft.write_text(json.dumps(instances))
        draft.replace(self.folder / "instances.json")

    def __getitem__(self, part: str) -> Any:
        return json.loads((self.folder / "state.json").read_text())[part]


def nodes_are_initialized(k: Any, cloud: ExampleCloud) -> None:
    for node in k.json("get", "nodes")["items"]:
        expect_in("node.cloudprovider.kubernetes.io/uninitialized", [taint["key"] for taint in node["spec"]["taints"]])
    cloud.has_instances("host1", "host2")
    wait_for("nodes without taints", lambda: not any(n["spec"].get("taints") for n in k.json("get", "nodes")["items"]))
    node = k.json("get", "node", "host2")
    expect_equal(node["spec"]["providerID"], "example://host2")
    expect_equal(node["metadata"]["labels"]["topology.kubernetes.io/zone"], "zone-host2")
    addresses = {each["type"]: each["address"] for each in node["status"]["addresses"]}
    expect_equal(addresses, {"InternalIP": "10.77.0.12", "Hostname": "host2", "ExternalIP": "198.51.100.2"})
    wait_for("a route to each node", lambda: len(cloud["routes"]) == 2)
    expect_equal(cloud["routes"][node["spec"]["podCIDR"]]["providerID"], "example://host2")


@breaks(later=["SyncLoadBalancerFailed"])
def test_a_cloud_that_goes_wrong_has_everything_once_and_nothing_at_the_end(c: Any) -> None:
    with Hosts(2, disks=True) as hosts:
        cloud = ExampleCloud(hosts)
        fleet = Fleet(c, hosts)
        fleet.up(hosts[0], *cloud.flags)
        fleet.start(hosts[1], "node", "--join", fleet.token(), "--cloud-provider=external")
        fleet.ready(hosts[1])
        k = fleet.kubectl(hosts[0])
        nodes_are_initialized(k, cloud)

        names = [f"web-{n}" for n in range(5)]
        k.apply(*(service(name, "web", type="LoadBalancer") for name in names))

        def addresses() -> dict[str, str]:
            found = k.json("get", "svc", *names)["items"]
            return {each["metadata"]["uid"]: each["status"]["loadBalancer"]["ingress"][0]["ip"] for each in found}

        given = wait_for("addresses", addresses)
        expect_equal({key: each["ip"] for key, each in cloud["addresses"].items()}, given)

        # What the node's controller would say after its grace period.
        hosts[1].crash()
        cloud.has_instances("host1")
        lost = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
        k.run("patch", "node", "host2", "--subresource=status", "-p", json.dumps(lost))
        wait_for("the node to go with its instance", lambda: k.names("nodes") == ["host1"])
        wait_for("its route to go", lambda: [r["providerID"] for r in cloud["routes"].values()] == ["example://host1"])
        wait_for("one node to be left", lambda: all(f["nodes"] == ["host1"] for f in cloud["forwarders"].values()))
        expect_equal(sorted(cloud["created"]), sorted(given))

        k.run("patch", "svc", names[0], "-p", json.dumps({"spec": {"type": "ClusterIP"}}))
        k.run("delete", "svc", *names[1:])
        wait_for("the finalizer to go", lambda: "finalizers" not in k.json("get", "svc", names[0])["metadata"])
        expect_equal((cloud["addresses"], cloud["forwarders"]), ({}, {}))
        expect_equal(sorted(cloud["created"]), sorted(given))
        expect(len(set(cloud["troubles"])) == 4, f"each kind of trouble has happened: {cloud['troubles']}")
