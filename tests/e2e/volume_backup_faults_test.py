"""Volume backups and restores with a damaged destination, a full disk, probes and competing operations."""

import os
import pathlib

from harness import Skipped, expect, expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from long_tests import long_only, needs_previous_release, previous_is_first_release
from volume_backups import WRITER, Lab

RUNS = "hosts"


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_a_backup_does_not_build_on_lost_files(c):
    with Hosts(1) as hosts:
        lab, content = Lab(c, hosts).start(claims="a"), os.urandom(1 << 20)
        (lab.path("a") / "file").write_bytes(content)
        repository = pathlib.Path(lab.volume("backup", "a")[0]["repository"])
        for name, damage in {"deleted": os.unlink, "truncated": lambda path: os.truncate(path, 1000)}.items():
            damage(max(repository.glob("data/*/*"), key=os.path.getsize))
            backup = lab.begin("backup", "a")
            expect(backup.wait(180) == 0, backup.text())
            expect_in("earlier backups may be unusable", backup.text())
            lab.volume("restore", "a", "--to", name)
            expect((lab.path(name) / "file").read_bytes() == content, "the content differs")
        problems = hosts[0].call(c.troupe, "inspect", "problems", "--data-dir", hosts[0].data)
        expect_in("VolumeBackupDamaged", problems.stdout)


@long_only("volume_backup.a_volume_is_restored_into_a_new_pvc_on_another_node")
def test_a_restore_leaves_free_space_and_can_be_repeated(c):
    with Hosts(2) as hosts:
        lab, target = Lab(c, hosts).start(claims="a"), hosts[0]
        (lab.path("a") / "file").write_bytes(os.urandom(8 << 20))
        lab.volume("backup", "a")
        disk = pathlib.Path(target.data, "volumes")
        disk.mkdir(exist_ok=True)
        expect_equal(target.start("mount", "-t", "tmpfs", "-o", "size=8300k", "disk", disk).wait(), 0)
        command = ("restore", "a", "--to", "copy", "--node", target.name)
        lab.fails("space", *command)
        wait_for("the deletion of the copy's PVC", lambda: "copy" not in lab.k.names("pvc"))
        expect_equal(target.start("mount", "-o", "remount,size=32m", disk).wait(), 0)
        lab.volume(*command)


