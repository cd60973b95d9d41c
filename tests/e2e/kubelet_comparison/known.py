"""The accepted differences from Kubernetes' kubelet, with their reasons. docs/reference/differences.md refers to this list.

All patterns are regular expressions. A missing fact has the value ABSENT.
"""

import re
from typing import NamedTuple

ABSENT, ANY = "<absent>", ".*"
CONTAINER, STATUS = r"container \S+", r"status\.(initC|c)ontainerStatuses\.[^.]+"
UNLIMITED = r"\['(-1|max.*|\d{19})']"
FINISHED = "status.phase=(Succeeded|Failed)"
UNREGISTERED = r'MountVolume.SetUp failed for volume "[^"]+" : object "[^"]+"/"[^"]+" not registered'


class Moved(NamedTuple):
    """A fact has another key. Its value is still compared."""

    key: str
    replacement: str


class Edited(NamedTuple):
    """A part of a value differs. The rest is still compared."""

    key: str
    part: str
    replacement: str = ""


class Accepted(NamedTuple):
    key: str
    ours: str
    theirs: str
    # The rule applies only if this matches a "key=value" among the kubelet's facts.
    given: str = ANY


KNOWN = [
    # The runtime has another name, and gives a loaded image a digest.
    Edited(rf"{STATUS}.*\.containerID", "^troupe:", "containerd:"),
    Accepted(rf"{STATUS}\.imageID", r"example.test/busybox@sha256:\w{64}", r"sha256:\w{64}"),
    Edited("node.status.images", r", 'example.test/busybox@sha256:\w{64}'"),
    Accepted("node.status.nodeInfo.containerRuntimeVersion", "troupe://embedded", "containerd://2.*"),
    # The embedded runtime restricts /dev/shm more, and never lets mounts below a container's root reach the host.
    Edited(f"{CONTAINER} mount /dev/shm", "nosuid,nodev,noexec,(?=relatime', 'size=65536k)"),
    Edited(f"{CONTAINER} mount /", ", 'master'"),
    # Volumes in memory have stricter options. Those that only the kubelet writes to have no size of their own.
    Edited(f"{CONTAINER} mount .*", "(?<='tmpfs', 'r[ow],)(nosuid,nodev,)?noatime", "relatime"),
    Edited(f"{CONTAINER} mount .*", r"(?<='tmpfs', 'ro,relatime')((, 'master'|, 'shared')*), 'size=\d+k'", r"\1"),
    # Only root can enter a pod's directory, and the kubelet's own files there have other names.
    Accepted(r"directory file /((containers|volumes)(/[^/]+)?)?", r"\['drwx------', 0, 0, 0]", r"\['drwxr-x.-.', 0, 0, 0]"),
    Moved(r"(?<=^directory file /)volume-subpaths/[^/]+/([^/]+)/", r"containers/\1/subpaths/"),
    Moved(r"^(directory file /containers/[^/]+)/[0-9a-f]{8}$", r"\1/0"),
    Accepted(r"directory file /containers/[^/]+/subpaths", r"\['drwx------', 0, 0, 0]", ABSENT),
    Accepted(r"directory file /containers/[^/]+/subpaths/\d+\.source", ANY, ABSENT),
    Accepted(r"directory file /(volumes|volume-subpaths(/[^/]+){0,2}|plugins(/kubernetes.io~empty-dir.*)?)", ABSENT, ANY),
    # Deleting the data directory must not reach the files of a local PersistentVolume.
    Accepted(r"directory file /volumes/kubernetes.io~local-volume.*", ABSENT, ANY),
    # Without pod-level resources, the field would only repeat the sums of the containers.
    Accepted(r"status\.resources.*", ABSENT, ANY),
    # Troupe creates a pod's directory when it first writes to it, and deletes it when the pod has finished.
    Accepted("directory file .*", ABSENT, ANY, given=f"{FINISHED}|event Warning FailedMount"),
    Accepted("directory file /", ABSENT, ANY, given="status.phase=Pending"),
    # The kubelet limits a pod even though an init container has no limit, if that container follows a limited sidecar.
    *(
        Accepted(f"{CONTAINER} pod cgroup {file}", UNLIMITED, ANY, given=f"{CONTAINER} cgroup {file}={UNLIMITED}")
        for file in ("cpu.cfs_quota_us", "cpu.max", "memory.limit_in_bytes", "memory.max")
    ),
    # A fork bomb must leave process IDs for other pods.
    Accepted(f"{CONTAINER} pod cgroup pids.max", ANY, UNLIMITED),
    # Troupe updates the status of a finished pod once more, and prepares more for a container that it cannot create.
    Accepted(r"status\..*observedGeneration", "2", "1", given=FINISHED),
    Accepted(r"status.conditions.(Containers)?Ready.reason", "PodFailed", "ContainersNotReady", given="status.phase=Failed"),
    Accepted(r"status.conditions.(Containers)?Ready.message", ABSENT, "containers with unready.*", given="status.phase=Failed"),
    Accepted(rf"{STATUS}\.(allocatedR|r)esources.*", ANY, ABSENT, given="event Warning Failed "),
    Accepted("directory file /containers/[^/]+/0", r"\['-rw-rw-rw-', 0, 0, 0, 1, '']", ABSENT, given=".*non-root policy"),
    # For a container that could not start, containerd reports the year 1970 and keeps no log.
    Accepted(rf"{STATUS}\.state.terminated.startedAt", "None", "<time>", given=".*reason=StartError"),
    Accepted("log link .*", ANY, ABSENT, given=".*reason=StartError"),
    # Troupe's messages name the cause.
    Edited("event Warning Failed .*|status.*message", "containerd task: failed to create shim "),
    Edited("event Warning Failed .*|status.*message", r'failed to expand subPathExpr .*?: (missing value for )"(\w+)"', r"\1\2"),
    Accepted("event Normal Killing .*", r"Container \S+ failed (liveness|startup) probe", r"Stopping container \S+"),
    # A hook's connection is not reused, and its response is not read for content.
    Edited(f"{CONTAINER} log GET .*(preStop|moved).*", "; (Accept-Encoding: gzip|Connection: close)"),
    # The links in a volume belong to root. A link's owner grants no access.
    Edited(f"({CONTAINER}|directory) file .*", r"(?<=^\['lrwxrwxrwx', )\d+, \d+(?=, 0, b'\.\.(data/|<time>))", "0, 0"),
    # Troupe declares some features of its own, and does not serve WebSockets on the kubelet's port.
    Accepted("node.status.declaredFeatures", ANY, ANY),
    # Kubernetes reports this field from 1.37.
    Accepted("node.status.nodeInfo.runningInUserNamespace", ANY, ABSENT),
    # Test setup: on a busy machine, containerd can lose the connection to the shim of a container that it is stopping.
    Accepted("event Warning FailedKillPod pod", ABSENT, '.*: ttrpc: closed"'),
    # Test setup: the kubelet can retry a mount of a deleted pod after it has stopped watching the pod's Secrets and ConfigMaps.
    Edited("event Warning FailedMount pod", rf"{UNREGISTERED} \| | \| {UNREGISTERED}"),
    # Test setup: Troupe's node also runs the control plane and DNS, and containerd has a pause image and a second handler.
    Accepted("node.metadata.labels.node-role.kubernetes.io/control-plane", "", ABSENT),
    Accepted("node.metadata.annotations.troupe.dev/(dns-port|not-serving)", ANY, ANY),
    Edited("node.status.images", "'docker.io/library/troupe-pause:1', "),
    Accepted(r"node.status.runtimeHandlers\.crun\..*", ABSENT, ANY),
    Edited("node.status.runtimeHandlers order", "'crun', "),
]


def rules(kind):
    return [rule for rule in KNOWN if isinstance(rule, kind)]


def with_common_keys(facts):
    for rule in rules(Moved):
        facts = {re.sub(rule.key, rule.replacement, key): value for key, value in facts.items()}
    return facts


def is_known(key, ours, theirs, reference):
    for rule in rules(Edited):
        if re.fullmatch(rule.key, key):
            ours, theirs = (re.sub(rule.part, rule.replacement, value) or ABSENT for value in (ours, theirs))
    return ours == theirs or any(
        all(re.fullmatch(pattern, text, re.DOTALL) for pattern, text in zip(rule[:3], (key, ours, theirs), strict=True))
        and any(re.match(rule.given, f"{name}={value}") for name, value in reference.items())
        for rule in rules(Accepted)
    )


def differences(ours, theirs):
    """Returns both values of each fact that differs in a way that is not listed here."""
    ours, theirs = with_common_keys(ours), with_common_keys(theirs)
    pairs = {key: (ours.get(key, ABSENT), theirs.get(key, ABSENT)) for key in sorted({*ours, *theirs})}
    return {key: pair for key, pair in pairs.items() if pair[0] != pair[1] and not is_known(key, *pair, theirs)}
