"""troupe rotate: new keys for a running cluster."""

import base64
import json
import pathlib
import shutil
import time

from fleet import API_PORT, Fleet
from harness import expect, expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from long_tests import long_only, needs_previous_release, previous_is_first_release, release_only
from register_load import Writers

RUNS = "hosts"
ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
TOKEN_SECRET = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "legacy", "annotations": {"kubernetes.io/service-account.name": "default"}},
    "type": "kubernetes.io/service-account-token",
}
DEFAULT_USER = "system:serviceaccount:default:default"


def rotate(fleet, host, *args):
    return host.call(fleet.bench.troupe, "rotate", *args, "--data-dir", host.data, seconds=240)


def rotated(fleet, host, *args):
    done = rotate(fleet, host, *args, "--yes")
    expect(done.returncode == 0, done.stderr)
    shutil.copy(f"{host.data}/kubeconfig", fleet.kubeconfig)
    return done


def status(fleet, host):
    return json.loads(rotate(fleet, host, "status", "-o", "json").stdout)


def trusted(host):
    return pathlib.Path(host.data, "pki/ca.crt").read_text()


def expect_no_restart(fleet, *hosts):
    for host in hosts:
        expect_equal(fleet.processes[host].text().count("ready in"), 1)


def watch(fleet, host, *credentials):
    """Returns a client with an open watch, which exits when its connection is closed."""
    flags = ["--kubeconfig=/dev/null", f"--server=https://{host.address}:{API_PORT}", "--insecure-skip-tls-verify"]
    process = host.start(fleet.bench.kubectl, *flags, *credentials, "get", "--raw", "/api/v1/namespaces?watch=1")
    process.says("kube-system")
    return process


def secret_text(kubectl, name, key):
    return base64.b64decode(kubectl.json("get", "secret", name).get("data", {}).get(key, "")).decode()


def encryption_key(fleet, host):
    return json.loads(fleet.of(host, "store", "encryption", "-o", "json"))["key"]


def as_client(fleet, host, authority, *credentials):
    """Returns the output of a request by a client that trusts only the CAs in the file `authority`."""
    url = f"https://{host.address}:{API_PORT}"
    flags = ["--kubeconfig=/dev/null", f"--server={url}", f"--certificate-authority={authority}", *credentials]
    done = fleet.hosts.outside.call(fleet.bench.kubectl, *flags, "get", "--raw", "/api")
    return done.stdout + done.stderr


def test_the_ca_is_rotated_under_load_while_a_node_fails(c):
    with Hosts(4) as hosts:
        fleet = Fleet(c, hosts)
        *voters, worker = hosts
        fleet.up(voters[0])
        for host in hosts[1:]:
            fleet.join(host, roles="worker" if host is worker else "control-plane,worker")
        fleet.grown(*voters)
        old = shutil.copytree(f"{voters[0].data}/pki", f"{hosts.home}/old")
        k = fleet.kubectl(voters[0])
        k.run("create", "secret", "generic", "kept", "--from-literal=a=b")
        token = k.run("create", "token", "default").strip()
        expect_in("add --yes", rotate(fleet, voters[0], "ca").stderr)

        with Writers(fleet, voters, "rotation") as load:
            since = time.monotonic()
            fleet.processes[worker].kill()
            command = voters[0].start(c.troupe, "rotate", "ca", "--yes", "--keep-old", "--data-dir", voters[0].data)
            command.says("Trusting the new CA")
            command.kill()
            expect_in("troupe rotate ca", rotate(fleet, voters[1], "encryption-key", "--yes").stderr)
            fleet.again(worker)
            rotated(fleet, voters[2], "ca", "--keep-old")
            load.after(time.monotonic())
        load.verify(*voters)
        expect(load.gap(since) < 4, f"{load.gap(since):.2f} s without an acknowledged write")
        old_admin = [f"--client-certificate={old}/admin.crt", f"--client-key={old}/admin.key"]
        expect_in("APIVersions", as_client(fleet, voters[1], f"{old}/ca.crt", *old_admin))

        new_admin = [flag.replace(str(old), f"{voters[0].data}/pki") for flag in old_admin]
        old_watch, new_watch = watch(fleet, voters[0], *old_admin), watch(fleet, voters[0], *new_admin)
        rotated(fleet, voters[1], "ca")
        old_watch.wait(10)
        expect(new_watch.running(), new_watch.text())
        new_watch.kill()
        expect_no_restart(fleet, *hosts)
        authority = pathlib.Path(worker.data, "pki/ca.crt").read_text()
        expect(authority.count("BEGIN") == 1 and authority != pathlib.Path(old, "ca.crt").read_text(), authority)
        for host in voters:
            expect_in("must be logged in", as_client(fleet, host, f"{old}/ca.crt", *old_admin))
            expect_in("APIVersions", as_client(fleet, host, f"{old}/ca.crt", f"--token={token}"))
        expect_equal(secret_text(k, "kept", "a"), "b")
        expect_equal(json.loads(fleet.of(voters[0], "token", "list", "-o", "json"))["items"], [])
        expect_equal([b["spec"]["trustBundle"] for b in k.json("get", "clustertrustbundles")["items"]], [authority])
        for namespace, name, key, text in (
            ("default", "kube-root-ca.crt", "ca.crt", authority),
            ("kube-system", "extension-apiserver-authentication", "client-ca-file", authority),
            ("kube-public", "cluster-info", "kubeconfig", base64.b64encode(authority.encode()).decode()),
        ):
            inside = k.within(namespace)
            wait_for(name, lambda inside=inside, n=name, key=key, t=text: t in inside.json("get", "cm", n)["data"][key])

        k.run("delete", "node", worker.name)
        expect(fleet.processes[worker].wait(60) != 0, "the worker did not learn of its removal")
        fleet.of(worker, "node", "reset", "--yes")
        fleet.join(worker, roles="worker")
        expect_equal(json.loads(rotate(fleet, voters[0], "status", "-o", "json").stdout)["inProgress"], "")


