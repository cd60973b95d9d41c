"""A node beside Debian 13's firewalls, Docker, a VPN and network managers. Run these tests with `tests/run neighbors`."""

from harness import expect_in, expect_not_in, wait_for
from long_tests import long_only
from neighbors.advice import expect_no_problem, follow_advice
from neighbors.docker import Docker
from neighbors.firewalls import Fail2ban, Firewalld, StrictUfw, Ufw
from neighbors.lab import CLOSED_PORT, Lab, expect_closed
from neighbors.links import Bridge, NetworkManager
from neighbors.resolved import Resolved
from neighbors.rulesets import check_tools
from neighbors.sample import Sample
from neighbors.vpn import NftablesKillSwitch, WgQuickKillSwitch

RUNS = "hosts"
in_suite = long_only("host_changes.the_manual_lists_every_change_to_the_host")


def check_both_sides(sample, neighbors, edits_all=False):
    if not edits_all and any(neighbor.refuses_pods for neighbor in neighbors):
        follow_advice(sample)
    sample.check()
    expect_no_problem(sample)
    for neighbor in neighbors:
        neighbor.check()
    check_tools(sample.lab, with_old_nft=not any(neighbor.crashes_old_nft for neighbor in neighbors))


def run_beside(c, *kinds, troupe_first):
    with Lab(c, worker_subnet=0 if troupe_first else 1) as lab:
        neighbors = [kind(lab) for kind in kinds]
        if troupe_first:
            sample = Sample(lab)
            sample.check()
        for neighbor in neighbors:
            neighbor.start()
        if not troupe_first:
            for neighbor in neighbors:
                neighbor.check()
            sample = Sample(lab)
        check_both_sides(sample, neighbors)
        for neighbor in neighbors:
            neighbor.reload()
        check_both_sides(sample, neighbors)
        sample.remove()
        expect_not_in("troupe", lab.run("nft list ruleset; iptables-save"))
        for neighbor in neighbors:
            neighbor.check()


def add_tests(name, *kinds):
    for order, troupe_first in (("before", False), ("after", True)):
        test = in_suite(lambda c, troupe_first=troupe_first: run_beside(c, *kinds, troupe_first=troupe_first))
        globals()[f"test_{name}_{order}_troupe"] = test


add_tests("firewalld", Firewalld)
add_tests("ufw", Ufw)
add_tests("strict_ufw", StrictUfw)
add_tests("fail2ban", Fail2ban)
add_tests("docker", Docker)
add_tests("wg_quick_kill_switch", WgQuickKillSwitch)
add_tests("nftables_kill_switch", NftablesKillSwitch)
add_tests("bridge", Bridge)
add_tests("systemd_resolved", Resolved)
add_tests("network_manager", NetworkManager)
add_tests("workstation", NetworkManager, Resolved, Firewalld, Docker)
add_tests("server", Bridge, Ufw, Fail2ban, Docker)


def run_without_edits(c, kind):
    with Lab(c, worker_subnet=1) as lab:
        kind(lab).start()
        sample = Sample(lab, "--firewall-edits", "none")
        follow_advice(sample)
        sample.check()
        expect_closed(lab.outside, lab.host.address, CLOSED_PORT)


@in_suite
def test_the_advice_for_firewalld_works_if_edits_are_off(c):
    run_without_edits(c, Firewalld)


@in_suite
def test_the_advice_for_ufw_works_if_edits_are_off(c):
    run_without_edits(c, Ufw)


@in_suite
def test_a_kill_switch_holds_if_troupe_may_edit_all_firewalls(c):
    with Lab(c, worker_subnet=1) as lab:
        vpn = NftablesKillSwitch(lab)
        vpn.start()
        check_both_sides(Sample(lab, "--firewall-edits", "all"), [vpn], edits_all=True)


@in_suite
def test_inspect_problems_shows_the_advice(c):
    with Lab(c, worker_subnet=1) as lab:
        NftablesKillSwitch(lab).start()
        Sample(lab)
        problems = c.troupe, "inspect", "problems", "--data-dir", lab.host.data
        wait_for("the advice", lambda: expect_in("nft insert rule inet killswitch", lab.host.call(*problems).stdout) is None, 30)
