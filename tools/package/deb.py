"""Builds the Debian package. It has the whole bundle, so one package serves every release of Debian and Ubuntu."""

import gzip
from pathlib import Path

from archive import Packer, link_tree, symlink
from bundle import DOCUMENTS, HERE, Bundle, copy, write
from sysroot import output_of

HOME = "usr/lib/troupe"
CONTROL = """\
Package: troupe
Version: {version}
Architecture: {architecture}
Maintainer: The authors of Troupe <troupe@localhost>
Installed-Size: {kibibytes}
Recommends: ca-certificates, kmod, kubernetes-client, uidmap
Suggests: bash-completion
Section: admin
Priority: optional
Description: Kubernetes-compatible cluster in one binary
 Troupe works with kubectl, client libraries and manifests unchanged. The API
 server, store, scheduler, controllers and container runtime are one binary. A
 cluster can run on one machine or on many.
"""


def add_system_files(bundle: Bundle, root: Path) -> None:
    share = root / "usr/share"
    symlink(root / "usr/bin/troupe", "../lib/troupe/bin/troupe")
    (share / "doc").mkdir(parents=True)
    (root / HOME / DOCUMENTS).rename(share / "doc/troupe")
    copy(share / "doc/troupe/LICENSE", share / "doc/troupe/copyright")
    (share / "man/man1").mkdir(parents=True)
    (share / "man/man1/troupe.1.gz").write_bytes(gzip.compress(bundle.run("manual").encode(), mtime=0))
    write(share / "bash-completion/completions/troupe", bundle.run("completion", "bash"))
    write(share / "zsh/vendor-completions/_troupe", bundle.run("completion", "zsh"))
    write(share / "fish/vendor_completions.d/troupe.fish", bundle.run("completion", "fish"))
    write(share / "apparmor/extra-profiles/troupe-cluster", bundle.run("cluster", "apparmor-profile", f"/{HOME}/bin/troupe"))
    unit = (HERE / "troupe.service").read_text().replace("@TROUPE_PROGRAM@", "/usr/bin/troupe")
    write(root / "lib/systemd/system/troupe.service", unit)
    copy(HERE / "debian/default", root / "etc/default/troupe")


def build(bundle: Bundle, tarball_sha256: str, root: Path, target: Path, packer: Packer) -> None:
    link_tree(bundle.path, root / HOME)
    # With this file, `troupe upgrade` replaces the directory with that of another tarball.
    write(root / HOME / "tarball.sha256", tarball_sha256 + "\n")
    add_system_files(bundle, root)
    kibibytes = output_of("du", "--summarize", "--apparent-size", "-k", root).split()[0]
    write(
        root / "DEBIAN/control",
        CONTROL.format(version=bundle.version, architecture=bundle.architecture.name, kibibytes=kibibytes),
    )
    for name in ("conffiles", "postinst", "postrm", "prerm"):
        copy(HERE / "debian" / name, root / "DEBIAN" / name)
        (root / "DEBIAN" / name).chmod(0o644 if name == "conffiles" else 0o755)
    options = "--root-owner-group", "-Zgzip", f"-z{packer.gzip_level}"
    output_of("env", f"SOURCE_DATE_EPOCH={packer.timestamp}", "dpkg-deb", *options, "--build", root, target)
