"""A backup, a drill and the recovery from the loss of all hosts, with `troupe backup` and Debian's PostgreSQL."""

import os
import pathlib
import shutil

from backup_sites import FRESH, BackupCommands
from harness import Skipped, container, expect_equal, wait_for
from hosts import Hosts
from long_tests import long_only
from real_buckets import seaweedfs
from volume_backups import Lab, claim

RUNS = "hosts"
SERVER = """
[ -e $PGDATA ] || initdb --data-checksums --no-sync --waldir=/wal/pg
rm -f $PGDATA/postmaster.pid
exec postgres -k '' -c shared_buffers=2MB -c max_wal_size=32MB -c min_wal_size=32MB
"""


def postgres(host):
    """A StatefulSet that runs the machine's binaries, with its tables and its WAL on separate volumes."""
    programs = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/pg_amcheck"))
    if not programs:
        raise Skipped("PostgreSQL is not installed")
    shared = list(enumerate(filter(os.path.exists, ["/usr/lib", "/usr/share", "/lib", "/lib64", "/etc/passwd"])))
    env = {
        "PATH": f"{programs[-1].parent}:/bin:/usr/bin",
        "PGDATA": "/data/pg",
        "PGHOST": "127.0.0.1",
        "PGDATABASE": "postgres",
    }
    main = container(
        SERVER,
        env=[{"name": name, "value": value} for name, value in env.items()],
        readinessProbe={"exec": {"command": ["pg_isready"]}, "periodSeconds": 1},
        volumeMounts=[{"name": f"host{i}", "mountPath": path, "readOnly": True} for i, path in shared]
        + [{"name": name, "mountPath": f"/{name}"} for name in ("data", "wal")],
    )
    pod = {
        "containers": [main],
        "nodeSelector": {"kubernetes.io/hostname": host.name},
        "securityContext": {"runAsUser": 65534},
        "volumes": [{"name": f"host{i}", "hostPath": {"path": path}} for i, path in shared],
    }
    spec = {
        "selector": {"matchLabels": {"app": "db"}},
        "template": {"metadata": {"labels": {"app": "db"}}, "spec": pod},
        "volumeClaimTemplates": [claim("data"), claim("wal")],
    }
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec}


def recover(c, hosts, settings, download):
    lab, (first, second, worker) = Lab(c, hosts), list(hosts)[:3]
    fleet, k, database = lab.fleet, lab.k, postgres(worker)
    commands = BackupCommands(fleet, first)

    def join_others():
        fleet.join(second)
        fleet.load_image(worker)
        fleet.join(worker, roles="worker")

    def sql(query):
        return k.run("exec", "db-0", "--", "psql", "-Atc", query).strip()

    def wait_for_database():
        wait_for("the database", lambda: k.call("exec", "db-0", "--", "pg_isready").returncode == 0, 240)

    def commits():
        return int(sql("select count(*) from pgbench_history"))

    fleet.up(first, *settings)
    join_others()
    k.apply(database)
    wait_for_database()
    k.run("exec", "db-0", "--", "pgbench", "-i", "-s", "3")
    k.run("exec", "db-0", "--", "sh", "-c", "pgbench -n -c 4 -T 900 >/dev/null 2>&1 &")
    wait_for("the load", lambda: commits() > 1000)
    k.run("annotate", "namespace", "default", "troupe.dev/backup=true")
    acknowledged = commits()
    expect_equal({row.get("name") for row in commands.backup("create")}, {None, "data-db-0", "wal-db-0"})
    afterwards = commits()
    wait_for("the load to continue", lambda: commits() > afterwards)
    drilled = {(row.get("name"), row["restored"]) for row in commands.backup("verify", "--restore")}
    expect_equal(drilled, {(None, True), ("data-db-0", True), ("wal-db-0", True)})
    expect_equal(set(commands.states().values()) - FRESH, set())

    for host in (first, second, worker):
        host.crash()
    for host in (first, second, worker):
        for entry in pathlib.Path(host.data).iterdir():
            (shutil.rmtree if entry.is_dir() and not entry.is_symlink() else os.unlink)(entry)
        host.boot()

    fleet.of(first, "backup", "restore", "--from", download())
    fleet.up(first, *settings)
    fleet.of(first, "node", "remove", worker.name)
    join_others()
    wait_for("the pod to wait for its data", lambda: "troupe volume restore" in k.run("get", "events"), 180)
    expect_equal([row["status"] for row in lab.volume("list")], ["Missing", "Missing"])
    expect_equal(commands.states()["data-db-0"], "Inherited")
    expect_equal(len(commands.backup("restore", "--all")), 2)

    wait_for_database()
    k.run("exec", "db-0", "--", "pg_amcheck", "--install-missing", "--heapallindexed", "--parent-check")
    expect_equal(acknowledged <= commits() <= afterwards, True)
    expect_equal(sql("select sum(abalance) from pgbench_accounts"), sql("select sum(delta) from pgbench_history"))
    commands.backup("create")
    expect_equal(set(commands.states().values()) - FRESH, set())


@long_only(
    "volume_backup.a_volume_is_restored_into_a_new_pvc_on_another_node",
    "scheduled_backup.a_scheduled_backup_restores_the_cluster",
)
def test_postgresql_comes_back_from_a_directory(c):
    with Hosts(3, disks=True) as hosts:
        directory = pathlib.Path(hosts.home, "file server")
        recover(c, hosts, ["--backup-dir", str(directory)], lambda: directory)


@long_only("volume_backup.lost_data_is_restored_from_s3", "scheduled_backup.backups_are_copied_to_s3")
def test_postgresql_comes_back_from_a_bucket(c):
    with Hosts(4, disks=True) as hosts:
        bucket = seaweedfs(hosts[3])
        recover(c, hosts, bucket.flags, bucket.download_cluster_backup)
