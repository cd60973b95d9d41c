"""Users and rights from other servers: an OpenID Connect provider, webhooks of authentication and authorization."""

import base64
import json
import pathlib
import subprocess
import time

from cluster_test import beside
from extensions import Document, Request, Server
from harness import Kubectl, expect, expect_equal, expect_in, wait_for

RUNS = "clusters"
WORKERS = 2


def encoded(raw: bytes) -> str:
    return base64.urlsafe_b64encode(raw).decode().rstrip("=")


def openssl(*words: str, stdin: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *words], input=stdin, capture_output=True, check=True).stdout


class Signer:
    def __init__(self, folder: str, name: str) -> None:
        self.file, self.name = f"{folder}/{name}.pem", name
        openssl("genrsa", "-out", self.file, "2048")
        modulus = bytes.fromhex(openssl("rsa", "-in", self.file, "-noout", "-modulus").decode().strip().split("=")[1])
        self.published = {"kty": "RSA", "kid": name, "n": encoded(modulus), "e": "AQAB"}

    def token(self, **claims: object) -> str:
        text = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": self.name}, claims))
        return f"{text}.{encoded(openssl('dgst', '-sha256', '-sign', self.file, stdin=text.encode()))}"


def test_users_and_rights_from_other_servers(outer: Kubectl) -> None:
    keys, reviewed = list[Document](), list[str]()

    def answer(request: Request) -> Document:
        spec = request.body.get("spec", {})
        if request.path == "/tokens":
            reviewed.append(spec["token"])
            known = spec["token"] == "secret" and request.headers["Authorization"] == "Bearer of-the-server"
            return {"status": {"authenticated": known, "user": {"username": "joe", "groups": ["hooked"]}}}
        if request.path == "/rights":
            allowed = "hooked" in spec["group"] and spec.get("resourceAttributes", {}).get("resource") == "configmaps"
            return {"status": {"allowed": allowed, "reason": "ask the desk"}}
        return {"issuer": url, "jwks_uri": f"{url}/keys", "keys": keys}

    with outer.folder() as folder, Server(folder, "localhost", answer) as server:
        url = f"https://localhost:{server.server_port}"
        first, second = Signer(folder, "first"), Signer(folder, "second")
        keys.append(first.published)
        for name in ("tokens", "rights"):
            there = {"server": f"{url}/{name}", "certificate-authority": "localhost.crt"}
            config = {
                "clusters": [{"name": "c", "cluster": there}],
                "users": [{"name": "u", "user": {"token": "of-the-server"}}],
                "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
                "current-context": "x",
            }
            pathlib.Path(folder, name).write_text(json.dumps(config), encoding="utf-16")
        cluster, k = beside(
            outer,
            folder,
            "vouched",
            f"--oidc-issuer-url={url}",
            "--oidc-client-id=troupe",
            f"--oidc-ca-file={folder}/localhost.crt",
            "--oidc-groups-claim=teams",
            f"--authentication-token-webhook-config-file={folder}/tokens",
            f"--authorization-webhook-config-file={folder}/rights",
            runtime="hollow",
        )
        try:
            address = k.json("config", "view")["clusters"][0]["cluster"]["server"]
            nobody = Kubectl(k.binary, k.minor, cluster, k.env["HOME"], "default")
            nobody.env["KUBECONFIG"] = "/dev/null"

            def run_with(token: str, *words: str) -> str:
                done = nobody.call(f"--server={address}", "--insecure-skip-tls-verify", f"--token={token}", *words)
                return done.stdout + done.stderr

            claims = {"iss": url, "aud": "troupe", "sub": "jane", "teams": ["red"], "exp": time.time() + 3600}
            k.run("create", "clusterrolebinding", "red", "--clusterrole=view", "--group=red")
            wait_for("the group's role", lambda: "kube-system" in run_with(first.token(**claims), "get", "namespaces"))
            expect_in(f'User "{url}#jane" cannot list resource "secrets"', run_with(first.token(**claims), "get", "secrets"))
            for wrong in (
                first.token(**claims | {"aud": "other"}),
                first.token(**claims | {"exp": 1}),
                second.token(**claims),
                "guess",
            ):
                expect_in("must be logged in", run_with(wrong, "get", "--raw=/api"))
            wait_for("the reason in the log", lambda: "the token is for a different audience" in cluster.log_tail())
            keys.append(second.published)
            wait_for("the provider's new key", lambda: "versions" in run_with(second.token(**claims), "get", "--raw=/api"))

            expect_in("created", run_with("secret", "create", "configmap", "joes"))
            expect_in("ask the desk", run_with("secret", "get", "secrets"))
            expect_equal(run_with("secret", "auth", "can-i", "delete", "configmaps"), "yes\n")
            review = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": {"token": "secret"}}
            expect_equal(k.run("create", "-f", "-", "-o", "jsonpath={.status.user.username}", stdin=review), "joe")
            expect(reviewed.count("secret") <= WORKERS, "each worker asks once")
        finally:
            cluster.stop()
