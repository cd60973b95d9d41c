"""Pods run under the selected OCI runtime, and fail in the same way under crun and runc."""

import os
import pathlib

import oci_runtimes
from diagnosis_oracle import breaks
from harness import Skipped, config_map, container, expect_equal, expect_in, expect_not_in, pod, run_command, wait_for

RUNS = "once"


def create_under_each_runtime(k, name, main, volumes=()):
    """Creates one pod without a RuntimeClass, and one with each handler. Returns their names."""
    if k.cluster.runtime != "embedded":
        raise Skipped("needs the embedded runtime")
    k.apply(oci_runtimes.runtime_class("crun"), oci_runtimes.runtime_class("runc"))
    classes = {name: {}, f"{name}-crun": {"runtimeClassName": "crun"}, f"{name}-runc": {"runtimeClassName": "runc"}}
    for each, spec in classes.items():
        k.apply(pod(each, containers=[main], spec={"restartPolicy": "Never", "volumes": list(volumes), **spec}))
    return list(classes)


def termination(k, name):
    return wait_for(
        f"the exit of {name}", lambda: k.json("get", "pod", name)["status"]["containerStatuses"][0]["state"]["terminated"]
    )


def test_pods_run_under_the_selected_runtime(k):
    names = create_under_each_runtime(k, "plain", container(workingDir="/tmp"))
    k.ready(*names)
    expect_equal([oci_runtimes.runtime_of(k, name) for name in names], [os.environ[oci_runtimes.VARIABLE], "crun", "runc"])
    k.run("delete", "pod", "--wait=false", *names)


@breaks("MissingInterpreter")
def test_a_missing_interpreter_is_logged_as_text(k):
    k.apply(config_map("script", start="#!/no/such/shell\n"))
    mounts = [{"name": "script", "mountPath": "/script"}]
    volumes = [{"name": "script", "configMap": {"name": "script", "defaultMode": 0o755}}]
    main = container(volumeMounts=mounts) | {"command": ["/script/start"]}
    for name in create_under_each_runtime(k, "shebang", main, volumes):
        termination(k, name)
        log = wait_for(f"the log of {name}", lambda name=name: k.run("logs", name))
        expect_in("no such file or directory", log.lower())
        expect_not_in('"msg"', log)
    names = create_under_each_runtime(k, "exec", container(volumeMounts=mounts), volumes)
    k.ready(*names)
    for name in names:
        error = k.fails("exec", name, "--", "/script/start")
        expect_in("no such file or directory", error.lower())
        expect_not_in('"msg"', error)
    k.run("delete", "pod", "--wait=false", *names)


@breaks("WrongWorkingDir")
def test_why_names_a_working_directory_that_is_a_file(k):
    for name in create_under_each_runtime(k, "file", container(workingDir="/bin/sh")):
        termination(k, name)
        why = run_command([k.cluster.troupe, "inspect", "why", f"pod/{name}", "-n", k.namespace, "--data-dir", k.cluster.dir])
        expect_in("Set workingDir to", why.stdout)


@breaks("WrongWorkingDir")
def test_the_working_directory_is_not_created_in_a_read_only_volume(k):
    with k.folder() as folder:
        protected, links = pathlib.Path(folder, "protected"), pathlib.Path(folder, "links")
        for directory in (protected, links):
            directory.mkdir()
        (links / "link").symlink_to("/protected")
        volumes = [{"name": path.name, "hostPath": {"path": str(path)}} for path in (protected, links)]
        mounts = [{"name": "protected", "mountPath": "/protected", "readOnly": True}, {"name": "links", "mountPath": "/links"}]
        for case, directory in {"direct": "/protected/direct", "linked": "/links/link/linked"}.items():
            main = container("true", workingDir=directory, volumeMounts=mounts)
            reasons = [termination(k, name)["reason"] for name in create_under_each_runtime(k, case, main, volumes)]
            expect_equal((os.listdir(protected), reasons), ([], ["StartError"] * 3))