@long_only("volume_backup.a_volume_is_restored_into_a_new_pvc_on_another_node", "volume_move.a_pod_moves_with_its_volumes")
def test_a_finished_pod_blocks_neither_a_restore_nor_a_move(c):
    with Hosts(2) as hosts:
        lab = Lab(c, hosts).start(claims="a")
        lab.volume("backup", "a")
        lab.k.run("delete", "pod", "writer")
        spec = {"restartPolicy": "Never", "volumes": [{"name": "a", "persistentVolumeClaim": {"claimName": "a"}}]}
        lab.k.apply(pod("job", "rm /a/log", spec=spec, volumeMounts=[{"name": "a", "mountPath": "/a"}]))
        lab.k.run("wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/job")
        wait_for("the restore", lambda: lab.begin("restore", "a", "--overwrite").wait() == 0)
        lab.volume("move", "a", "--to", hosts[0].name, "--timeout", "30s")
        expect((lab.path("a") / "log").exists(), "the file was not restored")


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_a_frozen_pod_does_not_fail_its_liveness_probe(c):
    with Hosts(1) as hosts:
        # The hooks make one probe span the freeze and fail, as it would after a timeout.
        script = "if rm /a/before; then until rm /a/after; do usleep 50000; done; exit 1; fi; touch /a/passed"
        command = {"command": ["sh", "-c", script]}
        probe = {"exec": command, "periodSeconds": 1, "timeoutSeconds": 300, "failureThreshold": 1}
        lab = Lab(c, hosts).start(claims="a", livenessProbe=probe)
        pre_hook = "touch /a/before; while [ -e /a/before ]; do usleep 50000; done"
        lab.annotate(pre_hook=pre_hook, post_hook="rm -f /a/passed; touch /a/after")
        lab.volume("backup", "a")
        wait_for("the next probe", (lab.path("a") / "passed").exists)
        expect_equal(lab.k.json("get", "events", "--field-selector=reason=Unhealthy")["items"], [])
        expect_equal(lab.k.json("get", "pod", "writer")["status"]["containerStatuses"][0]["restartCount"], 0)


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_waiting_backups_can_be_canceled_and_notice_a_move(c):
    with Hosts(2) as hosts:
        lab = Lab(c, hosts).start(claims="a")
        lab.volume("backup", "a")
        lab.volume("restore", "a", "--to", "copy")
        lab.annotate(pre_hook="until rm /a/go; do usleep 50000; done", hook_timeout="5m")

        def two_backups():
            running = lab.begin("backup", "a")
            running.says("running the pre hook", 120)
            waiting = lab.begin("backup", "copy")
            waiting.says("waiting for another backup", 120)
            return running, waiting

        first, second = two_backups()
        expect_equal(len(lab.volume("cancel")), 2)
        expect_equal((first.wait(), second.wait(), lab.volume("cancel")), (1, 1, []))
        lab.volume("backup", "copy")

        first, second = two_backups()
        lab.volume("move", "copy", "--to", hosts[0].name)
        (lab.path("a") / "go").touch()
        expect_equal((first.wait(180), second.wait(180)), (0, 1))
        expect_in("was moved", second.text())

        kubeconfig = f"--kubeconfig={hosts[0].data}/kubeconfig"
        hosts[0].run(c.kubectl, "config", "set-context", "--current", "--namespace=shop", kubeconfig)
        lab.fails("shop/a is not a PVC", "backup", "a")
        lab.fails("shop/a does not exist", "move", "a", "--to", hosts[0].name)

        first = lab.begin("backup", "a", "-n", "default")
        first.says("running the pre hook", 120)
        lab.fleet.processes[hosts[0]].kill()
        first.says("waiting for the API server", 120)


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_a_pod_that_uses_a_replaced_directory_is_reported(c):
    with Hosts(1) as hosts:
        lab = Lab(c, hosts).start(claims="a")
        lab.volume("backup", "a")
        lab.path("a").rename(f"{lab.path('a')}.old")
        restore = lab.begin("restore", "a")
        expect_equal(restore.wait(180), 0)
        expect_in("a pod still uses the former directory", restore.text())
        lab.fails("pod writer still uses the former directory", "backup", "a")


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_a_replaced_sub_path_and_a_covered_volume_are_reported(c):
    with Hosts(1) as hosts:
        mounts = [{"name": "a", "mountPath": "/a"}, {"name": "a", "mountPath": "/b", "subPath": "db"}]
        lab = Lab(c, hosts).start(claims="a", volumeMounts=mounts)
        expect_equal(lab.volume("backup", "a")[0].get("message"), None)
        lab.annotate(pre_hook="[ -L /a/db ] || mv /a/db /a/old")
        expect_in('subPath "db" was replaced', lab.volume("backup", "a")[0].get("message", ""))
        (lab.path("a") / "db").symlink_to((lab.path("a") / "old").rename(lab.path("a").with_name("outside")))
        expect_in('subPath "db" was replaced', lab.volume("backup", "a")[0].get("message", ""))
        expect_equal(hosts[0].start("mount", "-t", "tmpfs", "disk", lab.path("a")).wait(), 0)
        lab.fails("pod writer still uses the former directory", "backup", "a")


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_the_last_backup_of_an_unmounted_disk_is_kept(c):
    with Hosts(1) as hosts:
        lab = Lab(c, hosts).start("--backup-retention", "1", claims="a")
        lab.k.run("delete", "pod", "writer")
        mount = 'mount -t tmpfs disk "$0" && echo new >"$0/file"'
        expect_equal(hosts[0].start("sh", "-c", mount, lab.path("a")).wait(), 0)
        (good,) = lab.volume("backup", "a")
        expect_equal(hosts[0].start("umount", lab.path("a")).wait(), 0)
        for _ in range(2):
            expect_in("was not mounted", lab.volume("backup", "a")[0].get("message", ""))
        lab.volume("restore", "a", "--overwrite", "--backup", good["id"])
        expect_equal(lab.volume("backup", "a")[0].get("message"), None)


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_the_post_hook_follows_a_pre_hook_that_outlives_the_node(c):
    with Hosts(1) as hosts:
        lab = Lab(c, hosts).start(claims="a")
        path = lab.path("a")
        pre_hook = "touch /a/started; until [ -e /a/post ]; do usleep 50000; done; touch /a/lock /a/ended"
        lab.annotate(pre_hook=pre_hook, post_hook="rm -f /a/lock; touch /a/post", hook_timeout="10s")
        lab.begin("backup", "a")
        wait_for("the pre hook", (path / "started").exists)
        lab.fleet.processes[hosts[0]].kill()
        lab.fleet.again(hosts[0])
        wait_for("the cleanup", lambda: (path / "ended").exists() and not lab.leftovers())
        expect(not (path / "lock").exists(), "the application is still locked")


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_the_last_backup_with_a_hook_outlives_the_pod(c):
    with Hosts(1) as hosts:
        lab = Lab(c, hosts).start("--backup-retention", "1", claims="a")
        lab.annotate(pre_hook="true")
        (hooked,) = lab.volume("backup", "a")
        lab.k.run("delete", "pod", "writer")
        lab.volume("backup", "a")
        backup = lab.begin("backup", "a")
        expect_equal(backup.wait(180), 0)
        expect_in("the pre hook was skipped", backup.text())
        kept, _ = lab.volume("list", "--backups")
        expect_equal(kept["id"], hooked["id"])

        lab.k.run("delete", "pvc", "a")
        lab.volume("restore", "a")
        lab.add_writer("a")
        lab.k.ready("writer")
        expect_in("the pre hook was skipped", lab.volume("backup", "a")[0].get("message", ""))
        for index_file in pathlib.Path(hosts[0].data).glob("scheduled-backups/*-volumes/index/default/a/*"):
            index_file.unlink()
        expect_in("the pre hook was skipped", lab.volume("backup", "a")[0].get("message", ""))
        lab.annotate(pre_hook="")
        expect_equal(lab.volume("backup", "a")[0].get("message"), None)


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_a_hook_that_times_out_leaves_no_children(c):
    with Hosts(1) as hosts:
        lab = Lab(c, hosts).start(claims="a")
        lab.annotate(pre_hook="sleep 987; true", hook_timeout="1s")
        lab.fails("timed out", "backup", "a")
        expect("sleep 987" not in lab.k.run("exec", "writer", "--", "ps"), "the hook's child still runs")


