"""Linters, formatters and type checkers for all files except the older ones in tests/tidy/exempt_files.

  python3 tests/tidy/lint.py text                clang-format, ruff, mypy, eslint, prettier, tsc and vitest; needs no build
  python3 tests/tidy/lint.py compiled [COMMIT]   clang-tidy on the files that changed; needs build/release
  python3 tests/tidy/lint.py record              like `compiled`; if it passes, updates tests/tidy/checked_files

A file has changed if it differs from COMMIT, or by default, if tests/tidy/checked_files lacks its digest. The two lists replace
the Git history, which shallow clones and source archives lack. With TROUPE_NIGHTLY=1, clang-tidy checks all files.

Prints the number of checks that passed, or what they found.
"""

import hashlib
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor

from source_tree import source_files

RUFF, MYPY = "ruff==0.17.9", "mypy==2.5.0"
root = pathlib.Path(__file__).resolve().parents[2]
build = root / "build/release"
EXEMPT, CHECKED = "tests/tidy/exempt_files", "tests/tidy/checked_files"


def run(*command: str | pathlib.Path, folder: pathlib.Path | None = None) -> tuple[bool, str]:
    try:
        done = subprocess.run([str(c) for c in command], cwd=folder or root, capture_output=True, text=True, check=False)
    except FileNotFoundError as e:
        return False, str(e)
    return done.returncode == 0, done.stdout + done.stderr


def entries(file: str) -> set[str]:
    return {line for line in (root / file).read_text().splitlines() if not line.startswith("#")}


def new_files() -> list[str]:
    files, exempt = set(source_files(root)), entries(EXEMPT)
    # A stale entry would exempt a later file of the same name.
    if missing := sorted(exempt - files):
        sys.exit(f"{EXEMPT} lists files that do not exist; rename or delete these entries: {' '.join(missing)}")
    return sorted(files - exempt)


def cpp_files(files: list[str]) -> list[str]:
    return [f for f in files if f.endswith((".cpp", ".hpp"))]


def digest(file: str) -> str:
    return hashlib.sha256(file.encode() + b"\0" + (root / file).read_bytes()).hexdigest()[:12]


def is_source(file: str) -> bool:
    test_tools = "tests/bench/", "tests/fresh/", "tests/suites/", "tests/support/", "tests/tidy/"
    return not file.startswith("tests/") or file.startswith(test_tools)


def python_tools() -> pathlib.Path:
    """Installs ruff and mypy from the Python index, because Debian 12 has no ruff."""
    home = root / "build/lint"
    if not (home / "bin/ruff").exists() or not (home / "bin/mypy").exists():
        run(sys.executable, "-m", "venv", home)
        ok, why = run(home / "bin/pip", "install", "--quiet", RUFF, MYPY)
        if not ok:
            sys.exit(f"cannot install ruff and mypy: {why.strip()[-500:]}")
    return home / "bin"


def page_tools() -> pathlib.Path:
    """A copy of the dashboard's sources with the packages that they need."""
    home, source = root / "build/lint/dashboard", root / "tools/dashboard"
    locked = home / "package-lock.json"
    fresh = not locked.exists() or locked.read_text() != (source / "package-lock.json").read_text()
    shutil.rmtree(home / "src", ignore_errors=True)  # A deleted file must not stay in the copy.
    shutil.copytree(source, home, ignore=shutil.ignore_patterns("node_modules", "dist"), dirs_exist_ok=True)
    if fresh or not (home / "node_modules/.bin/eslint").exists():
        ok, why = run("npm", "ci", "--prefix", home, "--no-audit", "--no-fund", "--ignore-scripts")
        if not ok:
            locked.unlink()
            sys.exit(f"cannot install the dashboard's linters with npm: {why.strip()[-500:]}")
    return home


