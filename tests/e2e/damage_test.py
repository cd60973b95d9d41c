"""Each entry of a data directory is deleted, emptied, truncated, corrupted or replaced with an older copy.

The default run takes a sample, which TROUPE_SEED chooses. TROUPE_NIGHTLY=1 runs all cases, and TROUPE_DAMAGE those that
match a regular expression, such as "corrupt pki/".
"""

import contextlib
import json
import os
import pathlib
import random
import re
import time

from damage import KINDS, copy, damage, entries, remove, used_bytes
from fleet import Fleet, three
from harness import Failure, expect, expect_equal, expect_in, wait_for
from hosts import HostFailure, Hosts
from hosts.host import wait_until
from long_tests import long_only, release_only
from register_load import Writers
from rotation_test import rotated

RUNS = "hosts"
SEED = int(os.environ.get("TROUPE_SEED", "1"))
SELECTED = os.environ.get("TROUPE_DAMAGE", "." if os.environ.get("TROUPE_NIGHTLY") == "1" else "")
REPAIR_SECONDS = 60
SHARED_KEYS = "pki/ca.crt", "pki/ca.key", "pki/sa.key"
SECRETS = "/api/v1/namespaces/default/secrets"
# docs/guide/recovery.md lists these limits of a sole node.
UNDETECTABLE = {"older store", "older store-1"}


def sample(found):
    chance = random.Random(SEED)
    groups = r"store/(journal|state)", r"pki(/(ca|sa)\.key)?$", r"(cluster|roster)\.json", r"."
    return [chance.choice([case for case in found if re.match(group, case[1])]) for group in groups]


def cases(data):
    """Yields the name of each case, the kind of damage, the entry and a random source."""
    done = set()
    # Repairs create further entries.
    while found := [(kind, name) for name in entries(data) for kind in KINDS if (kind, name) not in done]:
        done.update(found)
        for kind, name in found if SELECTED else sample(found):
            if re.search(SELECTED, case := f"{kind} {name}"):
                yield case, kind, name, random.Random(f"{SEED} {case}")
        if not SELECTED:
            return


@contextlib.contextmanager
def running_case(case):
    began = time.monotonic()
    try:
        yield
    except (Failure, HostFailure) as error:
        raise Failure(f"TROUPE_SEED={SEED} TROUPE_DAMAGE='{case}$': {error}") from None
    if SELECTED:
        print(f"        {case} ({time.monotonic() - began:.1f} s)", flush=True)


def request(fleet, host, method, path, body=None):
    with contextlib.closing(fleet.api(host, seconds=30)) as api:
        code, document = api.request(method, path, body)
    expect(code < 300, f"{method} {path}: {code} {document}")
    return document


def problems(fleet, host):
    return json.loads(fleet.of(host, "status", "-o", "json"))["problems"]


def start(fleet, host):
    """Returns the process once it is ready or has exited."""
    process = fleet.start(host, fleet.begun[host])
    wait_until("the start", lambda: "ready in" in process.text() or not process.running(), REPAIR_SECONDS)
    return process


def create_history(fleet, host):
    """Puts ConfigMaps in a second shard, and returns the entries of a copy from before the keys were rotated."""
    fleet.of(host, "store", "shards", "add")
    fleet.of(host, "store", "move", "configmaps", "--to", "1")
    older = pathlib.Path(host.folder, "older")
    fleet.processes[host].kill()
    copy(host.data, older)
    start(fleet, host).says("ready in")
    if SELECTED:  # Rotations take too long for the sample.
        rotated(fleet, host, "encryption-key")
        rotated(fleet, host, "service-account-key", "--grace=1s")
        rotated(fleet, host, "ca")
    request(fleet, host, "POST", SECRETS, {"metadata": {"name": "kept"}, "data": {"a": "Yg=="}})
    return entries(older)


def expect_all_data(fleet, host, load):
    acknowledged = {name for _, name in list(load.acknowledged)}
    expect_equal(sorted(acknowledged - load.there(host))[:5], [])
    expect_equal(request(fleet, host, "GET", f"{SECRETS}/kept")["data"], {"a": "Yg=="})


def wait_for_redundancy(fleet, victim, peer, since):
    def is_restored():
        store = request(fleet, peer, "GET", "/troupe/v1/store")
        expect_equal((store["degraded"], [member["voter"] for member in store["members"]]), ([], [True] * 3))
        # This command also needs the victim's kubeconfig and lock file.
        expect_equal([problem for problem in problems(fleet, victim) if problem["ongoing"]], [])
        return True

    wait_for("full redundancy", is_restored, since + REPAIR_SECONDS - time.monotonic())
    for name in SHARED_KEYS:
        expect(used_bytes(f"{victim.data}/{name}") == used_bytes(f"{peer.data}/{name}"), f"{name} differs from the peer's")


@contextlib.contextmanager
def one_of_three(c):
    """Afterwards the victim must replace another host in the quorum."""
    with Hosts(3, disks=True) as hosts:
        fleet = three(c, hosts)
        victim, peer, third = (hosts[(SEED + n) % 3] for n in range(3))
        older = create_history(fleet, victim)
        with Writers(fleet, list(hosts), "damage", clients=2, interval=0.2) as load:
            yield fleet, victim, peer, older, load
            fleet.processes[third].kill()
            load.after(time.monotonic(), count=4)
        load.verify(victim, peer)
        request(fleet, victim, "POST", SECRETS, {"metadata": {"name": "last"}})


