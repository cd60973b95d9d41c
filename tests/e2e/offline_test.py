"""A worker that restarts without its control plane. TROUPE_NIGHTLY=1 adds reboots with containers."""

import pathlib
import stat

from fleet import Fleet
from harness import IMAGE, expect, expect_equal, expect_in, expect_not_in, pod, service, wait_for
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
NEEDS = ("node", "token")
OFFLINE = "is running from its saved state"
FOREVER = {"tolerations": [{"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute"}]}


def state_file(host):
    return pathlib.Path(host.data, "offline-state")


def secret(name):
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": {"key": f"value-of-{name}"}}


def status(k, name):
    found = k.json("get", "pod", name)["status"]
    container = found["containerStatuses"][0]
    return found["phase"], container["ready"], container["restartCount"]


def test_a_worker_starts_from_its_saved_state(c):
    with Hosts(2) as hosts:
        server, worker = hosts
        fleet = Fleet(c, hosts)
        fleet.up(server)
        fleet.join(worker, roles="worker")
        k = fleet.kubectl(server)
        here = {"nodeName": worker.name}
        k.apply(
            secret("used"),
            secret("unrelated"),
            pod("daemon", spec={**here, **FOREVER}),
            pod("movable", spec={**here, "imagePullSecrets": [{"name": "used"}]}),
        )
        k.ready("daemon", "movable")
        wait_for("the saved Secret", lambda: state_file(worker).exists() and '"kind":"Secret"' in state_file(worker).read_text())
        expect_equal(fleet.processes[worker].stop(), 0)
        expect_equal(stat.S_IMODE(state_file(worker).stat().st_mode), 0o600)
        expect_not_in("unrelated", state_file(worker).read_text())
        expect(not state_file(server).exists(), "a host with an API server saves no state")

        # Hollow pods end with their process, so this restart is like a reboot.
        fleet.processes[server].stop()
        detach = worker.start(c.troupe, "node", "--detach", "--data-dir", worker.data, "--runtime", "hollow")
        expect_equal(detach.wait(), 3)
        expect_in(OFFLINE, detach.text())
        log = pathlib.Path(worker.data, "troupe.log")
        wait_for("one pod to wait", lambda: "pod=default/movable" in log.read_text())
        expect_not_in("pod=default/daemon", log.read_text())

        fleet.again(server)
        wait_for("both pods to restart once", lambda: status(k, "daemon") == status(k, "movable") == ("Running", True, 1))
        expect_equal(worker.start(c.troupe, "node", "reset", "--data-dir", worker.data).wait(), 0)
        expect(not state_file(worker).exists(), "a reset deletes the saved state")


def web_pod(name, host, **spec):
    """Serves its name, a Secret, a ConfigMap and the size of its token. It also reports which Services it reaches."""
    script = """
        mkdir -p /tmp/www; cd /tmp/www
        echo $(hostname) $(cat /secret/key /config/key) $(wc -c </var/run/secrets/kubernetes.io/serviceaccount/token) >index.html
        if [ -d /data ]; then echo start >>/data/starts; sync /data/starts; cp /data/starts .; fi
        httpd -p 8080
        while :; do
          for s in daemon movable closed; do timeout 1 wget -qO- http://$s.default/ >/dev/null 2>&1 && echo $s; done >next
          mv next reached; sleep 0.5
        done"""
    volumes = [
        {"name": "secret", "secret": {"secretName": "used"}},
        {"name": "config", "configMap": {"name": "settings"}},
        *spec.pop("volumes", []),
    ]
    mounts = [{"name": v["name"], "mountPath": "/" + v["name"]} for v in volumes]
    main = {
        "name": "main",
        "image": IMAGE,
        "command": ["sh", "-c", script],
        "volumeMounts": mounts,
        "readinessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 1},
    }
    on_host = {"nodeSelector": {"kubernetes.io/hostname": host.name}}
    return pod(name, containers=[main], spec={**on_host, "volumes": volumes, **spec})


def create_workload(k, worker):
    claim = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": "data"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}},
    }
    deny = {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": "closed"},
        "spec": {"podSelector": {"matchLabels": {"app": "closed"}}, "policyTypes": ["Ingress"]},
    }
    names = ("daemon", "closed", "movable")
    k.run("create", "configmap", "settings", "--from-literal=key=+setting")
    k.apply(secret("used"), claim, deny, *(service(name, name) for name in names))
    # The pod that waits after a reboot takes the lowest address, so that another pod gets that address then.
    k.apply(web_pod("movable", worker))
    k.ready("movable")
    k.apply(
        web_pod("closed", worker, **FOREVER),
        web_pod("daemon", worker, volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}], **FOREVER),
    )
    k.ready(*names)
    return {name: k.json("get", "service", name)["spec"]["clusterIP"] for name in names}


@long_only("offline.a_worker_starts_from_its_saved_state")
def test_pods_services_and_policies_survive_reboots(c):
    with Hosts(2, disks=True) as hosts:
        server, worker = hosts
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(server)
        fleet.join(worker, roles="worker")
        fleet.load_image(worker)
        k = fleet.kubectl(server)
        addresses = create_workload(k, worker)

        def get(name, page=""):
            return worker.call("timeout", "2", "busybox", "wget", "-qO-", f"http://{addresses[name]}/{page}").stdout.split()

        def serves(names, starts):
            wait_for(f"the daemon's start {starts}", lambda: len(get("daemon", "starts")) == starts)
            wait_for(f"the daemon to reach {names} by name", lambda: get("daemon", "reached") == names)
            for name in (*names, "closed"):
                wait_for(f"the page of {name}", lambda name=name: get(name)[:2] == [name, "value-of-used+setting"])
            expect(int(get("daemon")[2]) > 100, "the pod has a service account token")
            # With all pods up, the policy still blocks one of them.
            wait_for("the next round of requests", lambda: get("daemon", "reached") == names)

        def reboot(*flags):
            worker.crash()
            worker.boot()
            fleet.start(worker, "node", *flags).says(OFFLINE)

        serves(["daemon", "movable"], starts=1)
        hosts.network.isolate(worker)
        fleet.processes[worker].stop()
        fleet.start(worker, "node").says(OFFLINE)
        serves(["daemon", "movable"], starts=1)

        reboot()
        serves(["daemon"], starts=2)
        expect_equal(get("movable"), [])

        reboot("--offline-autonomy")
        serves(["daemon", "movable"], starts=3)

        k.run("delete", "pod", "closed", "--wait=false")
        hosts.network.heal()
        fleet.ready(worker)
        wait_for("the deleted pod to stop", lambda: "closed" not in k.run("get", "pods", "-o", "name"))
        wait_for(
            "the restarts to be reported",
            lambda: (status(k, "daemon"), status(k, "movable")) == (("Running", True, 2), ("Running", True, 1)),
        )
        wait_for("the same containers to serve", lambda: len(get("daemon", "starts")) == 3)

        fleet.of(server, "node", "remove", worker.name)
        expect_equal(fleet.processes[worker].wait(), 4)
        expect(not state_file(worker).exists(), "a removed node deletes its saved state")
