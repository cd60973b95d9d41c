"""Strips a binary, but keeps short function names for the stacks of stuck actors.

The symbol table is not loaded into memory. A node reads it from the file only to show a stack. This module
writes the table itself, because objcopy cannot give many functions the same name, which is then stored only once.
"""

import re
import struct
from pathlib import Path
from typing import NamedTuple

from sysroot import output_of

NAME_LENGTH_MAX = 120
TOKENS = re.compile(r"\boperator(?:\(\)|<=>|<<?=?|>>?=?|->| )|->|[<>()]|\w+|.")

# These describe 64-bit little-endian ELF, which both architectures use.
SECTION, SYMBOL = struct.Struct("<IIQQQQIIQQ"), struct.Struct("<IBBHQQ")
SECTIONS_OFFSET_AT, SECTION_COUNT_AT = 0x28, 0x3C
SHT_SYMTAB, SHT_STRTAB, SHF_EXECINSTR, STT_FUNC = 2, 3, 4, 2


class Section(NamedTuple):
    name: int
    type: int
    flags: int = 0
    address: int = 0
    offset: int = 0
    size: int = 0
    link: int = 0
    info: int = 0
    alignment: int = 1
    entry_size: int = 0


class Function(NamedTuple):
    address: int
    size: int
    name: str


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
    # A space separates the return type from the name.
    words = "".join(kept).replace("#", "").rstrip("& ").split()
    return words[-1][:NAME_LENGTH_MAX] if words else "unknown"


def functions(triplet: str, binary: Path) -> list[Function]:
    """Returns one name for each address. Constructors have aliases, and the linker merges identical functions."""
    lines = output_of(f"{triplet}-nm", "--defined-only", "--no-sort", "--print-size", "--demangle", binary).splitlines()
    matches = (re.fullmatch(r"(\w{16}) (?:(\w{16}) )?[tTW] (.+)", line) for line in lines)
    found = sorted(Function(int(m[1], 16), int(m[2] or "0", 16), short_name(m[3])) for m in matches if m)
    return list({function.address: function for function in found}.values())  # The last one has the largest size.


def encode(wanted: list[Function], sections: list[Section]) -> tuple[bytes, bytes]:
    """Returns the symbol table and its string table."""
    code = [(index, section) for index, section in enumerate(sections) if section.flags & SHF_EXECINSTR]
    table, strings, offsets = bytearray(SYMBOL.size), bytearray(1), dict[str, int]()
    for address, size, name in wanted:
        index = next((index for index, section in code if 0 <= address - section.address < section.size), None)
        if index is None:
            continue
        if name not in offsets:
            offsets[name] = len(strings)
            strings += name.encode() + b"\0"
        table += SYMBOL.pack(offsets[name], STT_FUNC, 0, index, address, size)
    return bytes(table), bytes(strings)


def add_symbol_table(image: bytearray, wanted: list[Function]) -> None:
    """Appends the tables and new section headers to an ELF file that has no symbols. No loaded section moves."""

    def append(section: Section, content: bytes) -> Section:
        image.extend(bytes(-len(image) % 8) + content)
        return section._replace(offset=len(image) - len(content), size=len(content))

    (start,) = struct.unpack_from("<Q", image, SECTIONS_OFFSET_AT)
    count, names_index = struct.unpack_from("<HH", image, SECTION_COUNT_AT)
    sections = [Section(*SECTION.unpack_from(image, start + index * SECTION.size)) for index in range(count)]
    table, strings = encode(wanted, sections)
    names = sections[names_index]
    sections[names_index] = append(names, bytes(image[names.offset : names.offset + names.size]) + b".symtab\0.strtab\0")
    local_symbols = len(table) // SYMBOL.size
    header = Section(names.size, SHT_SYMTAB, link=count + 1, info=local_symbols, alignment=8, entry_size=SYMBOL.size)
    sections += [append(header, table), append(Section(names.size + len(b".symtab\0"), SHT_STRTAB), strings)]
    image.extend(bytes(-len(image) % 8))
    struct.pack_into("<Q", image, SECTIONS_OFFSET_AT, len(image))
    struct.pack_into("<H", image, SECTION_COUNT_AT, len(sections))
    image.extend(b"".join(SECTION.pack(*section) for section in sections))


def strip(triplet: str, binary: Path, target: Path) -> None:
    output_of(f"{triplet}-objcopy", "--strip-all", binary, target)
    image = bytearray(target.read_bytes())
    add_symbol_table(image, functions(triplet, binary))
    target.write_bytes(image)
