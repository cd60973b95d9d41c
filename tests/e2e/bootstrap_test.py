"""Bootstrap tokens, and what a kubelet does with one before it becomes a Node."""

import base64
import hashlib
import hmac
import os

from harness import Failure, expect, expect_equal, expect_in, run_command, wait_for

RUNS = "once"
SECRET = "0123456789abcdef"


def create_token(k, token_id, groups="system:bootstrappers:kubeadm:default-node-token"):
    values = {
        "token-id": token_id,
        "token-secret": SECRET,
        "usage-bootstrap-authentication": "true",
        "usage-bootstrap-signing": "true",
        "auth-extra-groups": groups,
    }
    literals = [f"--from-literal={key}={value}" for key, value in values.items()]
    kind = "--type=bootstrap.kubernetes.io/token"
    k.within("kube-system").run("create", "secret", "generic", f"bootstrap-token-{token_id}", kind, *literals)
    return f"{token_id}.{SECRET}"


def server(k):
    return k.run("config", "view", "-o", "jsonpath={.clusters[0].cluster.server}")


def call_with(k, token, *args, **options):
    flags = [f"--server={server(k)}", "--insecure-skip-tls-verify", f"--token={token}"]
    return k.call(*args, *flags, env={"KUBECONFIG": "/dev/null"}, **options)


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def request_certificate(k, token, name, node):
    with k.folder() as folder:
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", os.path.join(folder, "key")]
        pem = run_command(["openssl", "req", "-new", *key, "-subj", f"/O=system:nodes/CN=system:node:{node}"]).stdout
    request = {
        "apiVersion": "certificates.k8s.io/v1",
        "kind": "CertificateSigningRequest",
        "metadata": {"name": name},
        "spec": {
            "request": base64.b64encode(pem.encode()).decode(),
            "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
            "usages": ["digital signature", "client auth"],
        },
    }

    def create():
        done = call_with(k, token, "create", "--validate=false", "-f", "-", stdin=request)
        if done.returncode:
            raise Failure(done.stderr)
        return True

    wait_for("the request", create, 30)


def test_a_token_is_a_user_until_it_is_deleted(k):
    token = create_token(k, "user01")
    wait_for("the user", lambda: "system:bootstrap:user01" in call_with(k, token, "auth", "whoami").stdout, 30)
    expect_in("cannot list", call_with(k, token, "get", "secrets").stderr)
    expect_in("nauthorized", call_with(k, token[:-1] + "0", "auth", "whoami").stderr)
    k.within("kube-system").run("delete", "secret", "bootstrap-token-user01")
    wait_for("the rejection", lambda: "nauthorized" in call_with(k, token, "auth", "whoami").stderr, 30)


def test_cluster_info_is_public_and_signed(k):
    create_token(k, "sign01")
    url = f"{server(k)}/api/v1/namespaces/kube-public/configmaps"
    wait_for("the signature", lambda: "jws-kubeconfig-sign01" in run_command(["curl", "-sk", f"{url}/cluster-info"]).stdout, 30)
    expect_in("Forbidden", run_command(["curl", "-sk", url]).stdout)
    data = k.within("kube-public").json("get", "configmap", "cluster-info")["data"]
    header, _, signature = data["jws-kubeconfig-sign01"].split(".")
    signed = f"{header}.{base64url(data['kubeconfig'].encode())}"
    expect_equal(signature, base64url(hmac.digest(SECRET.encode(), signed.encode(), hashlib.sha256)))
    expect_in(k.json("config", "view", "--raw")["clusters"][0]["cluster"]["certificate-authority-data"], data["kubeconfig"])


def test_node_certificates_are_approved_after_a_review(k):
    other = create_token(k, "csr002", "system:bootstrappers:other")
    k.run(
        "create",
        "clusterrolebinding",
        "may-request",
        "--clusterrole=system:node-bootstrapper",
        "--group=system:bootstrappers:other",
    )
    request_certificate(k, other, "not-allowed", "stock-2")
    token = create_token(k, "csr001")
    request_certificate(k, token, "new-node", "stock-1")
    request_certificate(k, token, "taken-name", k.names("nodes")[0])
    wait_for("the certificate", lambda: k.json("get", "csr", "new-node")["status"]["certificate"], 30)
    denied = wait_for("the denial", lambda: k.json("get", "csr", "taken-name")["status"]["conditions"], 30)
    expect_equal([(c["type"], c["reason"]) for c in denied], [("Denied", "NodeNameTaken")])
    expect(not k.json("get", "csr", "not-allowed").get("status"), "a token without the permission was approved")
    k.run("delete", "csr", "not-allowed", "new-node", "taken-name")
