"""A database on claims, a log collector on each node and a web server that scales by its load, on three hosts of which one
fails after the other. What the database has acknowledged is there at the end, sizes follow the load, and everything comes to
rest. Each fault occurs once. More follow for TROUPE_MINUTES (0; 1 with TROUPE_NIGHTLY=1), and TROUPE_SEED selects them."""

import collections
import os
import random
import threading
import time
from collections.abc import Callable
from typing import Any

from fleet import Fleet
from harness import expect, expect_equal, service, wait_for
from hosts import Hosts
from long_tests import NIGHTLY, release_only

RUNS = "hosts"
NEEDS = ("node", "token")
MINUTES = float(os.environ.get("TROUPE_MINUTES", 1 if NIGHTLY else 0))
SEED = int(os.environ.get("TROUPE_SEED", "1"))
IMAGE = "docker.io/library/troupe-sample:1"
LARGEST = 4
# The load comes and goes by the clock, which all containers share.
PHASE = 240

# An answer says that the record is in the file.
DATABASE = r"""mkdir -p /data/cgi-bin
cat > /data/cgi-bin/put <<'END'
#!/bin/sh
echo "$QUERY_STRING" >> /data/records && sync /data/records && printf 'Content-Type: text/plain\r\n\r\nstored\n'
END
chmod +x /data/cgi-bin/put; touch /data/records
httpd -f -p 8080 -h /data & trap 'kill $!; exit 0' TERM; wait"""
WEB = f"""/bin/serve & trap 'kill $!; exit 0' TERM
while :; do
  if [ $(( $(date +%s) / {PHASE} % 2 )) = 1 ]; then i=0; while [ $i -lt 20000 ]; do i=$((i+1)); done; fi
  sleep 1
done"""


def container(command: str, **more: Any) -> dict[str, Any]:
    return {"name": "main", "image": IMAGE, "command": ["sh", "-c", command], **more}


def workload(kind: str, name: str, pod: dict[str, Any], **spec: Any) -> dict[str, Any]:
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": {"terminationGracePeriodSeconds": 2, **pod}}
    return {
        "apiVersion": "apps/v1",
        "kind": kind,
        "metadata": {"name": name},
        "spec": {"selector": {"matchLabels": labels}, "template": template, **spec},
    }


def objects(databases: int) -> list[dict[str, Any]]:
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "50Mi"}}}
    away = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "db"}}}
    mount = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    database = {
        "containers": [container(DATABASE, **mount)],
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [away]}},
    }
    web = {"containers": [container(WEB, resources={"requests": {"cpu": "10m"}})]}
    use = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 100}}
    scaler = {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": "web"},
        "spec": {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            "minReplicas": 1,
            "maxReplicas": LARGEST,
            "metrics": [{"type": "Resource", "resource": use}],
            "behavior": {"scaleDown": {"stabilizationWindowSeconds": 15}},
        },
    }
    return [
        workload(
            "StatefulSet",
            "db",
            database,
            serviceName="db",
            replicas=databases,
            podManagementPolicy="Parallel",
            volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": claim}],
        ),
        workload("DaemonSet", "collector", {"containers": [container("trap 'exit 0' TERM; while :; do sleep 1; done")]}),
        workload("Deployment", "web", web, replicas=1),
        scaler,
        *(outside(f"db-{n}") for n in range(databases)),
    ]


def outside(pod: str) -> dict[str, Any]:
    """A port on every node for one member of the database."""
    made: dict[str, Any] = service(pod, "db", type="NodePort")
    made["spec"]["selector"] = {"statefulset.kubernetes.io/pod-name": pod}
    return made


class Clients:
    """Each member of the database gets one record after another, by whichever node answers."""

    def __init__(self, hosts: Hosts, ports: dict[str, int]) -> None:
        self.hosts, self.ports, self.over = hosts, ports, threading.Event()
        self.stored: dict[str, list[str]] = collections.defaultdict(list)
        self.threads = [threading.Thread(target=self.write, args=(name,), daemon=True) for name in ports]
        for thread in self.threads:
            thread.start()

    def get(self, name: str, path: str, seconds: int = 3) -> str:
        for host in self.hosts:
            try:
                with self.hosts.outside.connect(host.address, self.ports[name], seconds) as link:
                    link.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
                    text = b"".join(iter(lambda link=link: link.recv(65536), b"")).decode()
            except OSError:
                continue
            if " 200 " in text.split("\n", 1)[0]:
                return text
        return ""

    def write(self, name: str) -> None:
        number = 0
        while not self.over.wait(0.2):
            number += 1
            if "stored" in self.get(name, f"/cgi-bin/put?{name}-{number}."):
                self.stored[name].append(f"{name}-{number}.")

    def verify(self) -> None:
        self.over.set()
        for thread in self.threads:
            thread.join()
        for name in self.ports:
            records = self.stored[name]
            kept = set(wait_for(f"{name} to answer", lambda name=name: self.get(name, "/records", 30)).split())
            lost = [r for r in records if r not in kept]
            expect(not lost, f"{name} has acknowledged {len(records)} records and lost {len(lost)}: {lost[:5]}")
            expect(len(records) > MINUTES * 5, f"{name} has stored {len(records)} records only")