def copy_entry(name, source_dir, target_dir):
    source = entries(source_dir)[name][-1]
    target = pathlib.Path(target_dir, source.relative_to(source_dir))
    target.parent.mkdir(parents=True, exist_ok=True)
    copy(source, target)


def current_entry(fleet, host, name, initial):
    """Returns the newest path of an entry of a stopped host. An earlier case may have removed it."""
    for new in sorted(entries(host.data).keys() - entries(initial).keys()):
        if new not in entries(initial):  # It may have been copied with its directory.
            copy_entry(new, host.data, initial)
    if name not in entries(host.data):  # A repaired replica gets some files only at its next start or shutdown.
        start(fleet, host).stop()
    if name not in entries(host.data):  # Backups, for example, do not come back at once.
        copy_entry(name, initial, host.data)
    return entries(host.data)[name][-1]


@release_only(
    "damage.a_sole_node_keeps_its_data_or_names_the_damage_and_the_fix",
    "replicas.a_member_repairs_a_missing_a_corrupt_and_an_outdated_replica",
)
def test_one_of_three_hosts_repairs_each_entry_at_its_start(c):
    with one_of_three(c) as (fleet, victim, peer, older, load):
        identity = used_bytes(f"{victim.data}/cluster.json")
        initial = pathlib.Path(victim.folder, "initial")
        fleet.processes[victim].kill()
        copy(victim.data, initial)
        for case, kind, name, chance in cases(victim.data):
            with running_case(case):
                fleet.processes[victim].kill()
                path = current_entry(fleet, victim, name, initial)
                damage(path, kind, older.get(name), chance)
                corrupt_table = kind == "corrupt" and name.endswith(".sst") and used_bytes(path)
                since = time.monotonic()
                start(fleet, victim).says("ready in")
                if corrupt_table:  # Only the scrubber reads all of it.
                    wait_for(
                        "the scrub", lambda p=path, bad=corrupt_table: not p.exists() or used_bytes(p) != bad, REPAIR_SECONDS
                    )
                wait_for_redundancy(fleet, victim, peer, since)
                expect_all_data(fleet, victim, load)
                expect_equal(used_bytes(f"{victim.data}/cluster.json"), identity)
                if name in (*SHARED_KEYS, "cluster.json", "roster.json") and kind in ("delete", "empty", "truncate"):
                    expect_in(("FileRepaired", name), [(p["reason"], p["subject"]) for p in problems(fleet, victim)])


@long_only("damage.a_sole_node_keeps_its_data_or_names_the_damage_and_the_fix")
def test_a_running_host_repairs_all_entries_at_once(c):
    with one_of_three(c) as (fleet, victim, peer, older, load):
        data = pathlib.Path(victim.data)
        kept = {path: used_bytes(path) for path in (data / "cluster.json", *data.glob("pki/*.key"), *data.glob("pki/*.crt"))}

        def repairs():
            return len([p for p in problems(fleet, victim) if p["reason"] == "ReplicaRepaired"])

        for kind in KINDS:
            with running_case(f"{kind} everything"):
                fleet.processes[victim].pause()
                for name, (path, *_) in entries(data).items():
                    if "/" not in name:
                        damage(path, kind, older.get(name), random.Random(f"{SEED} {name}"))
                fleet.processes[victim].resume()
                since = time.monotonic()
                wait_for("the files", lambda: all(p.exists() and used_bytes(p) == kept[p] for p in kept), REPAIR_SECONDS)
                wait_for("the repair of both shards", lambda: repairs() == 2, REPAIR_SECONDS)
                wait_for_redundancy(fleet, victim, peer, since)
                expect_all_data(fleet, victim, load)
                victim.crash()
                start(fleet, victim.boot()).says("ready in")
                expect_equal(repairs(), 0)


def test_a_sole_node_keeps_its_data_or_names_the_damage_and_the_fix(c):
    with Hosts(1, disks=True) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        data, intact = pathlib.Path(host.data), pathlib.Path(host.folder, "intact")
        fleet.up(host)
        older = create_history(fleet, host)
        with Writers(fleet, [host], "damage", clients=1) as load:
            load.after(time.monotonic())
        fleet.processes[host].kill()
        copy(data, intact)
        for case, kind, name, chance in cases(intact):
            if case in UNDETECTABLE:
                continue
            with running_case(case):
                remove(data)
                copy(intact, data)
                path = entries(data)[name][-1]
                damage(path, kind, older.get(name), chance)
                process = start(fleet, host)
                if not process.running():
                    expect_equal(process.wait(), 1)
                    expect_in(str(data / name.split("/")[0]), process.text())
                    expect_in("'troupe store snapshot restore ", process.text())
                    # The failed start has destroyed nothing if undoing the damage brings all data back.
                    remove(path)
                    copy(intact / path.relative_to(data), path)
                    start(fleet, host).says("ready in")
                expect_all_data(fleet, host, load)
                fleet.processes[host].kill()