def test_pods_keep_their_access_and_old_backups_stay_usable(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, runtime="embedded")
        fleet.load_image(host)
        fleet.up(host)
        k, ca = fleet.kubectl(host), f"{host.data}/pki/ca.crt"
        k.apply(pod("client"), TOKEN_SECRET)
        k.ready("client")
        statuses = k.json("get", "pod", "client")["status"]["containerStatuses"]

        def tokens():
            return [k.run("exec", "client", "--", "cat", f"{ACCOUNT}/token"), secret_text(k, "legacy", "token")]

        old_tokens, old = tokens(), shutil.copytree(f"{host.data}/pki", f"{hosts.home}/old")
        fleet.of(host, "store", "snapshot", "save", f"{hosts.home}/before")
        k.run("create", "clusterrolebinding", "reader", "--clusterrole=view", "--serviceaccount=default:default")
        wait_for("the permission", lambda: "yes" in k.call("auth", "can-i", "watch", "ns", f"--as={DEFAULT_USER}").stdout)
        old_watch = watch(fleet, host, f"--token={old_tokens[0]}")
        rotated(fleet, host, "service-account-key", "--grace=1s")
        old_watch.wait(10)
        for token in old_tokens:
            expect_in("must be logged in", as_client(fleet, host, ca, f"--token={token}"))
        wait_for("the new tokens", lambda: not set(tokens()) & {"", *old_tokens})
        for token in tokens():
            expect_in("APIVersions", as_client(fleet, host, ca, f"--token={token}"))

        rotated(fleet, host, "encryption-key")
        rotated(fleet, host, "ca")
        authority = pathlib.Path(ca).read_text()
        wait_for("the CA in the Secret", lambda: secret_text(k, "legacy", "ca.crt") == authority)
        wait_for("the CA in the pod", lambda: k.run("exec", "client", "--", "cat", f"{ACCOUNT}/ca.crt") == authority)
        now = k.json("get", "pod", "client")["status"]["containerStatuses"]
        expect_equal([s["containerID"] for s in now], [s["containerID"] for s in statuses])
        expect_no_restart(fleet, host)  # DNS runs in this process.

        fleet.of(host, "store", "snapshot", "save", f"{hosts.home}/after", "--without-keys")
        restore = [c.troupe, "store", "snapshot", "restore", f"{hosts.home}/after", "--pki", old]
        expect(host.call(*restore, "--data-dir", f"{hosts.home}/other").returncode != 0, "old keys restored a backup")
        newest = encryption_key(fleet, host)
        fleet.processes[host].stop()
        fleet.of(host, "store", "snapshot", "restore", f"{hosts.home}/before", "--replace")
        fleet.again(host)
        expect_equal((pathlib.Path(ca).read_text(), secret_text(k, "legacy", "namespace")), (authority, "default"))
        expect_equal(encryption_key(fleet, host)[:8], newest[:8])  # This half of the ID names the secret.


