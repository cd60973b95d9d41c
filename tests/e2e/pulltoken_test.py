"""An image credential provider that exchanges ServiceAccount tokens for the login of a registry on loopback."""

import json
import os
import pathlib

from cluster import Cluster, sample_image
from harness import Kubectl, Skipped, expect_equal, pod, wait_for
from image_test import Registry, told, waiting

RUNS = "clusters"
API = "credentialprovider.kubelet.k8s.io/v1"
AUDIENCE = "registry.test"
# It records its requests, and returns the ServiceAccount's annotation as the password.
PROVIDER = """#!/usr/bin/env python3
import json, sys
request = json.load(sys.stdin)
with open(sys.argv[0] + ".log", "a") as log:
    print(json.dumps(request), file=log)
login = {"username": "joe", "password": request["serviceAccountAnnotations"]["password"]}
print(json.dumps({"apiVersion": request["apiVersion"], "kind": "CredentialProviderResponse", "cacheKeyType": "Global",
                  "auth": {request["image"]: login}}))
"""


def install_provider(directory, registry):
    """Returns the node's flags."""
    binary, config = pathlib.Path(directory, "exchange"), pathlib.Path(directory, "providers.json")
    binary.write_text(PROVIDER)
    binary.chmod(0o755)
    provider = {"name": binary.name, "apiVersion": API, "matchImages": [registry.address], "defaultCacheDuration": "1h"}
    provider["tokenAttributes"] = {
        "serviceAccountTokenAudience": AUDIENCE,
        "cacheType": "ServiceAccount",
        "requireServiceAccount": True,
        "requiredServiceAccountAnnotationKeys": ["password"],
    }
    config.write_text(
        json.dumps({"apiVersion": "kubelet.config.k8s.io/v1", "kind": "CredentialProviderConfig", "providers": [provider]})
    )
    return [f"--image-credential-provider-config={config}", f"--image-credential-provider-bin-dir={directory}"]


def create_accounts(k):
    verb = "request-serviceaccounts-token-audience"
    rule = {"verbs": [verb], "apiGroups": [""], "resources": [AUDIENCE], "resourceNames": ["team", "other"]}
    accounts = {
        "team": {"password": "secret", "unlisted": "x"},
        "other": {"password": "wrong"},
        "denied": {"password": "secret"},
        "plain": {},
    }
    k.apply(
        {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "pull"}, "rules": [rule]},
        *({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": n, "annotations": a}} for n, a in accounts.items()),
    )
    k.run("create", "clusterrolebinding", "pull", "--clusterrole=pull", "--group=system:nodes")


def check_pulls(k, image, log):
    def using(name, account, policy="IfNotPresent"):
        return pod(name, image=image, imagePullPolicy=policy, spec={"serviceAccountName": account})

    def requests():
        return [json.loads(line) for line in log.read_text().splitlines()]

    k.apply(using("first", "team"))
    k.ready("first")
    spec = {"token": requests()[0]["serviceAccountToken"], "audiences": [AUDIENCE]}
    review = log.with_name("review.json")
    review.write_text(json.dumps({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": spec}))
    user = k.json("create", "-f", str(review))["status"]["user"]
    expect_equal(user["username"], "system:serviceaccount:default:team")
    expect_equal(user["extra"]["authentication.kubernetes.io/pod-name"], ["first"])

    errors = {
        "other": "authorization failed",
        "denied": "not authorized to request tokens",
        "plain": "requires the annotation password",
    }
    k.apply(using("local", "team", "Never"), using("cached", "team", "Always"), *(using(name, name) for name in errors))
    k.ready("local", "cached")
    for name, error in errors.items():
        told(k, name, error)
        wait_for(
            f"the failed pull of {name}", lambda name=name: waiting(k, name).get("reason") in ("ErrImagePull", "ImagePullBackOff")
        )
    expect_equal([each["serviceAccountAnnotations"] for each in requests()], [{"password": "secret"}, {"password": "wrong"}])


def test_credentials_and_images_are_private_to_a_service_account(k):
    if os.geteuid() != 0:
        raise Skipped("running containers needs root")
    with k.folder() as directory, Registry(directory, private=True) as registry:
        sample_image(directory)
        cluster = Cluster(k.cluster.troupe, directory, "providers", "embedded", *install_provider(directory, registry))
        cluster.start()
        try:
            own = Kubectl(k.binary, k.minor, cluster, directory, "default")
            create_accounts(own)
            check_pulls(own, registry.push(own, "team/web:1"), pathlib.Path(directory, "exchange.log"))
        finally:
            cluster.stop()
