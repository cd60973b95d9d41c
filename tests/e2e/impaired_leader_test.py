"""The store's leader steps aside while its disk hangs."""

from fleet import three
from harness import wait_for
from hosts import Hosts

RUNS = "hosts"


def test_all_hosts_keep_working_while_the_disk_of_the_leader_hangs(c):
    with Hosts(3, disks=True) as hosts:
        fleet = three(c, hosts)
        sick = fleet.leader()
        intact = next(host for host in hosts if host is not sick)
        through_sick, through_intact = fleet.kubectl(sick), fleet.kubectl(intact)
        sick.set_disk_frozen(True)
        try:
            wait_for("another leader", lambda: fleet.leader(intact) is not sick, 30)
            through_intact.run("create", "configmap", "meanwhile")
            wait_for("a remote read", lambda: through_sick.run("get", "configmap", "meanwhile"), 30)
        finally:
            sick.set_disk_frozen(False)
        through_sick.run("create", "configmap", "afterwards")
