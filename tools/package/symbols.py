"""Strips a binary, but keeps short function names for the stacks of stuck actors.

The symbol table is not loaded into memory. A node reads it from the file only to show a stack.
"""

import re
import tempfile
from collections import Counter
from pathlib import Path

from sysroot import output_of

NAME_LENGTH_MAX = 120
TOKENS = re.compile(r"\boperator(?:\(\)|<=>|<<?=?|>>?=?|->| )|->|[<>()]|\w+|.")


def short_name(demangled: str) -> str:
    """Drops the return type, the parameters and the template arguments, which are most of a name."""
    kept, depth = [], 0
    plain = re.sub(r"\(anonymous namespace\)::|\btroupe::| ?\[(?:abi:|clone )[^]]*]| const\b", "", demangled)
    for token in TOKENS.findall(plain):
        if token in ("<", "("):
            depth += 1
        elif token in (">", ")"):
            depth = max(depth - 1, 0)
        elif depth == 0:
            kept.append("operator_" if token == "operator " else token)
    # In objcopy's lists, a space ends a name and "#" starts a comment.
    words = "".join(kept).replace("#", "").rstrip("& ").split()
    return words[-1][:NAME_LENGTH_MAX] if words else "unknown"


def functions(triplet: str, binary: Path, *options: str) -> list[str]:
    lines = output_of(f"{triplet}-nm", "--defined-only", "--no-sort", *options, binary).splitlines()
    return [match[1] for line in lines if (match := re.fullmatch(r"\w+ [tTW] (.+)", line))]


def strip(triplet: str, binary: Path, target: Path) -> None:
    names = dict(zip(functions(triplet, binary), functions(triplet, binary, "--demangle"), strict=True))
    uses: Counter[str] = Counter()
    for symbol, demangled in names.items():
        name = short_name(demangled)
        # objcopy requires distinct names.
        names[symbol] = f"{name}'{uses[name]}" if uses[name] else name
        uses[name] += 1
    with tempfile.TemporaryDirectory() as directory:
        renamed, kept = Path(directory, "renamed"), Path(directory, "kept")
        renamed.write_text("".join(f"{old} {new}\n" for old, new in names.items()))
        kept.write_text("\n".join(names.values()) + "\n")
        output_of(f"{triplet}-objcopy", "--strip-all", f"--redefine-syms={renamed}", f"--keep-symbols={kept}", binary, target)
