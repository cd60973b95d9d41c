"""What must hold on a machine where a user installs the package. Each `check_` function is a check; they run in the order
of this file, on one machine, each on what the ones before have left. `m` is the machine: `m.run(SCRIPT)` runs a shell script
there as root and fails if it does, `m.wait_for(SCRIPT)` repeats it until it succeeds. A new check is a new function.
"""

import contextlib
import re
from collections.abc import Iterator

from machine import Machine, MachineFailure, expect
from release_checks import PODS, upgrade_bundle

# The package recommends the first two. The checks themselves need the others.
PACKAGES = """kubernetes-client uidmap man-db libpam-systemd nftables iptables ufw firewalld containerd
containernetworking-plugins"""
SAMPLE_IMAGE = "/usr/share/doc/troupe/examples/sample-image.tar"
KUBECTL = "export KUBECONFIG=/var/lib/troupe/kubeconfig\n"
ASK = KUBECTL + "kubectl exec deploy/web -- wget -qO- http://web.default.svc.cluster.local/"
# What every pod needs: names of the cluster, services, the API server. Each question has a connection of its own.
REACH = (
    KUBECTL
    + """kubectl exec deploy/web -- sh -c '
for i in 1 2 3 4 5 6 7 8 9 10 11 12; do timeout 5 wget -qO/dev/null http://web.default.svc.cluster.local/ || exit 1; done
nc -w 5 $KUBERNETES_SERVICE_HOST $KUBERNETES_SERVICE_PORT </dev/null'"""
)
LONELY = """apiVersion: v1
kind: Pod
metadata: {name: %s}
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 5
  shareProcessNamespace: %s
  containers: [{name: c, image: "docker.io/library/troupe-sample:1", command: [sh, -c, "%s"]}]
"""
LIMITED = """apiVersion: v1
kind: Pod
metadata: {name: limited}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: c
    image: docker.io/library/troupe-sample:1
    command: [sleep, "8888"]
    resources: {limits: {cpu: 500m, memory: 64Mi}, requests: {cpu: 10m, memory: 32Mi}}
"""
DELAY = """name: delay
app: {manifests: /usr/share/doc/troupe/examples/web.yaml}
ready: 10m
converge: 10m
faults: [{fault: delay, by: 4s, for: 15s, pods: app=web, count: all}]
checks: [{http: "http://web/", every: 1s, timeout: 5s, errorBudget: 100%}]
"""
CONTAINERD = """version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "docker.io/library/troupe-pause:1"
  cni.bin_dir = "/usr/lib/cni"
  containerd.runtimes.runc = {runtime_type = "io.containerd.runc.v2", options = {SystemdCgroup = true}}
"""
SECOND_HOST = """set -e; ip netns add second
ip link add first type veth peer name eth0 netns second; ip addr add 10.88.0.1/24 dev first; ip link set first up
ip -n second addr add 10.88.0.2/24 dev eth0; ip -n second link set eth0 up; ip -n second link set lo up
ip -n second route add default via 10.88.0.1"""
CLAIM = """apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: %s}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
"""
# At any instant, the first volume has as many lines as the second, or one more.
WRITER = """apiVersion: v1
kind: Pod
metadata: {name: writer, annotations: {troupe.dev/backup-freeze-timeout: 5m}}
spec:
  terminationGracePeriodSeconds: 1
  volumes: [{name: a, persistentVolumeClaim: {claimName: a}}, {name: b, persistentVolumeClaim: {claimName: b}}]
  containers:
  - name: c
    image: docker.io/library/troupe-sample:1
    command: [sh, -c, "while :; do echo x >>/a/log; echo x >>/b/log; usleep 100000; done"]
    volumeMounts: [{name: a, mountPath: /a}, {name: b, mountPath: /b}]
"""
# Starts a backup, and stops the node as soon as the pod is frozen. The loop starts no processes, because that is slow.
STOP_NODE_DURING_FREEZE = """node=$(cat $(dirname $KUBECONFIG)/lock)
troupe volume backup a & backup=$!
until [[ $(<"$cgroup/cgroup.events") = *"frozen 1"* ]]; do
  kill -0 $backup || { echo "the backup ended without a freeze"; exit 1; }
done
trap 'kill -CONT $node || true' EXIT
kill -STOP $node
"""