def text_checks(files: list[str]) -> list[tuple[bool, str]]:
    cpp = cpp_files(files)
    python = [f for f in files if f.endswith(".py")]
    results = [run("clang-format-19", "--dry-run", "--Werror", *cpp)] if cpp else []
    if python:
        tools = python_tools()
        results.append(run(tools / "ruff", "check", "--quiet", *python))
        results.append(run(tools / "ruff", "format", "--quiet", "--diff", *python))
        # Directories have modules of the same name, so each has its own run. An imported file is exempt, or has such a run.
        directories: dict[str, list[str]] = defaultdict(list)
        for f in filter(is_source, python):
            directories[os.path.dirname(f)].append(f)
        for directory, sources in directories.items():
            options = "--strict", "--follow-imports=silent", "--no-error-summary", f"--cache-dir=build/lint/mypy/{directory}"
            results.append(run(tools / "mypy", *options, *sources))
    pages = page_tools()
    programs = pages / "node_modules/.bin"
    results.append(run(programs / "eslint", "src", folder=pages))
    results.append(run(programs / "prettier", "--check", "--log-level=warn", "src", folder=pages))
    results.append(run(programs / "tsc", "--noEmit", folder=pages))
    results.append(run(programs / "vitest", "run", folder=pages))
    return results


def changed_files(files: list[str], base: str | None) -> list[str]:
    """Selects the C++ files for clang-tidy, and reports the rule that selected them."""
    selected = set(cpp_files(files))
    if os.environ.get("TROUPE_NIGHTLY"):
        rule = "(all, because TROUPE_NIGHTLY is set)"
    elif base:
        ok, out = run("git", "diff", "--name-only", base, "--")
        if not ok:
            sys.exit(f"cannot compare the files with {base}: {out.strip()}\nFetch that commit, or omit it.")
        selected &= set(out.splitlines())
        rule = f"that changed since {base}"
    else:
        checked = entries(CHECKED)
        selected = {f for f in selected if digest(f) not in checked}
        rule = f"that are not in {CHECKED}"
    print(f"clang-tidy checks {len(selected)} files {rule}", file=sys.stderr)
    if len(selected) > 100:
        print("To shorten later runs, run `python3 tests/tidy/lint.py record` and commit the result.", file=sys.stderr)
    return sorted(selected)


def compiled_checks(files: list[str]) -> list[tuple[bool, str]]:
    """Checks many files as one unit, because most of the time goes into the headers that they share."""
    changed = changed_files(files, sys.argv[2] if len(sys.argv) > 2 else None)
    commands = json.loads((build / "compile_commands.json").read_text())
    defines = {f.partition("=")[0]: f for c in commands for f in shlex.split(c["command"]) if f.startswith("-D")}
    flags = ["-std=c++23", "-w", f"-I{root}", f"-isystem{build}/generated", *defines.values()]
    # Clang 20 and later reject the compile-time checks of fmt 10's format strings. The compilers still run them.
    flags.append("-DFMT_CONSTEVAL=")
    headers = "--header-filter=(" + "|".join(f.replace(".", "[.]") for f in changed) + ")$"

    groups: dict[str, list[str]] = defaultdict(list)
    for f in changed:
        if f.endswith(".cpp") or f.removesuffix(".hpp") + ".cpp" not in changed:
            has_main = "\nint main(" in (root / f).read_text()
            groups[f if has_main else "/".join(f.split("/")[: 2 if f.startswith("tests/") else 1])].append(f)
    units = []
    for name, group in groups.items():
        ok, paths = run(sys.executable, "tools/cmake/units.py", build / "lint" / name, "100", *group)
        if not ok:
            return [(False, paths)]
        units += paths.split(";")
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        tidy = ("clang-tidy-22", "--quiet", f"--config-file={root}/.clang-tidy", headers)
        return list(pool.map(lambda unit: run(*tidy, unit, "--", *flags), units))


def recorded_checks(files: list[str]) -> list[tuple[bool, str]]:
    if len(sys.argv) > 2:
        sys.exit("`record` takes no argument")
    # A file that is edited while clang-tidy runs must not be recorded as checked.
    lines = ["# Digests of the files that passed clang-tidy. `python3 tests/tidy/lint.py record` writes this file."]
    lines += map(digest, cpp_files(files))
    results = compiled_checks(files)
    if all(ok for ok, _ in results):
        (root / CHECKED).write_text("\n".join(lines) + "\n")
    return results


def main() -> int:
    what = {"text": text_checks, "compiled": compiled_checks, "record": recorded_checks}[sys.argv[1]]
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
