"""Troupe's own client beside the real one, on containers."""

import os
import pathlib
import re
import socket
import urllib.request

from harness import IDLE, IMAGE, Kubectl, container, expect_equal, expect_in, pod, run_command, service, wait_for
from own_client import expect_same_answers, own_client

RUNS = "once"


def test_set_up(k: Kubectl) -> None:
    web = "mkdir -p /tmp/www; echo hello > /tmp/www/index.html; httpd -p 8080 -h /tmp/www; seq 20; " + IDLE
    k.apply(
        pod("web", containers=[container(web), container("echo other; " + IDLE, "side")]),
        service("web", "web"),
        pod("echo", "while read line; do echo got $line; done", stdin=True),
    )
    k.ready("web", "echo")
    wait_for("the log", lambda: "20" in k.run("logs", "web"))
    wait_for("the log of the second container", lambda: "other" in k.run("logs", "web", "-c", "side"))


def test_logs_and_exec(k: Kubectl) -> None:
    table = """
        logs web
        logs svc/web -c main --tail=2 --timestamps
        logs -l app=web -c main --prefix
        logs web side --limit-bytes=3
        logs web -c none
        logs web -c main --previous
        logs none
        exec web -- sh -c 'echo out; echo err >&2; exit 3'
        exec -i web -c side -- wc -c
        exec -it web -c side -- echo '' 'a&b'
        exec none -- true
        exec web
    """
    expect_same_answers(k, table, "x" * 3_000_000)


def test_following_and_attaching(k: Kubectl) -> None:
    ours = own_client(k)
    with ours.stream("logs", "-f", "echo") as log, ours.stream("attach", "-i", "echo") as attached:
        attached.send("one\n")
        attached.until("got one")
        log.until("got one")
    with ours.stream("logs", "-f", "web", "--all-containers", "--prefix") as log:
        log.until("[pod/web/side] other")


def test_terminal(k: Kubectl) -> None:
    with own_client(k).stream("exec", "-it", "web", "--", "sh", terminal=True) as shell:
        shell.send("test -t 0 && echo is$((1+1))terminal; exit 7\n")
        shell.until("is2terminal")
        expect_equal(shell.end(), 7)


def test_copying(k: Kubectl) -> None:
    ours, content = own_client(k), os.urandom(300_000)
    with k.folder() as folder:
        pathlib.Path(folder, "tree/below").mkdir(parents=True)
        pathlib.Path(folder, "tree/below/file").write_bytes(content)
        pathlib.Path(folder, "tree/link").symlink_to("below/file")
        ours.run("cp", f"{folder}/tree", "web:/tmp")
        expect_in("skipping link", ours.done("cp", "web:/tmp/tree", f"{folder}/back").stderr)
        ours.run("cp", f"{k.namespace}/web:/tmp/tree/below/file", f"{folder}/one")
        expect_equal([pathlib.Path(folder, name).read_bytes() == content for name in ("back/below/file", "one")], [True, True])
        expect_equal(os.listdir(f"{folder}/back"), ["below"])
        expect_in("No such file", ours.fails("cp", "web:/tmp/none", f"{folder}/none"))


def test_port_forward(k: Kubectl) -> None:
    with own_client(k).stream("port-forward", "svc/web", ":80") as forward:
        port = int(re.findall(r"127\.0\.0\.1:(\d+)", forward.until("-> 8080"))[0])
        with socket.create_connection(("127.0.0.1", port)):  # An idle connection holds up no other.
            for _ in range(3):
                with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                    f"http://127.0.0.1:{port}/", timeout=60
                ) as page:
                    expect_equal(page.read(), b"hello\n")


def test_run_and_debug(k: Kubectl) -> None:
    ours = own_client(k)
    line = ("run", "once", f"--image={IMAGE}", "-i", "--rm", "--restart=Never", "--command", "--", "sh", "-c", "cat; exit 4")
    done = ours.done(*line, stdin="typed\n", ok=(4,))
    expect_equal(done.stdout, f'typed\npod "once" deleted from {k.namespace} namespace\n')
    ours.run("debug", "web", f"--image={IMAGE}", "-c", "look", "--", "echo", "inside")
    ours.run("debug", "echo", "--copy-to=copy", "-c", "main", "--", "sh", "-c", "echo copied; " + IDLE)
    wait_for("the debugger", lambda: k.run("logs", "web", "-c", "look") == "inside\n")
    wait_for("the copy", lambda: k.run("logs", "copy") == "copied\n")


def test_in_a_pod(k: Kubectl) -> None:
    """The files of a service account are put in place in a mount namespace of the test's own."""
    ours = own_client(k).within(None)
    cluster = ours.json("config", "view", "--flatten")["clusters"][0]["cluster"]
    host, port = cluster["server"].removeprefix("https://").rsplit(":", 1)
    script = """mount -t tmpfs none /var/run && d=/var/run/secrets/kubernetes.io/serviceaccount && mkdir -p $d &&
        echo "$TOKEN" > $d/token && echo "$CA" | base64 -d > $d/ca.crt && echo inner > $d/namespace && "$0" get pods"""
    env = dict(
        ours.env,
        KUBECONFIG=ours.binary + ".none",
        KUBERNETES_SERVICE_HOST=host,
        KUBERNETES_SERVICE_PORT=port,
        TOKEN=k.run("create", "token", "default"),
        CA=cluster["certificate-authority-data"],
    )
    refusal = run_command(["unshare", "--mount", "sh", "-c", script, ours.binary], env=env).stderr
    expect_in(
        f'"system:serviceaccount:{k.namespace}:default" cannot list resource "pods" in API group "" in the namespace "inner"',
        refusal,
    )