class Sizes:
    """Watches how large the web server is, beside the load that there is."""

    def __init__(self, fleet: Fleet) -> None:
        self.fleet, self.over = fleet, threading.Event()
        self.wrong: list[str] = []
        self.thread = threading.Thread(target=self.look, daemon=True)
        self.thread.start()

    def replicas(self) -> int:
        for host in self.fleet.serving():
            done = self.fleet.kubectl(host).call(
                "get", "deploy", "web", "-o", "jsonpath={.spec.replicas}", "--request-timeout=3s", timeout=30
            )
            if done.returncode == 0:
                return int(done.stdout)
        return 0

    def look(self) -> None:
        before = 0
        while not self.over.wait(2):
            now, into = self.replicas(), time.time() % PHASE
            high = int(time.time() / PHASE) % 2 == 1
            # What a metric is made of may be a minute old, and a node that comes back tells of the minutes before.
            if now > before > 0 and not high and into > 120:
                self.wrong.append(f"from {before} to {now}, {into:.0f} s after the load was gone")
            before = now or before

    def verify(self) -> None:
        self.over.set()
        self.thread.join()
        expect_equal(self.wrong, [])


def hold(chance: random.Random, shortest: float, longest: float) -> None:
    """Lets a fault, or the interval after it, last. Two seconds are enough for an election in the store."""
    seconds = chance.uniform(shortest, longest)
    time.sleep(seconds if MINUTES else min(seconds, 2))


def faults(fleet: Fleet, chance: random.Random) -> dict[str, Callable[[Any], None]]:
    network = fleet.hosts.network

    def kill(host: Any) -> None:
        fleet.processes[host].kill()
        fleet.again(host)

    def power(host: Any) -> None:
        host.crash()
        hold(chance, 0, 20)
        host.boot()
        fleet.again(host)

    def pause(host: Any) -> None:
        fleet.processes[host].pause()
        hold(chance, 1, 20)
        fleet.processes[host].resume()

    def isolate(host: Any) -> None:
        network.isolate(host)
        hold(chance, 1, 60 if MINUTES > 5 else 10)
        network.heal()

    def loss(_: Any) -> None:
        network.loss(list(fleet.hosts), list(fleet.hosts), 10)
        hold(chance, 5, 15)
        network.heal()

    return {"kill": kill, "power": power, "pause": pause, "isolate": isolate, "loss": loss}


def at_rest(fleet: Fleet) -> None:
    k = fleet.kubectl(fleet.hosts[0])
    for host in fleet.hosts:
        fleet.ready(host)

    def complete() -> bool:
        db, collector = k.json("get", "sts", "db")["status"], k.json("get", "ds", "collector")["status"]
        pods = k.json("get", "pods")["items"]
        wanted = len(fleet.hosts) * 2 + k.json("get", "deploy", "web")["spec"]["replicas"]
        running = [p for p in pods if all(c.get("ready") for c in p["status"].get("containerStatuses", [{}]))]
        expect_equal((db.get("readyReplicas"), collector.get("numberReady"), len(running), len(pods)), (3, 3, wanted, wanted))
        return True

    wait_for("all pods to run, and no others", complete, 400)


@release_only("power.pods_run_again_after_a_power_failure")
def test_workloads_survive_what_happens_to_their_hosts(c: Any) -> None:
    with Hosts(3, disks=True) as hosts:
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(hosts[0])
        fleet.join(hosts[1])
        fleet.join(hosts[2])
        for host in hosts:
            expect_equal(host.start(c.troupe, "image", "load", "--data-dir", host.data, c.image()).wait(180), 0)
        k = fleet.kubectl(hosts[0])
        k.apply(*objects(len(hosts)))
        at_rest(fleet)
        names = [f"db-{n}" for n in range(len(hosts))]
        ports = {name: k.json("get", "svc", name)["spec"]["ports"][0]["nodePort"] for name in names}
        clients, sizes, chance = Clients(hosts, ports), Sizes(fleet), random.Random(SEED)
        wait_for("records in each database", lambda: all(len(clients.stored[name]) > 5 for name in names))
        injectors = faults(fleet, chance)
        pending = chance.sample(list(injectors), len(injectors))
        end, done = time.monotonic() + 60 * MINUTES, collections.Counter[str]()
        while pending or time.monotonic() < end:
            what = pending.pop() if pending else chance.choice(list(injectors))
            victim = chance.choice(list(hosts))
            print(f"        {time.strftime('%H:%M:%S')} {what} {victim.name}", flush=True) if MINUTES > 5 else None
            injectors[what](victim)
            done[what] += 1
            if MINUTES:
                hold(chance, 1, 60 if MINUTES > 5 else 5)
        at_rest(fleet)
        clients.verify()
        sizes.verify()
        if MINUTES > 5:
            stored = {name: len(records) for name, records in clients.stored.items()}
            print(f"        faults {dict(done)}, records {stored}", flush=True)
