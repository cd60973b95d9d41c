"""Kubernetes' test/cmd. Each shell function runs on a new host, against a new hollow cluster."""

import contextlib
import hashlib
import http.server
import json
import os
import pathlib
import re
import shlex
import shutil
import ssl
import threading
from collections.abc import Iterator
from typing import Any

from fleet import API_PORT
from harness import Failure
from hosts import Host, Hosts

from .results import FAILED, PASSED, SKIPPED, TIMED_OUT, Result
from .suite import RunTest, Suite, check_nodes, digest, loopback_key_pair, run_logged

DRIVER = pathlib.Path(__file__).with_name("cmd_driver.sh")
ADMIN_TOKEN = "admin-token"
# The built-in client runs a kustomize from PATH. This script provides the one that is part of the real kubectl.
KUSTOMIZE = """#!/bin/sh
[ "$1" = version ] && {{ {kubectl} version --client | sed -n 's/^Kustomize Version: //p'; exit; }}
shift
exec {kubectl} kustomize "$@"
"""
NODE = {
    "apiVersion": "v1",
    "kind": "Node",
    "metadata": {"name": "127.0.0.1", "annotations": {"save-managers": "true"}},
    # In a complete run of the suite, the node controller has added this condition before the Node tests start.
    "status": {"capacity": {"memory": "1Gi"}, "conditions": [{"type": "Ready", "status": "Unknown"}]},
}


# These functions replace a Pod or a Node with its manifest. That works in the suite's own cluster, which has neither the
# ServiceAccount admission plugin nor pod CIDRs.
REPLACING = ("run_pod_tests", "run_save_config_tests", "run_recursive_resources_tests")


def mutation(resource: str, operation: str, condition: str, change: str) -> list[dict[str, Any]]:
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": resource}}
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": [operation], "resources": [resource]}
    spec = {
        "matchConstraints": {"resourceRules": [rule]},
        "matchConditions": [{"name": "needed", "expression": condition}],
        "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": change}}],
        "reinvocationPolicy": "Never",
    }
    return [
        common | {"kind": "MutatingAdmissionPolicy", "spec": spec},
        common | {"kind": "MutatingAdmissionPolicyBinding", "spec": {"policyName": resource}},
    ]


def allow_replacement() -> list[dict[str, Any]]:
    """Policies that keep token volumes out of pods, and keep a pod's service account and a node's CIDR in an update."""
    account = 'Object{spec: Object.spec{serviceAccountName: "default"}}'
    cidr = "Object{spec: Object.spec{podCIDR: oldObject.spec.podCIDR, podCIDRs: [oldObject.spec.podCIDR]}}"
    return [
        *mutation("nodes", "UPDATE", "has(oldObject.spec.podCIDR) && !has(object.spec.podCIDR)", cidr),
        *mutation("serviceaccounts", "CREATE", "true", "Object{automountServiceAccountToken: false}"),
        *mutation("pods", "UPDATE", "!has(object.spec.serviceAccountName)", account),
    ]


def parse_functions(script: str) -> list[str]:
    return list(dict.fromkeys(re.findall(r"^\s*record_command (run_\w+)\s*$", script, re.M)))


def parse_output(name: str, output: str, status: int | None) -> tuple[str, str]:
    if status is None:
        return TIMED_OUT, "the function did not finish within --timeout"
    if status == 0 and f"cmd_driver: {name} passed" in output:
        return PASSED, ""
    # The suite starts with a canary that fails on purpose, so only the text between it and the cleanup is relevant.
    text = re.sub(r"\x1b(\[[0-9;]*m|\(B)", "", output.rpartition("Recording: ")[2].partition("+++ exit code")[0])
    found = re.search(r"^.*FAIL!.*(\n.*){0,4}|^!!! .*(\n.*){0,2}", text, re.M)
    return FAILED, " ".join((found[0] if found else text[-300:]).split())[:300]


def kubeconfig(cluster: dict[str, Any], credentials: dict[str, str]) -> str:
    context, user = "test", "test-admin"  # The suite refers to these names.
    return json.dumps(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "local", "cluster": cluster}],
            "users": [{"name": user, "user": credentials}],
            "contexts": [{"name": context, "context": {"cluster": "local", "user": user}}],
            "current-context": context,
        }
    )


class Handler(http.server.SimpleHTTPRequestHandler):
    """Replaces the token file and the AlwaysAllow authorizer of the suite's API server, and serves its manifests."""

    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if review["kind"] == "SubjectAccessReview":
            review["status"] = {"allowed": True}
        elif review["spec"]["token"] == ADMIN_TOKEN:
            review["status"] = {"authenticated": True, "user": {"username": "admin", "groups": ["system:masters"]}}
        else:
            review["status"] = {"authenticated": False}
        body = json.dumps(review).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:
        pass


