"""Each Job's container runs once while the leaders' hosts stall or lose their links. TROUPE_JOBS=n sets the number of Jobs."""

import concurrent.futures
import contextlib
import os
import pathlib
import threading
import time

from api_client import NotSent, Unknown
from fleet import Fleet, holder
from harness import container, expect_equal, service, wait_for
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
NEEDS = ("node", "token")
SAMPLE = pathlib.Path(__file__).resolve().parents[2] / "tools/sample/web.yaml"
JOBS = int(os.environ.get("TROUPE_JOBS", "200"))
ROUNDS = min(12, max(2, JOBS // 4))
# Only the links between the nodes are cut, so the application has no reason to fail.
DROP_LINKS = """table inet partition {
  chain input { type filter hook input priority -10; tcp dport 6440 drop; tcp sport 6440 drop; }
  chain output { type filter hook output priority -10; tcp dport 6440 drop; tcp sport 6440 drop; }
}
"""


@contextlib.contextmanager
def stalled(fleet, host):
    fleet.processes[host].pause()
    try:
        yield
    finally:
        fleet.processes[host].resume()


@contextlib.contextmanager
def partitioned(_fleet, host):
    host.run("nft", "-f", "-", stdin=DROP_LINKS)
    try:
        yield
    finally:
        host.run("nft", "delete", "table", "inet", "partition")


# A leader is replaced after about 2.5 seconds, and stops by itself after 10.
FAULTS = [(stalled, 4), (partitioned, 4), (stalled, 3), (partitioned, 12), (stalled, 12), (stalled, 6)]


def create_job(api, name, runs):
    main = container(f"hostname >>/runs/{name}", volumeMounts=[{"name": "runs", "mountPath": "/runs"}])
    spec = {"restartPolicy": "Never", "containers": [main], "volumes": [{"name": "runs", "hostPath": {"path": str(runs)}}]}
    job = {"metadata": {"name": name}, "spec": {"backoffLimit": 0, "template": {"spec": spec}}}

    def exists():
        try:
            return api.request("POST", "/apis/batch/v1/namespaces/default/jobs", job)[0] in (201, 409)
        except (NotSent, Unknown):
            return False

    wait_for(f"the creation of {name}", exists)


def answers(hosts, host, port):
    try:
        with hosts.outside.connect(host.address, port, 10) as connection:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return b"Hello from web-" in connection.makefile("rb").read()
    except OSError:
        return False


@contextlib.contextmanager
def answering_application(hosts, k):
    """Deploys the sample application, and requires every request through every host to succeed."""
    k.run("apply", "-f", str(SAMPLE))
    k.apply(service("outside", "web", type="NodePort"))
    k.run("rollout", "status", "deploy/web", "--timeout=180s", timeout=240)
    port = k.json("get", "service", "outside")["spec"]["ports"][0]["nodePort"]
    wait_for("the application", lambda: all(answers(hosts, host, port) for host in hosts for _ in range(9)))
    done = threading.Event()

    def probe():
        failures = []
        while not done.wait(0.2):
            failures += [f"{host.name} at {time.strftime('%T')}" for host in hosts if not answers(hosts, host, port)]
        return failures

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        probing = pool.submit(probe)
        try:
            yield
        finally:
            done.set()
        expect_equal(probing.result(), [])


def run_round(fleet, k, number, names, runs):
    """Creates half of the Jobs just before a fault, so that writes are in flight, and the others during it."""
    fault, seconds = FAULTS[number % len(FAULTS)]
    lease = "kube-scheduler" if number % 4 == 3 else "kube-controller-manager"
    leader = wait_for(f"a holder of {lease}", lambda: holder(k, lease))
    victim, *others = sorted(fleet.hosts, key=lambda host: host.name != leader)
    # A victim that only follows the store still receives the new Jobs, and acts on them when it resumes.
    store_leader = victim if number % 3 == 1 else others[0]
    wait_for("the store's leader", lambda: fleet.of(store_leader, "store", "transfer-leader", store_leader.name))
    with contextlib.closing(fleet.api(*others)) as api:
        for name in names[::2]:
            create_job(api, name, runs)
        with fault(fleet, victim):
            end = time.monotonic() + seconds
            for name in names[1::2]:
                create_job(api, name, runs)
            time.sleep(max(0, end - time.monotonic()))
    wait_for("the Jobs to run", lambda: all((runs / name).exists() for name in names), 180)
    fleet.ready(victim)


@long_only("multi_host.singletons_move", "job.runs_until_enough_pods_succeeded")
def test_jobs_run_once_while_leaders_stall_and_are_partitioned(c):
    with Hosts(3) as hosts:
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(hosts[0])
        for host in hosts[1:]:
            fleet.join(host)
        for host in hosts:
            fleet.load_image(host)
        fleet.grown(*hosts)
        k, runs = fleet.kubectl(hosts[0]), pathlib.Path(hosts.home, "runs")
        runs.mkdir()
        runs.chmod(0o777)
        names = [f"job-{number}" for number in range(JOBS)]
        with answering_application(hosts, k):
            for number in range(ROUNDS):
                run_round(fleet, k, number, names[number::ROUNDS], runs)
            wait_for("all Jobs", lambda: sum("completionTime" in job["status"] for job in k.json("get", "jobs")["items"]) == JOBS)
        pods = {name: (runs / name).read_text().split() for name in names}
        expect_equal({name: ran for name, ran in pods.items() if len(ran) != 1}, {})
        expect_equal(len(k.json("get", "pods", "-l", "job-name")["items"]), JOBS)
