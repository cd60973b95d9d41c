"""Volume jobs of several tenants on one node, their cancellation, and pods that end during a backup."""

import contextlib
import json
import pathlib
import threading

from backup_destinations import Bucket
from diagnosis_oracle import breaks
from harness import container, expect, expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from long_tests import long_only
from scheduled_backup_test import condition
from volume_backups import Lab, claim

RUNS = "hosts"
long_variant = long_only("volume_jobs.a_hanging_backup_holds_up_no_other_job")
WAIT = "until [ -e /v/{} ]; do usleep 50000; done"
HANGS = {"pre-hook": f"echo pre >>/v/hooks; {WAIT.format('go')}", "hook-timeout": "10m"}
MOUNT = {"volumeMounts": [{"name": "v", "mountPath": "/v"}]}


class Tenant:
    """A namespace with the PVC "data" and the pod "app"."""

    def __init__(self, lab, name, hooks=None, **fields):
        self.lab, self.name, self.k = lab, name, lab.k.within(name)
        lab.k.run("create", "namespace", name)
        self.k.apply(claim("data"))
        self.add_pod("app", hooks or {}, **fields)
        volume = self.k.json("get", "pvc", "data")["spec"]["volumeName"]
        self.path = pathlib.Path(lab.hosts[0].data, "volumes", volume)

    def add_pod(self, name, hooks, spec=None, **fields):
        spec = {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}], **(spec or {})}
        annotations = {f"troupe.dev/backup-{key}": value for key, value in hooks.items()}
        self.k.apply(pod(name, spec=spec, annotations=annotations, **MOUNT, **fields))
        self.k.ready(name)

    def select(self):
        self.k.run("annotate", "pvc", "data", "troupe.dev/backup=true")

    def begin(self, verb, *args):
        return self.lab.begin(verb, "data", "-n", self.name, *args)

    def succeeds(self, verb, *args):
        process = self.begin(verb, *args)
        expect(process.wait(120) == 0, process.text())

    def hooks(self):
        return (self.path / "hooks").read_text().split() if (self.path / "hooks").exists() else []

    def backups(self):
        return self.lab.volume("list", "--backups", "-n", self.name)


def start_lab(c, hosts, *flags):
    lab = Lab(c, hosts)
    lab.fleet.up(hosts[0], *flags)
    lab.fleet.load_image(hosts[0])
    return lab


def actors(lab):
    return lab.fleet.of(lab.hosts[0], "inspect", "tree", "-o", "json")


def running_jobs(lab):
    return actors(lab).count('"volume_backup_job"')


@contextlib.contextmanager
def stalled(bucket, method, text):
    """Delays the matching requests, and yields an event that the first one sets."""
    reached, released, handler = threading.Event(), threading.Event(), bucket.server.RequestHandlerClass

    def respond(request):
        if text in request.path and "/locks/" not in request.path:
            reached.set()
            released.wait()
        getattr(handler, f"do_{method}")(request)

    bucket.server.RequestHandlerClass = type("StallingHandler", (handler,), {f"do_{method}": respond})
    try:
        yield reached
    finally:
        bucket.server.RequestHandlerClass = handler
        released.set()


@breaks("ClaimInUse")
def test_a_hanging_backup_holds_up_no_other_job(c):
    with Hosts(1) as hosts:
        lab = start_lab(c, hosts, "--backup-interval", "3s")
        slow, shop = Tenant(lab, "slow", HANGS), Tenant(lab, "shop")
        slow.select()
        wait_for("the hook", slow.hooks)
        # Once shop has a backup, the schedule can be verifying it at any time.
        expect_equal([row["id"] for row in lab.volume("cancel")], ["scheduled/slow/data"])

        # The canceled hook is killed, so the next attempt does not wait for its timeout.
        wait_for("the second hook", lambda: expect_equal(slow.hooks(), ["pre"] * 2) is None)
        shop.succeeds("backup")
        shop.succeeds("restore", "--to", "copy")
        # Otherwise, the schedule's next attempt would compete with the manual backup.
        slow.k.run("annotate", "--overwrite", "pvc", "data", "troupe.dev/backup=false")
        expect_in("scheduled/slow/data", [row["id"] for row in lab.volume("cancel")])

        manual = slow.begin("backup")
        manual.says("running the pre hook", 120)
        (first,) = shop.backups()
        shop.select()
        wait_for("a scheduled backup", lambda: shop.backups()[-1]["id"] != first["id"])
        wait_for("the third hook", lambda: expect_equal(slow.hooks(), ["pre"] * 3) is None, 10)

        slow.k.run("delete", "pvc", "data", "--wait=false")
        expect_equal(manual.wait(30), 1)
        expect_in("the PVC data was deleted", manual.text())
        wait_for("the hooks to end", lambda: "volume_backup_hook" not in actors(lab))


