"""Every command of docs/guide/tutorial.md, on two hosts. One whose output the page shows is repeated until it prints that."""

import os
import pathlib
import re
from dataclasses import dataclass, field
from typing import Any

from fleet import Fleet
from harness import Failure, expect, expect_equal, wait_for
from hosts import Host, Hosts

RUNS = "hosts"
NEEDS = ("node", "token")
ROOT = pathlib.Path(__file__).resolve().parents[2]


@dataclass
class Step:
    second_host: bool
    command: str
    lines: list[str] = field(default_factory=list)

    def shown_by(self, output: str) -> bool:
        text = re.sub(r"[ \t]+", " ", output)
        return all(re.search(".*".join(map(re.escape, line.split("…"))), text) for line in self.lines)


def steps() -> list[Step]:
    found: list[Step] = []
    for block in re.findall(r"```console\n(.*?)```", (ROOT / "docs/guide/tutorial.md").read_text(), re.S):
        for line in block.splitlines():
            if prompt := re.match(r"(host2)?# (.*)", line):
                found.append(Step(bool(prompt[1]), prompt[2]))
            else:
                found[-1].lines.append(line)
    return found


class Reader:
    """Types the commands, with the folders of the test in place of those of a real machine."""

    def __init__(self, bench: Any) -> None:
        self.bench, self.exports, self.output, self.token = bench, "", "", ""

    def type(self, host: Host, step: Step) -> bool:
        command = (self.exports + step.command).replace("/tmp/web.tar", f"{host.folder}/web.tar")
        command = command.replace("/var/lib/troupe", host.data).replace("TOKEN", self.token)
        command = command.replace("$PWD/build/release", os.path.dirname(self.bench.troupe))
        settings = {"TROUPE_DATA_DIR": host.data, "HOME": host.folder}
        shell = host.start("sh", "-c", f"cd '{ROOT}' && {command}", env=settings)
        code, self.output = shell.wait(180), shell.text()
        return code == 0 and step.shown_by(self.output)

    def follow(self, host: Host, step: Step) -> None:
        try:
            if step.lines:
                wait_for(f"{step.lines}", lambda: self.type(host, step), 120)
            else:
                expect(self.type(host, step), "it failed")
        except Failure as e:
            raise Failure(f"{step.command}: {e}\n{self.output}") from None
        if step.command.startswith("export "):
            self.exports += step.command + "; "
        if token := re.search(r"^troupe1\.\S+", self.output, re.M):
            self.token = token[0]


def test_every_command_does_what_the_page_says(c: Any) -> None:
    with Hosts(2) as hosts:
        Fleet(c, hosts, "embedded").up(hosts[0], "--node-monitor-grace-period", "20s")
        expect_equal(hosts[0].start(c.troupe, "image", "load", "--data-dir", hosts[0].data, c.image()).wait(180), 0)
        reader, page = Reader(c), steps()
        expect(len(page) > 20, "the page has lost its commands")
        for step in page:
            reader.follow(hosts[step.second_host], step)
