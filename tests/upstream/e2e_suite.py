"""Kubernetes' e2e suite. Each spec runs in its own process, so it has its own timeout and log.

The sets other than `default` leave out Disruptive, Flaky, Alpha and Windows specs. Of the specs that are generated for each
volume driver, they contain only those for inline `emptyDir` and `hostPath` volumes. Each of the three nodes has its own
`topology.kubernetes.io/zone` label and its data directory at `/run/kubelet`. Load balancers get their addresses from a pool.

Slow and HPA specs start first, and get three times the `--timeout`. The runner skips the specs whose image is missing, and
those that need `CAP_SYS_RESOURCE` on a machine without it.
"""

import contextlib
import os
import re
import tempfile
from collections.abc import Iterator

from fleet import API_PORT, Fleet
from hosts.network import host_port
from real_images import run

from . import images
from .results import FAILED, PASSED, SKIPPED, TIMED_OUT, Result
from .suite import LOAD_BALANCER_POOL, RunTest, Suite, check_nodes, digest, progress, run_logged

# These images are optional. Without them, the specs that match are skipped instead of waiting for a timeout.
SPECS_OF_IMAGE = {
    **dict.fromkeys(("sample-apiserver", "etcd"), r"Sample API Server|OpenAPI V3 for Aggregated APIServer"),
    **dict.fromkeys(images.CSI_PROGRAMS, r"CSI Mock|MutableCSINodeAllocatableCount"),
    "hostpathplugin": r"CSI Mock|MutableCSINodeAllocatableCount|\[DRA\] control plane",
    "resource-consumer": r"\[Feature:HPA\].*\((scale resource|non-default behavior|configurable tolerance)",
    "apparmor-loader": r"load AppArmor profiles",
    "nfs": r"PersistentVolumes NFS",
}

# These resizes restart a Guaranteed container. The specs then expect an oom_score_adj that needs CAP_SYS_RESOURCE.
SPECS_WITH_NEGATIVE_OOM_SCORE = re.compile(
    r"guaranteed qos - 1 container with resize policy (\[\S+\] )?(cpu & mem restart .*resizing (cpu|mem|only)"
    r"|cpu restart resizing (cpu|only pod-level cpu)|mem restart resizing (mem|cpu & mem|only pod-level mem))"
)

SETS = {
    "default": "the conformance specs, used without this flag",
    "standard": "other specs that are not Slow, Serial, Disruptive, Flaky, Alpha or tied to a Feature",
    "slow": "the Slow and Serial specs of apps, node, scheduling and api-machinery",
    "features": "the specs of supported features",
    "dual-stack": "the specs that need --ip-families IPv4,IPv6",
}
KUBELET_ROOT = "/run/kubelet"  # Each host has its own /run.
SLOW_TIMEOUT_FACTOR = 3
SLOW_SIGS = {"sig-apps", "sig-node", "sig-scheduling", "sig-api-machinery"}
FEATURES = {
    "BootstrapTokens",
    "HPA",
    "InPlacePodVerticalScaling",
    "LoadBalancer",
    "NetworkPolicy",
    "NodeAuthorizer",
    "PodLevelResources",
    "UserNamespacesSupport",
}
# Most storage specs are generated for each volume driver and pattern. These combinations need no server or special disk.
VOLUME_SPECS = re.compile(r"\[Driver: (emptydir|hostPath)\] \[Testpattern: Inline-volume \(default fs\)\]")


def sets_of(name: str) -> set[str]:
    """The sets that contain a spec, according to the tags in its name."""
    tags = set(re.findall(r"\[([^][]+)\]", name))
    if "Conformance" in tags:
        return {"default"}
    if tags & {"Disruptive", "Flaky", "Alpha", "sig-windows"} or ("[Driver: " in name and not VOLUME_SPECS.search(name)):
        return set()
    if "FeatureGate:ClusterTrustBundle" in tags and "FeatureGate:PodCertificateRequest" not in tags:
        return {"features"}
    if features := {tag.removeprefix("Feature:") for tag in tags if tag.startswith("Feature:")}:
        if "IPv6DualStack" in features:
            return {"dual-stack"} if features <= FEATURES | {"IPv6DualStack"} else set()
        return {"features"} if features <= FEATURES else set()
    if tags & {"Slow", "Serial"}:
        return {"slow"} if tags & SLOW_SIGS else set()
    return {"standard"}


def skip_reason(name: str, missing_images: set[str], can_lower_oom_score: bool) -> str:
    """Why a spec could only wait for its timeout on this machine, or an empty string."""
    for image in sorted(missing_images):
        if re.search(SPECS_OF_IMAGE[image], name):
            return f"--images has no {image} image"
    if not can_lower_oom_score and SPECS_WITH_NEGATIVE_OOM_SCORE.search(name):
        return "the test machine lacks CAP_SYS_RESOURCE, so oom_score_adj cannot be negative"
    return ""


def label_zones(fleet: Fleet) -> None:
    """Puts each node that runs pods into its own zone, because the topology specs skip a cluster with fewer than three."""
    kubectl = fleet.kubectl(fleet.hosts[0])
    for number, node in enumerate(kubectl.names("nodes"), 1):
        kubectl.run("label", "node", node, f"topology.kubernetes.io/zone=zone-{number}", "topology.kubernetes.io/region=region-1")


def add_external_client_address(fleet: Fleet) -> None:
    """Makes the specs reach load balancers from outside the nodes' /16, because they take such a source for a node's."""
    if "IPv4" not in fleet.hosts.families:
        return
    address = "10.78.0.250"
    fleet.hosts.outside.run("ip", "address", "add", address, "dev", "eth0")
    fleet.hosts.outside.run("ip", "route", "add", LOAD_BALANCER_POOL, "dev", "eth0", "src", address)
    for host in fleet.hosts:
        host.run("ip", "route", "add", address, "dev", "eth0")


