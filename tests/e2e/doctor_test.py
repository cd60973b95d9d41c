"""`troupe doctor` on hosts before they join, and on a cluster with faults."""

import base64
import json
import pathlib
import shutil
import signal
import socket
import tarfile

from diagnosis_oracle import breaks
from fleet import Fleet
from harness import config_map, expect, expect_equal, expect_in, expect_not_in, pod, wait_for
from hosts import Hosts
from volume_backups import claim

RUNS = "hosts"


def doctor(c, host, *flags):
    """Returns the exit status and the findings."""
    done = host.call(c.troupe, "doctor", "--data-dir", host.data, "-o", "json", *flags)
    expect(done.stdout, done.stderr)
    return done.returncode, json.loads(done.stdout)["findings"]


def results(findings, check):
    return "\n".join(f"{each['status']}: {each['message']}" for each in findings if each["check"] == check)


def test_a_host_is_checked_before_it_joins(c):
    with Hosts(2) as hosts:
        server, new = hosts
        fleet = Fleet(c, hosts)
        fleet.up(server)
        token = fleet.token()
        _, findings = doctor(c, new, "--join", token)
        for check in ("join", "node", "cgroups", "ports", "routes", "mtu"):
            expect_in("passed: ", results(findings, check))
        expect(not pathlib.Path(new.data).exists(), "the command created the data directory")

        new.run("ip", "route", "add", "10.244.7.0/24", "dev", "eth0")
        with new.network():
            listener = socket.create_server(("0.0.0.0", 6443))
        fleet.processes[server].stop()
        with listener:
            status, findings = doctor(c, new, "--join", token)
        expect_equal(status, 1)
        expect_in("failed: Cannot reach the cluster", results(findings, "join"))
        expect_in("warning: Port 6443/TCP is in use", results(findings, "ports"))
        expect_in("overlaps this host's route to 10.244.7.0/24", results(findings, "routes"))


def test_an_unreadable_data_directory_is_not_taken_for_an_empty_one(c):
    with Hosts(1) as (host,):
        data = pathlib.Path(host.data)
        data.mkdir(mode=0o700, parents=True)
        shutil.chown(data, user=65534)
        unprivileged = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"]
        done = host.call(*unprivileged, c.troupe, "doctor", "--data-dir", host.data, "--skip", "cluster", "-o", "json")
        findings = json.loads(done.stdout)["findings"]
        expect_equal(results(findings, "node"), f"failed: Cannot read the node in {host.data}")
        expect_equal(results(findings, "ports"), "")


def test_log_lines_are_not_part_of_the_report(c):
    with Hosts(1) as (host,):
        # The overlay probe logs a warning if it cannot write to the data directory.
        data = pathlib.Path(host.data)
        data.mkdir(parents=True)
        data.chmod(0o755)
        shutil.chown(data, user=65534)
        unprivileged = ["setpriv", "--bounding-set=-dac_override"]
        done = host.call(*unprivileged, c.troupe, "doctor", "--data-dir", host.data, "-o", "json")
        expect_in("overlay_test_incomplete", done.stderr)
        expect_in("passed: ", results(json.loads(done.stdout)["findings"], "node"))


def test_pod_traffic_is_checked_without_a_registry(c):
    with Hosts(2, subnets=2) as hosts:
        server, worker = hosts
        fleet = Fleet(c, hosts, "embedded")
        for host in hosts:
            pathlib.Path(host.data, "import").mkdir(parents=True)
            shutil.copy(c.image(), f"{host.data}/import/sample.tar")
        fleet.up(server)
        fleet.join(worker, roles="worker")
        k = fleet.kubectl(server)
        namespaces = k.names("namespaces")

        _, findings = doctor(c, server)
        expect_in("passed: 4 of 4 tested paths", results(findings, "pod-traffic"))
        for check in ("certificates", "links", "store", "versions", "clocks"):
            expect_in("passed: ", results(findings, check))
        expect_equal({each["status"] for each in findings if each["check"] == "backups"}, {"warning"})

        # The router drops large packets without an ICMP error.
        rules = "table ip black_hole { chain drops { type filter hook forward priority 0; udp length > 1000 drop; }; }"
        hosts.network.at(hosts.network.core, "nft", rules)
        status, findings = doctor(c, server, "--skip", "host")
        expect_equal(status, 1)
        expect_in(f"lost between pods on {server.name} and pods on {worker.name}", results(findings, "pod-traffic"))
        expect_equal(k.names("namespaces"), namespaces)

        running = server.start(c.troupe, "doctor", "--data-dir", server.data, "--skip", "host")
        wait_for("the test pods", lambda: k.names("pods", "--all-namespaces"))
        running.signal(signal.SIGTERM)
        expect_equal(running.wait(), 2)
        expect_in("the command was interrupted", running.text())
        expect_equal(k.names("namespaces"), namespaces)


