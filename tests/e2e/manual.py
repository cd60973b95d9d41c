"""Runs the shell examples of the manual as a reader would, and compares the output that a page shows.

A `sh` block is one script for the first host. In a `console` block, the prompt selects the host, and a command whose output
is shown is repeated until it prints that. `…` matches any text within a line.
"""

import os
import pathlib
import re
import textwrap
from dataclasses import dataclass, field

from harness import Failure, expect, wait_for
from hosts import Host, Hosts

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Each host gets these paths in its own directory.
MACHINE_PATHS = re.compile(r"(?<=[ =>])/(?=etc/troupe|tmp/|mnt/|var/log/troupe)")

# These are results that a page shows on purpose: a difference, a failed scenario and an unsafe backup.
REPORTED_WITH_STATUS_1 = re.compile(r"^troupe config diff|: failed$| SameDisk ")


@dataclass
class Step:
    host: int
    command: str
    lines: list[str] = field(default_factory=list)

    def exit_status(self) -> int:
        return int(any(REPORTED_WITH_STATUS_1.search(text) for text in (self.command, *self.lines)))

    def shown_by(self, output: str) -> bool:
        text = re.sub(r"[ \t]+", " ", output)
        patterns = (".*".join(map(re.escape, " ".join(line.split()).split("…"))) for line in self.lines)
        return all(re.search(pattern, text) for pattern in patterns)


def parse_prompt(line: str) -> Step | None:
    prompt = re.match(r"(?:host(\d))?[#$] (.*)", line)
    return Step(int(prompt[1] or 1) - 1, prompt[2]) if prompt else None


def examples(page: str) -> dict[str, list[Step]]:
    """Returns the steps under each heading that has a shell block."""
    found: dict[str, list[Step]] = {}
    heading = ""
    for match in re.finditer(r"^#+ ([^\n]*)|^ *```(\w*)\n(.*?)^ *```", (ROOT / page).read_text(), re.S | re.M):
        heading, language, block = match[1] or heading, match[2], textwrap.dedent(match[3] or "")
        if language == "sh":
            found.setdefault(heading, []).append(Step(0, block))
        elif language == "console":
            for line in block.splitlines():
                if step := parse_prompt(line):
                    found.setdefault(heading, []).append(step)
                else:
                    found[heading][-1].lines.append(line)
    return found


class Reader:
    """Types the commands, with the paths and addresses of the test in place of real ones."""

    def __init__(self, troupe: str, kubectl: str, hosts: Hosts, settings: dict[str, str] | None = None) -> None:
        self.hosts, self.settings = hosts, settings or {}
        self.programs = os.path.dirname(os.path.abspath(troupe))
        self.path = os.pathsep.join([self.programs, os.path.dirname(kubectl), os.environ["PATH"]])
        self.exports, self.output, self.token = "", "", ""
        for host in hosts:
            for name in ("tmp", "mnt"):
                os.makedirs(f"{host.folder}/{name}", exist_ok=True)
            os.symlink(ROOT / "tools", f"{host.folder}/tools")

    def localize(self, host: Host, text: str) -> str:
        text = MACHINE_PATHS.sub(f"{host.folder}/", text)
        text = re.sub(r"^scp (\S+) (host\d):", rf"cp -p \1 {self.hosts.home}/\2", text)
        text = text.replace("192.168.1.", host.address.rpartition(".")[0] + ".").replace("TOKEN", self.token)
        return text.replace("/var/lib/troupe", host.data).replace("$PWD/build/release", self.programs)

    def type(self, step: Step) -> bool:
        host = self.hosts[step.host]
        script = self.localize(host, self.exports) + self.localize(host, step.command)
        own = {"TROUPE_DATA_DIR": host.data, "TROUPE_CLUSTERS_DIR": f"{self.hosts.home}/c", "HOME": host.folder}
        own |= {"PATH": self.path, "KUBECONFIG": f"{host.data}/kubeconfig"}
        shell = host.start("sh", "-ec", f"cd '{host.folder}'\n{script}", env=own | self.settings)
        code, self.output = shell.wait(300), shell.text()
        shown = Step(step.host, step.command, [self.localize(host, line) for line in step.lines])
        return code == step.exit_status() and shown.shown_by(self.output)

    def follow(self, step: Step) -> None:
        try:
            if step.lines:
                wait_for(f"{step.lines}", lambda: self.type(step), 120)
            else:
                expect(self.type(step), "it failed")
        except Failure as e:
            raise Failure(f"{step.command}: {e}\n{self.output}") from None
        if step.command.startswith("export "):
            self.exports += step.command + "\n"
        if token := re.search(r"^troupe1\.\S+", self.output, re.M):
            self.token = token[0]