def move_to_kubelet_root(fleet: Fleet) -> None:
    """Restarts each kubelet with its data directory on a shared mount, at the one path that CSI and DRA drivers expect.

    A node cannot be created there: it names its cgroups after its first path, and all hosts share the machine's cgroups.
    """
    for host in (host for host in fleet.hosts if host in fleet.processes):
        fleet.processes[host].stop()
        host.run(*host.inside("mount", "--bind", "--make-shared", "--mkdir", host.data, KUBELET_ROOT))
        fleet.data_dirs[host] = KUBELET_ROOT
        fleet.again(host)


def parse_spec_list(output: str) -> list[str]:
    return sorted(set(re.findall(r"^ {4}\S+:\d+: (.+)$", output, re.M)))


def focus(name: str) -> str:
    """A Go regular expression for exactly this spec. Ginkgo matches it against the suite's name and the spec's name."""
    return "^Kubernetes e2e suite " + re.sub(r"[\\.+*?()|\[\]{}^$]", r"\\\g<0>", name) + "$"


def parse_output(output: str, status: int | None) -> tuple[str, str]:
    """The state of a spec and the reason for it. A pass needs both Ginkgo's summary and the exit status 0."""

    def first(markers: str) -> str:
        # Ginkgo prints the location before the message, as "in [It]", and after it, as "In [It]".
        found = re.search(rf"^ *\[(?:{markers})\] (?!in \[)(.*(?:\n(?! *In \[).+){{0,2}})", output, re.M)
        return " ".join(found[1].split())[:300] if found else ""

    if status is None:
        return TIMED_OUT, first("FAILED|PANICKED") or "the spec did not finish within --timeout"
    summary = re.findall(r"^(?:SUCCESS|FAIL)!.* -- (\d+) Passed \| (\d+) Failed", output, re.M)
    if status != 0 or not summary or int(summary[-1][1]):
        return FAILED, first("FAILED|PANICKED|TIMEDOUT|INTERRUPTED") or f"exit status {status}: {' '.join(output.split())[-200:]}"
    if int(summary[-1][0]):
        return PASSED, ""
    if re.search(r"^Will run 0 of", output, re.M):
        return FAILED, "the binary selected no spec with this name"
    return SKIPPED, first("SKIPPED")


class E2eSuite(Suite):
    def tests(self) -> list[str]:
        with tempfile.TemporaryDirectory() as directory:  # The binary leaves temporary files behind.
            return parse_spec_list(run("env", f"TMPDIR={directory}", self.options.e2e_test, "--list-tests"))

    def inputs(self) -> dict[str, str]:
        files = (source / "index.json" if source.is_dir() else source for source in images.sources_in(self.options.images))
        return {
            "e2e.test": digest(self.options.e2e_test),
            "set of images": " ".join(map(digest, files)),
            "placement": self.options.placement,
            "IP families": self.options.ip_families,
        }

    def in_set(self, key: str, name: str) -> bool:
        return key in sets_of(name)

    def is_serial(self, name: str) -> bool:
        return "[Serial]" in name or "[Disruptive]" in name

    def is_slow(self, name: str) -> bool:
        return "[Slow]" in name or "[Feature:HPA]" in name

    @contextlib.contextmanager
    def start(self) -> Iterator[RunTest]:
        sources = images.sources_in(self.options.images)
        cluster = self.spread_hosts if self.options.placement == "spread" else self.three_hosts
        self.families = tuple(self.options.ip_families.split(","))
        with cluster("embedded") as fleet:
            move_to_kubelet_root(fleet)
            label_zones(fleet)
            add_external_client_address(fleet)
            progress("Loading images")
            loaded = images.load(fleet, sources)
            images.serve_mirror(fleet, sources, loaded)
            missing = set(SPECS_OF_IMAGE) - {images.short_name(name) for name in loaded}
            can_lower_oom_score = fleet.hosts[0].call("sh", "-c", "echo -997 >/proc/self/oom_score_adj").returncode == 0
            yield lambda name: self.run_spec(fleet, name, skip_reason(name, missing, can_lower_oom_score))

    def run_spec(self, fleet: Fleet, name: str, reason_to_skip: str) -> Result:
        if reason_to_skip:
            return Result(name, SKIPPED, reason_to_skip)
        timeout = self.options.timeout * (SLOW_TIMEOUT_FACTOR if self.is_slow(name) else 1)
        command = fleet.hosts.outside.beside(
            self.options.e2e_test,
            f"--kubeconfig={fleet.kubeconfig}",
            f"--host=https://{host_port(fleet.hosts[0].address, API_PORT)}",
            f"--kubectl-path={self.options.kubectl}",
            f"--kubelet-root-dir={KUBELET_ROOT}",
            "--provider=skeleton",
            "--disable-log-dump",
            "--ginkgo.no-color",
            "--ginkgo.v",
            f"--ginkgo.timeout={timeout + 3600}s",
            f"--ginkgo.focus={focus(name)}",
        )
        env = {
            "PATH": f"{self.options.kubectl.parent}:{os.environ['PATH']}",
            "HOME": fleet.hosts.home,
            "TMPDIR": fleet.hosts.home,
            "GOGC": "400",  # Each process first builds thousands of specs, which needs fewer collections with a larger heap.
        }
        log = self.log_path(name)
        status = run_logged(command, log, timeout, env)
        check_nodes(fleet)
        return Result(name, *parse_output(log.read_text(errors="replace"), status), log=str(log))
