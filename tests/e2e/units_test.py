"""Every flag that takes a duration or a size uses the parser in policies/framework/units.hpp."""

import re

from harness import expect, expect_equal, expect_in, run_command
from long_tests import release_only
from reference_test import commands

RUNS = "clusters"
FORMS = {"DURATION": "as in 1.5s or 1h30m", "SIZE": "as in 512Mi or 1.5G"}
UNIT_NAMES = r"-(for|since|time|timeout|ttl|grace|period|interval|duration|delay|seconds|ms|(max)?(age|size)|bytes|mi?b|quota)$"
UNIT_WORDS = r"(?i)\b(how long|duration|timeout for|(milli)?seconds$|(in|of) ((milli)?seconds|minutes|days|(mega)?bytes|Mi?B))\b"


def valued_flags(k):
    """Returns the command, the name, the type name and the first line of help of each flag that takes a value."""
    found = []
    for path, text in commands(k, "--help-all"):
        found += [(path, *each) for each in re.findall(r"^ {2,6}(?:-\w, ?)?(--[\w-]+)(?:, ?--[\w-]+)* (\S+)\s+(.*)", text, re.M)]
    expect(sum(kind in FORMS for _, _, kind, _ in found) > 50, "--help-all shows the flags with their type names")
    return found


def parse(troupe, path, flag, value):
    """Values are validated before --help takes effect, so the command never runs."""
    return run_command([troupe, *path, f"{flag}={value}", "--help"])


def test_times_and_sizes_have_their_type_names(k):
    for path, flag, kind, description in valued_flags(k):
        if re.search(UNIT_NAMES, flag) or re.search(UNIT_WORDS, kind) or re.search(UNIT_WORDS, description):
            expect(kind in FORMS, f"{path} {flag} takes a {kind}; declare it with add_unit_flag or a unit field")


@release_only("units.shared_flags_take_the_same_forms_in_every_command")
def test_negative_and_huge_values_get_the_same_error(k):
    invalid = {"DURATION": ("-1s", "9999999999h"), "SIZE": ("-1Mi", "9Ei")}
    for path, flag, kind, _ in valued_flags(k):
        for value in invalid.get(kind, ()):
            error = parse(k.cluster.troupe, path, flag, value).stderr
            for part in (flag, f'"{value}" is not a {kind.lower()} from ', FORMS[kind]):
                expect_in(part, error)


def test_shared_flags_take_the_same_forms_in_every_command(k):
    for path, flag, _, _ in valued_flags(k):
        if flag in ("--for", "--timeout", "--grace"):
            for value in ("5", "0d0h1.5s"):
                expect_equal((path, flag, parse(k.cluster.troupe, path, flag, value).stderr), (path, flag, ""))


# Each row has a command, a flag, and values that release 0.2 accepted.
ACCEPTED_BY_0_2 = [
    ("store serve-etcd", "--history", ["-1", "-60", "", "99999999999"]),
    ("store serve-etcd", "--cache", ["-1", "-2", "", "18446744073709551615"]),
    ("store serve-etcd", "--quota-bytes", ["-1", "-2", "", "18446744073709551615"]),
    ("store serve-etcd", "--max-request-bytes", ["0x100000"]),
    ("up", "--hollow-delay-ms", ["", "0x10"]),
    ("up", "--link-silence-ms", ["0x8000"]),
    ("up", "--audit-log-maxage", ["0x10"]),
    ("up", "--audit-log-maxsize", ["0x10"]),
    ("node", "--discover-seconds", ["0x10"]),
    ("doctor", "--timeout", ["0x10"]),
    ("inspect pause", "--seconds", ["0x10"]),
    ("bench idle", "--seconds", ["1e12", "0.0001"]),
    ("upgrade", "--timeout", ["2000000h"]),
    ("volume move", "--timeout", ["2000000h", "1ns"]),
]
# The exit status of release 0.2 for an invalid value
STATUS_OF_0_2 = [
    ("token create", "--ttl", 1),
    ("kubeconfig create", "--ttl", 1),
    ("rotate ca", "--timeout", 1),
    ("rotate cancel", "--timeout", 1),
    ("rotate cancel", "--grace", 1),
    ("upgrade", "--timeout", 1),
    ("volume move", "--timeout", 1),
    ("chaos inject", "--for", 1),
    ("chaos run", "--time", 2),
    ("component add", "--timeout", 105),
    ("config set", "--timeout", 105),
    ("doctor", "--timeout", 105),
]


def test_values_that_release_0_2_accepted_are_valid(k):
    def error_of(command, flag, value):
        return run_command([k.cluster.troupe, *command.split(), flag, value, "--help"]).stderr

    rows = [(command, flag, value) for command, flag, values in ACCEPTED_BY_0_2 for value in values]
    expect_equal([row for row in rows if error_of(*row)], [])
    expect_equal([row for row in rows if not error_of(*row[:2], "invalid")], [])


def test_an_invalid_value_has_the_exit_status_of_release_0_2(k):
    for command, flag, status in STATUS_OF_0_2:
        result = parse(k.cluster.troupe, command.split(), flag, "soon")
        expect_in(f'{flag}: "soon" is not a duration', result.stderr)
        expect_equal((command, flag, result.returncode), (command, flag, status))
