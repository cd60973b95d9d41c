"""Builds the pages of the dashboard and writes them as a C++ source, so that the program needs no files beside it.

  embed.py NPM OUT.cpp

Without npm, or where it reaches no packages, the program has one page that says so.
"""

import gzip
import pathlib
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
TYPES = {
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".svg": "image/svg+xml",
}
MISSING = """<!doctype html><html lang="en"><meta charset="utf-8"><title>Troupe</title>
<h1>This program has no dashboard</h1>
<p>It was built without npm, or npm reached no packages: {why}</p>
<p>Install nodejs and npm, and build it again. Everything else works.</p></html>
"""
LINE = 100


def build(npm: str, home: pathlib.Path) -> pathlib.Path:
    shutil.rmtree(home, ignore_errors=True)
    shutil.copytree(HERE, home, ignore=shutil.ignore_patterns("node_modules", "dist", "__pycache__"))
    install = [npm, "ci", "--no-audit", "--no-fund", "--ignore-scripts", "--omit=dev"]
    for command in (install, [npm, "exec", "--", "vite", "build", "--logLevel", "warn"]):
        done = subprocess.run(command, cwd=home, capture_output=True, text=True, check=False)
        if done.returncode:
            lines = (done.stderr or done.stdout).strip().splitlines()
            raise RuntimeError(" ".join(lines[:3]))
    return home / "dist"


def literal(content: bytes) -> str:
    """Octal escapes end after three digits, whatever follows."""
    text = "".join(chr(b) if 32 <= b < 127 and chr(b) not in '"\\?' else f"\\{b:03o}" for b in content)
    parts, at = [], 0
    while at < len(text):
        end = min(at + LINE, len(text))
        while end < len(text) and "\\" in text[end - 3 : end]:
            end += 1
        parts.append(f'"{text[at:end]}"')
        at = end
    return "\n".join(parts) or '""'


def main() -> None:
    npm, out = sys.argv[1], pathlib.Path(sys.argv[2])
    try:
        if not npm:
            raise RuntimeError("there is no npm")
        pages = build(npm, out.parent / "app")
        files = {str(p.relative_to(pages)): p.read_bytes() for p in sorted(pages.rglob("*")) if p.is_file()}
    except (OSError, RuntimeError) as e:
        print(f"warning: no dashboard in this program: {e}", file=sys.stderr)
        files = {"index.html": MISSING.format(why=e).encode()}
    files = {name: gzip.compress(content, mtime=0) for name, content in files.items()}
    entries = "".join(
        f'    {{"{name}", "{TYPES.get(pathlib.Path(name).suffix, "application/octet-stream")}",\n'
        f"     std::string_view({literal(content)}, {len(content)})}},\n"
        for name, content in files.items()
    )
    out.write_text(
        '#pragma clang diagnostic ignored "-Woverlength-strings"\n'
        '#include "tools/dashboard/site.hpp"\n\nnamespace troupe::tools::dashboard {\n\n'
        f"const std::vector<file>& files() {{\n  static const std::vector<file> all{{\n{entries}  }};\n  return all;\n}}\n\n"
        "} // namespace troupe::tools::dashboard\n"
    )


if __name__ == "__main__":
    main()
