"""Settings that are stored in the cluster. TROUPE_NIGHTLY=1 adds the slower rollouts."""

import json
import pathlib
import sys

from diagnosis_oracle import breaks
from fleet import Fleet, three
from harness import config_map, expect, expect_equal, expect_in, expect_not_in, pod, service, wait_for
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
DENY = "enable-admission-plugins=DenyServiceExternalIPs"
POLICY = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: RequestResponse}]\n"
TOKEN = "token-of-the-provider"


def troupe(fleet, host, *args):
    return host.call(fleet.bench.troupe, *args, "--data-dir", host.data)


def config(fleet, host, *args):
    return troupe(fleet, host, "config", *args)


def status(fleet, host):
    done = config(fleet, host, "get", "-o", "json")
    expect(done.returncode == 0, done.stderr)
    return json.loads(done.stdout)


def host_states(fleet, host):
    return {each["name"]: each["state"] for each in status(fleet, host)["hosts"]}


def problems(fleet, host):
    return troupe(fleet, host, "inspect", "problems").stdout


def restart(fleet, host, *flags):
    if fleet.processes[host].running():
        expect_equal(fleet.processes[host].stop(), 0)
    fleet.start(host, fleet.begun[host], *flags).says("ready in", 90)


def accepts_external_ips(fleet, host):
    body = json.dumps(service("external", "web", externalIPs=["192.0.2.99"]))
    done = fleet.kubectl(host).call("create", "--dry-run=server", "--validate=false", "-f", "-", stdin=body)
    expect(done.returncode == 0 or "external IPs" in done.stderr, done.stderr)
    return done.returncode == 0


def written(hosts, name, content):
    path = pathlib.Path(hosts.home, name)
    path.write_text(content)
    return path


def files_with(host, text):
    found = host.call("grep", "-rlF", "-D", "skip", "--exclude=*reserve*", text, host.data).stdout.split()
    return sorted(pathlib.Path(path).name for path in found)


def test_a_change_right_after_the_first_start_waits_for_its_rollout(c):
    with Hosts(1) as hosts:
        script = f'"$0" up --detach --runtime hollow && "$0" config set {DENY}; "$0" down --purge'
        shell = hosts[0].start("sh", "-c", script, c.troupe, env={"TROUPE_DATA_DIR": hosts[0].data})
        shell.wait(90)
        expect_in("Settings applied.", shell.text())


def test_settings_and_credentials_move_with_their_components(c):
    with Hosts(2) as hosts:
        fleet, (one, two) = Fleet(c, hosts), hosts
        policy, log = written(hosts, "policy.yaml", POLICY), pathlib.Path(hosts.home, "audit.log")
        token = f"--cloud-provider-token-file={written(hosts, 'token', TOKEN)}"
        fleet.up(one, f"--{DENY}", f"--audit-policy-file={policy}", f"--audit-log-path={log}", token)
        fleet.join(two, roles="worker")
        expect_equal(files_with(one, TOKEN) + files_with(two, TOKEN), [])
        fleet.of(one, "component", "add", "cloud-controller", "--to", two.name)
        wait_for("the credential", lambda: files_with(two, TOKEN) == ["cloud-provider-token-file", "stored-settings.json"])
        fleet.of(one, "component", "remove", "cloud-controller", "--from", two.name)
        wait_for("the credential to be deleted", lambda: not files_with(two, TOKEN))
        expect_not_in("troupe: restarting", fleet.processes[two].text())

        policy.unlink()
        fleet.of(one, "component", "move", "apiserver", "--to", two.name)
        wait_for("the admission plugin", lambda: not accepts_external_ips(fleet, two))
        fleet.kubectl(two).run("create", "configmap", "after-move")
        wait_for("the audit event", lambda: "after-move" in log.read_text())

        credential = f"--from-literal=cloud-provider-token-file={TOKEN}"
        fleet.kubectl(two, "kube-system").run("create", "secret", "generic", "troupe-settings", credential)
        encoded = fleet.kubectl(two, "kube-system").json("get", "secret", "troupe-settings")["data"]["cloud-provider-token-file"]
        fleet.kubectl(two).run("create", "configmap", "after-secret")
        wait_for("the audit event", lambda: "after-secret" in log.read_text())
        for secret in (TOKEN, encoded):
            expect_not_in(secret, log.read_text() + json.dumps(status(fleet, two)))