@release_only("rotation.the_ca_is_rotated_under_load_while_a_node_fails")
def test_offline_workers_catch_up_unless_the_ca_was_revoked(c):
    with Hosts(4) as hosts:
        server, cut_off, stopped, revoked = hosts
        fleet = Fleet(c, hosts)
        fleet.up(server)
        for host in hosts[1:]:
            fleet.join(host, roles="worker")
        old = shutil.copytree(f"{stopped.data}/pki", f"{hosts.home}/old")
        fleet.processes[cut_off].pause()
        for host in (stopped, revoked):
            fleet.processes[host].kill()
        for key in (["service-account-key", "--revoke"], ["encryption-key"], ["ca"], ["ca"]):
            expect_in(stopped.name, rotated(fleet, server, *key).stdout)
        expect_in("offline during a key rotation", server.call(c.troupe, "doctor", "--data-dir", server.data).stdout)
        old_node = [f"--client-certificate={old}/node.crt", f"--client-key={old}/node.key"]
        expect_in("must be logged in", as_client(fleet, server, f"{old}/ca.crt", *old_node))

        fleet.processes[cut_off].resume()
        fleet.again(stopped)
        wait_for("two workers to catch up", lambda: status(fleet, server)["behind"] == [revoked.name])
        # Without a link, the worker would count as offline and be revoked too.
        wait_for("the new link", lambda: fleet.processes[server].text().count(f"link: up node=2 name={cut_off.name} ") >= 2)
        expect_in(f"must join again: {revoked.name}\n", rotated(fleet, server, "ca", "--revoke").stdout)
        expect_no_restart(fleet, server, cut_off, stopped)
        expect_in("must join again", fleet.refused(revoked))
        fleet.join(revoked, roles="worker")
        wait_for("the worker to report its keys", lambda: not status(fleet, server)["revoked"])
        expect_equal({trusted(host) for host in hosts}, {trusted(server)})


@long_only(
    "rotation.pods_keep_their_access_and_old_backups_stay_usable",
    "rotation.the_ca_is_rotated_under_load_while_a_node_fails",
)
def test_the_pods_of_a_returning_worker_get_valid_tokens(c):
    with Hosts(2) as hosts:
        (server, worker), fleet = hosts, Fleet(c, hosts, runtime="embedded")
        fleet.load_image(worker)
        fleet.up(server)
        fleet.join(worker, roles="worker")
        k, client = fleet.kubectl(server), pod("client")
        client["spec"]["nodeName"] = worker.name
        k.apply(client)
        k.ready("client")
        fleet.processes[worker].pause()
        rotated(fleet, server, "service-account-key", "--revoke")
        rotated(fleet, server, "ca")
        fleet.processes[worker].resume()

        def mounted(name):
            return k.call("exec", "client", "--", "cat", f"{ACCOUNT}/{name}").stdout

        ca = f"{server.data}/pki/ca.crt"
        wait_for("the CA in the pod", lambda: mounted("ca.crt") == trusted(server))
        wait_for("a valid token", lambda: "APIVersions" in as_client(fleet, server, ca, f"--token={mounted('token')}"))
        expect_no_restart(fleet, *hosts)


@needs_previous_release("rotation.the_ca_is_rotated_under_load_while_a_node_fails")
def test_an_earlier_release_drives_and_follows_rotations(c):
    with Hosts(3) as hosts:
        (current, server, worker), fleet = hosts, Fleet(c, hosts)
        fleet.programs = dict.fromkeys([server, worker], c.previous)
        fleet.up(current)
        fleet.join(server)
        fleet.join(worker, roles="worker")
        first = trusted(current)
        current.run(c.previous, "rotate", "ca", "--yes", "--data-dir", current.data, seconds=240)
        second = trusted(current)
        expect(second != first, "the CA was not replaced")
        rotated(fleet, server, "ca", "--keep-old")
        if previous_is_first_release(c):
            expect_in("upgrade it first", rotate(fleet, server, "cancel").stderr)
        rotated(fleet, current, "cancel")
        expect_equal({trusted(host) for host in hosts}, {second})
        expect_no_restart(fleet, current)


