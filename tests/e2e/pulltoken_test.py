"""An image credential provider that exchanges ServiceAccount tokens for the login of a registry on loopback."""

import contextlib
import json
import os
import pathlib
import select
import signal

from cluster import Cluster, sample_image
from harness import Kubectl, Skipped, expect_equal, pod, run_command, wait_for
from hosts import kernel
from image_test import Registry, events_of, told, waiting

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


@contextlib.contextmanager
def node_with_provider(k, private):
    """Yields a client, an image that matches the provider, and the provider's binary."""
    if os.geteuid() != 0:
        raise Skipped("running containers needs root")
    with k.folder() as directory, Registry(directory, private=private) as registry:
        sample_image(directory)
        cluster = Cluster(k.cluster.troupe, directory, "providers", "embedded", *install_provider(directory, registry))
        cluster.start()
        try:
            own = Kubectl(k.binary, k.minor, cluster, directory, "default")
            create_accounts(own)
            yield own, registry.push(own, "team/web:1"), pathlib.Path(directory, "exchange")
        finally:
            cluster.stop()


def test_credentials_and_images_are_private_to_a_service_account(k):
    with node_with_provider(k, private=True) as (own, image, provider):
        check_pulls(own, image, provider.with_suffix(".log"))


def test_a_failed_pull_names_the_failed_provider_but_hides_its_output(k):
    with node_with_provider(k, private=True) as (own, image, provider):
        provider.write_text("#!/bin/sh\necho confidential >&2\nexit 1\n")
        own.apply(pod("web", image=image, spec={"serviceAccountName": "team"}))
        told(own, "web", "credential provider exchange failed")
        assert "confidential" not in events_of(own, "web")


def test_a_missing_provider_is_reported_at_startup(k):
    with node_with_provider(k, private=False) as (own, _, provider):
        own.cluster.stop(purge=False)
        provider.unlink()
        own.cluster.start()
        command = [k.cluster.troupe, "inspect", "problems", "--kubeconfig", own.cluster.kubeconfig]
        wait_for("the problem", lambda: "CredentialProviderMissing" in run_command(command).stdout, 30)


def test_a_hanging_provider_delays_only_matching_images(k):
    """With TROUPE_NIGHTLY=1, the provider times out. Otherwise the test ends it."""
    with node_with_provider(k, private=False) as (own, image, provider), k.folder() as other, Registry(other) as public:
        pid_file = provider.with_suffix(".pid")
        pid_file.touch()
        provider.write_text(f"#!/bin/sh\nsleep 300 &\necho $! >>{pid_file}\nwait\n")
        for name in ("team", "other"):
            own.apply(pod(name, image=image, imagePullPolicy="Always", spec={"serviceAccountName": name}))
        wait_for("the provider", pid_file.read_text)
        child = kernel.pidfd_open(int(pid_file.read_text()))
        own.apply(pod("unrelated", image=public.push(own, "web:1"), imagePullPolicy="Always"))
        own.ready("unrelated", seconds=45)
        if os.environ.get("TROUPE_NIGHTLY") != "1":
            provider.unlink()
            kernel.pidfd_send_signal(child, signal.SIGKILL)
        own.ready("team", "other")
        expect_equal(len(pid_file.read_text().split()), 1)
        wait_for("the exit of the provider's child", lambda: select.select([child], [], [], 0)[0], 10)
        os.close(child)
