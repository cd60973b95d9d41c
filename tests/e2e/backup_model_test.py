"""Random operations and faults with real nodes and restic. tests/actors/volumes/model has the fast version.

After each step, the test checks:
 1. Every backup that is listed as verified restores the content that the model recorded.
 2. Nothing deletes the last good copy of anything, or a backup of another lineage.
 3. Whatever is unprotected or older than its schedule is reported.

TROUPE_SEED is the first seed, and TROUPE_SEEDS their number. Odd seeds use S3, and even seeds use a directory.
A seed fixes the actions, but not restic's file names or the exact moment of a kill.
"""

import base64
import collections
import contextlib
import json
import os
import pathlib
import random
import re
import shutil
import time
import traceback
from typing import NamedTuple

from backup_destinations import Bucket, Directory, with_flipped_bit
from backup_oracle import Oracle
from backup_sites import FRESH, Site
from harness import Failure, config_map, expect, expect_equal, expect_in, expect_not_in, wait_for
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
STEPS = 10
NAMESPACE = "shop"
STAMPS = "/api/v1/namespaces/default/configmaps"
ACTIONS = []


def action(method):
    ACTIONS.append(method.__name__)
    return method


def actions_of(seed):
    """The first action rotates, so that as many seeds as there are actions cover all of them."""
    return [ACTIONS[seed % len(ACTIONS)], *random.Random(seed).choices(ACTIONS + ["back_up"] * 2, k=STEPS - 1)]


def source_of(row):
    return row.get("uid", "cluster")


class Moment(NamedTuple):
    """What a backup must contain."""

    stamp: str  # The name of the newest ConfigMap. Later moments have greater names.
    contents: dict[str, bytes]  # By the UID of the PVC
    is_ahead: bool


class Invariants:
    def __init__(self, site, destination):
        self.site, self.destination = site, destination
        secret = site.request("GET", "/api/v1/namespaces/kube-system/secrets/troupe-volume-backup-key")
        self.oracle = Oracle(site.fleet.bench.troupe, site.fleet.hosts.home, base64.b64decode(secret["data"]["key"]))
        self.recorded, self.listed, self.good = {}, {}, {}  # By the ID of the backup
        self.was_damaged = False

    def home_of(self, row):
        """Returns the name of the backup's file, or the prefix of its repository."""
        return row.get("repository", row["id"]).removeprefix(self.destination.location)

    def content_of(self, row):
        return self.recorded[row["id"]].contents[row["uid"]]

    def restores(self, row, files):
        home = self.home_of(row)
        if row["kind"] == "Cluster":
            stamp = f"configmaps/default/{self.recorded[row['id']].stamp}".encode()
            return stamp in files[home] and self.oracle.is_intact_cluster_backup(files[home])
        repository = {name.removeprefix(home): content for name, content in files.items() if name.startswith(home)}
        return self.oracle.volume_content(row, repository) == self.content_of(row)

    def own_good(self, source):
        return [row for row in self.good.values() if row["lineage"] == self.lineage and source_of(row) == source]

    def check_listing(self, moment):
        result, files = self.site.run("backup", "list"), self.destination.files()
        rows = [
            row for row in result["items"] if row.get("location", row.get("repository")).startswith(self.destination.location)
        ]
        self.lineage, self.listed, self.good, newest = result["lineage"], {row["id"]: row for row in rows}, {}, {}
        for row in rows:
            stamp, series = self.recorded.setdefault(row["id"], moment).stamp, (row["lineage"], source_of(row))
            expect(newest.get(series, "") <= stamp, f"this backup is listed after a newer one: {row}")
            newest[series] = stamp
            if self.restores(row, files):
                self.good[row["id"]] = row
            expect(row["state"] != "Verified" or row["id"] in self.good, f"this backup cannot be restored: {row}")
            expect(row["state"] != "Damaged" or self.was_damaged, f"no action has damaged this backup: {row}")

    def check_reports(self):
        self.status = self.site.status()
        for name, source in {"cluster": "cluster", **{name: each.uid for name, each in self.site.volumes().items()}}.items():
            row, own = self.status[name], self.own_good(source)
            # A backup from the other clock is either overdue or dated in the future.
            if not any(self.recorded[each["id"]].is_ahead == self.site.is_ahead for each in own):
                expect("message" in row and row["state"] not in FRESH, f"{name} is not reported: {row}")
            if verified := [each for each in own if each["state"] == "Verified"]:
                default = self.listed[row["id"]]
                is_newest = default["lineage"] == self.lineage and default["sequence"] >= verified[-1]["sequence"]
                expect(is_newest, f"a restore would use {default} instead of {verified[-1]}")

    def check(self, moment, deletable_lineage):
        """New backups must contain `moment`. Only the backups of `deletable_lineage` may have been deleted."""
        before = self.good
        self.check_listing(moment)
        for row in (row for row in before.values() if row["id"] not in self.good):
            expect(row["lineage"] == deletable_lineage, f"this step must not delete or break {row}")
            expect(self.own_good(source_of(row)), f"the last good copy was {row}")
        self.check_reports()

    def excuse_damage(self, name):
        self.was_damaged = True
        self.good = {key: row for key, row in self.good.items() if not name.startswith(self.home_of(row))}


