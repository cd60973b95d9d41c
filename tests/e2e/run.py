"""Runs the end-to-end tests. What failed is listed at the end, before the last line, "N passed, M failed".

  python3 tests/e2e/run.py --troupe build/release/troupe [--only WORD] [--clients all] [--kubectl BINARY] [--jobs N]

A default run uses the newest kubectl, and also the oldest for OLDEST_CLIENT. The list below applies to --clients all.

Every *_test.py says in RUNS where it belongs:
  objects     with each client, on a cluster of hollow nodes
  nodes       with each client, one after another, on such a cluster for them alone: draining a node takes the pods of others
  containers  with the oldest client and the newest, on a cluster that runs containers
  once        with 1.32 alone, on that cluster: what no client can change
  alone       as containers, one after another and after the others on that cluster: these disturb the node or the cluster
  clusters    with 1.32; they start clusters of their own
  plain       without anything: the tools of other tests
  hosts       with 1.32 and several hosts made of namespaces; they get a `Bench`
  machine     as hosts, but with no other module beside them: these compare the whole machine before and after a test

All modules share one pool of --jobs threads.

A test that the default run skips has a marker of long_tests.py, which names the default tests that cover its features.
After each test, diagnosis_oracle.py checks `troupe inspect why` against the cluster that the test leaves behind.
"""
import argparse
import collections
import contextlib
import functools
import importlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import traceback

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent / "support"))
import clients
import cluster
import diagnosis_oracle
import oci_runtimes
from api_objects import NeedsKubectl, RequestFailed
from harness import Failure, Kubectl, Skipped, run_command
from fleet import Fleet
from hosts import HostFailure, Hosts
from long_tests import coverage_errors, is_upgrade_test, is_variant, skip_error
from schedule import Job, in_own_mount_namespace, run_jobs

HOLLOW_NODES = 20
# In these modules, old clients use other protocols or APIs: SPDY, OpenAPI v2, legacy discovery and beta versions.
OLDEST_CLIENT = ("apply", "change", "crd", "create", "describe", "discovery", "exec", "node", "ownership", "run")
# These modules test what kubectl itself reads and writes, so their set-up and polling use it too.
KUBECTL_IS_SUBJECT = ("apply", "discovery", "get", "ownership")
# These modules compare the machine's mounts before and after a test, so they must not see those of other modules.
OWN_MOUNTS = ("app_chaos", "chaos_power_loss", "local_cluster", "saved_cluster")
# These modules write as fast as they can or check tight time limits, so they never run beside each other.
ONE_AT_A_TIME = ("api_vip", "etcd", "load_balancer", "multi_host_failure", "placement", "power", "rotation", "shards", "upgrade",
                 "site_faults", "upgrade_command")
# Long modules start first, so that none of them runs alone at the end.
LONG = ("app_chaos", "initial_content", "inspect", "local_cluster", "multi_host", "multi_host_network", "real_images", "standard_node",
        "tutorial", "volatile_shards", "volume_backup", "why", "wireguard")
# All nodes of the tests share the machine with the builds and with whatever else is on its disk. They keep their pods
# and images however full it is; a test of eviction says otherwise with flags.
NODE_SETTINGS = {"TROUPE_EVICTION_HARD": "none", "TROUPE_IMAGE_GC_HIGH_THRESHOLD": "100"}
# Many test pods ignore SIGTERM. This is a variable, because the older releases in upgrade tests reject --force.
NODE_SETTINGS["TROUPE_DOWN_FORCE"] = "true"


class Results:
    """Counts and prints what the threads report."""

    def __init__(self, failures_max):
        self.passed, self.failures, self.skipped, self.lock = 0, [], collections.Counter(), threading.Lock()
        self.failures_max, self.left_out = failures_max, 0

    def has_given_up(self):
        """Each failure may wait for minutes: with a common cause, the run would not end in time to tell of it."""
        return 0 < self.failures_max <= len(self.failures)

    def leave_out(self, count):
        with self.lock:
            self.left_out += count

    def ok(self, name, seconds):
        with self.lock:
            self.passed += 1
            print(f"ok      {name} ({seconds:.1f} s)", flush=True)

    def skip(self, name, why, count=1):
        with self.lock:
            self.skipped[str(why).partition("\n")[0][:120]] += count
            print(f"skipped {name}: {why}", flush=True)

    def fail(self, name, text):
        with self.lock:
            self.failures.append((name, text))
            print(f"FAILED  {name}\n        " + text.replace("\n", "\n        "), flush=True)

    def run(self, name, function, *args, context=lambda: "", final_check=lambda: None):
        if self.has_given_up():
            return self.leave_out(1)
        begin = time.monotonic()
        try:
            with diagnosis_oracle.running(function):
                function(*args)
                final_check()
            self.ok(name, time.monotonic() - begin)
        except Skipped as e:
            if error := skip_error(function, str(e)):
                self.fail(name, error)
            else:
                self.skip(name, e)
        except (Failure, HostFailure) as e:
            self.fail(name, str(e) + context())
        except Exception:  # A broken test must not end the others.
            self.fail(name, traceback.format_exc() + context())


