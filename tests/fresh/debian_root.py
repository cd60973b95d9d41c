"""Creates a minimal Debian root file system with debootstrap.

python3 tests/fresh/debian_root.py 12|13 DIR
"""

import argparse
import pathlib
import subprocess

import mirrors

CODENAMES = {"12": "bookworm", "13": "trixie"}


def write(path: pathlib.Path, text: str, mode: int = 0o644) -> None:
    path.write_text(text)
    path.chmod(mode)


def configure(root: pathlib.Path, release: str) -> None:
    """Adds the package sources that Debian's installer adds. Like a new cloud image, the root has no package lists."""
    codename, main, security = CODENAMES[release], mirrors.debian_mirror(), mirrors.debian_mirror("debian-security")
    sources = f"{main} {codename}", f"{main} {codename}-updates", f"{security} {codename}-security"
    write(root / "etc/apt/sources.list", "".join(f"deb {source} main\n" for source in sources))
    write(root / "etc/apt/apt.conf.d/90host", mirrors.apt_options())
    # The root has no service manager, so packages must not start their services.
    write(root / "usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755)
    for cached in (*root.glob("var/lib/apt/lists/*_*"), *root.glob("var/cache/apt/archives/*.deb")):
        cached.unlink()


def create(root: pathlib.Path, release: str) -> None:
    root.mkdir(parents=True)
    mirrors.copy_settings(root)
    # The mounts of an interrupted debootstrap disappear with its namespace, so deleting the root is always safe.
    debootstrap = "unshare", "--mount", "debootstrap", "--variant=minbase"
    subprocess.run([*debootstrap, CODENAMES[release], root, mirrors.debian_mirror()], check=True)
    configure(root, release)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", choices=CODENAMES)
    parser.add_argument("root", type=pathlib.Path)
    options = parser.parse_args()
    create(options.root.resolve(), options.release)
