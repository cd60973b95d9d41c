"""The checks of the tarball in an unprivileged LXC container, under OpenRC, and with SELinux enforcing."""

import shlex

import release_checks
from debian_machine import LXC_FIRST_ID, LXC_IDS
from install_guide import code_block
from machine import Machine, expect
from release_checks import PODS, TARBALL_EXAMPLES, WAIT_SECONDS, Checks, from_script

NETWORK_CHECKS = ["sample", "policy", "ingress", "host_port"]
IN_CONTAINER = "lxc-attach --name node --clear-env --"
LXC_CONFIG = f"""lxc.include = /usr/share/lxc/config/common.conf
lxc.include = /usr/share/lxc/config/userns.conf
lxc.include = /etc/lxc/default.conf
lxc.idmap = u 0 {LXC_FIRST_ID} {LXC_IDS}
lxc.idmap = g 0 {LXC_FIRST_ID} {LXC_IDS}
lxc.rootfs.path = dir:/var/lib/lxc/node/rootfs
lxc.uts.name = node
lxc.mount.entry = /mnt mnt none bind 0 0
"""
NODE = "$(cat /var/lib/troupe/lock)"


def expect_survival(m: Machine, prefix: str = "") -> None:
    from_script(TARBALL_EXAMPLES, ["survived"], prefix)["survived"](m)


def expect_restart_keeps_pods(m: Machine, script: str) -> None:
    pods, node = m.run(PODS), m.run(f"echo {NODE}").strip()
    expect(pods != "", "no pod is running")
    m.run(script)
    m.wait_for(f"test ! -e /proc/{node} && troupe status --ready", WAIT_SECONDS)
    expect_survival(m)
    expect(m.run(PODS) == pods, "pods were restarted")


def in_container(script: str) -> str:
    return f"{IN_CONTAINER} sh -lec {shlex.quote(script)}"


def start_container(m: Machine) -> None:
    m.run("lxc-start --name node")
    m.wait_for(in_container("systemctl is-active multi-user.target; ip route | grep ^default"), WAIT_SECONDS)


def check_lxc_host(m: Machine) -> None:
    m.run("set -e\n" + code_block("modules-load.d"))
    m.run(f"cat >/var/lib/lxc/node/config <<'END'\n{LXC_CONFIG}END")
    start_container(m)
    mapping = m.run(in_container("cat /proc/self/uid_map")).split()
    expect(mapping == ["0", str(LXC_FIRST_ID), str(LXC_IDS)], f"the container is not unprivileged: {mapping}")


def check_lxc_install(m: Machine) -> None:
    m.run(in_container("sh /mnt/install.sh /mnt/troupe.tar.gz; systemctl is-enabled troupe"))


def check_lxc_start(m: Machine) -> None:
    m.run(in_container("systemctl start troupe"))
    m.wait_for(in_container("troupe status --ready"), WAIT_SECONDS)


def check_lxc_limits(m: Machine) -> None:
    limits = '{"spec": {"containers": [{"name": "limited", "resources": {"limits": {"memory": "64Mi"}}}]}}'
    run = f"run limited --image docker.io/library/troupe-sample:1 --override-type strategic --overrides '{limits}'"
    m.run(in_container(f"troupe kubectl {run}; troupe kubectl wait --for=condition=Ready pod/limited --timeout={WAIT_SECONDS}s"))
    limit = m.run(in_container("troupe kubectl exec limited -- cat /sys/fs/cgroup/memory.max"))
    expect(limit == f"{64 << 20}\n", f"the memory limit is {limit}")


def check_lxc_restart(m: Machine) -> None:
    """The container keeps the host's boot ID, although all its pods have stopped."""
    m.run("lxc-stop --name node --timeout 300")
    expect(m.run(PODS) == "", "pods are still running")
    start_container(m)
    expect_survival(m, IN_CONTAINER)


LXC: Checks = {
    "host": check_lxc_host,
    "install": check_lxc_install,
    "start": check_lxc_start,
    **from_script(TARBALL_EXAMPLES, [*NETWORK_CHECKS, "doctor"], IN_CONTAINER),
    "limits": check_lxc_limits,
    "restart": check_lxc_restart,
}


def check_openrc_host(m: Machine) -> None:
    m.run("set -e; test ! -e /run/systemd/system; rc-status --runlevel | grep -x default")
    expect(m.run("findmnt -no PROPAGATION /") == "private\n", "the mounts are already shared")


def check_openrc_install(m: Machine) -> None:
    output = m.run("sh /mnt/install.sh /mnt/troupe.tar.gz")
    expect("rc-service troupe start" in output and "systemctl" not in output, f"the advice is wrong: {output}")
    m.run("rc-update show default | grep -w troupe")
    expect("stopped" in m.call("rc-service troupe status")[1], "the service must not start by itself")


def check_openrc_start(m: Machine) -> None:
    m.run("rc-service troupe start")
    m.wait_for("troupe status --ready", WAIT_SECONDS)
    m.run("grep 'Cluster ready' /var/log/troupe.log")
    m.run(f"grep -E 'Max open files +524288 ' /proc/{NODE}/limits")
    expect(m.run("findmnt -no PROPAGATION /") == "shared\n", "the mounts are not shared")