def parse():
    parser = argparse.ArgumentParser()
    parser.add_argument("--troupe", default="build/release/troupe")
    parser.add_argument("--previous", help="Binary of an earlier release to upgrade from. Use a disposable machine: "
                                           "see the warning in docs/internals/testing.md")
    parser.add_argument("--only", default="", help="run only tests that have this word in 'version module.test'")
    parser.add_argument("--module", help="Run only this module, such as cni for cni_test.py")
    parser.add_argument("--clients", choices=("few", "all"), default="few")
    parser.add_argument("--kubectl", action="append", help="use this binary instead of those found")
    parser.add_argument("--runtime", default="embedded",
                        help="what runs the containers of the tests: embedded, or the socket of a runtime, as "
                             "tests/support/containerd.py prints it")
    parser.add_argument("--oci-runtime", choices=("crun", "runc"), default="crun",
                        help="The default of the embedded runtime. With runc, modules that only use hollow nodes do not run")
    parser.add_argument("--jobs", "--host-jobs", type=int, default=min(8, 3 * (os.cpu_count() or 1)),
                        help="Number of modules that run at once")
    parser.add_argument("--release", action="store_true", help="Run the modules that have variants for the release check, with them")
    parser.add_argument("--upgrades", action="store_true", help="Run only the tests that need --previous")
    parser.add_argument("--max-failures", type=int, default=6, help="begin no test after so many have failed; 0: no limit")
    return parser.parse_args()


def modules():
    for path in sorted(HERE.glob("*_test.py")):
        yield importlib.import_module(path.stem)


def short_name(module):
    return module.__name__.removesuffix("_test")


def start_order(module):
    """Long chains of modules start first, and the short tests of objects fill the end of the run."""
    name = short_name(module)
    rank = {"machine": 0, "containers": 2, "once": 2, "clusters": 2, "alone": 3, "hosts": 4 if name in LONG else 5}
    return 1 if name in ONE_AT_A_TIME else rank.get(module.RUNS, 6)


def tests_of(module):
    return [(name, f) for name, f in vars(module).items() if name.startswith("test_")]


def all_tests():
    return {f"{short_name(m)}.{name.removeprefix('test_')}": f for m in modules() for name, f in tests_of(m)}


def ailments(k):
    """What is wrong with the nodes of a shared cluster, for the report of a failure that may not be the test's own."""
    try:
        nodes = k.json("get", "nodes", "--request-timeout=10s")["items"]
        ill = [n for n in nodes if any(t["key"].startswith("node.kubernetes.io/") for t in n["spec"].get("taints", []))]
        told = [run_command([k.cluster.troupe, "inspect", "why", f"node/{n['metadata']['name']}", "--data-dir", k.cluster.dir],
                            timeout=20).stdout for n in ill[:3]]
    except Failure as e:
        told = [f"{e}\n"]
    return f"\nThe shared cluster {k.cluster.name} is ill:\n{''.join(told)}{k.cluster.log_tail()[-1000:]}" if told else ""


class Bench:
    """What a test needs that builds its clusters on hosts of its own."""

    def __init__(self, troupe, client, home, previous):
        self.troupe, self.home = str(pathlib.Path(troupe).resolve()), home
        self.previous = previous and str(pathlib.Path(previous).resolve())
        self.minor, self.kubectl = client
        self.image_lock, self.node_lock = threading.Lock(), threading.Lock()
        self.node, self.cleanup = None, contextlib.ExitStack()

    @contextlib.contextmanager
    def shared_node(self):
        """Lends a Fleet of one hollow node with default settings. The test may add objects, but must not change the host."""
        with self.node_lock:
            if not self.node:
                fleet = Fleet(self, self.cleanup.enter_context(Hosts(1)))
                fleet.up(fleet.hosts[0])
                fleet.ready(fleet.hosts[0])
                self.node = fleet
            try:
                yield self.node
                diagnosis_oracle.check_fleet(self.node)
            except Failure as e:
                raise Failure(f"{e}\n{self.node.hosts.logs()}") from None

    def image(self):
        with self.image_lock:
            return cluster.sample_image(self.home)

    def ahead(self, releases):
        """The same program as a later minor release would call itself."""
        path = pathlib.Path(self.troupe).parent / "tests/e2e" / f"troupe_{releases}_ahead"
        if not path.exists():
            raise Skipped(f"{path} is not built (target troupe_releases)")
        return str(path)

    def lacks(self, commands):
        """The first of these commands that the program does not have."""
        return next((c for c in commands if f"\n  {c} " not in self.help), None)

    @functools.cached_property
    def help(self):
        return subprocess.run([self.troupe, "--help"], capture_output=True, text=True).stdout