@breaks(later=["Logged", "Restarting"])
def test_pods_and_containers_can_end_during_a_backup(c):
    with Hosts(1) as hosts:
        lab = start_lab(c, hosts)
        hooks = {**HANGS, "post-hook": "echo post >>/v/hooks"}
        shop = Tenant(lab, "shop", hooks, script="until rm /v/crash; do usleep 50000; done")
        shop.add_pod("cron", {"post-hook": "false"})
        backup = shop.begin("backup")
        wait_for("the hook", shop.hooks)
        shop.k.run("delete", "pod", "cron")
        (shop.path / "crash").touch()
        expect(backup.wait(120) == 0, backup.text())
        expect_in("stopped or started", backup.text())
        expect_equal(shop.hooks(), ["pre", "post"])


@long_variant
def test_the_hooks_of_a_container_that_has_ended_are_skipped(c):
    with Hosts(1) as hosts:
        containers = [container(WAIT.format("end"), "db", **MOUNT), container(**MOUNT)]
        shop = Tenant(start_lab(c, hosts), "shop", HANGS, containers=containers, spec={"restartPolicy": "Never"})
        (shop.path / "end").touch()
        shop.k.run("wait", "--for=condition=Ready=False", "pod/app")
        backup = shop.begin("backup")
        expect(backup.wait(120) == 0, backup.text())
        expect_in("pre hook was skipped", backup.text())


@long_variant
def test_a_backup_yields_to_a_restore_and_to_other_tenants(c):
    with Hosts(1) as hosts:
        lab = start_lab(c, hosts, "--memory-budget", "2Gi")
        first, second, shop = Tenant(lab, "first", HANGS), Tenant(lab, "second", HANGS), Tenant(lab, "shop")
        (first.path / "go").touch()
        first.succeeds("backup")
        (first.path / "go").unlink()
        backups = []
        for tenant in (first, second):
            backups.append(tenant.begin("backup"))
            backups[-1].says("running the pre hook", 120)
        waiting = shop.begin("backup")
        waiting.says("waiting for another backup", 120)
        expect_equal(running_jobs(lab), 2)
        expect(waiting.wait(120) == 0, waiting.text())
        first.succeeds("restore", "--to", "copy")
        for tenant, backup in zip((first, second), backups, strict=True):
            expect(backup.running(), backup.text())
            (tenant.path / "go").touch()
            expect(backup.wait(120) == 0, backup.text())


@long_variant
def test_one_command_backs_up_namespaces_independently(c):
    with Hosts(1) as hosts:
        lab = start_lab(c, hosts)
        first, shop = Tenant(lab, "first", HANGS), Tenant(lab, "shop")
        first.select()
        shop.select()
        backup = hosts[0].start(c.troupe, "backup", "create", "--data-dir", hosts[0].data)
        wait_for("the other backup", lambda: first.hooks() and shop.backups())
        lab.k.run("delete", "namespace", "first", "--wait=false")
        expect_equal(backup.wait(60), 1)
        expect_in("first/data: the namespace first was deleted", backup.text())


