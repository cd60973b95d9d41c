"""Every shared library costs startup time and memory. See docs/internals/decisions.md#linking."""

import pathlib
import re

from harness import Skipped, expect_equal, expect_in, run_command

RUNS = "clusters"
ALLOWED = """acl bz2 c caf_core caf_io cares crypto fmt gcc_s isal jemalloc lz4 lzma m mnl netfilter_conntrack nfnetlink
    nftnl nghttp2 pthread re2 snappy spdlog ssl stdc++ xxhash yaml-0 z zstd""".split()


def test_a_new_node_has_loaded_only_the_listed_libraries(k):
    with k.folder() as folder:
        troupe, data = k.cluster.troupe, f"{folder}/data"
        flags = ["--runtime", "hollow", "--api-port", "0", "--link-port", "0", "--data-dir", data]
        try:
            expect_equal(run_command([troupe, "up", "--detach", *flags], timeout=90).returncode, 0)
            pid = int(pathlib.Path(data, "lock").read_text())
            maps = pathlib.Path(f"/proc/{pid}/maps").read_text()
        finally:
            run_command([troupe, "down", "--purge", "--data-dir", data], timeout=90)
    # The host's configuration selects the NSS modules, and Debian 13's RE2 needs Abseil. A libstdc++ from outside Debian may
    # need glibc's empty libdl.
    loaded = set(re.findall(r"/lib(?!nss_|absl_|dl\.)([^/\s]+)\.so", maps))
    expect_in("c", loaded)
    if "jemalloc" not in loaded:
        raise Skipped("sanitizers load their own libraries")
    expect_equal(sorted(loaded - set(ALLOWED)), [])