class Run:
    def __init__(self, options, home):
        self.options, self.home, self.results = options, home, Results(options.max_failures)
        self.root = os.geteuid() == 0
        self.hollow = cluster.Cluster(options.troupe, home, "hollow", "hollow", "--hollow-nodes", str(HOLLOW_NODES))
        self.nodes = cluster.Cluster(options.troupe, home, "nodes", "hollow", "--hollow-nodes", str(HOLLOW_NODES))
        self.real = cluster.Cluster(options.troupe, home, "real", options.runtime) if self.root else None
        self.clients, self.bench, self.start_lock = [], None, threading.Lock()

    def wanted(self, minor, module):
        short = short_name(module)
        if self.options.module not in (None, short):
            return []
        if self.options.oci_runtime == "runc" and module.RUNS in ("objects", "nodes", "plain"):
            return []
        if self.options.release and not any(is_variant(f) for _, f in tests_of(module)):
            return []
        version = f"1.{minor} " if minor else ""
        named = [(f"{version}{short}.{n.removeprefix('test_')}", f) for n, f in tests_of(module)]
        chosen = {n for n, f in named if self.options.only in n and (is_upgrade_test(f) or not self.options.upgrades)}
        # Tests stand on what the set-up of their module has made.
        return [(n, f) for n, f in named if n in chosen or (chosen and n.endswith(".set_up"))]

    def module(self, module, client, where):
        """All tests of a module with one client, in a namespace of their own, in the order of the file."""
        minor, binary = client
        tests = self.wanted(minor, module)
        if not tests or self.results.has_given_up():
            return self.results.leave_out(len(tests))
        self.start(where)
        home = os.path.join(self.home, f"kubectl-1.{minor}-{where.name}")
        os.makedirs(home, exist_ok=True)
        namespace = f"{module.__name__.removesuffix('_test')}-{minor}"
        k = Kubectl(binary, minor, where, home, namespace, self.compares_clients() or short_name(module) in KUBECTL_IS_SUBJECT)
        try:
            k.objects().request("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        except (NeedsKubectl, RequestFailed) as e:
            return self.results.fail(f"1.{minor} {module.__name__} set-up", str(e))
        diagnose = functools.partial(diagnosis_oracle.check_scan, k.objects, namespace, set())
        for name, function in tests:
            self.results.run(name, function, k, context=lambda: ailments(k), final_check=diagnose)
        # The module may have stopped the cluster, which `stop` reports.
        with contextlib.suppress(NeedsKubectl, RequestFailed):
            k.objects().request("DELETE", f"/api/v1/namespaces/{namespace}")

    def start(self, shared):
        """Starts a shared cluster for its first module."""
        with self.start_lock:
            if not shared.process:
                print(f"{shared.name}: {shared.start()}", flush=True)
                if shared is self.real:
                    shared.load(self.bench.image())

    def compares_clients(self):
        return self.options.clients == "all" or bool(self.options.kubectl)

    def chosen(self):
        """The clients for containers: the oldest and the newest; and the one for what no client can change."""
        by_minor = dict(self.clients)
        few = sorted({self.clients[0][0], self.clients[-1][0]})
        one = 32 if 32 in by_minor else few[-1]
        return [(m, by_minor[m]) for m in few], (one, by_minor[one])

    def each(self, few):
        """The clients for objects."""
        return self.clients if self.compares_clients() else few

    def by_itself(self, module, *bench):
        """Runs a module that needs none of the shared clusters."""
        tests = self.wanted(None, module)
        if lacking := bench and bench[0].lacks(getattr(module, "NEEDS", ())):
            return self.results.skip(module.__name__, f"this program has no `troupe {lacking}`", len(tests))
        for name, function in tests:
            self.results.run(name, function, *bench)

    def jobs_of(self, module, few, one):
        name, machine = short_name(module), frozenset({"machine"})
        if module.RUNS in ("hosts", "machine"):
            tests = self.wanted(None, module)
            if tests and not self.root:
                self.results.skip(module.__name__, "namespaces need root", len(tests))
            elif tests:
                locks = machine if module.RUNS == "machine" else frozenset({"load"} if name in ONE_AT_A_TIME else ())
                work = functools.partial(self.by_itself, module, self.bench)
                yield Job(name, functools.partial(in_own_mount_namespace, work) if name in OWN_MOUNTS else work, machine, locks)
            return
        each = self.each(few)
        versions = {"objects": each, "nodes": each, "containers": few, "alone": few}.get(module.RUNS, [one])
        if not self.compares_clients() and name not in OLDEST_CLIENT:
            versions = versions[-1:]
        where = {"objects": self.hollow, "nodes": self.nodes}.get(module.RUNS, self.real)
        for client in versions:
            tests = self.wanted(client[0], module)
            if tests and not where:
                self.results.skip(module.__name__, "running containers needs root", len(tests))
            elif tests:
                # The clients of a `nodes` module would drain the pods of each other.
                locks = frozenset({"alone": {where.name}, "nodes": {f"module {name}"}}.get(module.RUNS, ()))
                yield Job(name, functools.partial(self.module, module, client, where), machine | {where.name}, locks)

    def all(self):
        if errors := coverage_errors(all_tests()):
            return self.results.fail("markers of long tests", "\n".join(errors))
        for module in modules():
            if module.RUNS == "plain":
                self.by_itself(module)
        if not self.clients:
            return self.results.fail("set-up", "no kubectl was found")
        few, one = self.chosen()
        used = sorted({*self.each(few), one})
        print("kubectl:", ", ".join(f"1.{minor} ({binary})" for minor, binary in used), flush=True)
        self.bench = Bench(self.options.troupe, one, self.home, self.options.previous)
        ordered = sorted((m for m in modules() if m.RUNS != "plain"), key=start_order)
        with self.bench.cleanup:
            run_jobs([job for module in ordered for job in self.jobs_of(module, few, one)], self.options.jobs)

    def stop(self):
        for c in (self.hollow, self.nodes, self.real):
            if not c or not c.process:
                continue
            ended = c.process.poll()
            if ended is not None:
                self.results.fail(f"{c.name} cluster", f"it ended with {ended}\n{c.log_tail()}")
            instance = c.instance
            done, c.process = c.stop(), None
            left = cluster.traces(c, instance)
            if done.returncode or left or os.path.exists(c.dir):
                self.results.fail(f"{c.name} cluster: down --purge leaves nothing behind",
                                  f"{done.stdout}{done.stderr}\n" + "\n".join(left))
            else:
                self.results.ok(f"{c.name} cluster: down --purge leaves nothing behind", 0)


def main():
    options = parse()
    os.environ.update(NODE_SETTINGS)
    if options.release:
        os.environ["TROUPE_RELEASE_CHECK"] = "1"
    home = tempfile.mkdtemp(prefix="troupe-e2e-")
    # Other users, as the one of the test without root, look into it.
    os.chmod(home, 0o755)
    if os.geteuid() == 0 and options.runtime == "embedded":
        oci_runtimes.select(options.oci_runtime, home)
    begin = time.monotonic()
    if options.kubectl:
        found, notes = [(clients.minor_of(b, home), b) for b in options.kubectl], []
    else:
        found, notes = clients.find(home)
    run = Run(options, home)
    run.clients = sorted(found)
    for note in notes:
        run.results.skip("kubectl", note)
    try:
        run.all()
    except Failure as e:
        run.results.fail("set-up", str(e))
    finally:
        run.stop()
    shutil.rmtree(home, ignore_errors=True)
    print(diagnosis_oracle.summary())
    failures = run.results.failures
    if failures:
        print("\nFailed:")
        for name, text in failures:
            print(f"  {name}: " + text.replace("\n", "\n    "))
    if run.results.left_out:
        print(f"\n{run.results.left_out} tests were not begun after {options.max_failures} failures (--max-failures)")
    if run.results.skipped:
        print("\nSkipped:")
        for reason, count in run.results.skipped.most_common():
            print(f"  {count} {reason}")
    print(f"\n{run.results.skipped.total()} skipped, {time.monotonic() - begin:.0f} s")
    print(f"{run.results.passed} passed, {len(failures)} failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
