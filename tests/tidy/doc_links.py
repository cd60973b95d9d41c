"""Checks that every relative link in the Markdown files points to an existing file and heading.

  python3 tests/tidy/doc_links.py [ROOT]

Prints the broken links and exits with 1 if there are any.
"""

import pathlib
import re
import sys
from collections import Counter
from collections.abc import Iterator
from urllib.parse import unquote

from source_tree import SOURCE_DIRECTORIES

FENCE = re.compile(r"\s*(```|~~~)")
HEADING = re.compile(r"#{1,6} +(.*)")
INLINE_CODE = re.compile(r"`[^`]*`")
LINK = re.compile(r"\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]: +(\S+)")
URL = re.compile(r"[a-z][a-z0-9+.-]*:")


def prose(page: pathlib.Path) -> Iterator[tuple[int, str]]:
    """Yields the numbered lines outside code blocks."""
    in_code = False
    for number, line in enumerate(page.read_text(encoding="utf-8").splitlines(), 1):
        if FENCE.match(line):
            in_code = not in_code
        elif not in_code:
            yield number, line


def anchors(page: pathlib.Path) -> set[str]:
    """Returns the anchors that GitHub generates for the headings. A repeated heading gets a numeric suffix."""
    counts: Counter[str] = Counter()
    for _, line in prose(page):
        if heading := HEADING.match(line):
            title = re.sub(r"\]\([^)]*\)", "", heading[1]).strip().lower()
            counts[re.sub(r"[^\w -]", "", title).replace(" ", "-")] += 1
    return {f"{name}-{n}" if n else name for name, count in counts.items() for n in range(count)}


def link_error(page: pathlib.Path, link: str) -> str | None:
    path, _, anchor = unquote(link).partition("#")
    target = page.parent / path if path else page
    if not target.exists():
        return "no such file"
    if anchor and target.suffix == ".md" and anchor not in anchors(target):
        return "no such heading"
    return None


def broken_links(root: pathlib.Path) -> Iterator[str]:
    pages = [*root.glob("*.md"), *(page for name in SOURCE_DIRECTORIES for page in (root / name).rglob("*.md"))]
    for page in sorted(page for page in pages if "node_modules" not in page.parts):
        for number, line in prose(page):
            for match in LINK.finditer(INLINE_CODE.sub("", line)):
                link = match[1] or match[2]
                if not URL.match(link) and (error := link_error(page, link)):
                    yield f"{page.relative_to(root)}:{number}: {link}: {error}"


def main() -> int:
    errors = list(broken_links(pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".")))
    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
