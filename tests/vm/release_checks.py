"""The checks of the tarball under systemd and of arm64. Each list runs in order, on a machine of its own."""

from collections import Counter
from collections.abc import Callable

import arm64_machine
from machine import Machine, expect

Checks = dict[str, Callable[[Machine], None]]

WAIT_SECONDS = 300
HOST_PROGRAMS = "runc crun conmon nft iptables haproxy restic"
SCRIPT_CHECKS = "sample policy ingress host_port crun time_zone backup doctor".split()
# The PIDs of the sample image's containers, with their start times because PIDs are reused.
PODS = "for p in $(pgrep -f '^.*sh /bin/serve'); do echo $p $(cut -d' ' -f22 /proc/$p/stat); done | sort"
MEMORY_BY_PROCESS = """for p in /proc/[0-9]*; do
  name=$(cat $p/comm 2>/dev/null) || continue
  case $name in troupe | conmon | log-writer | kubelet) echo $name $(awk '/^Pss:/ { print $2 }' $p/smaps_rollup) ;; esac
done"""
ARM64_MIB_MAX = 88  # 1.25 times the memory of a new amd64 node in docs/reference/benchmarks.md
MOUNTING_POD = """apiVersion: v1
kind: Pod
metadata: {name: %s}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: docker.io/library/troupe-sample:1
    securityContext: {capabilities: {add: [SYS_ADMIN]}, %s}
"""


def from_script(examples: str, names: list[str], prefix: str = "") -> Checks:
    """Returns checks of tests/release/checks.sh. `prefix` is a command that runs its arguments on the node."""

    def check(name: str) -> Callable[[Machine], None]:
        def run(m: Machine) -> None:
            m.run(f'{prefix} env CHECK_SECONDS={WAIT_SECONDS} sh -c "$(cat /mnt/checks.sh)" checks.sh {examples} {name}', 1200)

        return run

    return {name: check(name) for name in names}


def check_debian_host(m: Machine) -> None:
    m.run("set -e; grep ^13 /etc/debian_version; test -d /run/systemd/system; test -f /sys/fs/cgroup/cgroup.controllers")
    m.run("aa-enabled")


def check_bare_debian_host(m: Machine) -> None:
    check_debian_host(m)
    found = m.call(f"command -v {HOST_PROGRAMS}; ls -d /usr/lib/cni /usr/libexec/cni /opt/cni 2>/dev/null")[1]
    expect(found == "", f"the host has programs that must come from the bundle: {found}")


def check_install(m: Machine) -> None:
    m.run("sh /mnt/install.sh /mnt/troupe.tar.gz")
    expect(m.run("systemctl is-enabled troupe") == "enabled\n", "the service is not enabled")


def check_start(m: Machine) -> None:
    m.run("systemctl start troupe")
    m.wait_for("troupe status --ready", WAIT_SECONDS)


def check_apparmor(m: Machine) -> None:
    """Only AppArmor keeps a container that has CAP_SYS_ADMIN from mounting."""
    for name, context in (("confined", ""), ("unconfined", "appArmorProfile: {type: Unconfined}")):
        m.run(f"troupe kubectl apply -f - <<'END'\n{MOUNTING_POD % (name, context)}END")
    m.run(f"troupe kubectl wait --for=condition=Ready pod/confined pod/unconfined --timeout={WAIT_SECONDS}s")
    for pod in ("confined", "crun", "deployment/web"):
        profiles = m.run(f"troupe kubectl exec {pod} -- cat /proc/1/attr/current /proc/self/attr/current")
        expect(profiles == "troupe-default (enforce)\n" * 2, f"the profiles of {pod} and of an exec in it: {profiles}")
    m.run("troupe kubectl exec unconfined -- mount -t tmpfs tmpfs /www")
    error = m.call("troupe kubectl exec confined -- mount -t tmpfs tmpfs /www")[1]
    expect("permission denied" in error.lower(), f"AppArmor did not deny the mount: {error}")
    m.run("troupe kubectl delete pod confined unconfined")


def check_cgroup_options(m: Machine) -> None:
    """A privileged container mounts the cgroup file system in the host's namespace, which can reset the host's options."""
    options = "findmnt -no OPTIONS /sys/fs/cgroup"
    before = m.run(options)
    expect("nsdelegate" in before, f"systemd did not set nsdelegate: {before}")
    m.run("troupe kubectl run privileged --privileged --image docker.io/library/troupe-sample:1")
    m.run(f"troupe kubectl wait --for=condition=Ready pod/privileged --timeout={WAIT_SECONDS}s")
    after = m.run(options)
    expect(after == before, f"the options changed from {before} to {after}")
    m.run("troupe kubectl delete pod privileged")


