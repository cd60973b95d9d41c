"""Runs Kubernetes' conformance tests on the release build, and ends with a count. An interrupted run continues.

TROUPE_K8S_BINARIES is the directory of Kubernetes' binaries (default: k8s), and TROUPE_K8S_SOURCE that of its source (default:
kubernetes). See docs/internals/upstream-tests.md.
"""

import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
BINARIES = ROOT / os.environ.get("TROUPE_K8S_BINARIES", "k8s")
SOURCE = ROOT / os.environ.get("TROUPE_K8S_SOURCE", "kubernetes")
IMAGE_PROGRAMS = "e2e.test", "agnhost", "sample-apiserver", "etcd"
WORK = ROOT / "build/upstream/release"


def obstacle() -> str:
    if missing := [name for name in (*IMAGE_PROGRAMS, "kubectl") if not (BINARIES / name).exists()]:
        return f"TROUPE_K8S_BINARIES has no {', '.join(missing)}; see docs/internals/upstream-tests.md"
    return "" if (SOURCE / "test").is_dir() else "TROUPE_K8S_SOURCE does not name the Kubernetes source"


def flags(*names: str) -> list[str]:
    return [f"--{name.replace('.', '-')}={BINARIES / name}" for name in names]


def digest_of(*files: pathlib.Path) -> str:
    return hashlib.sha256(b"".join(hashlib.sha256(file.read_bytes()).digest() for file in files)).hexdigest()[:12]


def main() -> int:
    run = [sys.executable, str(ROOT / "tests/upstream/run.py")]
    images = WORK / f"images-{digest_of(ROOT / 'tests/upstream/images.py', *(BINARIES / name for name in IMAGE_PROGRAMS))}"
    if not images.exists():
        shutil.rmtree(WORK, ignore_errors=True)
        WORK.mkdir(parents=True)
        subprocess.run([*run, "images", f"--images={WORK}/draft", f"--source={SOURCE}", *flags(*IMAGE_PROGRAMS)], check=True)
        (WORK / "draft").rename(images)
    results = WORK / f"results-{digest_of(ROOT / 'build/release/troupe')}"
    command = [*run, "e2e", f"--images={images}", f"--results={results}", "--retry", "-o", "json", *flags("e2e.test", "kubectl")]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout)
    if done.returncode not in (0, 1):
        return done.returncode
    # Conformance needs every test to pass, so a skipped or expected failure counts as a failure.
    counts = json.loads(done.stdout)["counts"]
    print(f"{counts['passed']} passed, {counts['selected'] - counts['passed']} failed")
    return int(counts["passed"] != counts["selected"])


if __name__ == "__main__":
    sys.exit(main())