@long_variant
def test_a_stalled_upload_ends_with_its_namespace(c):
    with Hosts(1) as hosts, contextlib.ExitStack() as servers:
        bucket = Bucket(hosts[0], servers)
        lab = start_lab(c, hosts, "--backup-interval", "3s", *bucket.flags(hosts[0]))
        slow, shop = Tenant(lab, "slow"), Tenant(lab, "shop")
        with stalled(bucket, "PUT", "repositories/slow/") as reached:
            slow.select()
            wait_for("the upload", reached.is_set)
            shop.succeeds("backup")
            shop.succeeds("restore", "--to", "copy")
            lab.k.run("delete", "namespace", "slow", "--wait=false")
            wait_for("the job to end", lambda: running_jobs(lab) == 0 and not lab.leftovers(), 30)
            expect_equal(lab.volume("cancel"), [])


@long_variant
def test_the_schedules_of_all_api_servers_are_canceled(c):
    with Hosts(2) as hosts:
        lab = start_lab(c, hosts, "--backup-interval", "20s")
        slow = Tenant(lab, "slow", HANGS)
        lab.fleet.join(hosts[1], roles="control-plane,worker")
        slow.select()

        def operations():
            return actors(lab).count('"volume_operation"')

        # Each job has a second operation that watches its PVC.
        wait_for("a job on each server", lambda: slow.hooks() and operations() == 4)
        expect_equal([row["id"] for row in lab.volume("cancel")], ["scheduled/slow/data"])
        wait_for("the jobs to end", lambda: operations() == 0 and running_jobs(lab) == 0, 15)


@long_variant
def test_the_journals_of_all_interrupted_jobs_are_undone(c):
    with Hosts(1) as hosts:
        lab = start_lab(c, hosts)
        hooks = {**HANGS, "post-hook": "echo post >>/v/hooks", "hook-timeout": "20s"}
        tenants, shop = [Tenant(lab, name, hooks) for name in ("first", "second")], Tenant(lab, "shop")
        for tenant in tenants:
            tenant.begin("backup")
            wait_for("the hook", tenant.hooks)
        lab.fleet.processes[hosts[0]].kill()
        # This is how the previous release writes its only journal.
        file = shop.path.with_name(".backup-journal")
        journal = json.loads(file.read_text())
        del journal["namespace"], journal["hooks"][0]["podUID"], journal["hooks"][0]["containerName"]
        file.write_text(json.dumps(journal))
        lab.fleet.again(hosts[0])
        wait_for("the cleanup", lambda: not lab.leftovers())
        expect_equal([tenant.hooks()[-1] for tenant in tenants], ["post", "post"])
        shop.succeeds("backup")


@long_variant
def test_a_failure_names_the_next_attempt(c):
    with Hosts(1) as hosts:
        lab = start_lab(c, hosts, "--backup-interval", "5s")
        Tenant(lab, "shop", {"pre-hook": "false"}).select()
        node = hosts[0].name
        wait_for("the condition", lambda: "the next attempt is at" in condition(lab.k, node, "BackupDegraded")["message"])
        status = [c.troupe, "backup", "status", "--data-dir", hosts[0].data]
        wait_for("the status", lambda: "the next attempt is at" in hosts[0].call(*status).stderr)


@long_variant
def test_the_lock_of_a_killed_prune_does_not_follow_the_volume(c):
    with Hosts(2) as hosts, contextlib.ExitStack() as servers:
        bucket = Bucket(hosts[0], servers)
        lab = Lab(c, hosts).start("--backup-retention", "1", *bucket.flags(hosts[0]), claims="a")
        lab.k.run("delete", "pod", "writer")
        (first,) = lab.volume("backup", "a")
        (lab.path("a") / "log").write_text("second")
        with stalled(bucket, "DELETE", f"{first['uid']}/data/") as reached:
            backup = lab.begin("backup", "a")
            wait_for("the prune", reached.is_set)
            lab.volume("cancel")
            expect_equal(backup.wait(30), 1)
        expect(any("/locks/" in name for name in bucket.names()), "the prune has left no lock")
        lab.volume("move", "a", "--to", hosts[0].name)
        lab.volume("backup", "a")
        expect_equal([name for name in bucket.names() if "/locks/" in name], [])
