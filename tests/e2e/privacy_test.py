"""What other users of the host see of a node: nothing that pods have from Secrets, nor their tokens and logs."""

import base64
import os
import shutil
import subprocess
import tempfile

from harness import IDLE, container, expect, expect_equal, expect_in, pod, wait_for

RUNS = "once"

WORD = "hush-4711-hush"
NOBODY = 65534
TMPFS = "tmpfs"

# Prints every file below the directories that this user can read and that has one of the words.
SEARCH = """
import os, stat, sys
words = [w.encode() for w in sys.argv[1].split(",")]
for top in sys.argv[2:]:
    for folder, _, names in os.walk(top):
        for name in names:
            path = os.path.join(folder, name)
            try:
                if stat.S_ISREG(os.lstat(path).st_mode):
                    with open(path, "rb") as f:
                        text = f.read(64 << 20)
                    if any(w in text for w in words):
                        print(path)
            except OSError:
                pass
"""


def files_with(words, folders, user):
    """Files below these folders in which this user reads one of the words."""
    # That of the tests may be closed to others.
    done = subprocess.run(
        ["/usr/bin/python3", "-c", SEARCH, ",".join(words), *folders],
        capture_output=True,
        text=True,
        user=user,
        group=user,
        extra_groups=[],
        cwd="/",
    )
    expect_equal((done.returncode, done.stderr), (0, ""))
    return done.stdout.split("\n")[:-1]


def folders_of(cluster):
    return [cluster.dir, f"/run/troupe-{cluster.instance}", "/run/troupe"]


def test_other_users_of_the_host_read_no_secrets_tokens_and_logs(k):
    os.chmod(k.cluster.dir, 0o755)  # As /var/lib/troupe is; that of a test is closed as a whole.
    k.run("create", "secret", "generic", "word", f"--from-literal=word={WORD}")
    reads = {
        "volumeMounts": [{"name": "s", "mountPath": "/s"}, {"name": "m", "mountPath": "/m"}],
        "env": [{"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "word", "key": "word"}}}],
    }
    # A container of any user still reads its volumes, and writes as it did.
    k.apply(
        pod(
            "reader",
            "echo $WORD > /m/copy; cat /s/word; echo; umask; stat -c %a /; " + IDLE,
            spec={
                "securityContext": {"runAsUser": 1234, "runAsGroup": 1234},
                "volumes": [{"name": "s", "secret": {"secretName": "word"}}, {"name": "m", "emptyDir": {"medium": "Memory"}}],
            },
            **reads,
        )
    )
    k.ready("reader")
    wait_for("its words", lambda: k.run("logs", "reader") == f"{WORD}\n0022\n755\n")
    expect_equal(k.run("exec", "reader", "--", "sh", "-c", "umask; cat /m/copy"), f"0022\n{WORD}\n")
    token = k.run("exec", "reader", "--", "cat", "/var/run/secrets/kubernetes.io/serviceaccount/token").strip()
    words = [WORD, token, base64.b64encode(WORD.encode()).decode()]
    expect_equal(files_with(words, folders_of(k.cluster), NOBODY), [])
    # Root finds them, so the search is one; Secrets and tokens lie in memory.
    found = files_with(words, [os.path.join(k.cluster.dir, "pods")], 0)
    expect(len(found) >= 3, found)
    for path in found:
        expect_equal(
            (path, subprocess.run(["stat", "-f", "-c", "%T", path], capture_output=True, text=True).stdout.strip()), (path, TMPFS)
        )


def test_other_users_of_the_host_still_learn_that_a_node_runs(k):
    with tempfile.TemporaryDirectory() as folder:  # Where the program lies perhaps nobody else may go.
        os.chmod(folder, 0o755)
        program = shutil.copy(k.cluster.troupe, folder)
        done = subprocess.run(
            [program, "status", "--data-dir", k.cluster.dir],
            capture_output=True,
            text=True,
            user=NOBODY,
            group=NOBODY,
            extra_groups=[],
            cwd="/",
        )
    expect_equal((done.returncode, done.stderr), (0, ""))
    expect_in(f"process {k.cluster.process.pid}", done.stdout)


def test_sysctls_that_are_not_safe_are_refused(k):
    def sysctl(name, value):
        return {"securityContext": {"sysctls": [{"name": name, "value": value}]}}

    k.apply(
        pod("tuned", "cat /proc/sys/net/ipv4/tcp_syncookies; " + IDLE, spec=sysctl("net.ipv4.tcp_syncookies", "0")),
        pod("greedy", spec=sysctl("kernel.msgmax", "65536")),
    )
    wait_for("the refusal", lambda: k.json("get", "pod", "greedy")["status"].get("reason") == "SysctlForbidden")
    expect_in("SysctlForbidden", k.run("get", "pod", "greedy"))
    wait_for("the event", lambda: 'forbidden sysctl: "kernel.msgmax" not allowlisted' in k.run("get", "events"))
    k.ready("tuned")
    wait_for("its setting", lambda: k.run("logs", "tuned") == "0\n")
    k.run("delete", "pod", "tuned", "greedy", "reader", "--wait=false")


def test_a_post_start_hook_holds_back_the_next_container(k):
    shared = {"volumeMounts": [{"name": "d", "mountPath": "/d"}]}
    hook = {"postStart": {"exec": {"command": ["sh", "-c", "sleep 1; echo first > /d/order"]}}}
    k.apply(
        pod(
            "ordered",
            containers=[container(IDLE, lifecycle=hook, **shared), container("cat /d/order; " + IDLE, name="next", **shared)],
            spec={"volumes": [{"name": "d", "emptyDir": {}}]},
        )
    )
    k.ready("ordered")
    wait_for("what the hook wrote", lambda: k.run("logs", "ordered", "-c", "next") == "first\n")
    k.run("delete", "pod", "ordered", "--wait=false")