def pods(m: Machine) -> str:
    found = m.run(PODS)
    expect(len(found.splitlines()) == 3, f"not three pods: {found}")
    return found


def sample_answers(m: Machine) -> None:
    m.wait_for(KUBECTL + "kubectl rollout status deploy/web --timeout=60s")
    expect("Hello from web-" in m.wait_for(ASK), "the Service does not answer")


def lonely(m: Machine, name: str, command: str, shared: bool = False) -> None:
    """A pod that nobody starts again."""
    text = LONELY % (name, str(shared).lower(), command)
    m.run(KUBECTL + f"kubectl apply -f - <<'END'\n{text}END")
    m.wait_for(KUBECTL + f"kubectl wait --for=condition=Ready pod/{name} --timeout=60s")


def service_property(m: Machine, name: str) -> str:
    return m.run(f"systemctl show -P {name} troupe").strip()


def volume_path(m: Machine, cluster: str, claim: str) -> str:
    name = f"$(kubectl get pvc {claim} -o jsonpath={{.spec.volumeName}})"
    return m.run(cluster + f"echo $(dirname $KUBECONFIG)/volumes/{name}").strip()


@contextlib.contextmanager
def writer_pod(m: Machine, cluster: str) -> Iterator[str]:
    """Yields a script prefix that sets $cgroup to the pod's cgroup, and $log to a file that the pod appends to."""
    m.run(cluster + f"kubectl apply -f - <<'END'\n{CLAIM % 'a'}{CLAIM % 'b'}{WRITER}END")
    try:
        m.wait_for(cluster + "kubectl wait --for=condition=Ready pod/writer --timeout=60s")
        path = volume_path(m, cluster, "a")
        m.run(f"cd {path} && seq 2000 | xargs touch")  # These files prolong the freeze.
        cgroup = m.run("dirname $(cut -d: -f3 /proc/$(pgrep -of '>>/a/log')/cgroup)").strip()
        yield cluster + f"set -e; cgroup=/sys/fs/cgroup{cgroup} log={path}/log\n"
    finally:
        m.wait_for(cluster + "kubectl delete pod writer --ignore-not-found && kubectl delete pvc --all")
        m.wait_for(cluster + 'test -z "$(kubectl get pv -o name)"', 300)


def expect_thawed(m: Machine, writer: str) -> None:
    """Waits for less than the pod's freeze timeout, after which the pod would thaw anyway."""
    lines = int(m.run(writer + "wc -l <$log"))
    m.wait_for(writer + f"grep -x 'frozen 0' $cgroup/cgroup.events && test $(wc -l <$log) -gt {lines}", 120)


def expect_freeze_during_backup(m: Machine, writer: str) -> None:
    while_frozen = """lines=$(wc -l <$log)
systemctl daemon-reload
grep -x 'frozen 1' $cgroup/cgroup.events
test $(wc -l <$log) = $lines
kill -CONT $node; wait $backup"""
    m.run(writer + STOP_NODE_DURING_FREEZE + while_frozen, 1800)
    expect_thawed(m, writer)


def check_install(m: Machine) -> None:
    m.run("apt-get install -y /mnt/troupe.deb", 3600)
    expect(m.run("systemctl is-enabled troupe") == "enabled\n", "not enabled")
    expect(m.call("systemctl is-active troupe")[1] == "inactive\n", "it must not start by itself")
    expect("troupe store check" in m.run("man troupe | col -b"), "the manual page lacks commands")


def check_start(m: Machine) -> None:
    m.run("systemctl start troupe", 1800)
    expect(m.run("ps -o comm= $(systemctl show -P MainPID troupe)") == "troupe\n", "it is called otherwise")
    m.wait_for(KUBECTL + "kubectl wait --for=condition=Ready node --all --timeout=60s")