class Model:
    """Each action first creates what it needs, so none is skipped. Afterwards, every PVC has its directory."""

    def __init__(self, c, hosts, destination, seed):
        self.c, self.hosts, self.destination, self.random = c, hosts, destination, random.Random(f"details {seed}")
        self.site = Site(c, hosts[0], *destination.flags(hosts[0]), namespace=NAMESPACE)
        self.site.retention, self.stamps, self.trace = 2, 0, []

    def run(self, names):
        self.site.start().add_worker(self.hosts[1])
        self.site.request("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
        self.begin_moment(self.site)
        self.site.backup("create")
        self.known = Invariants(self.site, self.destination)
        self.check()
        for name in [*names, "recover"]:
            # The schedule starts after five minutes, and the model would not know the content of its backups.
            if time.monotonic() - self.site.started > 150:
                self.site.restart()
            self.trace.append(name)
            getattr(self, name)()
            self.check()

    def note(self, text):
        self.trace.append(f"    {text}")

    def check(self, deletable_lineage=None):
        self.known.check(self.moment, deletable_lineage)

    def some_volume(self):
        if not self.site.volumes():
            self.site.add_claim("a")
        return self.random.choice(list(self.site.volumes().items()))

    def other_node(self, volume):
        return next(name for name in self.site.nodes if name != volume.node)

    def begin_moment(self, site):
        """Changes the cluster and most volumes. An unchanged volume shares its data with earlier backups."""
        self.some_volume()
        self.stamps += 1
        stamp, volumes = f"stamp-{self.stamps:03}", [each for each in site.volumes().values() if each.path.exists()]
        site.request("POST", STAMPS, config_map(stamp))
        for volume in volumes:
            if self.random.randrange(4):
                volume.file.write_bytes(self.random.randbytes(64 << 10))
        self.moment = Moment(stamp, {each.uid: each.file.read_bytes() for each in volumes}, site.is_ahead)

    def try_backup(self, ok=(0, 1)):
        self.begin_moment(self.site)
        result = self.site.run("backup", "create", ok=ok)
        self.note(f"{self.moment.stamp}: {[row['id'] for row in result['items']]} {result.get('errors', result['stderr'])}")
        return result

    def verified_backups(self, kind):
        """Returns those of all lineages, after taking a backup if there is none."""

        def find():
            return [row for row in self.known.good.values() if (row["kind"], row["state"]) == (kind, "Verified")]

        if not find():
            self.back_up()
        return find()

    def restore_onto(self, site):
        row, path = self.random.choice(self.verified_backups("Cluster")), pathlib.Path(self.hosts.home, "download")
        self.note(f"restore {row['id']} on {site.host.name}")
        path.write_bytes(self.destination.files()[row["id"]])
        site.restore_cluster(path)
        newest = max(each["metadata"]["name"] for each in site.request("GET", STAMPS)["items"])
        expect_equal(newest, self.known.recorded[row["id"]].stamp)
        expect_not_in(site.run("backup", "list")["lineage"], {each["lineage"] for each in self.known.listed.values()})

    def restore_volumes(self, site, *args, ok=(0,)):
        result = site.run("backup", "restore", "-n", NAMESPACE, *args, ok=ok)
        self.note(f"restore {args}: {[row['id'] for row in result['items']]} {result.get('errors')}")
        for row in result["items"]:
            expect(site.volume(row["name"]).file.read_bytes() == self.known.content_of(row), f"the content differs: {row}")

    def recover_missing_volumes(self):
        self.check()
        for name, volume in self.site.volumes().items():
            other = self.other_node(volume)
            newer = pathlib.Path(self.site.nodes[other].data, "volumes", volume.path.name, "file")
            if not volume.path.exists() and newer.exists():
                self.note(f"reuse {name} on {other}")
                content = newer.read_bytes()
                self.site.fails(f"--node {other}", "restore", name, "-n", NAMESPACE)
                self.site.backup("restore", name, "-n", NAMESPACE, "--node", other)
                expect(self.site.volume(name).file.read_bytes() == content, "the newer data was replaced")
        self.restore_volumes(self.site, "--all", ok=(0, 1))
        for name, volume in self.site.volumes().items():
            if not volume.path.exists():
                default = self.known.listed.get(self.known.status[name].get("id"), {})
                expect(default.get("state") != "Verified", f"{name} was not restored from {default}")
                self.site.delete_claim(name)

    def file_to_damage(self, rows):
        """Spares a repository's config and key, because only the user can replace them."""
        homes, files = tuple(map(self.known.home_of, rows)), self.destination.files()
        pattern = r"(\.backup|/(data/..|index|snapshots)/[0-9a-f]{64})$"
        name = self.random.choice([name for name in files if name.startswith(homes) and re.search(pattern, name)])
        self.note(name)
        self.known.excuse_damage(name)
        return name, files[name]

    def recover(self):
        self.back_up()
        expect_equal({row["state"] for row in self.known.status.values()} - FRESH, {"Excluded"})
        for source in ["cluster", *self.moment.contents]:
            verified = [row for row in self.known.own_good(source) if row["state"] == "Verified"]
            expect(len(verified) <= self.site.retention, f"expired backups remain: {verified}")

    @action
    def write(self):
        self.some_volume()[1].file.write_bytes(self.random.randbytes(1000))

    @action
    def back_up(self):
        # The first backup after damage may only discover it.
        for _ in range(3 if self.known.was_damaged else 1):
            result = self.try_backup()
            self.check(self.known.lineage)
            if result["exit"] == 0:
                return
        raise Failure(f"the backup failed without a fault:\n{result['stderr']}")

    @action
    def verify(self):
        files, is_drill = self.destination.files(), self.random.randrange(2)
        defaults = {self.known.status[name].get("id") for name in ["cluster", *self.site.volumes()]}
        result = self.site.run("backup", "verify", *["--restore"] * is_drill, ok=(0, 1))
        self.note(f"drill={is_drill} {result.get('errors')}")
        passed = {row["id"] for row in result["items"] if row.get("restored", row["state"] == "Verified")}
        if not self.known.was_damaged:
            expect(defaults - {None} <= passed, f"not all of {defaults} were verified: {result}")
            expect(not is_drill or self.destination.files() == files, "the drill changed the destination")

    @action
    def change_retention(self):
        self.site.retention = self.random.choice([each for each in (1, 2, 3) if each != self.site.retention])
        self.note(self.site.retention)
        self.site.restart()

    @action
    def restore_volume(self):
        row = self.random.choice(self.verified_backups("Volume"))
        self.restore_volumes(self.site, row["name"], "--backup", row["id"], "--overwrite")

    @action
    def move(self):
        name, volume = self.some_volume()
        self.note(f"{name} from {volume.node}")
        content = volume.file.read_bytes()
        expect(self.site.move(name, self.other_node(volume)).file.read_bytes() == content, "the move changed the content")

    @action
    def delete_pvc(self):
        self.site.delete_claim(self.some_volume()[0])

    @action
    def recreate_pvc(self):
        name, node = self.random.choice("aab"), self.random.choice(list(self.site.nodes))
        self.note(f"{name} on {node}")
        if name in self.site.volumes():
            self.site.delete_claim(name)
        self.site.add_claim(name, node=node)

    @action
    def recreate_namespace(self):
        volumes, path = self.site.volumes(), f"/api/v1/namespaces/{NAMESPACE}"
        self.site.request("DELETE", path)
        for each in [path, *(f"/api/v1/persistentvolumes/{volume.path.name}" for volume in volumes.values())]:
            self.site.wait_until_deleted(each)
        self.site.request("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})

    @action
    def lose_the_volumes_of_a_node(self):
        host = self.site.nodes[self.some_volume()[1].node]
        self.note(host.name)
        self.site.fleet.processes[host].stop()
        shutil.rmtree(f"{host.data}/volumes")
        self.site.restart()
        self.recover_missing_volumes()

    @action
    def restore_cluster(self):
        self.restore_onto(self.site)
        self.recover_missing_volumes()

    @action
    def clone(self):
        spare = self.hosts.add()
        self.hosts.network.cut([spare], list(self.site.nodes.values()))
        clone = Site(self.c, spare, *self.destination.flags(spare), namespace=NAMESPACE)
        clone.retention = 1
        self.restore_onto(clone)
        # The clone has no worker, so both commands fail for the worker's volumes.
        self.restore_volumes(clone, "--all", ok=(0, 1))
        self.begin_moment(clone)
        expect_equal(set(map(source_of, clone.backup("create", ok=(0, 1)))), {"cluster", *self.moment.contents})
        clone.stop()
        self.hosts.network.heal()

    @action
    def retire(self):
        if all(row["lineage"] == self.known.lineage for row in self.known.listed.values()):
            self.restore_cluster()
        if self.random.randrange(3) and not self.known.own_good("cluster"):
            self.back_up()
        lineage = self.random.choice(
            [row["lineage"] for row in self.known.listed.values() if row["lineage"] != self.known.lineage]
        )
        self.note(f"{lineage}: {len(self.site.backup('retire', lineage, '--force', '--yes'))} deleted")
        self.check(lineage)

    @action
    def step_clock(self):
        self.site.set_clock(not self.site.is_ahead)

    @action
    def kill_during_backup(self):
        self.begin_moment(self.site)
        host, names, changes = self.site.host, set(self.destination.names()), self.random.randint(1, 6)
        self.note(f"{self.moment.stamp}: after {changes} changed files")
        command, deadline = host.start(self.c.troupe, "backup", "create", "--data-dir", host.data), time.monotonic() + 180
        while command.running() and len(names ^ set(self.destination.names())) < changes:
            expect(time.monotonic() < deadline, f"the backup hangs:\n{command.text()}")
            time.sleep(0.02)
        self.site.fleet.processes[host].kill()
        command.kill()
        self.site.start()
        # A restore starts a trial of the settings, and a second kill would fail it.
        settings = pathlib.Path(host.data, "stored-settings.json")
        wait_for("the end of the trial", lambda: "trial" not in json.loads(settings.read_text()))
        self.check(self.known.lineage)

    @action
    def missing_destination(self):
        with self.destination.missing():
            expect_in("troupe backup init", self.try_backup(ok=(1,))["stderr"])
            expect_equal(set(self.site.states().values()), {"Unknown", "Excluded"})

    @action
    def full_destination(self):
        free_bytes = self.random.choice([0, 16 << 10, 100 << 10])
        self.note(f"{free_bytes} bytes are free")
        with self.destination.full(free_bytes):
            self.try_backup()
        self.check(self.known.lineage)

    @action
    def read_only_destination(self):
        with self.destination.read_only():
            self.try_backup(ok=(1,))

    @action
    def delete_or_truncate_file(self):
        name, content = self.file_to_damage(self.verified_backups(self.random.choice(["Cluster", "Volume", "Volume"])))
        if self.random.randrange(2):
            self.destination.remove(name)
        else:
            self.note("truncated")
            self.destination.write(name, content[: len(content) // 2])

    @action
    def corrupt_file(self):
        """No listing can show changed content, so a verification by the file's owner is part of this step."""
        if not self.known.own_good("cluster"):
            self.back_up()
        name, content = self.file_to_damage(row for row in self.known.good.values() if row["lineage"] == self.known.lineage)
        self.destination.write(name, with_flipped_bit(content))
        self.site.backup("verify", ok=(0, 1))


def run_seed(c, seed):
    with Hosts(2) as hosts, contextlib.ExitStack() as servers:
        model = Model(c, hosts, Bucket(hosts[0], servers) if seed % 2 else Directory(hosts[0]), seed)
        try:
            model.run(actions_of(seed))
        except Exception:
            raise Failure("\n".join([f"TROUPE_SEED={seed} TROUPE_SEEDS=1", *model.trace, traceback.format_exc()])) from None


@long_only("backup_safety.the_status_shows_what_can_be_restored", "volume_backup.lost_data_is_restored_from_s3")
def test_random_operations_keep_the_invariants(c):
    first, count, done = int(os.environ.get("TROUPE_SEED", 1)), int(os.environ.get("TROUPE_SEEDS", 20)), collections.Counter()
    for seed in range(first, first + count):
        started = time.monotonic()
        run_seed(c, seed)
        done.update(actions_of(seed))
        print(f"        seed {seed}: passed in {time.monotonic() - started:.0f} s", flush=True)
    print("\n".join(f"        {done[name]:3} {name}" for name in ACTIONS), flush=True)
    expect(count < 20 or set(done) == set(ACTIONS), f"these actions never ran: {set(ACTIONS) - set(done)}")
