"""Commands of the built-in client that read files and change objects."""

import json
import pathlib

from diagnosis_oracle import breaks
from harness import Kubectl, config_map, deployment, expect_equal, expect_in, expect_not_in, pod
from own_client import own_client

RUNS = "once"


def field(k: Kubectl, name: str, path: str) -> str:
    return k.run("get", name, "-o", f"jsonpath={{{path}}}")


def test_files(k: Kubectl) -> None:
    ours = own_client(k)
    with k.folder() as folder:
        for name in (".a", "b"):
            pathlib.Path(folder, f"{name}.json").write_text(json.dumps(config_map(name[-1])))
        expect_equal(ours.run("create", "-f", f"{folder}/*.json", "-o", "name").split(), ["configmap/a", "configmap/b"])
        dump = ours.run("get", "cm/a", "-o", "yaml")
        pathlib.Path(folder, "broken.yaml").write_text("apiVersion: v1")
        expect_in("Object 'Kind' is missing", ours.fails("delete", "-f", folder))
        ours.run("create", "-f", "-", stdin=dump)

        ours.env["PATH"] = folder
        expect_in("needs a kustomize binary on PATH", ours.fails("apply", "-k", folder))
        kustomize = pathlib.Path(folder, "kustomize")
        kustomize.write_text('#!/bin/sh\nexec /bin/cat "$3/b.json"\n')
        kustomize.chmod(0o755)
        expect_equal(ours.run("apply", "-k", folder), "configmap/b created\n")


def test_guards_against_unintended_deletion(k: Kubectl) -> None:
    ours = own_client(k)
    ours.run("apply", "-f", "-", stdin=[config_map(name, {"set": "1"}) for name in "ab"])
    expect_in("no name was specified", ours.fails("delete", "cm", "-l", " "))
    expect_in("requires a directory", ours.fails("delete", "-k", ""))
    prune, first = ["apply", "--prune", "-f", "-", "-l"], config_map("a", {"set": "1"})
    expect_in("specify a label selector", ours.fails(*prune, " ", stdin=first))
    expect_in("--force cannot be used", ours.fails(*prune, "set=1", "--force", stdin=first))
    expect_in("server-side apply", ours.fails(*prune, "set=1", "--server-side", stdin=first))
    expect_in("cannot unmarshal number", ours.fails(*prune, "set=1", stdin=[first, config_map("b", {"set": 1})]))
    path = f"/api/v1/namespaces/{k.namespace}/configmaps/b"
    ours.run("delete", "--raw", path, "-f", "-", stdin=json.dumps({"dryRun": ["All"]}))
    expect_equal(ours.names("cm", "-l", "set=1"), ["a", "b"])


def test_config_keeps_other_settings(k: Kubectl) -> None:
    ours = own_client(k)
    with k.folder() as folder:
        file = pathlib.Path(folder, "config")
        change = ["config", f"--kubeconfig={file}", "set-credentials", "u"]
        ours.run(*change, "--username=u", "--exec-command=c", "--exec-arg=a", *(f"--exec-env={v}=1" for v in "ABC"))
        file.chmod(0o640)
        ours.run(*change, "--token=t", "--exec-command=d", "--exec-env=A=2", "--exec-env=B-")
        user = ours.json("config", "view", f"--kubeconfig={file}")["users"][0]["user"]
        expect_equal(user["exec"]["env"], [{"name": "A", "value": "2"}, {"name": "C", "value": "1"}])
        expect_equal((sorted(user), user["exec"].get("args")), (["exec", "token"], None))
        expect_equal(file.stat().st_mode & 0o777, 0o640)


def test_port_and_timeout_flags(k: Kubectl) -> None:
    ours = own_client(k)
    created = ours.json("create", "deploy", "d", "--image=a,b", "--port=80", "--dry-run=client")
    expect_equal(["ports" in each for each in created["spec"]["template"]["spec"]["containers"]], [True, False])
    watch = f"/api/v1/namespaces/{k.namespace}/configmaps?watch=true"
    ours.done("get", "--raw", watch, "--request-timeout=100ms", ok=(0, 1), timeout=20)


def test_last_applied_configuration(k: Kubectl) -> None:
    ours = own_client(k)
    ours.env["KUBE_EDITOR"] = "sed -i s/first/second/"
    ours.run("create", "--edit", "-f", "-", stdin=config_map("c", key="first"))
    expect_equal(field(ours, "cm/c", ".data.key"), "second")
    first = config_map("c", key="first")
    expect_in("--create-annotation", ours.fails("apply", "set-last-applied", "-f", "-", stdin=first))
    ours.run("apply", "set-last-applied", "--create-annotation", "-f", "-", stdin=first)
    expect_in(".data.key has changed", ours.fails("apply", "--overwrite=false", "-f", "-", stdin=first))
    ours.run("apply", "edit-last-applied", "cm/c")
    ours.run("apply", "--overwrite=false", "-f", "-", stdin=first)
    ours.run("apply", "--server-side", "-f", "-", stdin=config_map("c", key="first", other="third"))
    expect_in("other: third", ours.run("apply", "view-last-applied", "cm/c"))


def test_record_and_confirmation(k: Kubectl) -> None:
    ours = own_client(k)
    ours.run("create", "-f", "-", stdin=deployment("web", 0))
    ours.run("set", "image", "deploy/web", "*=nginx:2", "--record", "--password=")
    cause = field(ours, "deploy/web", r".metadata.annotations.kubernetes\.io/change-cause")
    expect_in("kubectl set image deploy/web *=nginx:2 ", cause)
    expect_in("--record=true --password=CLASSIFIED", cause)
    hpa = ours.json("autoscale", "deploy/web", "--max=2", "--cpu=70%", "--memory=200", "--dry-run=server")
    expect_equal(
        [each["resource"]["target"] for each in hpa["spec"]["metrics"]],
        [{"type": "Utilization", "averageUtilization": 70}, {"type": "AverageValue", "averageValue": "200Mi"}],
    )
    expect_in("deletion is cancelled", ours.run("delete", "-i", "deploy/web", stdin="n\n"))
    expect_in('"web" deleted', ours.run("delete", "-i", "deploy/web", stdin="y\n"))
    expect_in("not found", ours.fails("scale", "deploy/web", "--replicas=1"))


@breaks("NodeAffinity")
def test_exec_and_debug_copy(k: Kubectl) -> None:
    ours = own_client(k)
    ours.run("create", "-f", "-", stdin=pod("target", spec={"nodeSelector": {"no": "node"}}))
    expect_in("container none is not valid", ours.fails("exec", "target", "-c", "none", "--", "true"))
    ours.run("label", "pod/target", "kept=yes")
    with k.folder() as folder:
        custom = pathlib.Path(folder, "custom.yaml")
        custom.write_text("workingDir: /custom")
        ours.run("debug", "target", "--copy-to=a", "--image=busybox", "--keep-labels", f"--custom={custom}")
    expect_equal(field(ours, "pod/a", ".metadata.labels.kept"), "yes")
    expect_equal(field(ours, "pod/a", ".spec.containers[1].workingDir"), "/custom")
    expect_in("SYS_PTRACE", field(ours, "pod/a", ".spec.containers[1].securityContext"))
    ours.run("debug", "target", "--copy-to=b", "--image=busybox")
    expect_not_in("kept", field(ours, "pod/b", ".metadata.labels"))