@breaks("SettingsDiffer")
def test_a_joining_host_inherits_flags_and_its_override_is_reported(c):
    with Hosts(2) as hosts:
        fleet, (one, two) = Fleet(c, hosts), hosts
        fleet.up(one, f"--{DENY}", "--backup-retention=3")
        fleet.add(two, "control-plane,worker", "--backup-retention=5")
        expect(not accepts_external_ips(fleet, two), "the new API server lacks the admission plugin")
        wait_for("the warning", lambda: "--backup-retention of host2 differs" in problems(fleet, one))
        differences = config(fleet, one, "diff")
        expect_equal(differences.returncode, 1)
        expect_in("backup-retention", differences.stdout)
        expect_not_in("troupe: restarting", fleet.processes[one].text() + fleet.processes[two].text())


def test_the_flags_of_a_sole_node_apply_only_while_they_are_given(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host, f"--{DENY}", "--backup-retention=3")
        wait_for("the seed", lambda: config(fleet, host, "get", "backup-retention").stdout == "3\n")
        restart(fleet, host, "--backup-retention=4")
        expect(accepts_external_ips(fleet, host), "the removed flag still applies")
        wait_for("the new seed", lambda: config(fleet, host, "get", "backup-retention").stdout == "4\n")
        wait_for("no differences", lambda: config(fleet, host, "diff").returncode == 0)
        expect_not_in("Settings", problems(fleet, host))
        expect_not_in("troupe: restarting", fleet.processes[host].text())


@breaks("NotFound")
def test_only_an_administrator_writes_the_object_and_a_lost_copy_is_replaced(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        k = fleet.kubectl(host, "kube-system")
        create = ("create", "configmap", "troupe-settings")
        k.run("create", "rolebinding", "jane", "--clusterrole=admin", "--user=jane")
        wait_for("the denial", lambda: "only a cluster-admin" in k.call(*create, "--as=jane").stderr)
        for entry, error in [
            ("backup-retention=0", "between 1 and 500"),
            ("audit-policy-file=rules: 7", "audit-policy-file"),
            ("api-vipp=10.0.0.1", "did you mean"),
            ("cloud-provider-token-file=x", "belongs in the Secret"),
        ]:
            expect_in(error, k.call(*create, f"--from-literal={entry}").stderr)
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["configmaps"]}
        webhook = {
            "name": "lock.example.com",
            "rules": [rule],
            "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
            "objectSelector": {"matchLabels": {"locked": "yes"}},
            "clientConfig": {"service": {"namespace": "default", "name": "missing"}},
        }
        k.apply(
            {
                "apiVersion": "admissionregistration.k8s.io/v1",
                "kind": "ValidatingWebhookConfiguration",
                "metadata": {"name": "lock"},
                "webhooks": [webhook],
            }
        )
        other, wanted = (config_map(name, {"locked": "yes"}, **dict([DENY.split("=")])) for name in ("other", "troupe-settings"))
        apply = ("apply", "--server-side", "-f", "-")
        wait_for("the webhook", lambda: "lock.example.com" in k.call(*apply, stdin=json.dumps(other)).stderr)
        k.run(*apply, stdin=json.dumps(wanted))
        wait_for("the rollout", lambda: k.json("get", "configmap", "troupe-settings-status")["data"]["phase"] == "Complete")
        expect(not accepts_external_ips(fleet, host), "the setting does not apply")

        expect_in("only a cluster-admin", k.call("delete", "configmap", "troupe-settings", "--as=jane").stderr)
        k.run("delete", "configmap", "troupe-settings", "troupe-settings-status", "--wait=false")
        wait_for("the status to return", lambda: "troupe-settings-status" in k.names("configmaps"))
        wait_for("the object to return", lambda: k.json("get", "configmap", "troupe-settings")["data"] == wanted["data"])
        expect_equal(fleet.processes[host].stop(), 0)
        pathlib.Path(host.data, "stored-settings.json").unlink()
        restart(fleet, host)
        expect(not accepts_external_ips(fleet, host), "the node serves without its policy")


