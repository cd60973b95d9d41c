"""Builds the images of shop/Containerfile with buildah from Debian packages, as an OCI layout.

To build them ahead of time, for tests that run with TROUPE_IMAGES=DIR:

  PYTHONPATH=tests/support python3 tests/e2e/real_images.py DIR
"""

import pathlib
import re
import shutil
import sys
import tempfile

from harness import Failure, Skipped, report, run_command

SHOP = pathlib.Path(__file__).resolve().parent / "shop"
# The packages whose files each layer holds. Shared libraries are added from their dependencies.
LAYERS = {
    "base": r"dash|coreutils",
    "nginx": r"nginx",
    "postgres": r"postgresql(-client)?-\d+|tzdata",
    "orders": r"openjdk-\d+-jre-headless|libpostgresql-jdbc-java",
}
REQUESTED = {
    "base": ["dash", "coreutils"],
    "nginx": ["nginx"],
    "postgres": ["postgresql"],
    "orders": ["default-jre-headless", "libpostgresql-jdbc-java"],
}
LIBRARY = r"(?!libllvm|libz3|libperl|.*-perl$)(lib|zlib).*"  # The exceptions are large, and unused here.
IMAGES = ("nginx", "postgres", "orders")


def run(*command: str | pathlib.Path) -> str:
    words = [str(word) for word in command]
    done = run_command(words, timeout=900)
    if done.returncode:
        raise Failure(report(words, done.returncode, done.stdout, done.stderr))
    return str(done.stdout)


def packages_of(layer: str) -> set[str]:
    plan = run("apt-get", "-s", "install", "--no-install-recommends", "-o", "Dir::State::status=/dev/null", *REQUESTED[layer])
    return {name for name in re.findall(r"^Inst (\S+)", plan, re.M) if re.fullmatch(f"{LAYERS[layer]}|{LIBRARY}", name)}


def unpack_layers(context: pathlib.Path) -> None:
    try:
        wanted = {layer: packages_of(layer) for layer in LAYERS}
        run("env", "-C", context, "apt-get", "download", "-o", "APT::Sandbox::User=root", *set().union(*wanted.values()))
    except Failure as e:
        raise Skipped(f"Debian's packages cannot be downloaded: {e}") from None
    for layer, names in wanted.items():
        for name in names if layer == "base" else names - wanted["base"]:
            run("dpkg-deb", "--extract", next(context.glob(f"{name}_*.deb")), context / layer)
    # Debian 13's packages have all files in /usr, and expect these links from base-files.
    for name in ("bin", "lib", "lib64"):
        if not (context / "base" / name).exists():
            (context / "base" / name).symlink_to(f"usr/{name}")


def build(layout: pathlib.Path) -> pathlib.Path:
    with tempfile.TemporaryDirectory(dir=layout.parent) as work:
        context = pathlib.Path(shutil.copytree(SHOP, f"{work}/context"))
        unpack_layers(context)
        # Buildah's mounts end with its mount namespace.
        buildah = ["unshare", "--mount", "buildah", f"--root={work}/root", f"--runroot={work}/run", "--storage-driver=overlay"]
        # Debian 13's buildah otherwise raises these limits, which needs CAP_SYS_RESOURCE.
        limits = "--ulimit=nofile=1024:1024", "--ulimit=nproc=1024:1024"
        for image in IMAGES:
            run(*buildah, "build", "--layers", "--isolation=chroot", *limits, f"--target={image}", f"--tag={image}", context)
            run(
                *buildah,
                "push",
                "--compression-format=" + ("zstd" if image == "orders" else "gzip"),
                image,
                f"oci:{layout}:{image}",
            )
    return layout


if __name__ == "__main__":
    build(pathlib.Path(sys.argv[1]).resolve())