def check_sample(m: Machine) -> None:
    m.run(f"troupe image load {SAMPLE_IMAGE}")
    m.run(KUBECTL + "kubectl apply -f /usr/share/doc/troupe/examples/web.yaml")
    sample_answers(m)


def check_services_between_pods_of_one_node(m: Machine) -> None:
    m.run("grep -q ^br_netfilter /proc/modules")
    m.run(REACH)
    conditions = m.run(KUBECTL + "kubectl get nodes -o jsonpath='{.items[0].status.conditions[*].type}'")
    expect("PodNetworkDegraded" not in conditions, conditions)


def check_control_groups(m: Machine) -> None:
    lonely(m, "shared", "sleep 9999", shared=True)
    together = m.run(KUBECTL + "kubectl exec shared -- ps")
    expect("sleep 9999" in together and "pause" in together, f"not one process namespace: {together}")
    group = m.run("cut -d: -f3 /proc/$(pgrep -f '^sleep 9999')/cgroup").strip()
    expect(m.run(f"cat /sys/fs/cgroup{group}/memory.oom.group") == "1\n", "a part of a container may be killed alone")
    metrics = KUBECTL + "kubectl get --raw /api/v1/nodes/debian/proxy/metrics/cadvisor"
    m.wait_for(metrics + " | grep '^container_pressure_cpu_waiting_seconds_total.*shared.*} [0.]*[1-9]'", 120)
    m.run(KUBECTL + "kubectl delete pod shared")


def check_workloads_have_qos_weights_and_cannot_exhaust_the_node(m: Machine) -> None:
    node = service_property(m, "MainPID")
    expect(m.run(f"cat /proc/{node}/oom_score_adj") == "-999\n", "the node lacks the kubelet's OOM score")
    before = pods(m)
    lonely(m, "greedy", "sleep 7777; true")
    score = m.run(KUBECTL + "kubectl exec greedy -- cat /proc/1/oom_score_adj /proc/self/oom_score_adj")
    expect(score == "1000\n1000\n", f"the OOM scores of a BestEffort container and of an exec: {score}")
    weight = m.run("cat /sys/fs/cgroup/kubepods-*/besteffort/cpu.weight")
    expect(weight == "1\n", f"the CPU weight of BestEffort pods: {weight}")
    expect(m.run("cat /sys/fs/cgroup/kubepods-*/memory.max") != "max\n", "pods have no common memory limit")
    m.call(KUBECTL + "kubectl exec greedy -- sh -c 'for i in 1 2 3 4; do dd if=/dev/zero of=/dev/null bs=900M & done; wait'")
    m.wait_for(KUBECTL + "kubectl get pod greedy -o json | grep -E 'OOMKilled|Evicted'", 300)
    expect(service_property(m, "MainPID") == node, "the node was killed")
    m.run(KUBECTL + "kubectl delete pod greedy")
    expect(pods(m) == before, "other pods were evicted too")
    m.wait_for(KUBECTL + "kubectl wait --for=condition=MemoryPressure=False node --all --timeout=60s")
    sample_answers(m)


def check_workloads_signal_their_children_under_a_stacked_profile(m: Machine) -> None:
    """On Debian 13, crun has a profile of its own, on which it stacks the container's."""
    stacked = "aa-exec -p 'troupe-default//&crun' -- sh -c "
    m.run(stacked + "'cat /proc/self/attr/current; sleep 30 & kill $!'")
    expect(m.call(f'sleep 30 & {stacked} "kill $!"')[0] != 0, "a container can signal the host's processes")


def check_flushed_rules_come_back(m: Machine) -> None:
    m.run("systemctl restart nftables")
    m.wait_for("nft list ruleset | grep -q masquerade", 10)
    m.wait_for(REACH, 60)


def check_ufw(m: Machine) -> None:
    m.run("ufw --force enable")
    m.wait_for(REACH, 60)
    m.run("ufw --force disable")


def check_firewalld(m: Machine) -> None:
    m.run("systemctl start firewalld")
    m.wait_for(REACH, 60)
    m.run("systemctl stop firewalld")
    m.wait_for(REACH, 60)


