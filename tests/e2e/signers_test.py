"""Pod certificates, and the ClusterTrustBundle of the API servers."""

import json
import os

from harness import expect, expect_equal, expect_in, wait_for
from own_client import own_client, own_cluster
from pod_signer import Signer, decision, pod_with, status_patch

RUNS = "once"
KEY_TYPES = {"ECDSAP256": "P-256", "ECDSAP384": "P-384", "ECDSAP521": "P-521", "ED25519": "ED25519"}
if os.environ.get("TROUPE_NIGHTLY") == "1":  # Generating these takes seconds.
    KEY_TYPES |= {"RSA3072": "3072 bit", "RSA4096": "4096 bit"}


def test_a_pod_gets_a_certificate_for_each_key_type(k):
    with k.folder() as directory:
        signer = Signer(k, directory)
        sources = [signer.source(each, keyPath=f"{each}.key", certificateChainPath=f"{each}.crt") for each in KEY_TYPES]
        k.apply(pod_with("app", sources, {"securityContext": {"runAsUser": 7}}))
        chains = {signer.issue(request) for request in signer.pending("app", len(sources))}
        k.ready("app")
        for name, description in KEY_TYPES.items():
            script = f"cd /tls; stat -Lc '%u %a' {name}; for f in {name} {name}.key {name}.crt; do echo -n ,; cat $f; done"
            access, bundle, key, chain = k.run("exec", "app", "--", "sh", "-c", script).split(",")
            expect_equal((access, bundle), ("7 600\n", key + chain))
            expect(key.startswith("-----BEGIN PRIVATE"), "the key is in PKCS#8")
            expect_in(chain, chains)
            public = signer.openssl("pkey", "-pubout", "-text_pub", stdin=key)
            expect_in(description, public)
            expect_in(signer.openssl("x509", "-noout", "-pubkey", stdin=chain), public)
    k.run("delete", "pod", "app", "--wait=false")
    wait_for("garbage collection", lambda: not k.names("podcertificaterequests", "--field-selector=spec.podName=app"))


def test_only_the_signer_decides_and_a_denial_is_explained(k):
    with k.folder() as directory:
        signer = Signer(k, directory)
        k.apply(pod_with("denied", [signer.source(userAnnotations={"example.com/role": "admin"})]))
        (request,) = signer.pending("denied")
        issued = signer.sign(request)
        other_key = issued | {"certificateChain": signer.ca.read_text()}
    spec = request["spec"]
    row = k.run("get", "podcertificaterequest", request["metadata"]["name"], "-o=wide", "--no-headers").split()
    expect_equal(row[1:], ["denied", "default", spec["nodeName"], signer.name, "Pending", "example.com/role=admin"])
    expect_in("not issued to the requested public key", k.fails(*status_patch(request, other_key)))

    copy = request | {"metadata": {"name": "copy"}}
    expect_in(
        "not the requesting node", k.fails("create", "-f", "-", "--as=system:node:other", "--as-group=system:nodes", stdin=copy)
    )
    k.run("create", "role", "status", "--verb=get,patch", "--resource=podcertificaterequests,podcertificaterequests/status")
    k.run("create", "rolebinding", "status", "--role=status", "--user=alice")
    wait_for("the role to apply", lambda: 'not permitted to "sign"' in k.fails(*status_patch(request, issued), "--as=alice"))

    k.run(*status_patch(request, decision("Denied", "no admins")))
    expect_in("immutable after", k.fails(*status_patch(request, issued)))
    client = own_client(k)
    wait_for("the diagnosis", lambda: "no admins" in client.run("why", "pod/denied"))
    expect_equal(k.json("get", "pod", "denied")["status"]["phase"], "Pending")
    k.run("delete", "pod", "denied")


def check_serving_bundle(k):
    def bundles(version):
        query = "fieldSelector=spec.signerName=kubernetes.io/kube-apiserver-serving"
        return json.loads(k.run("get", "--raw", f"/apis/certificates.k8s.io/{version}/clustertrustbundles?{query}"))["items"]

    (bundle,) = wait_for("the bundle", lambda: bundles("v1"))
    name = bundle["metadata"]["name"]
    expect_equal(k.json("get", "clustertrustbundle", name)["apiVersion"], "certificates.k8s.io/v1")
    edit = {"spec": {"trustBundle": "# Edited\n" + bundle["spec"]["trustBundle"]}}
    for verb, *flags in (["patch", "-p", json.dumps(edit)], ["delete", "--wait=false"]):
        k.run(verb, "clustertrustbundle", name, *flags)
        wait_for(f"the repair after a {verb}", lambda: [each["spec"] for each in bundles("v1beta1")] == [bundle["spec"]])


def test_the_bundle_of_the_api_servers_has_two_versions_and_is_restored(outer):
    # The pods of other tests mount the shared cluster's bundle.
    with own_cluster(outer) as k:
        check_serving_bundle(k)
