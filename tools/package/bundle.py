"""Assembles the bundle: the directory that the tarball, the Debian package and the image all contain.

docs/reference/files.md describes its layout, and launcher.c explains how its programs start.
"""

import shutil
from dataclasses import dataclass
from pathlib import Path

import cni
import contents
import symbols
from sysroot import TREE, Architecture, DebianRoot, Package, needed_libraries, output_of

HERE = Path(__file__).resolve().parent
DOCUMENTS = "share/doc/troupe"
SAMPLE_IMAGE = f"{DOCUMENTS}/examples/sample-image.tar"
# The launcher has no relocations to protect, and RELRO would pad each of its copies to 64 KiB on arm64.
LAUNCHER_FLAGS = """-std=gnu2x -Os -Wall -Wextra -Werror -nostdlib -static-pie -fPIE -ffreestanding -fno-stack-protector
    -fno-asynchronous-unwind-tables -fuse-ld=bfd -Wl,--build-id=none,-z,noexecstack,-z,norelro -s""".split()


@dataclass(frozen=True)
class Bundle:
    path: Path
    root: DebianRoot
    version: str
    packages: list[Package]

    @property
    def architecture(self) -> Architecture:
        return self.root.architecture

    @property
    def name(self) -> str:
        return f"troupe-{self.version}-linux-{self.architecture.machine}"

    def run(self, *arguments: str) -> str:
        return run_troupe(self.path, self.architecture, *arguments)


def run_troupe(bundle: Path, architecture: Architecture, *arguments: str) -> str:
    emulator = [] if architecture.is_native else [f"qemu-{architecture.machine}"]
    return output_of(*emulator, bundle / "bin/troupe", *arguments)


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def copy(source: Path, target: Path) -> None:
    """Drops setuid bits and capabilities, which the bundle's programs must not have."""
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target)
    target.chmod(0o755 if source.stat().st_mode & 0o100 else 0o644)


def add_programs(path: Path, root: DebianRoot, binary: Path) -> set[Path]:
    """Returns the files that it has taken from Debian, as add_libraries and add_data do."""
    triplet, launcher = root.architecture.triplet, path / "bin/troupe"
    for directory in ("bin", "libexec"):
        (path / directory).mkdir(parents=True)
    output_of(f"{triplet}-gcc", *LAUNCHER_FLAGS, f"-I{TREE}", "-o", launcher, HERE / "launcher.c")
    symbols.strip(triplet, binary, path / "libexec/troupe")
    wanted = {f"programs/{name}": root.program(name) for name in contents.PROGRAMS}
    wanted |= {f"fallback/{name}": root.program(file) for name, file in contents.FALLBACKS.items()}
    copied: dict[Path, str] = {}
    for entry, source in wanted.items():
        copy(launcher, path / entry)
        target = path / "libexec" / Path(entry).name
        if source in copied:
            target.symlink_to(copied[source])
        else:
            copy(source, target)
            copied[source] = target.name
    return set(copied)


def add_cni_plugins(path: Path, root: DebianRoot) -> Package:
    for name in cni.plugin_names(root):
        copy(path / "bin/troupe", path / "cni" / name)
        (path / "libexec" / name).symlink_to("cni-plugins")
    return cni.build(root, path / "libexec/cni-plugins")


def add_libraries(path: Path, root: DebianRoot) -> set[Path]:
    loader = root.architecture.loader
    taken = {"ld.so": root.library(loader)}
    taken |= {name: root.library(name) for name in contents.ON_DEMAND_LIBRARIES}
    taken |= {f"xtables/{file.name}": file.resolve() for file in root.library("xtables").glob("*.so")}
    pending = [*taken.values(), *(path / "libexec").iterdir()]
    while pending:
        new = {name: root.library(name) for name in needed_libraries(pending) - taken.keys() - {loader}}
        taken |= new
        pending = list(new.values())
    for name, source in taken.items():
        copy(source, path / "lib" / name)
    return set(taken.values())


def add_data(path: Path, root: DebianRoot) -> set[Path]:
    # The generated file in /etc/ssl can also have the private CAs of the build host.
    authorities = sorted(root.find("mozilla", "share/ca-certificates").glob("*.crt"))
    write(path / "share/ca-certificates.crt", "".join(file.read_text() for file in authorities))
    zones = root.find("zoneinfo", "share")
    shutil.copytree(zones, path / "share/zoneinfo", ignore=shutil.ignore_patterns("localtime", "posix", "right"))
    busybox = root.program("busybox")
    output_of(TREE / "tools/sample/make-image", path / SAMPLE_IMAGE, busybox, root.architecture.name)
    # The chaos examples name this file. It is not a link, so that a copy of their directory works.
    copy(path / SAMPLE_IMAGE, path / DOCUMENTS / "examples/chaos/web.tar")
    return {authorities[0], zones / "Etc/UTC", busybox}


def add_documents(path: Path) -> None:
    for source, target in (("docs", "docs"), ("tools/chaos/scenarios", "scenarios"), ("tools/sample", "examples")):
        shutil.copytree(TREE / source, path / DOCUMENTS / target, ignore=shutil.ignore_patterns("__pycache__"))
    for name in ("README.md", "LICENSE"):
        copy(TREE / name, path / DOCUMENTS / name)
    copy(HERE / "troupe.service", path / "share/troupe.service.in")
    copy(HERE / "troupe.openrc", path / "share/troupe.openrc.in")


def add_licenses(path: Path, root: DebianRoot, packages: list[Package]) -> None:
    licenses = path / DOCUMENTS / "licenses"
    for package in packages:
        copy(root.find(f"{package.name}/copyright", "share/doc"), licenses / package.name)
    # The copyright files refer to these texts.
    shutil.copytree(root.find("common-licenses", "share"), licenses / "common-licenses")
    write(licenses / "SOURCES", "".join(f"{' '.join((p.name, p.source, *p.built_using))}\n" for p in packages))


def assemble(binary: Path, root: DebianRoot, path: Path) -> Bundle:
    add_documents(path)
    taken = add_programs(path, root, binary)
    plugins = add_cni_plugins(path, root)
    taken |= add_libraries(path, root) | add_data(path, root)
    taken |= {root.find(header, "include") for header in contents.STATIC_LIBRARIES}
    packages = sorted([plugins, *root.packages_of(taken)])
    add_licenses(path, root, packages)
    bundle = Bundle(path, root, run_troupe(path, root.architecture, "version").split()[1], packages)
    write(path / "share/man/man1/troupe.1", bundle.run("manual"))
    write(path / "share/bash-completion/completions/troupe", bundle.run("completion", "bash"))
    return bundle
