"""All commands select clusters, namespaces, output formats and objects in the same way."""

import os
import pathlib
import re
import shutil

from harness import expect, expect_equal, expect_in, run_command
from reference_test import commands, flags_in

RUNS = "clusters"
WRITE_A_KUBECONFIG = ("up", "node", "join", "service", "cluster create")
PRINT_NO_RESULT = ("dashboard", "store snapshot save")


def test_commands_share_their_flags(k):
    clients = set()
    for path, text in commands(k, "--help-all"):
        name, flags = " ".join(path), flags_in(text)
        if flags.keys() & {"kubeconfig", "context"} and name not in WRITE_A_KUBECONFIG:
            clients.add(name)
            expect_equal((name, {"cluster", "kubeconfig", "context"} - flags.keys()), (name, set()))
        if name in clients or name.endswith((" list", " ls", "status")):
            expect("output" in flags or name in PRINT_NO_RESULT, f"troupe {name} lacks -o")
    expect_in("inspect why", clients)


def test_commands_accept_both_forms_of_an_object(k):
    found = [(path, text) for path, text in commands(k, "--help-all") if re.search(r"^  (object|pvc)\b", text, re.M | re.I)]
    expect_in(["inspect", "why"], [path for path, _ in found])
    with k.folder() as folder:
        absent = os.path.join(folder, "absent")
        for path, text in found:
            expect_in("namespace", flags_in(text))
            command = [k.cluster.troupe, *path, "--kubeconfig", absent, *(["--to", "host"] if path[-1] == "move" else [])]
            for form in (["pvc/data"], ["pvc", "data"]):
                # Parse errors have a status above 100.
                expect_equal((path, form, run_command(command + form).returncode), (path, form, 1))


def test_the_cluster_flag_selects_a_local_cluster(k):
    with k.folder() as folder:
        local = pathlib.Path(folder, "dev")
        local.mkdir()
        (local / "local-cluster.json").write_text('{"format": 1, "nodes": 1, "controlPlanes": 1}')
        shutil.copy(k.cluster.kubeconfig, local / "kubeconfig")
        env = {**os.environ, "HOME": folder, "TROUPE_CLUSTERS_DIR": folder, "KUBECONFIG": os.devnull}
        for words in ("node list", "inspect components", "kubectl get nodes"):
            done = run_command([k.cluster.troupe, *words.split(), "--cluster", "dev"], env=env)
            expect(done.returncode == 0, f"{words}: {done.stderr}")
        listing = [k.cluster.troupe, "node", "list", "--cluster"]
        expect_in("there is no cluster absent", run_command([*listing, "absent"], env=env).stderr)
        expect_in("excludes --data-dir", run_command([*listing, "dev", "--data-dir", folder], env=env).stderr)