def check_old_iptables(m: Machine) -> None:
    """Troupe does not edit a hand-written firewall. It reports commands that let the traffic of pods pass."""
    blocked = KUBECTL + """kubectl get node -o jsonpath='{..conditions[?(@.reason=="FirewallClosed")].message}'"""
    m.run("iptables-legacy -A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT; iptables-legacy -A INPUT -i lo -j ACCEPT")
    try:
        rules = m.run("iptables-legacy -A INPUT -j REJECT; iptables-legacy -A FORWARD -j REJECT; iptables-legacy -S")
        message = m.wait_for(blocked + " | grep INPUT | grep FORWARD", 60)
        expect(m.run("iptables-legacy -S") == rules, "Troupe edited the firewall")
        m.run("\n".join(re.findall(r"run '(.*?)'(?:;|$)", message)))
        m.wait_for(REACH, 60)
        m.wait_for(f'message=$({blocked}) && test -z "$message"', 60)
    finally:
        m.run("iptables-legacy -F INPUT; iptables-legacy -F FORWARD")


def check_restart_leaves_pods_alone(m: Machine) -> None:
    before, main = pods(m), service_property(m, "MainPID")
    broken = "echo TROUPE_API_PORT=high >>/etc/default/troupe; troupe restart 2>&1; sed -i '$d' /etc/default/troupe"
    expect("was not restarted" in m.run(broken), "invalid settings were accepted")
    expect(service_property(m, "MainPID") == main, "invalid settings stopped the node")
    m.run("troupe restart && troupe status --ready", 1800)
    expect(service_property(m, "MainPID") not in (main, "0"), "systemd did not restart the node")
    expect(pods(m) == before, "pods were restarted")
    sample_answers(m)
    expect(pods(m) == before, "pods were restarted later")


def check_upgrade_leaves_pods_alone(m: Machine) -> None:
    before, main = pods(m), service_property(m, "MainPID")
    m.run("apt-get install -y --reinstall /mnt/troupe.deb", 3600)
    m.wait_for("systemctl is-active troupe")
    expect(service_property(m, "MainPID") != main, "the old program runs on")
    sample_answers(m)
    expect(pods(m) == before, "pods were restarted")


def check_upgrade_command(m: Machine) -> None:
    before = pods(m)
    upgrade_bundle(m, "/usr/lib/troupe")
    sample_answers(m)
    expect(pods(m) == before, "pods were restarted")


def check_watchdog_restarts_only_a_node_that_hangs(m: Machine) -> None:
    m.wait_for("systemctl show -P WatchdogUSec troupe | grep -x 2min", 120)
    expect(service_property(m, "NRestarts") == "0", "systemd restarted the node in an earlier check")
    before, timeout = pods(m), 30
    m.run(f"echo TROUPE_WATCHDOG_SECONDS={timeout} >>/etc/default/troupe; systemctl restart troupe", 1800)
    try:
        armed = f"systemctl show -P WatchdogUSec troupe | grep -x {timeout}s"
        m.wait_for(armed, 120)
        main = service_property(m, "MainPID")
        # A node that wrongly detects a hang is restarted after twice the timeout.
        end = int(service_property(m, "WatchdogTimestampMonotonic")) + 3 * timeout * 10**6
        m.run("systemctl daemon-reload")
        m.wait_for(f"test $(systemctl show -P WatchdogTimestampMonotonic troupe) -gt {end}")
        expect(service_property(m, "MainPID") == main, "systemd restarted a healthy node")

        m.run(f"kill -STOP {main}")
        m.wait_for(f"test ! -e /proc/{main} && systemctl is-active troupe")
        m.run("journalctl -b -u troupe | grep 'Watchdog timeout'")
        m.wait_for(armed, 120)
        sample_answers(m)
        expect(service_property(m, "NRestarts") == "1", "systemd did not restart the node exactly once")
        expect(pods(m) == before, "pods were restarted")
    finally:
        m.run("sed -i /^TROUPE_WATCHDOG/d /etc/default/troupe; systemctl restart troupe", 1800)


