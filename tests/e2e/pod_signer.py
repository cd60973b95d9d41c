"""A small signer for PodCertificateRequests, which uses the openssl command."""

import base64
import json
import pathlib
import ssl
import time

from harness import expect, pod, run_command, wait_for


def timestamp(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def decision(kind, message=""):
    condition = {
        "type": kind,
        "status": "True",
        "reason": "Test",
        "message": message,
        "lastTransitionTime": timestamp(time.time()),
    }
    return {"conditions": [condition]}


def status_patch(request, status):
    """Returns arguments for kubectl."""
    name = request["metadata"]["name"]
    return "patch", "podcertificaterequest", name, "--subresource=status", "--type=merge", "-p", json.dumps({"status": status})


class Signer:
    def __init__(self, k, directory, env=None):
        self.k, self.name, self.env = k, f"example.com/{k.namespace}", env
        self.ca, self.key, self.stub = (pathlib.Path(directory, name) for name in ("ca.crt", "ca.key", "stub.der"))
        self.openssl("req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test", "-keyout", self.key, "-out", self.ca)

    def openssl(self, *args, stdin=None):
        done = run_command(["openssl", *map(str, args)], stdin=stdin, env=self.env)
        expect(done.returncode == 0, done.stderr)
        return done.stdout

    def source(self, key_type="ED25519", **fields):
        defaults = {"signerName": self.name, "keyType": key_type, "credentialBundlePath": key_type, "maxExpirationSeconds": 90000}
        return {"podCertificate": defaults | fields}

    def pending(self, pod_name, count=1):
        """Waits until the pod has this number of pending requests, and returns them."""

        def find():
            selector = f"--field-selector=spec.signerName={self.name},spec.podName={pod_name}"
            requests = self.k.json("get", "podcertificaterequests", selector)["items"]
            return [each for each in requests if not each.get("status", {}).get("conditions")]

        wait_for(f"the requests of {pod_name}", lambda: len(find()) == count, 180)
        return find()

    def sign(self, request):
        """Returns a status with a certificate that is valid for a day, and due for a refresh in ten minutes."""
        self.stub.write_bytes(base64.b64decode(request["spec"]["stubPKCS10Request"]))
        issuer = ["-CA", self.ca, "-CAkey", self.key, "-days", "1", "-subj", "/CN=" + request["spec"]["podName"]]
        chain = self.openssl("x509", "-req", "-inform", "DER", "-in", self.stub, *issuer)
        dates = self.openssl("x509", "-noout", "-dates", stdin=chain).splitlines()
        start, end = (ssl.cert_time_to_seconds(line.split("=")[1]) for line in dates)
        times = {"notBefore": timestamp(start), "beginRefreshAt": timestamp(start + 600), "notAfter": timestamp(end)}
        return {**decision("Issued"), "certificateChain": chain, **times}

    def issue(self, request):
        status = self.sign(request)
        self.k.run(*status_patch(request, status))
        return status["certificateChain"]


def pod_with(name, sources, spec=None, **more):
    volumes = [{"name": "tls", "projected": {"sources": sources}}]
    return pod(name, spec={"volumes": volumes, **(spec or {})}, volumeMounts=[{"name": "tls", "mountPath": "/tls"}], **more)