def test_a_sole_node_reverts_a_value_with_which_it_cannot_start(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        policy = f"audit-policy-file={written(hosts, 'policy.yaml', POLICY)}"
        expect_in("must be set together", config(fleet, host, "set", policy).stderr)
        done = config(fleet, host, "set", policy, f"audit-log-path={hosts.home}/policy.yaml/audit.log")
        expect_equal(done.returncode, 1)
        expect_in("the change was reverted: host1: the audit log", done.stderr)
        wait_for("the end of the rollback", lambda: status(fleet, host)["phase"] == "Complete")
        expect_in("All settings have their defaults", config(fleet, host, "get").stdout)
        wait_for("no problems", lambda: "Settings" not in problems(fleet, host))


@long_only(
    "cluster_settings.only_an_administrator_writes_the_object_and_a_lost_copy_is_replaced",
    "cluster_settings.pulls_use_the_stored_registry_settings",
)
def test_a_rollout_waits_for_an_offline_voter_but_not_for_an_offline_worker(c):
    with Hosts(3) as hosts:
        fleet = three(c, hosts)
        one, two, last = hosts
        worker = hosts.add()
        fleet.join(worker, roles="worker")
        for host in (last, worker):
            expect_equal(fleet.processes[host].stop(), 0)
        fleet.of(one, "config", "set", DENY, "ingress-http-port=8080", "--no-wait")
        wait_for("the problem", lambda: "SettingsPending" in problems(fleet, one))
        expect_equal(host_states(fleet, one)[two.name], "Blocked")
        expect_not_in("troupe: restarting", fleet.processes[one].text() + fleet.processes[two].text())
        restart(fleet, last)
        wait_for("the rollout", lambda: status(fleet, one)["phase"] == "Complete")
        expect_equal([accepts_external_ips(fleet, host) for host in (one, two, last)], [False] * 3)
        expect_equal(host_states(fleet, one)[worker.name], "Pending")
        restart(fleet, worker)
        wait_for("no problems", lambda: "Settings" not in problems(fleet, one))
        expect_equal(config(fleet, one, "diff").returncode, 0)


@long_only(
    "cluster_settings.only_an_administrator_writes_the_object_and_a_lost_copy_is_replaced",
    "backup.types_in_two_shards_go_back_into_the_same_directory",
)
def test_settings_survive_rotations_and_restores(c):
    with Hosts(2) as hosts:
        fleet, (one, two) = Fleet(c, hosts), hosts
        fleet.up(one, "--backup-retention=3")
        fleet.of(one, "config", "set", DENY)
        for key in ("encryption-key", "ca"):
            fleet.of(one, "rotate", key, "--yes")
        fleet.of(one, "store", "snapshot", "save", f"{hosts.home}/backup")
        expect_equal(fleet.processes[one].stop(), 0)
        for host in (two, one):
            fleet.of(host, "store", "snapshot", "restore", f"{hosts.home}/backup", "--replace")
            fleet.up(host)
            expect(not accepts_external_ips(fleet, host), "the restored cluster lacks its policy")
            expect_equal(fleet.of(host, "config", "get", "backup-retention").strip(), "3")
            expect_equal(fleet.processes[host].stop(), 0)


@long_only(
    "cluster_settings.a_sole_node_reverts_a_value_with_which_it_cannot_start",
    "api_vip.the_address_follows_the_healthy_api_servers",
)
def test_a_virtual_ip_that_cannot_be_announced_is_reverted(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        fleet.of(host, "config", "set", f"api-vip={host.address.rpartition('.')[0]}.200", "tls-san=api.example.test")
        expect_in("reverted: host1: VirtualIPUnavailable", config(fleet, host, "set", "api-vip=192.0.2.200").stderr)
        flags = [f"--kubeconfig={host.data}/kubeconfig", "--context=troupe-vip", "--tls-server-name=api.example.test"]
        wait_for("the previous address", lambda: hosts.outside.call(c.kubectl, *flags, "get", "--raw=/readyz").stdout == "ok")


MIRROR = """
import http.server, socketserver
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        print(self.path, self.headers["Authorization"], flush=True)
        self.send_response(401)
        self.send_header("WWW-Authenticate", 'Basic realm="mirror"')
        self.end_headers()
    do_HEAD = do_GET
socketserver.TCPServer(("127.0.0.1", 5000), Handler).serve_forever()
"""


def test_pulls_use_the_stored_registry_settings(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts, "embedded"), hosts[0]
        mirror = host.start(sys.executable, "-c", MIRROR)
        fleet.up(host)
        pathlib.Path(hosts.home, "certs.d/registry.test").mkdir(parents=True)
        written(hosts, "certs.d/registry.test/hosts.toml", 'server = "http://127.0.0.1:5000"')
        login = written(hosts, "login.json", json.dumps({"auths": {"registry.test": {"auth": "amFuZTpzZWNyZXQ="}}}))
        fleet.of(host, "config", "set", f"registry-hosts-dir={hosts.home}/certs.d", f"registry-auth-file={login}")
        fleet.kubectl(host).apply(pod("web", image="registry.test/web:1"))
        mirror.says("Basic amFuZTpzZWNyZXQ=")
        fleet.of(host, "config", "unset", "registry-hosts-dir", "registry-auth-file")
        expect_equal(list(pathlib.Path(host.data, "stored-settings").iterdir()), [])
        wait_for("the credential to be deleted", lambda: not files_with(host, "amFuZTpzZWNyZXQ="))
        expect_equal(host.start(c.troupe, "down", "--purge", "--data-dir", host.data).wait(180), 0)