def check_volume_backup_freezes_and_thaws_the_pod(m: Machine) -> None:
    with writer_pod(m, KUBECTL) as writer:
        expect_freeze_during_backup(m, writer)
        m.run("troupe volume restore a --to copy-a && troupe volume restore b --to copy-b", 1800)
        a, b = (int(m.run(f"wc -l <{volume_path(m, KUBECTL, claim)}/log")) for claim in ("copy-a", "copy-b"))
        expect(b > 0 and a - b in (0, 1), f"the volumes are from different times: they have {a} and {b} lines")

        # The service stays stopped, because a node that starts also thaws the pod.
        crash = "grep -x 'frozen 1' $cgroup/cgroup.events; kill -KILL $node $backup; systemctl stop troupe"
        try:
            m.run(writer + STOP_NODE_DURING_FREEZE + crash, 1800)
            expect_thawed(m, writer)
        finally:
            m.run("systemctl start troupe", 1800)
        sample_answers(m)
        restarts = m.run(KUBECTL + "kubectl get pod writer -o jsonpath={..restartCount}")
        expect(restarts == "0", f"the pod was restarted {restarts} times")


def check_doctor(m: Machine) -> None:
    m.wait_for("troupe doctor", 120)


def check_reboot(m: Machine) -> None:
    lonely(m, "deaf", "trap : TERM; while :; do sleep 1; done")
    m.run("mkdir -p /var/log/journal && journalctl --flush")
    m.reboot()
    m.wait_for("systemctl is-active troupe")
    sample_answers(m)
    why = m.run(KUBECTL + "kubectl get pod deaf -o jsonpath='{.status.phase} {..terminated.reason}'")
    expect(why == "Failed ContainerStatusUnknown", f"a pod that is not started again: {why}")
    log = m.run("journalctl -b -1 -u troupe")
    expect("Stopped" in log and "timed out" not in log, f"the pod that ignores SIGTERM held up the reboot:\n{log}")


def check_pods_end_before_the_machine(m: Machine) -> None:
    m.run("echo TROUPE_SHUTDOWN_GRACE_PERIOD=60s >> /etc/default/troupe; systemctl restart troupe", 1800)
    sample_answers(m)
    lonely(m, "polite", "trap 'sleep 1; exit 7' TERM; while :; do sleep 1; done")
    m.reboot()
    m.wait_for("systemctl is-active troupe")
    why = m.run(KUBECTL + "kubectl get pod polite -o jsonpath='{.status.reason} {..terminated.exitCode}'")
    expect(why == "Terminated 7", f"a pod that needs time to end: {why}")
    sample_answers(m)
    m.run("sed -i /GRACE_PERIOD/d /etc/default/troupe; systemctl restart troupe", 1800)


def check_down_stays_down(m: Machine) -> None:
    m.run("troupe down")
    expect(m.call("systemctl is-active troupe")[1] == "inactive\n", "systemd has started it again")
    expect(m.run(PODS) == "", "pods run on")
    m.run("troupe restart && systemctl is-active troupe", 1800)
    sample_answers(m)


def check_join_stores_its_flags_and_starts_the_service(m: Machine) -> None:
    settings, other = "/etc/default/troupe", "--data-dir /var/lib/other"
    m.run(f"troupe down && cp {settings} /tmp/settings && echo TROUPE_DATA_DIR=/var/lib/joined >>{settings}")
    try:
        m.run(f"troupe up --detach --runtime hollow {other} && troupe token create {other} >/tmp/token", 1800)
        join = "troupe join - --runtime hollow --node-name joined </tmp/token"
        m.run(f"{join} --max-pods 42 && systemctl is-active troupe", 1800)
        m.run(f"grep 'MAX_PODS=.42' {settings} && grep '^# Settings of' {settings} && ! grep -Ff /tmp/token {settings}")
        expect("already has --max-pods 42" in m.run(f"! {join} --max-pods 43 2>&1"), "a stored setting was replaced")
        m.run(f"troupe restart && troupe node list {other} | grep joined", 1800)
    finally:
        m.call(f"troupe down --purge --data-dir /var/lib/joined; troupe down --purge {other}")
        m.run(f"cp /tmp/settings {settings} && systemctl restart troupe", 1800)
    sample_answers(m)


