"""Checks that every command and flag that a page or a message mentions exists.

The commands come from docs/reference/commands.md, which an end-to-end test keeps equal to the binary's output.
Prints the mentions that do not exist, and exits with 1 if there are any.
"""

import pathlib
import re
import sys
from collections.abc import Iterator

from problem_catalog import read_problems

ROOT = pathlib.Path(__file__).resolve().parents[2]
HELP_FLAGS = ("--help", "--help-all")
OWN_PARSERS = ("kubectl", "import")  # Their flags are not in the reference.
# Messages in these directories also mention the flags of kubectl, kube-apiserver or other tools.
FOREIGN_FLAGS = (
    "tools/doctor/probe_kernel.cpp",
    "tools/kubectl",
    "tools/import",
    "policies/api/cli",
    "net/firewall",
    "policies/controller_manager/helm",
)
# Flags of etcdctl, systemctl, `troupe import`, kubectl and the kubelet, and a flag prefix.
OTHER_TOOLS = {
    "--raw",
    "--endpoints",
    "--now",
    "--check",
    "--clusterrole",
    "--k3s-config",
    "--ignore-daemonsets",
    "--request-timeout",
    "--hostname-override",
    "--oidc",
}
OTHER_TOOLS |= {"--make-rshared", "--privileged"}  # Flags of mount and docker.
# Labels in binary formats that happen to look like commands.
NOT_COMMANDS = ("troupe discovery", "troupe store value")
INVOCATION = re.compile(r"(?:^|[`'(|&;$] ?|sudo |  )troupe ([a-z][^`'|&;)#\n]*)", re.M)
FLAG = re.compile(r"(?<![\w-])--[a-z][a-z0-9-]*[a-z0-9](?![\w*…-]|-\W)")
INHERITED = re.compile(r"^- See \[(.*?)\]\S+ all flags(.*)", re.M)
LITERALS = re.compile(r'(?:"(?:[^"\\\n]|\\.)*"\s*)+')

Commands = dict[tuple[str, ...], set[str]]


def read_commands() -> Commands:
    commands: Commands = {(): {*HELP_FLAGS, "--version"}, ("help",): set()}
    aliases: dict[tuple[str, ...], tuple[str, ...]] = {}
    for section in (ROOT / "docs/reference/commands.md").read_text().split("\n## troupe ")[1:]:
        path = tuple(section.partition("\n")[0].split())
        own = INHERITED.sub("", section)
        commands[path] = {*HELP_FLAGS, *FLAG.findall(" ".join(re.findall(r"`(-[^`\n]+)`", own)))}
        for source, exceptions in INHERITED.findall(section):
            commands[path] |= commands[tuple(source.split())] - set(FLAG.findall(exceptions))
        for name, others in re.findall(r"`(\w+)/(.*?)`", section.partition("\n- Aliases: ")[2].partition("\n")[0]):
            aliases |= {(*path, alias): (*path, name) for alias in others.split("/")}
    return commands | {alias: commands[path] for alias, path in aliases.items()}


def unknown_in_invocations(text: str, commands: Commands) -> Iterator[str]:
    for line in INVOCATION.findall(text):
        words, path = re.split("  | -- ", line)[0].split(), tuple[str, ...]()
        while words and (*path, words[0]) in commands:
            path = (*path, words.pop(0))
        if (path and path[0] in (*OWN_PARSERS, "help")) or "{" in "".join(words[:1]) or f"troupe {line}".startswith(NOT_COMMANDS):
            continue
        has_subcommands = any(other[:-1] == path for other in commands if other)
        if has_subcommands and words and re.fullmatch("[a-z][a-z-]*", words[0]):
            yield " ".join(("troupe", *path, words[0]))
        yield from (" ".join(("troupe", *path, flag)) for flag in FLAG.findall(" ".join(words)) if flag not in commands[path])


def messages(source: str) -> str:
    """The string literals of C++ source that are sentences, one per line."""
    code = re.sub(r"^\s*//.*", "", source, flags=re.M)
    joined = (re.sub(r'"\s*"', "", found.strip())[1:-1] for found in LITERALS.findall(code))
    return "\n".join(" " + text.replace("\\n", "\n") for text in joined if text.count(" ") >= 3)


def problems() -> Iterator[str]:
    commands = read_commands()
    flags = OTHER_TOOLS.union(*commands.values())
    for page in (ROOT / "README.md", *(ROOT / "docs").rglob("*.md")):
        code = "\n".join(re.findall(r"```(?:sh|console)\n.*?```|`[^`\n]+`", page.read_text(), re.S))
        yield from (f"{page.relative_to(ROOT)}: {found}" for found in unknown_in_invocations(code, commands))
    sources = [source for top in ("actors", "net", "policies", "storage", "tools") for source in (ROOT / top).rglob("*.cpp")]
    texts = {str(source.relative_to(ROOT)): messages(source.read_text()) for source in sources}
    texts["the catalog of health problems"] = "\n".join(f" {problem.fix}" for problem in read_problems(ROOT))
    for name, text in texts.items():
        yield from (f"{name}: {found}" for found in unknown_in_invocations(text, commands))
        if not name.startswith(FOREIGN_FLAGS):
            yield from (f"{name}: {flag}" for flag in FLAG.findall(text) if flag not in flags)


if __name__ == "__main__":
    found = sorted(set(problems()))
    print("".join(f"unknown command or flag in {problem}\n" for problem in found), end="")
    sys.exit(bool(found))
