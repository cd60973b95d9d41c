"""Checks that the host's tools can read and restore a ruleset that contains Troupe's rules."""

import re

from harness import expect, expect_not_in

from .lab import Lab, shell

TABLE = re.compile(r"^table \w+ (\S+) \{$.*?^\}$", re.MULTILINE | re.DOTALL)
IPTABLES = ("filter", "mangle", "nat", "raw")


def check_tools(lab: Lab, with_old_nft: bool) -> None:
    """Each listing is loaded into an empty network namespace. nft cannot restore the tables of iptables, and need not."""
    for host in (lab.debian, lab.host) if with_old_nft else (lab.debian,):
        tables = {found[0]: found[1] for found in TABLE.finditer(shell(host, "nft list ruleset"))}
        expect(any(name.startswith("troupe") for name in tables.values()), f"nft lists only {list(tables.values())}")
        shell(host, "unshare --net nft -f -", "".join(f"{text}\n" for text, name in tables.items() if name not in IPTABLES))
        saved = shell(host, "iptables-save 2>&1")
        expect_not_in("incompatible", saved)
        shell(host, "unshare --net iptables-restore", saved)


def foreign_tables(lab: Lab) -> str:
    """Returns the tables of all other programs, without counters."""
    found = TABLE.finditer(lab.run("nft --stateless list ruleset"))
    return "\n".join(table[0] for table in found if not table[1].startswith("troupe"))