@contextlib.contextmanager
def other_cluster(m: Machine, flags: str) -> Iterator[str]:
    """Replaces the service with a new cluster that has these flags. Yields the prefix of scripts that use it."""
    m.run("troupe down")
    prefix = "set -e; export TROUPE_DATA_DIR=/var/lib/other KUBECONFIG=/var/lib/other/kubeconfig\n"
    try:
        m.run(prefix + f"troupe up --detach {flags}; troupe image load {SAMPLE_IMAGE}", 1800)
        yield prefix
    except MachineFailure as e:
        state = m.call(prefix + "kubectl get pods -o wide; kubectl events --types=Warning; tail -n 30 /var/lib/other/troupe.log")
        raise MachineFailure(f"{e}\n{state[1]}") from None
    finally:
        m.run(prefix + "troupe down --purge --force; systemctl start troupe", 1800)


def check_containerd_with_the_systemd_cgroup_driver(m: Machine) -> None:
    m.run(f"cat >/etc/containerd/config.toml <<'END'\n{CONTAINERD}END")
    m.run("systemctl start containerd && ctr --namespace k8s.io images import /mnt/pause.tar")
    slices = "systemctl list-units --all --no-legend 'kubepods*'; ls -d /sys/fs/cgroup/kubepods*.slice 2>/dev/null; true"
    with other_cluster(m, "--runtime unix:///run/containerd/containerd.sock") as cluster:
        m.run(cluster + f"kubectl apply -f - <<'END'\n{LIMITED}END")
        m.wait_for(cluster + "kubectl wait --for=condition=Ready pod/limited --timeout=60s", 300)
        scope = m.run("cut -d: -f3 /proc/$(pgrep -f '^sleep 8888')/cgroup").strip()
        expect(re.fullmatch(r"/kubepods_.*-burstable-pod\w+\.slice/cri-containerd-\w+\.scope", scope) is not None, scope)
        pod = "/sys/fs/cgroup" + scope.rpartition("/")[0]

        def expect_limits(memory_mib: int) -> None:
            limits = m.run(f"systemctl daemon-reload; cat {pod}/memory.max {pod}/cpu.max")
            expect(limits == f"{memory_mib << 20}\n50000 100000\n", f"the pod's limits after a reload: {limits}")

        expect_limits(64)
        patch = '{"spec": {"containers": [{"name": "c", "resources": {"limits": {"memory": "96Mi"}}}]}}'
        m.run(cluster + f"troupe kubectl patch pod limited --subresource resize -p '{patch}'")
        m.wait_for(f"grep -x {96 << 20} /sys/fs/cgroup{scope}/memory.max", 120)
        expect_limits(96)
        usage = "kubectl get --raw /api/v1/nodes/debian/proxy/metrics/resource"
        m.wait_for(cluster + usage + " | grep '^container_memory_working_set_bytes.*limited.*} [1-9]'", 120)
        m.run(cluster + "kubectl delete pod limited")
        m.wait_for(f"test ! -e {pod}", 120)
        with writer_pod(m, cluster) as writer:
            expect_freeze_during_backup(m, writer)
        m.run(cluster + f"kubectl apply -f - <<'END'\n{LIMITED}END")
        m.wait_for(cluster + "kubectl wait --for=condition=Ready pod/limited --timeout=60s", 300)
    expect(m.run(slices) == "", f"left behind: {m.run(slices)}")
    m.run("systemctl stop containerd")


