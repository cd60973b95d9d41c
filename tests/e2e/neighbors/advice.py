"""Follows the advice of the problem FirewallClosed, as an administrator would."""

import re

from harness import expect, expect_not_in, wait_for

from .rulesets import foreign_tables
from .sample import Sample


def firewall_problem(sample: Sample) -> str:
    conditions = sample.k.json("get", "node", sample.lab.host.name)["status"]["conditions"]
    return "".join(each["message"] for each in conditions if each["status"] == "True" and each.get("reason") == "FirewallClosed")


def expect_no_problem(sample: Sample) -> None:
    wait_for("the end of FirewallClosed", lambda: expect(not (text := firewall_problem(sample)), text) is None, 30)


def follow_advice(sample: Sample) -> None:
    lab = sample.lab
    message = wait_for("the problem FirewallClosed", lambda: firewall_problem(sample), 30)
    expect_not_in("troupe", foreign_tables(lab))
    commands = re.findall(r"run '(.*?)'(?:;|$)", message)
    expect(commands, f"the message names no command: {message}")
    lab.run("\n".join(commands))
    expect_no_problem(sample)
