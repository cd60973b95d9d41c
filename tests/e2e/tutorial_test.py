"""Every command of docs/guide/tutorial.md, on two hosts."""

from typing import Any

from fleet import Fleet
from harness import expect
from hosts import Hosts
from manual import Reader, examples

RUNS = "hosts"
NEEDS = ("node", "token")


def test_every_command_does_what_the_page_says(c: Any) -> None:
    with Hosts(2) as hosts:
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(hosts[0], "--node-monitor-grace-period", "20s")
        fleet.load_image(hosts[0])
        reader = Reader(c.troupe, c.kubectl, hosts)
        page = [step for section in examples("docs/guide/tutorial.md").values() for step in section]
        expect(len(page) > 20, "the page has lost its commands")
        for step in page:
            reader.follow(step)
