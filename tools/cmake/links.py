"""Which folders a folder may include: its own, those that its list of files links, and those that these show to others.

  python3 tools/cmake/links.py [ROOT]      prints what breaks the rule, and ends with 1 if there is any

A compiler that gets the files of many folders together does not see it (docs/internals/decisions/0011): each build runs this.
"""
import pathlib
import re
import sys

FLOORS = ("policies", "storage", "net", "actors", "tools")
# The kubelet's interface alone.
SINGLE = {"actors_kubelet_interface": "actors/kubelet/interface.hpp"}


def libraries(lists):
    """The folder of each library, what it shows to those who link it, and what it links besides."""
    folders, shown, hidden = {}, {}, {}
    for path, text in lists.items():
        folder = path.rpartition("/")[0]
        text = re.sub(r"#.*", "", text)
        for name, body in re.findall(r"troupe_library\(NAME (\w+)([^)]*)\)", text):
            parts = re.split(r"\b(SOURCES|APART|LINKS|PRIVATE_LINKS)\b", body)
            named = dict(zip(parts[1::2], parts[2::2]))
            folders[name] = folder
            shown[name] = named.get("LINKS", "").split()
            hidden[name] = named.get("PRIVATE_LINKS", "").split()
        for name in re.findall(r"add_(?:library\((\w+) INTERFACE\)|executable\((\w+))", text):
            name = name[0] or name[1]
            folders[name] = SINGLE.get(name, folder)
            links = re.findall(rf"target_link_libraries\({name} (?:INTERFACE|PRIVATE) ([^)]*)\)", text)
            shown[name], hidden[name] = " ".join(links).split(), []
    return folders, shown, hidden


def unlinked(lists, text):
    """Lines that include a folder whose library is not linked."""
    folders, shown, hidden = libraries(lists)
    allowed = {}
    for name, folder in folders.items():
        seen, ahead = set(), [name, *hidden[name]]
        while ahead:
            link = ahead.pop()
            if link in folders and link not in seen:
                seen.add(link)
                ahead += shown[link]
        # A folder may hold more than one library.
        allowed.setdefault(folder, set()).update(folders[link] for link in seen)
    for path, content in text.items():
        folder = path.rpartition("/")[0]
        if folder not in allowed:
            continue
        for number, line in enumerate(content.split("\n"), 1):
            included = re.match(r'#include "([^"]+/[^"]+)"', line)
            if included and not {included[1], included[1].rpartition("/")[0]} & allowed[folder]:
                yield f"{path}:{number}: {line}"


def main():
    root = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".")
    found = {str(p.relative_to(root)): p for floor in FLOORS for p in (root / floor).rglob("*")}
    lists = {f: p.read_text("utf-8") for f, p in found.items() if p.name == "CMakeLists.txt"}
    text = {f: p.read_text("utf-8") for f, p in found.items() if p.suffix in (".cpp", ".hpp")}
    broken = list(unlinked(lists, text))
    if broken:
        print("folders that are not linked:", *broken, sep="\n  ")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
