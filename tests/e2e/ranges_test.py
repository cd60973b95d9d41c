"""ServiceCIDRs beside the cluster's own range, and the IPAddresses of Services."""

import os
from typing import Any

from harness import Kubectl, deployment, expect_equal, expect_in, run_command, service, wait_for
from service_test import READY, from_host

RUNS = "once"
API = "networking.k8s.io/v1"
NET = "198.18.77"  # Of the range for benchmarks, RFC 2544.


def address(name: str) -> dict[str, Any]:
    parent = {"group": "example.com", "resource": "gateways", "name": "g"}
    return {"apiVersion": API, "kind": "IPAddress", "metadata": {"name": name}, "spec": {"parentRef": parent}}


def ready(k: Kubectl) -> str:
    return str(k.json("get", "servicecidr", "more")["status"]["conditions"][0]["status"])


def in_kernel(k: Kubectl, what: str, name: str) -> str:
    table = "troupe_" + k.cluster.instance.replace("-", "_")
    return str(run_command(["nft", "list", what, "ip", table, name]).stdout)


def test_another_range(k: Kubectl) -> None:
    far = service("far", "web", clusterIP=f"{NET}.5")
    expect_in("not in the valid range", k.fails("create", "-f", "-", stdin=far))
    more = {"apiVersion": API, "kind": "ServiceCIDR", "metadata": {"name": "more"}, "spec": {"cidrs": [f"{NET}.0/28"]}}
    k.apply(more, address(f"{NET}.6"), deployment("web", readinessProbe=READY), far)
    wait_for("the condition", lambda: ready(k) == "True")
    parent = wait_for("its IPAddress", lambda: k.json("get", "ipaddress", f"{NET}.5"))["spec"]["parentRef"]
    expect_equal((parent["resource"], parent["namespace"], parent["name"]), ("services", k.namespace, "far"))
    expect_in("already allocated", k.fails("create", "-f", "-", stdin=service("next", "web", clusterIP=f"{NET}.6")))
    # Without its rule the request would leave the machine.
    wait_for("its rule", lambda: f"{NET}.5" in in_kernel(k, "map", "svc_tcp"))
    expect_in(f"{NET}.5", in_kernel(k, "set", "vips"))
    wait_for("an answer", lambda: "Hello from web-" in from_host(f"http://{NET}.5/"))

    k.run("delete", "servicecidr", "more", "--wait=false")
    wait_for("the condition", lambda: ready(k) == "False")
    expect_in("not in the valid range", k.fails("create", "-f", "-", stdin=service("late", "web", clusterIP=f"{NET}.7")))
    k.run("delete", "service/far", f"ipaddress/{NET}.6")
    wait_for("the end of its IPAddress", lambda: f"{NET}.5" not in k.names("ipaddresses"))
    wait_for("the end of its rule", lambda: f"{NET}.5" not in in_kernel(k, "set", "vips"))
    if os.environ.get("TROUPE_NIGHTLY") == "1":  # A range stays for ten seconds.
        wait_for("the end of the range", lambda: "more" not in k.names("servicecidrs"))