@release_only("rotation.the_ca_is_rotated_under_load_while_a_node_fails")
def test_an_older_copy_of_an_api_server_gets_the_keys_or_names_the_fix(c):
    with Hosts(2) as hosts:
        (first, second), fleet = hosts, Fleet(c, hosts)
        fleet.up(first)
        fleet.add(second, "apiserver").stop()
        old = shutil.copytree(second.data, f"{hosts.home}/old")
        fleet.start(second, "node").says("ready in")
        fleet.kubectl(first).run("create", "secret", "generic", "kept", "--from-literal=a=b")

        def revert_after(key):
            rotated(fleet, first, key)
            fleet.processes[second].stop()
            shutil.rmtree(second.data)
            shutil.copytree(old, second.data)

        revert_after("encryption-key")
        fleet.start(second, "node").says("ready in")
        expect_equal(secret_text(fleet.kubectl(second), "kept", "a"), "b")
        revert_after("ca")
        process = fleet.start(second, "node")
        process.says("from before a rotation of the cluster's CA", 60)
        process.says(f"troupe node remove {second.name}")


@release_only("rotation.the_ca_is_rotated_under_load_while_a_node_fails")
def test_a_rotation_is_canceled_and_ends_with_a_backup(c):
    with Hosts(2) as hosts:
        (server, worker), fleet = hosts, Fleet(c, hosts)
        fleet.up(server)
        fleet.join(worker, roles="worker")
        k, before, ca = fleet.kubectl(server), trusted(server), f"{server.data}/pki/ca.crt"
        k.apply(TOKEN_SECRET)
        old_token = wait_for("the token", lambda: secret_text(k, "legacy", "token"))
        rotated(fleet, server, "service-account-key", "--keep-old")
        new_token = k.run("create", "token", "default").strip()
        rotated(fleet, server, "cancel", "--grace=1s")
        rotated(fleet, server, "ca", "--keep-old")
        rotated(fleet, server, "cancel")
        expect_equal((trusted(server), trusted(worker)), (before, before))
        expect_in("APIVersions", as_client(fleet, server, ca, f"--token={old_token}"))
        expect_in("must be logged in", as_client(fleet, server, ca, f"--token={new_token}"))

        result = json.loads(rotated(fleet, server, "ca", "-o", "json").stdout)
        expect(trusted(worker) == trusted(server) != before, "the CA was not replaced")
        node, path = result["backup"]["location"].split(":", 1)
        server.run(c.troupe, "store", "snapshot", "restore", path, "--data-dir", f"{hosts.home}/restored")
        expect_equal((node, pathlib.Path(hosts.home, "restored/pki/ca.crt").read_text()), (server.name, trusted(server)))


def test_the_command_waits_for_a_server_that_restarts(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts)
        fleet.up(host).stop()
        expect_in("cannot be reached", rotate(fleet, host, "ca", "--yes", "--timeout=1s").stderr)
        command = host.start(c.troupe, "rotate", "status", "--data-dir", host.data)
        command.says("Waiting for the API server")
        fleet.again(host)
        command.says("No rotation is in progress")


def test_a_ca_with_a_path_length_limit_waits_for_clients(c):
    """Earlier releases created such a CA, and derived the encryption keys from its key."""
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts)
        pki = pathlib.Path(host.data, "pki")
        pki.mkdir(parents=True)
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", f"{pki}/ca.key"]
        limits = ["-addext", "basicConstraints=critical,CA:TRUE,pathlen:0", "-addext", "keyUsage=keyCertSign"]
        host.run("openssl", "req", "-x509", "-config", "/dev/null", *key, *limits, "-subj", "/CN=a", "-out", pki / "ca.crt")
        fleet.up(host, "--backup-interval=0")
        k = fleet.kubectl(host)
        k.run("create", "secret", "generic", "kept", "--from-literal=a=b")

        def depends_on_ca():
            return json.loads(rotate(fleet, host, "status", "-o", "json").stdout)["encryptionDependsOnCA"]

        expect_equal(depends_on_ca(), True)
        expect_in("--clients-restarted", rotate(fleet, host, "ca", "--yes").stderr)
        expect_equal((depends_on_ca(), secret_text(k, "kept", "a")), (False, "b"))
        expect_in("'troupe rotate ca --yes --clients-restarted'", rotate(fleet, host, "status").stdout)
        expect_equal(json.loads(rotate(fleet, host, "status", "-o", "json").stdout)["waitingForClients"], True)
        rotated(fleet, host, "ca", "--clients-restarted", "--keep-old")
        expect_in("'troupe rotate ca --yes'", rotate(fleet, host, "status").stdout)
        expect_in("no backup was taken: scheduled backups are disabled", rotated(fleet, host, "ca").stderr)
        expect_equal(secret_text(k, "kept", "a"), "b")
