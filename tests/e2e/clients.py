"""The kubectl binaries that the tests use."""
import json
import pathlib
import os
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/fresh"))
import debian_packages

# The tests need an old and a recent kubectl, and each Debian release has only one of them.
DEBIAN_CLIENTS = (("bookworm", "kubernetes-client", range(0, 21)), ("trixie", "kubectl", range(32, 1000)))


def minor_of(binary, home):
    out = subprocess.run([binary, "version", "--client", "-o", "json"], capture_output=True, text=True, timeout=60,
                         env=dict(os.environ, HOME=home)).stdout
    return int(json.loads(out)["clientVersion"]["minor"].rstrip("+"))


def on_this_machine():
    """Every kubectl in PATH, and versioned ones beside it: a dispatcher is replaced by its versions."""
    found = []
    for folder in os.environ["PATH"].split(":"):
        plain = pathlib.Path(folder, "kubectl")
        if not os.access(plain, os.X_OK):
            continue
        real = plain.resolve()
        found += sorted(real.parent.glob("kubectl.1.*")) or [real]
    return list(dict.fromkeys(str(f) for f in found))


def debian_client(codename, package, home):
    """Copies the kubectl of a Debian release into `home`, which other users can read. The download stays in build/."""
    cached = ROOT / "build/kubectl" / f"kubectl-{codename}"
    if not cached.exists():
        cached.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cached.parent) as unpacked:
            debian_packages.unpack(codename, package, pathlib.Path(unpacked))
            pathlib.Path(unpacked, "usr/bin/kubectl").replace(cached)
    directory = pathlib.Path(home, f"debian-{codename}")
    directory.mkdir()
    return str(shutil.copy(cached, directory / "kubectl"))


def find(home):
    """All clients as (minor, binary), oldest first, one of each version; and words on what was left out."""
    found, notes = {}, []
    for binary in on_this_machine():
        try:
            found.setdefault(minor_of(binary, home), binary)
        except (ValueError, KeyError, OSError, subprocess.SubprocessError) as e:
            notes.append(f"{binary} does not tell its version: {e}")
    for codename, package, minors in DEBIAN_CLIENTS:
        if any(minor in minors for minor in found):
            continue
        try:
            binary = debian_client(codename, package, home)
            found.setdefault(minor_of(binary, home), binary)
        except (debian_packages.Unavailable, ValueError, KeyError, OSError, subprocess.SubprocessError) as e:
            notes.append(f"the kubectl of Debian {codename} is unavailable: {e}")
    return sorted(found.items()), notes
