"""Kubeconfigs for users, and the renewal of the administrator's."""

import base64
import json
import pathlib

from fleet import Fleet
from harness import expect_equal, expect_in, wait_for
from hosts import Hosts

RUNS = "hosts"


def test_a_user_gets_the_permissions_of_the_groups(c):
    with c.shared_node() as fleet:
        hosts, host = fleet.hosts, fleet.hosts[0]
        file = pathlib.Path(host.folder, "jane.yaml")
        fleet.of(host, "kubeconfig", "create", "--group", "dev", "--group", "ops", "jané", "--out", str(file))
        expect_equal(file.stat().st_mode & 0o777, 0o600)

        def as_user(*args):
            return hosts.outside.call(c.kubectl, "--kubeconfig", str(file), *args)

        expect_in('User "jané" cannot list', as_user("get", "pods").stderr)
        fleet.kubectl(host).run("create", "rolebinding", "ops", "--clusterrole=view", "--group=ops")
        wait_for("the permission", lambda: as_user("get", "pods").returncode == 0)
        for flags, error in (
            (["--out", str(file)], "already exists"),
            (["--out", f"{file}.d/x"], "does not exist"),
            (["--group", "a\nb"], "control characters"),
            (["--group", "a,system:masters"], "could never be revoked"),
            (["--ttl", "0"], "from 10m to 365d"),
            (["--group", "system:masters"], "could never be revoked"),
        ):
            expect_in(error, host.call(c.troupe, "kubeconfig", "create", "joe", "--data-dir", host.data, *flags).stderr)


def test_the_admin_kubeconfig_is_renewed_while_the_node_runs(c):
    with Hosts(1) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts)
        fleet.up(host).stop()
        pki, work = pathlib.Path(host.data, "pki"), pathlib.Path(host.folder)
        # The certificate is past two thirds of its lifetime, but not so close to its end that a start replaces it.
        (work / "index").touch()
        (work / "ca.cnf").write_text(
            f"[ca]\ndefault_ca=own\n[own]\ndatabase={work}/index\nnew_certs_dir={work}\nrand_serial=yes\nserial={work}/serial\n"
            "default_md=sha256\npolicy=names\n[names]\nO=supplied\nCN=supplied\n"
        )
        subject, request = "/O=system:masters/CN=kubernetes-admin", f"{work}/admin.csr"
        host.run("openssl", "req", "-new", "-key", f"{pki}/admin.key", "-subj", subject, "-out", request)
        signer = ["-config", f"{work}/ca.cnf", "-cert", f"{pki}/ca.crt", "-keyfile", f"{pki}/ca.key"]
        validity = ["-startdate", "20200101000000Z", "-days", "60"]
        host.run("openssl", "ca", "-batch", "-notext", *signer, *validity, "-in", request, "-out", f"{pki}/admin.crt")
        old = (pki / "admin.crt").read_text()

        extra = work / "config"
        fleet.start(host, "up", "--kubeconfig", str(extra)).says("certificate_renewed")
        for file in (extra, pathlib.Path(host.data, "kubeconfig")):
            kubectl = [c.kubectl, "--kubeconfig", str(file)]
            user = json.loads(host.run(*kubectl, "config", "view", "--raw", "-o", "json"))["users"][0]["user"]
            certificate = base64.b64decode(user["client-certificate-data"]).decode()
            expect_equal((certificate == old, certificate), (False, (pki / "admin.crt").read_text()))
            metric = 'troupe_certificate_expiration_timestamp_seconds{certificate="admin"}'
            wait_for(
                "the metric", lambda command=kubectl, name=metric: name in host.call(*command, "get", "--raw", "/metrics").stdout
            )
