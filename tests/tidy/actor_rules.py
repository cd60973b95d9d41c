"""Rules that keep one style of actor. docs/internals/actors.md explains them.

Each rule takes the text of the source files by path, and yields its violations. tidy.py runs the examples as tests.
"""

import posixpath
import re
from collections import defaultdict
from collections.abc import Iterator

Sources = dict[str, str]

CASTS_MAX = 49
FILES_PER_CLASS_MAX = 3
CALLBACK = re.compile(r"\.(?:then|await)\(")
NOT_CODE = re.compile(r"""//.*|R"(\w*)\((?s:.*?)\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\])'""")
DEFINITION = re.compile(r"^(?=[A-Za-z\[])[^(;={\n]*?(?:(\w+)::)?~?(\w+)\(", re.M)


def code_of(text: str) -> str:
    """Removes comments and literals, but keeps the line numbers."""
    return NOT_CODE.sub(lambda found: "\n" * found[0].count("\n"), text)


def enclosed(code: str, opening: int) -> str:
    """Returns the text between the bracket at `opening` and the one that closes it."""
    depth = 0
    for bracket in re.compile(r"[(){}]").finditer(code, opening):
        depth += 1 if bracket[0] in "({" else -1
        if depth == 0:
            return code[opening + 1 : bracket.start()]
    return code[opening + 1 :]


def place(path: str, code: str, offset: int) -> str:
    return f"{path}:{len(code[: offset + 1].splitlines())}"


def excess_casts(sources: Sources) -> Iterator[str]:
    """
    >>> list(excess_casts({"actors/dns/a.cpp": "actor_cast " * 50, "actors/framework/a.cpp": "actor_cast"}))
    ['50 outside actors/framework, more than 49']
    """
    count = sum(text.count("actor_cast") for path, text in sources.items() if not path.startswith("actors/framework/"))
    if count > CASTS_MAX:
        yield f"{count} outside actors/framework, more than {CASTS_MAX}"


def scattered_classes(sources: Sources) -> Iterator[str]:
    """
    >>> list(scattered_classes({f"actors/dns/{name}.cpp": "task<> server::run() {}" for name in "abcd"}))
    ['server in actors/dns has methods in 4 files, more than 3']
    """
    files: dict[tuple[str, str], set[str]] = defaultdict(set)
    for path, text in sources.items():
        if path.startswith("actors/") and path.endswith(".cpp"):
            for owner, _ in DEFINITION.findall(code_of(text)):
                files[owner, posixpath.dirname(path)].add(path)
    for (owner, directory), paths in files.items():
        if owner and len(paths) > FILES_PER_CLASS_MAX:
            yield f"{owner} in {directory} has methods in {len(paths)} files, more than {FILES_PER_CLASS_MAX}"


def requesting_functions(code: str) -> Iterator[str]:
    """Yields the functions that send a request with a callback."""
    for definition in DEFINITION.finditer(code):
        body = re.compile(r"[{;]").search(code, definition.end() + len(enclosed(code, definition.end() - 1)))
        if body and body[0] == "{" and CALLBACK.search(enclosed(code, body.start())):
            yield definition[2]


def chained_callbacks(sources: Sources) -> Iterator[str]:
    r"""Finds callbacks that send a request, or call a function of their file that does.

    >>> list(chained_callbacks({"a.cpp": "void f() { a().then([] { b().then(done); }); }"}))
    ['a.cpp:1']
    >>> list(chained_callbacks({"a.cpp": "void f() { a().then([] { g(); }); }\nvoid g() { b().then(done); }"}))
    ['a.cpp:1']
    """
    for path, text in sources.items():
        code = code_of(text)
        requesting = set(requesting_functions(code))
        for callback in CALLBACK.finditer(code):
            body = enclosed(code, callback.end() - 1)
            if CALLBACK.search(body) or requesting.intersection(re.findall(r"(?<![.>:\w])(\w+)\(", body)):
                yield place(path, code, callback.start())