@breaks("NodeCondition")
def test_the_bundle_has_no_secrets(c):
    with Hosts(1) as hosts:
        host, fleet, secret = hosts[0], Fleet(c, hosts), "hunter2canary"
        credentials = pathlib.Path(host.folder, "s3")
        credentials.write_text(f"[default]\naws_access_key_id = {secret}\naws_secret_access_key = {secret}\n")
        credentials.chmod(0o600)
        node = fleet.up(host, "--backup-s3-url", "https://127.0.0.1:1/b", "--backup-s3-credentials-file", credentials)
        k, token = fleet.kubectl(host), fleet.token()
        login = base64.b64encode(f"user:{secret}".encode()).decode()
        pathlib.Path(host.data, "config.json").write_text(json.dumps({"auths": {"registry.test": {"auth": login}}}))
        logged = f'[2026-01-02 03:04:05.678] [troupe] [error] backup: failed why="{secret}"\n'
        pathlib.Path(host.data, "troupe.log").write_text(node.text() + logged)
        k.run("create", "secret", "generic", "password", f"--from-literal=password={secret}")
        k.apply(config_map("settings", password=secret), pod("app", f"echo {secret}", env=[{"name": "P", "value": secret}]))
        condition = {"type": "Custom", "status": "True", "reason": "Broken", "message": secret}
        k.run("patch", "node", host.name, "--subresource=status", "-p", json.dumps({"status": {"conditions": [condition]}}))

        path = pathlib.Path(host.folder, "bundle.tar.gz")
        status, findings = doctor(c, host, "--bundle", path, "--skip", "host")
        # The bucket is unreachable, so the backup check may fail or time out.
        expect_not_in("passed: ", results(findings, "backups"))
        failed = {each["check"] for each in findings if each["status"] == "failed"}
        expect_equal((status, failed), (1, {"backups"}) if failed else (2, set()))
        expect_in("simulated nodes run no containers", results(findings, "pod-traffic"))
        expect_in(secret, json.dumps(findings))
        expect_equal(path.stat().st_mode & 0o777, 0o600)
        with tarfile.open(path) as bundle:
            files = {pathlib.Path(each.name).name: bundle.extractfile(each).read().decode() for each in bundle}
        expect_not_in("errors.txt", files)
        expect_in('"app"', files["pods.json"])
        expect_in("Custom=True (Broken)", files["report.json"])
        expect_in("backup: failed\n", files["troupe.log"])

        payload = token.partition(".")[2]
        join_secret = json.loads(base64.urlsafe_b64decode(payload + "=="))["secret"]
        keys = [key.read_text().splitlines()[1] for key in pathlib.Path(host.data, "pki").glob("*.key")]
        expect(keys, "the node has no keys")
        encoded = base64.b64encode(secret.encode()).decode()
        for forbidden in (secret, encoded, login, payload, join_secret, "PRIVATE KEY", "client-key-data", *keys):
            expect_not_in(forbidden, "".join(files.values()))
        expect_in("already exists", host.call(c.troupe, "doctor", "--bundle", path).stderr)


def test_lost_data_is_found_in_a_volume_without_a_pod(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        fleet.up(host)
        k, unused = fleet.kubectl(host), claim("unused")
        unused["metadata"]["annotations"] = {"volume.kubernetes.io/selected-node": host.name}
        k.apply(unused)
        k.run("wait", "pvc/unused", "--for=jsonpath={.status.phase}=Bound", "--timeout=90s")
        volume = k.json("get", "pvc", "unused")["spec"]["volumeName"]

        def check():
            return results(doctor(c, host, "--skip", "host", "--skip", "pod-traffic")[1], "volumes")

        expect_in("passed: ", check())
        pathlib.Path(host.data, "volumes", volume).rmdir()
        lost = f"failed: The directory of volume {volume} (PVC default/unused)"
        expect_in(lost, check())
        k.run("patch", "pv", volume, "-p", '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}')
        k.run("delete", "pvc", "unused")
        expect_in(lost, check())
