"""Linters, formatters and type checkers for files that are newer than these checks; older ones are left alone.

  python3 tests/tidy/lint.py text                clang-format, ruff, mypy, eslint, prettier, tsc and vitest; needs no build
  python3 tests/tidy/lint.py compiled [COMMIT]   clang-tidy on the files changed since COMMIT; needs build/release

COMMIT defaults to the parent of HEAD. With TROUPE_NIGHTLY=1, clang-tidy checks all files.

Prints the number of checks that passed, or what they found.
"""

import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor

CHECKED_SINCE = "028f0dd"  # Files of this commit are older.
RUFF, MYPY = "ruff==0.17.8", "mypy==2.5.0"
root = pathlib.Path(__file__).resolve().parents[2]
build = root / "build/release"


def run(*command: str | pathlib.Path, folder: pathlib.Path = root) -> tuple[bool, str]:
    try:
        done = subprocess.run([str(c) for c in command], cwd=folder, capture_output=True, text=True, check=False)
    except FileNotFoundError as e:
        return False, str(e)
    return done.returncode == 0, done.stdout + done.stderr


def listed(*command: str) -> set[str]:
    ok, out = run("git", *command)
    return set(out.splitlines()) if ok else set()


def older_files() -> set[str]:
    """Returns the current paths of the files that are exempt. A file keeps its exemption when it moves."""
    older = listed("ls-tree", "-r", "--name-only", CHECKED_SINCE)
    renames = ("--find-renames", "-l0", "--diff-filter=R", "--name-status")
    _, committed = run("git", "log", "--reverse", "--format=", *renames, f"{CHECKED_SINCE}..HEAD")
    _, staged = run("git", "diff", *renames, "HEAD")
    for line in (committed + staged).splitlines():
        status, *paths = line.split("\t")
        if status.startswith("R") and paths[0] in older:
            older.add(paths[1])
    return older


def new_files() -> list[str]:
    """Returns nothing in a tree without history, such as an unpacked archive."""
    older = older_files()
    return sorted(f for f in listed("ls-files") - older if (root / f).is_file()) if older else []


def is_source(file: str) -> bool:
    return not file.startswith("tests/") or file.startswith(("tests/bench/", "tests/support/", "tests/tidy/"))


def python_tools() -> pathlib.Path | None:
    """Debian 12 has no ruff; without a way to the Python index these checks are left out, and it is said."""
    home = root / "build/lint"
    if not (home / "bin/ruff").exists():
        run(sys.executable, "-m", "venv", home)
        ok, why = run(home / "bin/pip", "install", "--quiet", RUFF, MYPY)
        if not ok:
            print(f"ruff and mypy are not there, Python files are not checked: {why.strip()[-200:]}", file=sys.stderr)
            return None
    return home / "bin"


def page_tools() -> pathlib.Path | None:
    """A copy of the dashboard's sources with the packages that they need."""
    home, source = root / "build/lint/dashboard", root / "tools/dashboard"
    locked = home / "package-lock.json"
    fresh = not locked.exists() or locked.read_text() != (source / "package-lock.json").read_text()
    shutil.copytree(source, home, ignore=shutil.ignore_patterns("node_modules", "dist"), dirs_exist_ok=True)
    if fresh or not (home / "node_modules/.bin/eslint").exists():
        ok, why = run("npm", "ci", "--prefix", home, "--no-audit", "--no-fund", "--ignore-scripts")
        if not ok:
            locked.unlink()
            print(f"npm reaches no packages, the dashboard is not checked: {why.strip()[-200:]}", file=sys.stderr)
            return None
    return home


def text_checks(files: list[str]) -> list[tuple[bool, str]]:
    cpp = [f for f in files if f.endswith((".cpp", ".hpp"))]
    python = [f for f in files if f.endswith(".py")]
    results = [run("clang-format-19", "--dry-run", "--Werror", *cpp)] if cpp else []
    tools = python_tools() if python else None
    if tools:
        results.append(run(tools / "ruff", "check", "--quiet", *python))
        results.append(run(tools / "ruff", "format", "--quiet", "--diff", *python))
        sources = [f for f in python if is_source(f)]
        results.extend(run(tools / "mypy", "--strict", "--no-error-summary", f) for f in sources)
    pages = page_tools()
    if pages:
        programs = pages / "node_modules/.bin"
        results.append(run(programs / "eslint", "src", folder=pages))
        results.append(run(programs / "prettier", "--check", "--log-level=warn", "src", folder=pages))
        results.append(run(programs / "tsc", "--noEmit", folder=pages))
        results.append(run(programs / "vitest", "run", folder=pages))
    return results


def changed_files() -> set[str]:
    if os.environ.get("TROUPE_NIGHTLY"):
        return listed("ls-files")
    return listed("diff", "--name-only", sys.argv[2] if len(sys.argv) > 2 else "HEAD~")


def compiled_checks(files: list[str]) -> list[tuple[bool, str]]:
    """Checks many files as one unit, because most of the time goes into the headers that they share."""
    changed = [f for f in sorted(changed_files().intersection(files)) if f.endswith((".cpp", ".hpp"))]
    commands = json.loads((build / "compile_commands.json").read_text())
    defines = {f.partition("=")[0]: f for c in commands for f in shlex.split(c["command"]) if f.startswith("-D")}
    flags = ["-std=c++20", "-w", f"-I{root}", f"-isystem{build}/generated", *defines.values()]
    headers = "--header-filter=(" + "|".join(f.replace(".", "[.]") for f in changed) + ")$"

    groups: dict[str, list[str]] = defaultdict(list)
    for f in changed:
        if f.endswith(".cpp") or f.removesuffix(".hpp") + ".cpp" not in changed:
            has_main = "\nint main(" in (root / f).read_text()
            groups[f if has_main else "/".join(f.split("/")[: 2 if f.startswith("tests/") else 1])].append(f)
    units = []
    for name, group in groups.items():
        _, paths = run(sys.executable, "tools/cmake/units.py", build / "lint" / name, "100", *group)
        units += paths.split(";")
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        tidy = ("clang-tidy-22", "--quiet", f"--config-file={root}/.clang-tidy", headers)
        return list(pool.map(lambda unit: run(*tidy, unit, "--", *flags), units))


def main() -> int:
    what = {"text": text_checks, "compiled": compiled_checks}[sys.argv[1]]
    results = what(new_files())
    for ok, out in results:
        if not ok:
            print(out.strip())
    if all(ok for ok, _ in results):
        print(len(results))
        return 0
    return 1


if __name__ == "__main__":
    sys.exit(main())