@long_only("volume_backup.lost_data_is_restored_from_s3")
def test_a_restart_during_the_pre_hook_stays_in_the_list(c):
    with Hosts(1) as hosts:
        lab = Lab(c, hosts).start(claims="a")
        spec = lab.k.json("get", "pod", "writer")["spec"]
        script = "until rm /a/crash; do usleep 50000; done"
        spec["containers"].append(spec["containers"][0] | {"name": "db", "command": ["sh", "-c", script], "args": []})
        lab.k.run("delete", "pod", "writer")
        lab.k.apply(pod("writer", WRITER) | {"spec": spec})
        lab.k.ready("writer")
        lab.annotate(pre_hook="[ -e /a/go ] || touch /a/crash; until [ -e /a/go ]; do usleep 50000; done", hook_timeout="5m")
        backup = lab.begin("backup", "a")
        lab.k.run("wait", "--for=jsonpath={.status.containerStatuses[0].restartCount}=1", "pod/writer")
        (lab.path("a") / "go").touch()
        expect_equal(backup.wait(180), 0)
        lab.k.ready("writer")
        lab.volume("backup", "a")
        expect_equal(["message" in row for row in lab.volume("list", "--backups")], [True, False])


@needs_previous_release("volume_backup.a_volume_is_restored_into_a_new_pvc_on_another_node")
def test_jobs_run_between_hosts_of_different_releases(c):
    if previous_is_first_release(c):
        raise Skipped("the previous release cannot back up volumes")
    for old in ("server", "worker"):
        with Hosts(2) as hosts:
            lab = Lab(c, hosts)
            lab.fleet.programs[hosts[0] if old == "server" else hosts[1]] = c.previous
            lab.start(claims="a")
            lab.volume("backup", "a")
            lab.volume("restore", "a", "--to", "copy")
            restored = (lab.path("copy") / "log").read_text()
            expect(restored and (lab.path("a") / "log").read_text().startswith(restored), f"the data, with an old {old}")

            lab.annotate(pre_hook="until rm /a/go; do usleep 50000; done", hook_timeout="5m")
            running = lab.begin("backup", "a")
            running.says("running the pre hook", 120)
            waiting = lab.begin("backup", "copy")
            waiting.says("waiting for another backup", 120)
            (lab.path("a") / "go").touch()
            expect_equal((running.wait(180), waiting.wait(180)), (0, 0))
            lab.fleet.of(hosts[0], "backup", "verify", "--restore")
            lab.volume("move", "copy", "--to", hosts[0].name)
            expect_equal((lab.path("copy") / "log").read_text(), restored)
