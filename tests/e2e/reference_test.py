"""The help and completion of all commands, and docs/reference/commands.md. TROUPE_REWRITE=1 regenerates that page."""

import functools
import os
import pathlib
import re
import socket

from harness import expect, expect_equal, expect_in, run_command

RUNS = "clusters"
PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/commands.md"
SAME_VERBS = ({"list", "ls"}, {"remove", "rm", "delete"})
SHORT_FLAGS = {"output": "o", "namespace": "n", "all-namespaces": "A", "yes": "y", "filename": "f", "follow": "f", "publish": "p"}


@functools.cache
def help_of(troupe, *words):
    done = run_command([troupe, *words])
    expect_equal((words, done.returncode), (words, 0))
    return done.stdout


def commands(k, flag="--help"):
    """The path and the help of every command, except the two with their own parser."""
    for name in ("", *re.findall(r"^## troupe (.*)", help_of(k.cluster.troupe, "manual", "--markdown"), re.M)):
        if name not in ("kubectl", "import"):
            yield name.split(), help_of(k.cluster.troupe, *name.split(), flag)


def flags_in(text):
    """Maps long names to short names."""
    return {name: letter for letter, name in re.findall(r"^  (?:-(\w), )?--([\w-]+)", text, re.M)}


def test_the_command_reference_is_current(k):
    generated = run_command([k.cluster.troupe, "manual", "--markdown"], env={"PATH": os.environ["PATH"]}).stdout
    if os.environ.get("TROUPE_REWRITE"):
        PAGE.write_text(generated)
    expect(generated == PAGE.read_text(), f"{PAGE} is out of date; run this test with TROUPE_REWRITE=1")


def test_descriptions_start_with_a_capital_letter(k):
    expect_equal(re.findall(r"^- `[^`]*`: [^A-Z].*", PAGE.read_text(), re.M), [])


def test_help_shows_no_parser_internals(k):
    for path, text in commands(k, "--help-all"):
        expect_equal((path, re.findall(r"\b(?:TEXT|U?INT|FLOAT|REQUIRED|Excludes:|Needs:|Env:)\b", text)), (path, []))


def test_each_help_is_short_and_has_examples_of_its_own(k):
    for path, text in commands(k):
        expect_in(" ".join(("troupe", *path)), text.partition("Examples:\n")[2].partition("\n\n")[0])
        expect(len(flags_in(text)) <= 12 and text.count("\n") <= 65, f"the help is too long:\n{text}")
        is_complete = flags_in(text) == flags_in(help_of(k.cluster.troupe, *path, "--help-all"))
        expect(is_complete or "--help-all" in text, f"the help of {path} does not say that there are more flags")
    for name in ("kubectl", "import"):
        expect_in(f"troupe {name}", help_of(k.cluster.troupe, name, "--help-all").partition("Examples:\n")[2])


def test_verbs_are_the_same_everywhere(k):
    for path, text in commands(k):
        for verb in (verb for verbs in SAME_VERBS if path and path[-1] in verbs for verb in verbs):
            expect_equal(help_of(k.cluster.troupe, *path[:-1], verb, "--help"), text)


def test_flags_are_the_same_everywhere(k):
    for path, text in commands(k, "--help-all"):
        flags = flags_in(text)
        expect_equal((path, flags), (path, {name: SHORT_FLAGS.get(name, "") for name in flags}))
        expect("context" not in flags or {"kubeconfig", "cluster"} <= set(flags), f"{path} lacks --kubeconfig or --cluster")


def test_node_flags_take_the_name_with_its_type(k):
    """Values are validated before --help takes effect, so no command runs."""
    for path, text in commands(k, "--help-all"):
        for flag in re.findall(r"^  (--node(?= (?!int))|--(?:from|to)(?= NODE| HOST)|--other|--hosts(?= (?!int)))", text, re.M):
            done = run_command([k.cluster.troupe, *path, f"{flag}=pod/a", "--help"])
            expect("is not NAME or node/NAME" in done.stderr, f"{path} {flag} does not use bare_node_name")


def test_a_group_without_a_subcommand_lists_its_commands(k):
    for words, part in (((), "\nStart and stop:\n  up "), (("token",), "\n  list, ls "), (("store", "snapshot"), "\n  restore ")):
        done = run_command([k.cluster.troupe, *words])
        expect_equal((done.returncode, done.stdout), (106, ""))
        expect_in(part, done.stderr)


def test_a_wrong_guess_leads_to_the_right_command(k):
    for line, advice in (
        ("start", "'troupe up'"),
        ("init --help", "'troupe up'"),
        ("get pods", "'troupe kubectl get'"),
        ("node add", "'troupe join'"),
        ("--cluster dev node ls", "Put flags after the subcommand"),
    ):
        expect_in(advice, run_command([k.cluster.troupe, *line.split()]).stderr)


def offered(k, line):
    """What bash offers at the end of the line."""
    script = 'source <("$0" completion bash); COMP_LINE="$0 $1"; COMP_POINT=${#COMP_LINE}; _troupe; echo "${COMPREPLY[@]}"'
    done = run_command(["bash", "-c", script, k.cluster.troupe, line], env=k.env, timeout=20)
    expect_equal(done.stderr, "")
    return done.stdout.split()


def test_completion_offers_live_names(k):
    for line, name in (
        ("token ls --output=ya", "yaml"),
        ("inspect why -n kube-sy", "kube-system"),
        ("inspect why -n default svc/", "svc/kubernetes"),
        ("inspect why -n default svc ", "kubernetes"),
        ("inspect why -n 'default' svc ", "kubernetes"),
        ("inspect why -n default --to svc/", "svc/kubernetes"),
        ("config get backup-int", "backup-interval"),
        ("inspect actor watch_cache/po", "watch_cache/pods"),
        ("kubectl get namespace def", "default"),
    ):
        expect_in(name, offered(k, line))
    expect(set(offered(k, "logs --node ")) & {node["metadata"]["name"] for node in k.json("get", "nodes")["items"]}, "no node")
    expect_equal(offered(k, "node rm node/"), [f"node/{name}" for name in offered(k, "logs --node ")])
    for name in ("team:a", "team:$(id)"):
        k.run("create", "role", name, "--verb=get", "--resource=pods")
    expect_equal(offered(k, f"kubectl -n {k.namespace} get role team:"), ["a"])


def test_completion_gives_up_quietly_without_a_cluster(k):
    with k.folder() as folder, socket.create_server(("127.0.0.1", 0)) as silent:
        config = pathlib.Path(folder, "kubeconfig")
        expect_equal(offered(k, f"logs --kubeconfig {config} --node "), [])
        server = f"https://127.0.0.1:{silent.getsockname()[1]}"
        config.write_text(re.sub(r'https://[^\s"]+', server, pathlib.Path(k.cluster.kubeconfig).read_text()))
        expect_equal(offered(k, f"logs --kubeconfig {config} --node "), [])
