"""Troupe's own client beside the real one: the same command line must give the same bytes and exit status."""

import contextlib
import difflib
import pathlib
import re
import shlex
import tempfile
from collections.abc import Iterator

from cluster import Cluster
from harness import Failure, Kubectl

# What two objects that were made alike do not share.
UNIQUE = re.compile(
    r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d{4}-\d\d-\d\dT[\d:.]+Z|\b10\.\d+\.\d+\.\d+"
    r'|(?<=resourceVersion: ")\d+|(?<="resourceVersion": ")\d+|(?<=nodePort: )\d+'
)
# Replacements that hide how the output of kubectl has changed up to 1.36, for the comparison with an older kubectl.
OUTPUT_CHANGES = [
    (r"(?<= deleted) from \S+ namespace", ""),
    (r"(?m)^( *)metadata:\n\1  creationTimestamp: null\n(?!\1  )", r"\1metadata: {}\n"),
    (r"(?m)^ *creationTimestamp: null\n", ""),
    (r"(?m)^W\d{4} .* Config not found: .*\n", ""),
    (r"(?<=-data: )REDACTED", "DATA+OMITTED"),
    (r"(?m)^preferences: \{\}\n", ""),
    (r'"creationTimestamp": ?null,\s*|,\s*"creationTimestamp": ?null|(?<=\{)\s*"creationTimestamp": ?null\s*(?=\})', ""),
]
ROLLBACK_WARNING = re.compile(r"Warning: resource \S+ was previously managed with .*\n")  # Our wording differs.
AGE = re.compile(r"\b(?:\d+m\d+s|\d+[ms])\b *")


def own_client(k: Kubectl) -> Kubectl:
    """The program under the name `kubectl`, for the cluster and namespace of the real client."""
    link = pathlib.Path(tempfile.mkdtemp(dir=k.env["HOME"]), "kubectl")
    link.symlink_to(k.cluster.troupe)
    return Kubectl(str(link), k.minor, k.cluster, k.env["HOME"], k.namespace, is_subject=True)


@contextlib.contextmanager
def own_cluster(k: Kubectl, namespace: str = "default") -> Iterator[Kubectl]:
    """The real client on a cluster of hollow nodes in which nothing else happens."""
    with k.folder() as home:
        cluster = Cluster(k.cluster.troupe, home, "client", "hollow", "--hollow-nodes", "2")
        try:
            cluster.start()
            real = Kubectl(k.binary, k.minor, cluster, home, None)
            if namespace != "default":
                real.run("create", "namespace", namespace)
            yield real.within(namespace)
        finally:
            cluster.stop()


def without_version_changes(k: Kubectl, text: str) -> str:
    for pattern, replacement in OUTPUT_CHANGES if k.minor < 36 else []:
        text = re.sub(pattern, replacement, text)
    return text


def answer(k: Kubectl, line: str, stdin: str | None = None) -> str:
    done = k.call(*shlex.split(line), stdin=stdin or "")
    text = f"{done.stdout}\n-- standard error\n{done.stderr}\n-- exit status {done.returncode}\n"
    return ROLLBACK_WARNING.sub("", without_version_changes(k, text))


def difference(line: str, real: str, ours: str) -> str:
    changed = difflib.unified_diff(real.split("\n"), ours.split("\n"), "kubectl", "ours", lineterm="", n=1)
    return f"$ kubectl {line}\n" + "\n".join(f"{each}$" for each in list(changed)[:40])


def rows(table: str) -> list[str]:
    return [line.strip() for line in table.strip().split("\n")]


def age_in_seconds(age: str) -> int:
    return sum(int(number) * (60 if unit == "m" else 1) for number, unit in re.findall(r"(\d+)([ms])", age))


def is_between(before: str, output: str, after: str) -> bool:
    """Whether three consecutive outputs differ only in ages that grow. On a busy host, a command takes over a second."""
    outputs = (before, output, after)
    if len({AGE.sub("*", each) for each in outputs}) > 1:
        return False
    return all(
        second == first if first == third else age_in_seconds(first) <= age_in_seconds(second) <= age_in_seconds(third)
        for first, second, third in zip(*map(AGE.findall, outputs), strict=True)
    )


def expect_same_answers(real: Kubectl, table: str, stdin: str | None = None) -> None:
    """For commands that change nothing. Heartbeats change between two commands, so only a lasting difference fails."""
    ours, found = own_client(real), []
    for line in rows(table):
        for _ in range(20):
            wanted, got = answer(real, line, stdin), answer(ours, line, stdin)
            if wanted == got or is_between(wanted, got, answer(real, line, stdin)):
                break
        else:
            found.append(difference(line, wanted, got))
    if found:
        raise Failure("\n".join(found))


def expect_same_changes(real: Kubectl, ours: Kubectl, table: str, stdin: str | None = None) -> None:
    """Each client runs each line once, on a cluster of its own that is like the other."""
    found = []
    for line in rows(table):
        wanted, got = (UNIQUE.sub("*", answer(k, line, stdin)) for k in (real, ours))
        if wanted != got:
            found.append(difference(line, wanted, got))
    if found:
        raise Failure("\n".join(found))
