"""Keeps the manual short, and the references to it in source files valid. tidy.py runs the examples as tests."""

import pathlib
import re
from collections.abc import Iterator

from doc_links import link_error

WORD_LIMITS = {"docs/guide/": 22_000, "docs/": 65_000}
MENTION = re.compile(r"(?:(?<![\w/-])|(?<=\.\./)|(?<=\\n))docs/[\w./#-]*\w")


def read_pages(root: pathlib.Path, files: list[str]) -> dict[str, str]:
    return {file: (root / file).read_text(encoding="utf-8") for file in files if file.endswith(".md")}


def excess_words(pages: dict[str, str]) -> Iterator[str]:
    """Counts words as `wc -w` does, including code, tables and generated pages.

    >>> list(excess_words({"docs/guide/install.md": "a " * 22_000, "docs/README.md": "a " * 43_000, "README.md": "a"}))
    []
    >>> list(excess_words({"docs/guide/install.md": "a " * 22_001, "docs/README.md": "a " * 43_000}))
    ['docs/guide/ has 22,001 words, more than 22,000', 'docs/ has 65,001 words, more than 65,000']
    """
    for directory, limit in WORD_LIMITS.items():
        words = sum(len(text.split()) for file, text in pages.items() if file.startswith(directory))
        if words > limit:
            yield f"{directory} has {words:,} words, more than {limit:,}"


def mentioned_paths(text: str) -> list[str]:
    """Returns the paths into the manual, with their anchors. URLs of other sites do not count.

    >>> mentioned_paths("See docs/internals/actors.md#tasks. Also ../docs/README.md and https://kubernetes.io/docs/home.")
    ['docs/internals/actors.md#tasks', 'docs/README.md']
    """
    return MENTION.findall(text) if "docs/" in text else []


def broken_mentions(root: pathlib.Path, files: list[str]) -> Iterator[str]:
    """Checks all files except Markdown pages, whose links doc_links.py checks."""
    for file in files:
        if not file.endswith(".md"):
            for path in mentioned_paths((root / file).read_text(encoding="utf-8", errors="replace")):
                if error := link_error(root / "README.md", path):
                    yield f"{file}: {path}: {error}"
