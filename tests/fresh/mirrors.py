"""Finds the settings with which this host reaches its Debian, Python and npm mirrors, so that a new root can use them."""

import os
import pathlib
import re
import shutil
import subprocess

VARIABLES = re.compile(
    r"(https?|all|no)_proxy|ssl_cert_(file|dir)|(curl|requests)_ca_bundle|node_extra_ca_certs"
    r"|pip_(cert|proxy|index_url|extra_index_url|trusted_host|default_timeout)|npm_config_(registry|cafile|proxy|https_proxy)",
    re.IGNORECASE,
)
APT_OPTIONS = re.compile(r"Acquire::(https?::|Check-|Retries)", re.IGNORECASE)
FILES = ("/etc/hosts", "/etc/pip.conf", "/root/.config/pip/pip.conf", "/root/.npmrc")
LOCAL_CERTIFICATES = pathlib.Path("/usr/local/share/ca-certificates")


def debian_mirror(archive: str = "debian", apt: pathlib.Path = pathlib.Path("/etc/apt")) -> str:
    """Returns the URL of `debian` or `debian-security` from apt's sources, or else Debian's own."""
    sources = [apt / "sources.list", *sorted(apt.glob("sources.list.d/*.list")), *sorted(apt.glob("sources.list.d/*.sources"))]
    # Other vendors' repositories are often called `debian` too, but only Debian's has these suites.
    suite = "-security" if archive == "debian-security" else "-updates"
    for path in filter(pathlib.Path.is_file, sources):
        text = re.sub(r"#.*", "", path.read_text())
        for entry in text.split("\n\n" if path.suffix == ".sources" else "\n"):
            if re.search(rf"\s[a-z]+{suite}(\s|$)", entry) and (url := re.search(r"https?://\S+", entry)):
                return url[0].rstrip("/")
    return f"http://deb.debian.org/{archive}"


def environment() -> dict[str, str]:
    return {name: value for name, value in os.environ.items() if VARIABLES.fullmatch(name)}


def apt_options() -> str:
    dump = subprocess.check_output(["apt-config", "dump", "--no-empty"], text=True)
    return "".join(line for line in dump.splitlines(keepends=True) if APT_OPTIONS.match(line))


def copy_settings(root: pathlib.Path) -> None:
    """The root's ca-certificates package builds its own /etc/ssl/certs, which then includes the host's local CAs."""
    named = [value for value in environment().values() if value.startswith("/") and not value.startswith("/etc/ssl/certs")]
    for path in (*map(pathlib.Path, (*FILES, *named)), *LOCAL_CERTIFICATES.rglob("*.crt")):
        if path.is_file():
            copy = root / path.relative_to("/")
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, copy)
