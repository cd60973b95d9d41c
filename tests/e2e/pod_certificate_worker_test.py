"""Pod certificates on a worker: a reboot without the control plane, and a refresh on a shifted clock."""

import copy
import os
import pathlib
import struct

from fleet import Fleet
from harness import expect, expect_equal, wait_for
from hosts import Hosts
from long_tests import long_only
from offline_test import FOREVER, OFFLINE, state_file
from pod_signer import Signer, pod_with
from year_test import Calendar

RUNS = "hosts"
NEEDS = ("node", "token")
ROOTS = {"clusterTrustBundle": {"signerName": "kubernetes.io/kube-apiserver-serving", "labelSelector": {}, "path": "roots"}}


@long_only("signers.a_pod_gets_a_certificate_for_each_key_type", "offline.a_worker_starts_from_its_saved_state")
def test_a_certificate_survives_an_offline_reboot_and_is_refreshed(c):
    with Hosts(2, disks=True) as hosts:
        directory = hosts.home
        server, worker = hosts
        calendar, bench = Calendar(c, directory), copy.copy(c)
        bench.troupe = calendar.troupe
        fleet = Fleet(bench, hosts, "embedded")
        fleet.up(server)
        fleet.join(worker, roles="worker")
        fleet.load_image(worker)
        k = fleet.kubectl(server)
        signer = Signer(
            k, directory, dict(os.environ, SHIFTED_CLOCK=f"{directory}/offset", LD_PRELOAD=f"{directory}/shifted_clock.so")
        )
        script = "cat /tls/ED25519 /tls/roots && echo started; sleep 9999"
        k.apply(pod_with("app", [signer.source(), ROOTS], {"nodeName": worker.name, **FOREVER}, script=script))
        first = signer.issue(*signer.pending("app"))
        k.ready("app")

        def bundle():
            return k.run("exec", "app", "--", "cat", "/tls/ED25519")

        before = bundle()
        wait_for("the saved certificate", lambda: first.splitlines()[1] in state_file(worker).read_text())
        fleet.processes[worker].stop()
        hosts.network.isolate(worker)
        worker.crash()
        worker.boot()
        fleet.start(worker, "node").says(OFFLINE)
        logs = pathlib.Path(worker.data, "logs/pods")
        wait_for("the offline start", lambda: any("started" in log.read_text() for log in logs.glob("*/main/1.log")))
        hosts.network.heal()
        wait_for("the same certificate", lambda: bundle() == before)
        expect_equal(len(k.names("podcertificaterequests")), 1)

        calendar.offset[:] = struct.pack("q", 16 * 60)
        second = signer.issue(*signer.pending("app"))
        wait_for("the new certificate", lambda: bundle().endswith(second))
        expect(bundle().removesuffix(second) != before.removesuffix(first), "a refresh replaces the key")
        wait_for("the cleaner", lambda: len(k.names("podcertificaterequests")) == 1)
