"""Checks includes and interface messages against the rules for layers and components. Every build runs this.

python3 tools/cmake/boundaries.py [ROOT]

docs/internals/architecture.md explains the rules.
"""

import graphlib
import pathlib
import re
import sys
from collections import defaultdict
from collections.abc import Iterator

# The layers that each layer may include, besides itself.
LAYERS = {
    "policies": (),
    "storage": ("policies",),
    "net": ("policies",),
    "actors": ("policies", "storage", "net"),
    "tools": ("policies", "storage", "net", "actors"),
}
# net/ may include this part of storage/, which is a library of its own.
FILES = "storage/files/"
LAYERS_WITH_COMPONENTS = ("policies", "actors")
# Everything in these components is public.
SHARED = ("text", "api", "framework")
# This code assembles processes from components, so it may include their implementations.
PROCESS = "actors/process/"
ASSEMBLY = ("actors/cluster/assembly/", "actors/cluster/lifecycle/", PROCESS, "actors/diagnostics/simulation/", "tools/")
# The only types that an interface may declare as not serializable. docs/internals/actors.md gives the reason for each.
LOCAL_MESSAGES = ("troupe::actors::apiserver::http_exchange_ptr",)


def component_of(path: str) -> str | None:
    layer, name, *_ = path.split("/")
    return name if layer in LAYERS_WITH_COMPONENTS else None


def is_public(path: str) -> bool:
    return component_of(path) in (None, *SHARED) or path.split("/")[2] == "interface"


def violation(file: str, header: str) -> str | None:
    """Returns the reason why `file` must not include `header`, if there is one."""
    layer, target = file.split("/")[0], header.split("/")[0]
    if target != layer and target not in LAYERS[layer] and not (layer == "net" and header.startswith(FILES)):
        return f"{layer}/ must not depend on {target}/"
    if header.startswith(PROCESS) and not file.startswith((PROCESS, "tools/")):
        return f"only tools/ may depend on {PROCESS}, which the simulation cannot run"
    if is_public(header) or file.startswith(ASSEMBLY):
        return None
    if component_of(file) != component_of(header):
        return f"only the interface/ directory of {component_of(header)} is public"
    if component_of(file) not in SHARED and is_public(file) and file.endswith(".hpp"):
        return "an interface header must not expose its component's implementation"
    return None


def problems(includes: dict[str, list[str]]) -> Iterator[str]:
    """`includes` maps each file to the project headers that it includes."""
    uses: dict[str, set[str]] = defaultdict(set)
    for file, headers in includes.items():
        for header in headers:
            if reason := violation(file, header):
                yield f"{file} includes {header}: {reason}"
            user, used = ("/".join(path.split("/")[:2]) for path in (file, header))
            if component_of(file) and component_of(header) and user != used:
                uses[user].add(used)
    try:
        graphlib.TopologicalSorter(uses).prepare()
    except graphlib.CycleError as error:
        yield "components include each other: " + " -> ".join(reversed(error.args[1]))


def unserializable_messages(sources: dict[str, str]) -> Iterator[str]:
    """`sources` maps each file to its text."""
    for file, text in sources.items():
        if "interface" not in pathlib.PurePath(file).with_suffix("").parts:
            continue
        for name in re.findall(r"^\s*CAF_ALLOW_UNSAFE_MESSAGE_TYPE\s*\(\s*([^)]*?)\s*\)", text, re.M):
            if name not in LOCAL_MESSAGES:
                yield f"{file}: {name} must be serializable; add inspect(), or move it out of the interface"


def main() -> int:
    root = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".")
    sources = {
        str(path.relative_to(root)): path.read_text("utf-8")
        for layer in LAYERS
        for path in sorted((root / layer).rglob("*.[ch]pp"))
    }
    includes = {file: re.findall(r'^#include "([^"]+/[^"]+)"', text, re.M) for file, text in sources.items()}
    found = [*problems(includes), *unserializable_messages(sources)]
    for problem in found:
        print(problem)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
