"""The table in docs/reference/files.md#changes-to-the-host lists every change to the host, and when it is undone."""

import dataclasses
import json
import pathlib

from fleet import Fleet
from harness import expect, expect_equal, pod, service, wait_for
from host_change_table import read_rows, violations
from host_state import differences, read_state
from hosts import Hosts
from hosts.root import with_root
from ingress_test import ingress, rule
from ipv6_test import BOTH, DUAL_STACK

RUNS = "hosts"
# Other clusters on this machine have created these.
HIDDEN = ("/etc/cni", "/var/lib/cni", "/var/lib/kubelet", "/var/log/containers", "/var/log/pods", "/root/.kube")
# A new network namespace inherits the machine's IPv4 settings. The rules are those of Docker and of an administrator.
PREPARE = """sysctl net.ipv4.ip_forward=0 net.ipv4.conf.all.route_localnet=0 net.ipv4.conf.all.accept_redirects=1
for file in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $file ] || echo 0 >$file; done
for program in iptables ip6tables; do
  $program -P FORWARD DROP; $program -N DOCKER; $program -N DOCKER-USER; $program -A FORWARD -j DOCKER-USER
  for chain in PREROUTING OUTPUT POSTROUTING; do $program -t nat -P $chain ACCEPT; done
done
nft 'add table inet own; add chain inet own output { type filter hook output priority 0; }'
nft add rule inet own output ip daddr 203.0.113.0/24 reject
"""


def run_workload(k, host):
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    policy = {"podSelector": {}, "ingress": [{"ports": [{"port": 8080}]}]}
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    k.apply(
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": claim},
        {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "web"}, "spec": policy},
        pod(
            "web",
            "echo hello >/data/index.html; exec httpd -f -p 8080 -h /data",
            spec={"nodeSelector": {"kubernetes.io/hostname": host.name}, "volumes": volumes},
            volumeMounts=[{"name": "data", "mountPath": "/data"}],
            ports=[{"containerPort": 8080, "hostPort": 8081}],
        ),
        service("web", "web", type="NodePort"),
        ingress("web", rule("web.test", ("Prefix", "/", "web"))),
    )
    k.ready("web")
    for port in (80, 8081, k.json("get", "service", "web")["spec"]["ports"][0]["nodePort"]):
        curl = "curl", "-fsSm2", "--noproxy", "*", "-HHost: web.test", f"{host.address}:{port}"
        wait_for(f"port {port}", lambda curl=curl: host.hosts.outside.run(*curl) == "hello\n")
    wait_for("the route to the other node", lambda: host.run("ip", "route", "show", "proto", "116"))


def expect_that_wrong_tables_fail(rows, changes):
    used = [row for row in rows if any(row.covers(*change) for change in changes["up"])]
    expect_equal({row.kind for row in used}, {"Sysctl", "Table", "Rule", "Link", "Address", "Route", "Mount", "Cgroup", "File"})
    for row in used:
        others = [other for other in rows if other is not row]
        expect(violations(others, "up", changes["up"]), f"the comparison passes without {row}")
        if not row.removed_by:
            wrong = [*others, dataclasses.replace(row, removed_by="down --purge")]
            expect(violations(wrong, "down --purge", changes["down --purge"]), f"{row} does not stay")


def test_the_manual_lists_every_change_to_the_host(c):
    with Hosts(2, subnets=2, families=BOTH) as hosts:
        host = with_root(hosts[0], pathlib.Path("/"), (hosts.home, c.home, str(pathlib.Path(c.troupe).parent)), HIDDEN)
        host.run("sh", "-ec", PREPARE)
        before = read_state(host)
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(host, *DUAL_STACK)
        fleet.load_image(host)
        fleet.join(hosts[1], roles="worker")
        run_workload(fleet.kubectl(host), host)
        instance = json.loads(pathlib.Path(host.data, "cluster.json").read_text())["instance"]
        changes = {"up": differences(before, read_state(host, instance))}
        for stage in ("down", "down --purge"):
            expect_equal(host.start(c.troupe, *stage.split(), "--data-dir", host.data).wait(), 0)
            changes[stage] = differences(before, read_state(host, instance))
    rows = read_rows({"instance": instance, "data-dir": host.data, "cluster-dns": "10.96.0.10/32"})
    found = [line for stage in changes for line in violations(rows, stage, changes[stage])]
    expect(not found, "\n".join(found))
    expect_that_wrong_tables_fail(rows, changes)