def check_openrc_restart(m: Machine) -> None:
    """With this setting, OpenRC would kill the processes that monitor the containers."""
    m.run("echo rc_cgroup_cleanup=yes >>/etc/rc.conf")
    expect_restart_keeps_pods(m, "rc-service troupe restart")


def check_openrc_supervision(m: Machine) -> None:
    expect_restart_keeps_pods(m, f"kill -KILL {NODE}")


def check_openrc_settings(m: Machine) -> None:
    settings = '# A comment\nTROUPE_EVICTION_HARD=memory.available<50Mi\nTROUPE_MAX_PODS="42"\n'
    expect_restart_keeps_pods(m, f"printf %s {shlex.quote(settings)} >/etc/default/troupe; troupe restart")
    m.wait_for("troupe kubectl get node debian -o jsonpath={.status.capacity.pods} | grep -x 42", WAIT_SECONDS)
    m.run(f"grep -zx 'TROUPE_EVICTION_HARD=memory.available<50Mi' /proc/{NODE}/environ")


def check_openrc_invalid_settings(m: Machine) -> None:
    m.run("echo TROUPE_API_PORT=high >>/etc/default/troupe")
    try:
        expect("was not restarted" in m.call("troupe restart")[1], "invalid settings were accepted")
        m.run("troupe status --ready && rc-service troupe restart")
        m.wait_for("rc-service troupe status | grep stopped && grep high /var/log/troupe.log", 120)
    finally:
        m.run("sed -i /API_PORT/d /etc/default/troupe; troupe restart")
    expect_survival(m)


def check_openrc_upgrade(m: Machine) -> None:
    pods = m.run(PODS)
    release_checks.upgrade_bundle(m, "/usr/local/lib/troupe")
    expect_survival(m)
    expect(m.run(PODS) == pods, "pods were restarted")
    expect_restart_keeps_pods(m, "sh /mnt/install.sh /mnt/troupe.tar.gz && troupe restart")
    m.run(f"test /proc/{NODE}/exe -ef /usr/local/lib/troupe/bin/troupe && rc-service troupe status")


def check_openrc_reboot(m: Machine) -> None:
    m.reboot()
    expect_survival(m)
    m.run("grep 'the host is shutting down; stopping containers too' /var/log/troupe.log")


def check_openrc_down(m: Machine) -> None:
    m.run("troupe down --purge")
    expect("stopped" in m.call("rc-service troupe status")[1], "the service still runs")
    expect(m.run(PODS) == "", "pods are still running")


def check_openrc_join(m: Machine) -> None:
    other = "--data-dir /var/lib/other"
    m.run(f"rc-update del troupe default && troupe up --detach --runtime hollow {other}")
    m.run(f"troupe token create {other} | troupe join - --runtime hollow --node-name joined")
    m.run("set -e; rc-service troupe status; rc-update show default | grep -w troupe; grep RUNTIME=.hollow /etc/default/troupe")
    m.run(f"troupe node remove joined {other}")
    m.wait_for("rc-service troupe status | grep stopped", WAIT_SECONDS)


OPENRC: Checks = {
    "host": check_openrc_host,
    "install": check_openrc_install,
    "start": check_openrc_start,
    **from_script(TARBALL_EXAMPLES, [*NETWORK_CHECKS, "doctor"]),
    "restart": check_openrc_restart,
    "supervision": check_openrc_supervision,
    "settings": check_openrc_settings,
    "invalid_settings": check_openrc_invalid_settings,
    "upgrade": check_openrc_upgrade,
    "reboot": check_openrc_reboot,
    "down": check_openrc_down,
    "join": check_openrc_join,
}


def check_selinux_host(m: Machine) -> None:
    m.run("set -e; getenforce | grep -x Enforcing; grep -a :init_t: /proc/1/attr/current; id -Z | grep :unconfined_t:")
    m.wait_for("ip -4 address show scope global | grep inet", WAIT_SECONDS)


def check_doctor_names_the_boolean(m: Machine) -> None:
    fix = "setsebool -P allow_execmem on"
    status, report = m.call("troupe doctor --skip cluster")
    expect(status == 1 and fix in report, f"doctor does not name the fix: {report}")
    m.run(fix, 1800)


def check_doctor_reports_unconfined_pods(m: Machine) -> None:
    node = m.run(f"cat /proc/{NODE}/attr/current").rstrip("\0\n")
    pod = m.run("troupe kubectl exec deployment/web -- cat /proc/1/attr/current").rstrip("\0\n")
    expect(pod == node, f"the pod's context is {pod}, and the node's is {node}")
    report = m.run("troupe doctor")
    expect("SELinux is enforcing, but pods are unconfined" in report, f"doctor does not say so: {report}")


def check_selinux_reboot(m: Machine) -> None:
    """systemd now starts the files that the upgrade has unpacked."""
    release_checks.check_reboot(m)
    check_selinux_host(m)
    expect_survival(m)


SELINUX: Checks = {
    "host": check_selinux_host,
    "install": release_checks.check_install,
    "start": release_checks.check_start,
    "boolean": check_doctor_names_the_boolean,
    **from_script(TARBALL_EXAMPLES, [*NETWORK_CHECKS, "crun", "backup"]),
    "doctor": check_doctor_reports_unconfined_pods,
    "upgrade": release_checks.check_upgrade,
    "reboot": check_selinux_reboot,
}
