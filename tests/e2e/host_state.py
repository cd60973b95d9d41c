"""Reads everything that a program can change on a host."""

import contextlib
import json
import os
import pathlib
import re
import stat
from collections.abc import Iterator

from hosts import Host
from hosts.root import upper_layer

Key = tuple[str, str]  # The kind and the name, as in docs/reference/files.md
State = dict[Key, str]
Entries = Iterator[tuple[Key, str]]


def sysctls(host: Host) -> Entries:
    """Read-only entries are statistics, and so is the last process ID."""
    with host.network():
        for directory, _, names in os.walk("/proc/sys"):
            for path in (pathlib.Path(directory, name) for name in names if name != "ns_last_pid"):
                with contextlib.suppress(OSError):  # Some entries are write-only or have no value.
                    if path.stat().st_mode & stat.S_IWUSR:
                        yield ("Sysctl", ".".join(path.parts[3:])), path.read_text().strip()


def packet_filters(host: Host) -> Entries:
    """The listing of nftables includes the rules of iptables-nft."""
    table = chain = ""
    for line in host.run("nft", "--stateless", "list", "ruleset").splitlines():
        if line.startswith("table "):
            table = line.split()[2]
            yield ("Table", table), ""
        elif re.match(r"\t\w", line):
            chain = line.strip("\t {")
            yield ("Rule", f"{table} {chain}"), ""
        elif line.startswith("\t\t"):
            yield ("Rule", f"{table} {chain} {line.strip()}"), ""
    for program in ("iptables-legacy-save", "ip6tables-legacy-save"):
        for line in host.run(program).splitlines():
            if not line.startswith("#"):
                yield ("Rule", f"{program} {line.partition(' [')[0]}"), ""


def network(host: Host) -> Entries:
    for link in json.loads(host.run("ip", "-json", "address")):
        yield ("Link", link["ifname"]), repr([link.get(key) for key in ("flags", "mtu", "master", "address", "qdisc")])
        for address in link["addr_info"]:
            yield ("Address", f"{address['local']}/{address['prefixlen']} dev {link['ifname']}"), ""
    for family in ("-4", "-6"):
        # The kernel derives its own routes from the addresses.
        for route in host.run("ip", "-oneline", family, "route", "show", "table", "all").splitlines():
            if "proto kernel" not in route:
                yield ("Route", route.strip()), ""
        for rule in host.run("ip", family, "rule").splitlines():
            yield ("Routing rule", f"{family} {rule}"), ""


def mounts(host: Host) -> Entries:
    for line in pathlib.Path(f"/proc/{host.pid}/mountinfo").read_text().splitlines():
        yield ("Mount", line.split()[4]), line


def cgroups(host: Host, instance: str) -> Entries:
    """Other tests share the hierarchies, so this finds the cgroups of the host's processes and those named after the instance."""
    for path in pathlib.Path(f"/proc/{host.pid}/root/proc").glob("[0-9]*/cgroup"):
        with contextlib.suppress(OSError):  # The process has exited.
            for line in path.read_text().splitlines():
                yield ("Cgroup", line.split(":", 2)[2]), ""
    for directory, _, _ in os.walk("/sys/fs/cgroup"):
        if instance and instance in directory:
            yield ("Cgroup", directory[directory.rindex("/", 0, directory.index(instance)) :]), ""


def is_unchanged_copy(directory: os.DirEntry[str], original: str) -> bool:
    """An overlay copies a directory when a file in it changes, even a temporary one."""
    if "trusted.overlay.origin" not in os.listxattr(directory):
        return False
    ours, theirs = directory.stat(), os.stat(original)
    return (ours.st_mode, ours.st_uid, ours.st_gid) == (theirs.st_mode, theirs.st_uid, theirs.st_gid)


def files_below(top: str, name: str) -> Entries:
    device = os.stat(top).st_dev
    for entry in os.scandir(top):
        with contextlib.suppress(FileNotFoundError):  # The file was temporary.
            found, path = entry.stat(follow_symlinks=False), f"{name}/{entry.name}"
            is_directory = stat.S_ISDIR(found.st_mode)
            content = "" if is_directory else f"{found.st_size} {found.st_mtime_ns}"
            if not (is_directory and is_unchanged_copy(entry, path)):
                yield ("File", path + "/" * is_directory), f"{found.st_mode:o} {found.st_uid}:{found.st_gid} {content}"
            if is_directory and found.st_dev == device:
                yield from files_below(entry.path, path)


def files(host: Host) -> Entries:
    yield from files_below(str(upper_layer(host)), "")
    yield from files_below(f"/proc/{host.pid}/root/run", "/run")


def read_state(host: Host, instance: str = "") -> State:
    """The host must come from `with_root`."""
    state: State = {}
    for part in (sysctls(host), packet_filters(host), network(host), mounts(host), cgroups(host, instance), files(host)):
        for key, value in part:
            state[key] = f"{state[key]}\n{value}" if value and key in state else value
    return state


def owners(kind: str, name: str) -> list[Key]:
    """Returns the table or link that an entry disappears with."""
    if kind == "Rule":
        return [("Table", name.split()[0])]
    patterns = {"Sysctl": r"^net\.\w+\.(?:conf|neigh)\.(?!all\.|default\.)([^.]+)\.", "Address": r" dev (\S+)$"}
    return [("Link", link) for link in re.findall(patterns[kind], name)] if kind in patterns else []


def differences(before: State, after: State) -> list[Key]:
    """A new table or link is one difference, together with its content."""
    changed = (key for key in before.keys() | after.keys() if before.get(key) != after.get(key))
    return sorted(key for key in changed if all(owner in before for owner in owners(*key)))