def upgrade_bundle(m: Machine, home: str) -> None:
    """Upgrades the bundle in `home` to a tarball that differs only in its checksum."""
    tarball = bytearray((m.share / "troupe.tar.gz").read_bytes())
    tarball[4] ^= 1  # This byte belongs to gzip's timestamp.
    (m.share / "next.tar.gz").write_bytes(tarball)
    node = m.run("cat /var/lib/troupe/lock").strip()
    before = m.run(f"stat -Lc %i /proc/{node}/exe")
    m.run("troupe upgrade /mnt/next.tar.gz --timeout 15m", 1800)
    m.run(f'echo "$(cat {home}/tarball.sha256)  /mnt/next.tar.gz" | sha256sum --check')
    m.run("if [ -d /run/systemd/system ]; then systemctl is-active troupe; else rc-service troupe status; fi")
    m.run(f"test /proc/{node}/exe -ef {home}/bin/troupe")
    expect(m.run(f"stat -Lc %i /proc/{node}/exe") != before, "the node still runs the old bundle")


def check_upgrade(m: Machine) -> None:
    before = m.run(PODS)
    expect(before != "", "no pod is running")
    upgrade_bundle(m, "/usr/local/lib/troupe")
    from_script(TARBALL_EXAMPLES, ["survived"])["survived"](m)
    expect(m.run(PODS) == before, "pods were restarted")


def check_reboot(m: Machine) -> None:
    m.reboot()
    m.wait_for("systemctl is-active troupe", WAIT_SECONDS)


TARBALL_EXAMPLES = "/usr/local/lib/troupe/share/doc/troupe/examples"
TARBALL: Checks = {
    "host": check_bare_debian_host,
    "install": check_install,
    "start": check_start,
    **from_script(TARBALL_EXAMPLES, SCRIPT_CHECKS),
    "apparmor": check_apparmor,
    "cgroup_options": check_cgroup_options,
    "upgrade": check_upgrade,
    "reboot": check_reboot,
    **from_script(TARBALL_EXAMPLES, ["survived"]),
}


def memory_by_process(m: Machine) -> Counter[str]:
    usage: Counter[str] = Counter()
    for line in m.run(MEMORY_BY_PROCESS).splitlines():
        name, kib = line.split()
        usage[name] += int(kib)
    return usage


def settled_memory(m: Machine) -> Counter[str]:
    """Reads until the total stops falling, because the allocator releases freed pages gradually."""
    before = memory_by_process(m)
    while (usage := memory_by_process(m)).total() < 0.999 * before.total():
        before = usage
    return usage


def arm64(page_kib: int) -> Checks:
    def check_host(m: Machine) -> None:
        found = m.run("uname -m; grep -m 1 KernelPageSize /proc/self/smaps").split()
        expect(found == ["aarch64", "KernelPageSize:", str(page_kib), "kB"], f"the machine has {' '.join(found)}")

    def check_up(m: Machine) -> None:
        m.run("troupe up --detach")

    def check_memory(m: Machine) -> None:
        """Counts the same processes as tests/bench/node, with as many pods. Emulation is too slow for their probes."""
        running = len(m.run("troupe kubectl get pods -o name").split())
        m.run(f"troupe kubectl create deployment more --image docker.io/library/troupe-sample:1 --replicas {30 - running}")
        m.run("troupe kubectl rollout status deployment/more --timeout 15m", 1000)
        usage = settled_memory(m)
        total = usage.total() / 1024
        print(f"PSS with 30 pods: {total:.0f} MiB ({', '.join(f'{name} {kib / 1024:.0f}' for name, kib in usage.items())})")
        m.run("troupe kubectl delete deployment more --cascade=foreground", 1000)
        expect(usage["troupe"] > 0 and usage["conmon"] > 0, "the node's processes were not found")
        expect(total <= ARM64_MIB_MAX, f"the limit is {ARM64_MIB_MAX} MiB")

    checks = from_script(f"{arm64_machine.RELEASE}/share/doc/troupe/examples", SCRIPT_CHECKS)
    return {"host": check_host, "start": check_up, "sample": checks["sample"], "memory": check_memory, **checks}
