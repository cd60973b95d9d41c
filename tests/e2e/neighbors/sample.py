"""The sample application on two nodes, and the checks of its network."""

import pathlib

from fleet import Fleet
from harness import expect_equal, service, wait_for
from ingress_test import ingress, rule
from pod_sockets import Pod, take_down

from .lab import Lab, connects, expect_closed, expect_open, public_address

MANIFEST = pathlib.Path(__file__).resolve().parents[3] / "tools/sample/web.yaml"


class Sample:
    def __init__(self, lab: Lab, *flags: str) -> None:
        self.lab, self.round = lab, 0
        self.fleet = Fleet(lab.bench, lab.hosts, "embedded")
        self.fleet.up(lab.host, *flags)
        self.fleet.join(lab.worker, roles="worker")
        for host in (lab.host, lab.worker):
            self.fleet.load_image(host)
        self.k = self.fleet.kubectl(lab.host)
        self.near, self.far = (Pod(f"on-{h.name}", h, h.name, script="httpd -p 8080; ") for h in (lab.host, lab.worker))
        self.k.run("apply", "-f", str(MANIFEST))
        self.k.apply(self.near.manifest, self.far.manifest, ingress("web", rule("web.test", ("Prefix", "/", "web"))))
        for pod in (self.near, self.far):
            pod.find(self.k)
        lab.pod = self.near

    def remove(self) -> None:
        take_down(self.fleet, self.lab.host)
        self.lab.pod = None

    def check(self) -> None:
        """Each call creates new objects, because old rules keep working when a node can no longer change them."""
        self.round += 1
        lab, k = self.lab, self.k
        wait_for("the sample", lambda: k.json("get", "deployment", "web")["status"]["readyReplicas"] == 3, 30)
        wget = "exec", self.near.name, "--", "timeout", "3", "wget", "-qO-", "http://web"
        wait_for("the sample's Service by its name", lambda: k.run(*wget).startswith("Hello from web-"), 30)
        curl = "curl", "-fsSm2", "--noproxy", "*", "-HHost: web.test", lab.host.address
        wait_for("the Ingress", lambda: lab.outside.run(*curl).startswith("Hello from web-"), 30)
        expect_open(self.near, "10.96.0.1", 443)
        wait_for("a pod's connection to the internet", lambda: public_address(self.near), 30)
        expect_equal(public_address(self.near), public_address(lab.host))
        for host in (lab.host, lab.worker):
            self.check_new_service(f"{host.name}-{self.round}", host.name)
        self.check_new_policy()

    def check_new_service(self, name: str, app: str) -> None:
        self.k.apply(service(name, app, type="NodePort"))
        spec = self.k.json("get", "service", name)["spec"]
        for source in (self.near, self.far, self.lab.host):
            expect_open(source, spec["clusterIP"], 80)
        expect_open(self.lab.outside, self.lab.host.address, spec["ports"][0]["nodePort"])

    def check_new_policy(self) -> None:
        """The first policy excludes the pod on the worker, and the second one admits it."""
        near, far = self.near, self.far

        def allow(app: str) -> None:
            peer = {"podSelector": {"matchLabels": {"app": app}}}
            spec = {"podSelector": {"matchLabels": {"app": self.lab.host.name}}, "ingress": [{"from": [peer]}]}
            self.k.apply({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": app}, "spec": spec})

        allow("web")
        wait_for("the NetworkPolicy", lambda: not connects(far, near.address, 8080), 30)
        expect_closed(far, near.address, 8080)
        allow(self.lab.worker.name)
        expect_open(far, near.address, 8080)
        self.k.run("delete", "networkpolicy", "--all")
