"""What a release takes from Debian. Shared libraries are found from the programs that need them."""

# A node prefers these to the host's programs, which may be old, or busybox applets with fewer options.
PROGRAMS = """runc crun conmon nft haproxy restic wg wireguard-go
    blkid cat cp gzip ip nsenter setsid slirp4netns tar tc unshare""".split()

# A node uses these only if the host has none, because they must match its firewall, kernel modules or mount helpers.
# Each maps to the file that provides it.
FALLBACKS = {"modprobe": "kmod", "mount": "mount", "umount": "umount", "sh": "dash"} | {
    f"{family}tables{variant}{action}": f"xtables{variant or '-nft'}-multi"
    for family in ("ip", "ip6")
    for variant in ("", "-legacy")
    for action in ("", "-restore", "-save")
}

# The troupe binary loads these on first use, so its ELF header does not list them.
ON_DEMAND_LIBRARIES = ["libcurl.so.4", "libsystemd.so.0"]

# One header of each library that is compiled into the troupe binary. It identifies the package for the SBOM.
STATIC_LIBRARIES = """absl/base/config.h archive.h boost/version.hpp CLI/CLI.hpp google/protobuf/message_lite.h
    grpc/grpc.h grpcpp/grpcpp.h rocksdb/db.h tl/expected.hpp toml++/toml.h""".split()