@contextlib.contextmanager
def serve(host: Host, directory: pathlib.Path, key_pair: tuple[str, str] | None = None) -> Iterator[str]:
    """Runs a `Handler` on the host's loopback, with TLS if there is a key pair, and provides its URL."""
    with host.network():
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), lambda *args: Handler(*args, directory=str(directory)))
    if key_pair:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*key_pair)
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield f"{'https' if key_pair else 'http'}://127.0.0.1:{server.server_port}"
    finally:
        server.shutdown()
        server.server_close()


class CmdSuite(Suite):
    def tests(self) -> list[str]:
        script = self.options.source / "test/cmd/legacy-script.sh"
        if not script.exists():
            raise Failure(f"{script} does not exist; --source must be the root of the Kubernetes source")
        return parse_functions(script.read_text())

    def inputs(self) -> dict[str, str]:
        scripts = b"".join(path.read_bytes() for path in sorted(self.options.source.glob("test/cmd/*.sh")))
        client = "built-in" if self.options.built_in else digest(self.options.kubectl)
        return {"kubectl": client, "test/cmd": hashlib.sha256(scripts).hexdigest()}

    def start(self) -> contextlib.AbstractContextManager[RunTest]:
        return contextlib.nullcontext(self.run_function)

    def copy_source(self, tree: pathlib.Path, url: str) -> None:
        """The tests write to their working directory, so each gets a copy of the parts that it uses."""
        for part in ("hack", "test/cmd", "test/fixtures", "third_party/forked/shell2junit"):
            shutil.copytree(self.options.source / part, tree / part)
        (tree / "test/e2e").symlink_to(self.options.source / "test/e2e")
        for plugin in tree.glob("test/fixtures/pkg/kubectl/plugins/**/kubectl-*"):
            plugin.chmod(0o755)  # Source archives may lack file modes.
        (tree / "tmp").mkdir()
        for script in tree.glob("test/cmd/*.sh"):
            text = re.sub(r"https://\S+/(?=hack/testdata/)", f"{url}/", script.read_text())
            script.write_text(re.sub(r"(?<=[ =\"'>])/tmp/", f"{tree}/tmp/", text))
        (tree / "_output/bin").mkdir(parents=True)
        (tree / "_output/bin/kubectl").symlink_to(self.options.troupe if self.options.built_in else self.options.kubectl)
        if self.options.built_in:
            (tree / "_output/bin/kustomize").write_text(KUSTOMIZE.format(kubectl=shlex.quote(str(self.options.kubectl))))
            (tree / "_output/bin/kustomize").chmod(0o755)
        if self.options.kubectl_convert:
            (tree / "_output/bin/kubectl-convert").symlink_to(self.options.kubectl_convert)

    def run_function(self, name: str) -> Result:
        if name == "run_convert_tests" and not self.options.kubectl_convert:
            return Result(name, SKIPPED, "--kubectl-convert is not set")
        log = self.log_path(name)
        with Hosts(1) as hosts:
            host, home = hosts[0], pathlib.Path(hosts.home, "home")
            tree = pathlib.Path(hosts.home, "source")
            key_pair = loopback_key_pair(host)
            with serve(host, tree) as files_url, serve(host, tree, key_pair) as webhook_url:
                self.copy_source(tree, files_url)
                shutil.copy(key_pair[0], tree / "tmp/apiserver.crt")  # The kubeconfig tests only need some certificate.
                (home / ".kube").mkdir(parents=True)
                cluster = {"server": f"https://127.0.0.1:{API_PORT}", "insecure-skip-tls-verify": True}
                (home / ".kube/config").write_text(kubeconfig(cluster, {"token": ADMIN_TOKEN}))
                webhook = home / "webhook.json"
                webhook.write_text(kubeconfig({"server": webhook_url, "certificate-authority": key_pair[0]}, {}))
                fleet = self.fleet(hosts, "hollow")
                fleet.up(
                    host,
                    "--service-cidr=10.0.0.0/24",
                    f"--authentication-token-webhook-config-file={webhook}",
                    f"--authorization-webhook-config-file={webhook}",
                )
                # The suite expects no default StorageClass, and a single Node that runs no pods.
                kubectl = fleet.kubectl(host)
                kubectl.run("delete", "storageclasses,nodes", "--all")
                kubectl.run("create", "-f", "-", stdin=NODE)
                if name in REPLACING:
                    kubectl.run("create", "-f", "-", stdin=allow_replacement())
                env = {"PATH": os.environ["PATH"], "HOME": str(home), "TMPDIR": str(tree / "tmp"), "TERM": "xterm"}
                status = run_logged(host.beside("env", "-C", tree, "bash", DRIVER, name), log, self.options.timeout, env)
                shutil.copy(fleet.processes[host].log, log.with_suffix(".troupe.log"))
                check_nodes(fleet)
        return Result(name, *parse_output(name, log.read_text(errors="replace"), status), log=str(log))
