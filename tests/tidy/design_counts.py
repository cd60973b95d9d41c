"""Counts that must not rise. Lower a limit when a change lowers its count. tidy.py runs the examples as tests."""

import re
from collections import Counter
from collections.abc import Callable, Iterator

from actor_rules import Sources, code_of


def matches(pattern: str) -> Callable[[str], int]:
    return lambda text: len(re.findall(pattern, text))


def reused_atoms(text: str) -> int:
    """Counts the messages that have the same tags as an earlier message of their interface.

    >>> reused_atoms("using a = typed_actor<reacts_to<stop_atom>, reacts_to<stop_atom, int>>; reacts_to<stop_atom>")
    1
    """
    if "typed_actor" not in text and "extend" not in text:
        return 0
    tags = r"(?:reacts|replies)_to<((?:[\w:]+_atom(?:,\s*(?=[\w:]+_atom))?)+)"
    return sum(count - 1 for each in code_of(text).split(";") for count in Counter(re.findall(tags, each)).values())


# What is counted, the paths, the count of one file, and the limit.
LIMITS: list[tuple[str, str, Callable[[str], int], int]] = [
    ("untyped actors", "actors/(?!framework/)|tools/", matches(r"caf::behavior\b|stateful<[\w:]+>"), 0),
    # These cross hosts or have one meaning, such as `changed` for several subscriptions.
    ("reused message names", "actors/", reused_atoms, 6),
    ("sleeps", "actors/", matches(r"sleep_for|sleep_until"), 0),
    ("files with a mutex", "actors/", lambda text: bool(re.search(r"std::\w*mutex", text)), 35),
    ("lines with a string path", "policies/apiserver/registry/", matches(r'_at\(.*\{"'), 111),
    ("strings as the error type", "(?!tests/)", matches(r"\bexpected<[^;(]*,\s*std::string>(?![,>])"), 0),
]


def excesses(sources: Sources) -> Iterator[str]:
    """
    >>> list(excesses({"actors/dns/a.cpp": "caf::behavior f();", "actors/framework/a.cpp": "caf::behavior f();"}))
    ['1 untyped actors, more than 0, in actors/dns/a.cpp']
    """
    for name, paths, count, limit in LIMITS:
        found = +Counter({path: count(text) for path, text in sources.items() if re.match(paths, path)})
        if found.total() > limit:
            yield f"{found.total()} {name}, more than {limit}, in {' '.join(found)}"