def check_kernel_wireguard(m: Machine) -> None:
    m.run(SECOND_HOST)
    second = "nsenter --net=/run/netns/second troupe"
    data = "--data-dir /var/lib/second"
    with other_cluster(m, "--network wireguard --node-ip 10.88.0.1") as cluster:
        token = m.run(cluster + "troupe token create --roles worker").split()[-1]
        m.run(f"{second} node --detach --join {token} --node-name second {data}", 1800)
        m.run(f"{second} image load {SAMPLE_IMAGE} {data}")
        for node in ("debian", "second"):
            overrides = f'{{"spec": {{"nodeName": "{node}", "terminationGracePeriodSeconds": 1}}}}'
            m.run(cluster + f"kubectl run {node} --image docker.io/library/troupe-sample:1 --overrides '{overrides}'")
        m.wait_for(cluster + "kubectl wait --for=condition=Ready pod --all --timeout=60s", 300)
        for caller, target in (("debian", "second"), ("second", "debian")):
            address = m.run(cluster + f"kubectl get pod {target} -o jsonpath={{.status.podIP}}")
            page = m.wait_for(cluster + f"kubectl exec {caller} -- timeout 10 wget -qO- http://{address}:8080/", 120)
            expect(f"Hello from {target}" in page, page)
        [device] = m.run("ip -o link show type wireguard | cut -d: -f2").split()
        address = m.run(cluster + "kubectl get pod second -o jsonpath={.status.podIP}")
        expect(f"dev {device}" in m.run(f"ip route get {address}"), "pod traffic bypasses the WireGuard device")
        m.run(f"{second} down --purge --force {data}", 1800)
    expect(m.run("ip netns delete second; ip -o link show type wireguard") == "", "the WireGuard device was left behind")


def check_ordinary_user(m: Machine) -> None:
    """A login session has a delegated cgroup, so limits apply. This kernel also has netem."""

    def as_user(script: str) -> str:
        return f"runuser -u dev -- env HOME=/home/dev XDG_RUNTIME_DIR=/run/user/$(id -u dev) sh -ec '{script}'"

    m.run("id dev || useradd --create-home dev; loginctl enable-linger dev")
    m.run(f"cat >/home/dev/pod.yaml <<'END'\n{LIMITED}END\ncat >/home/dev/delay.yaml <<'END'\n{DELAY}END")
    m.wait_for(as_user("systemctl --user is-active default.target"))
    created = m.run(as_user("troupe cluster create dev --nodes 2"), 1800)
    try:
        expect("not enforced" not in created, created)
        m.run(as_user(f"troupe image load {SAMPLE_IMAGE} --cluster dev; troupe kubectl apply -f ~/pod.yaml"))
        m.wait_for(as_user("troupe kubectl wait --for=condition=Ready pod/limited --timeout=60s"))
        limits = m.run(as_user("troupe kubectl exec limited -- cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/cpu.max"))
        expect(limits == "67108864\n50000 100000\n", limits)
        result = m.run(as_user("troupe chaos run ~/delay.yaml --cluster dev"), 1800)
        expect("probes failed" in result, f"the delay had no effect: {result}")
    finally:
        m.run(as_user("troupe cluster delete dev"))
    m.wait_for("! find /sys/fs/cgroup -name 'troupe-cluster-*' | grep .")


def check_workloads_run_without_the_memory_cgroup_and_the_node_reports_it(m: Machine) -> None:
    m.run("systemctl stop troupe; sync")
    m.stop()
    m.start("cgroup_disable=memory")
    m.wait_for("troupe status | grep MemoryCgroupMissing", 300)
    sample_answers(m)


def check_purge_leaves_nothing(m: Machine) -> None:
    m.run("apt-get remove -y troupe", 1800)
    expect(m.run(PODS) == "", "pods run on")
    expect("store" in m.run("ls /var/lib/troupe"), "removal takes what the user stored")
    m.run("apt-get purge -y troupe", 1800)
    left = m.run(
        "ls -d /usr/lib/troupe* /usr/bin/troupe* 2>/dev/null; "
        "ls -d /var/lib/troupe /run/troupe-* /etc/default/troupe /sys/fs/cgroup/{troupe,kubepods}* 2>/dev/null; "
        "find /var/lib/troupe /var/log/pods /var/log/containers -mindepth 1 2>/dev/null; "
        "grep /var/lib/kubelet /proc/mounts; pgrep -a troupe; nft list tables | grep troupe; "
        "ls /etc/cni/net.d | grep troupe; ip -o link | grep -E 'cni|tr-'; true"
    )
    expect(left == "", f"left behind: {left}")
