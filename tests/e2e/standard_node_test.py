"""A node has the layout and the protections that charts and node agents expect of a kubelet."""

import contextlib
import functools
import json
import os
import pathlib
import sys
import tempfile

from csi_test import DRIVER
from diagnosis_oracle import breaks
from fleet import Fleet
from harness import Skipped, config_map, expect, expect_equal, expect_in, pod, wait_for
from hosts import Hosts
from real_images_test import shell

RUNS = "hosts"
KUBELET = "/var/lib/kubelet"
# Without a server, every access to this FUSE mount blocks until the process exits.
STALLED_SHARE = """import ctypes, os, signal, sys
options = f"fd={os.open('/dev/fuse', os.O_RDWR)},rootmode=40000,user_id=0,group_id=0"
assert ctypes.CDLL(None).mount(b"share", sys.argv[1].encode(), b"fuse", 0, options.encode()) == 0
print("mounted", flush=True)
signal.pause()"""
MESH_PLUGIN = f"""#!{sys.executable}
import json, os, sys
with open(sys.path[0] + "/calls", "a") as calls:
    print(os.environ["CNI_COMMAND"], os.path.dirname(os.environ["CNI_NETNS"]), file=calls)
json.dump(json.load(sys.stdin)["prevResult"], sys.stdout)"""


@contextlib.contextmanager
def node(c, *flags, set_up=":", count=1):
    with Hosts(count) as hosts:
        host, fleet = hosts[0], Fleet(c, hosts, "embedded")
        shell(host, f"mount -t tmpfs tmpfs /var/lib; mount --make-rshared /; {set_up}")
        fleet.up(host, *flags)
        fleet.load_image(host)
        yield fleet, host, fleet.kubectl(host)


def bytes_of(quantity):
    return int(quantity[:-2]) << {"Ki": 10, "Mi": 20, "Gi": 30}[quantity[-2:]]


def mounting(name, source, **mount):
    return pod(name, spec={"volumes": [{"name": "v", **source}]}, volumeMounts=[{"name": "v", "mountPath": "/v", **mount}])


def test_agents_find_volumes_and_sockets_in_the_standard_directory(c):
    with node(c) as (_, host, k):
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
        k.apply(
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": claim},
            mounting("agent", {"hostPath": {"path": KUBELET, "type": "Directory"}}, mountPropagation="HostToContainer"),
        )
        k.ready("agent")
        expect_in("another node uses", shell(host, f"! {c.troupe} up --detach --data-dir {KUBELET}"))
        k.apply(mounting("app", {"persistentVolumeClaim": {"claimName": "data"}}))
        k.ready("app")
        k.run("exec", "app", "--", "sh", "-c", "echo kept >/v/file")
        script = "test -S /v/device-plugins/kubelet.sock; test ! -e /v/pki; cat /v/pods/*/volumes/*/pvc-*/mount/file"
        expect_equal(k.run("exec", "agent", "--", "sh", "-ec", script), "kept\n")
        grpc = f"curl -sS --http2-prior-knowledge --unix-socket {KUBELET}/pod-resources/kubelet.sock --data-binary @-"
        grpc += " -H 'content-type: application/grpc' -H 'te: trailers' http://localhost/v1.PodResourcesLister/List"
        expect_in(" app default main", shell(host, f"head -c5 /dev/zero | {grpc} | tr -cs a-z ' '"))
        k.run("delete", "pod", "app", "--timeout=60s")
        expect_equal(shell(host, f"cat {host.data}/volumes/*/file"), "kept\n")

        shell(host, "mkdir -p /run/tree/sub/disk; mount -t tmpfs tmpfs /run/tree/sub/disk; touch /run/tree/sub/disk/f")
        k.apply(mounting("nested", {"hostPath": {"path": "/run/tree"}}, subPath="sub"))
        k.ready("nested")
        k.run("delete", "pod", "nested", "--timeout=60s")
        shell(host, "test -e /run/tree/sub/disk/f")

        install = """mkdir -p /v/seccomp/team; echo '{"defaultAction": "SCMP_ACT_ALLOW"}' >/v/seccomp/team/a.json"""
        k.run("exec", "agent", "--", "sh", "-ec", install)
        k.apply(pod("confined", securityContext={"seccompProfile": {"type": "Localhost", "localhostProfile": "team/a.json"}}))
        k.ready("confined")
        k.run("exec", "agent", "--", "rm", "-r", "/v/seccomp")

        home = f"{KUBELET}/plugins/test"
        shell(host, f"mkdir {home}")
        program = pathlib.Path(c.troupe).parent / "tests/support/csi/troupe_csi_driver"
        # As in a container, the driver cannot see the data directory.
        # Unlike `stat -c %m`, findmnt also finds a bind mount, from which the tmpfs would propagate to the node.
        hide = f"mount --make-private $(findmnt -no TARGET -T {host.data} | tail -1)"
        hide += f'; mount -t tmpfs -r none {host.data}; exec "$@"'
        isolated = ("unshare", "-m", "--propagation=unchanged", "sh", "-ec", hide, "sh")
        driver = host.start(*isolated, program, DRIVER, "n", home, f"{KUBELET}/plugins_registry")
        inline = {"volumeLifecycleModes": ["Ephemeral"]}
        k.apply({"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": {"name": DRIVER}, "spec": inline})
        k.apply(mounting("csi", {"csi": {"driver": DRIVER}}))
        k.ready("csi")
        k.run("exec", "csi", "--", "touch", "/v/written")
        expect_in("written", shell(host, f"find {home}"))
        k.run("delete", "pod", "csi", "--timeout=60s")
        driver.stop()

        shell(host, f"{c.troupe} down --force --data-dir {host.data}")
        expect_equal(shell(host, f"find {KUBELET} -mindepth 2"), "")


def kubelet_processes(run):
    """The arguments of the processes named kubelet. Test hosts share /proc, so the network namespace selects one host."""
    script = """for p in $(grep -lx kubelet /proc/[0-9]*/comm 2>/dev/null | cut -d/ -f3); do
      if [ "$(readlink /proc/$p/ns/net)" = "$(readlink /proc/self/ns/net)" ]; then xargs -0 echo </proc/$p/cmdline; fi
    done"""
    return [line.split("/", 3)[-1] for line in run(script).splitlines()]


def test_add_ons_find_the_directory_in_the_command_line_of_a_kubelet_process(c):
    with node(c) as (_, host, k):
        k.apply(pod("discover", spec={"hostPID": True, "hostNetwork": True}, securityContext={"privileged": True}))
        k.ready("discover")
        expected, on_host = [f"kubelet --root-dir {KUBELET}"], functools.partial(shell, host)
        expect_equal(kubelet_processes(functools.partial(k.run, "exec", "discover", "--", "sh", "-c")), expected)
        shell(host, f"{c.troupe} restart --data-dir {host.data}")
        wait_for("one process after the restart", lambda: kubelet_processes(on_host) == expected)
        shell(host, f"{c.troupe} down --force --data-dir {host.data}")
        wait_for("the process to exit", lambda: not kubelet_processes(on_host))


def test_down_unmounts_a_csi_volume_between_its_user_and_the_pod_that_serves_it(c):
    with node(c) as (_, host, k):
        notes = f"{host.data}/notes"
        shell(host, f"mkdir {notes}")

        def noting(name, on_stop):
            script = f"trap '{on_stop} >>/v/notes/order; exit' TERM; touch /v/notes/{name}; while :; do sleep 1 & wait; done"
            made = mounting(name, {"hostPath": {"path": host.data}}, mountPropagation="HostToContainer")
            made["spec"]["containers"][0]["command"] = ["sh", "-c", script]
            return made

        k.apply(noting("app", "echo app"), noting("engine", "grep -c csi-volume /proc/mounts"))
        wait_for("both signal handlers", lambda: shell(host, f"ls {notes}").split() == ["app", "engine"])
        uid = k.json("get", "pod", "app")["metadata"]["uid"]
        for path in (f"pods/{uid}/volumes/kubernetes.io~csi/v/mount", "plugins/kubernetes.io/csi/d/h/globalmount"):
            shell(host, f"mkdir -p {host.data}/{path}; mount -t tmpfs csi-volume {host.data}/{path}")
        shell(host, f"env -u TROUPE_DOWN_FORCE {c.troupe} down --data-dir {host.data}")
        expect_equal(shell(host, f"cat {notes}/order").split(), ["app", "0"])


@breaks("KubeletDirectoryUnavailable")
def test_the_directory_of_another_kubelet_is_left_alone(c):
    with node(c, set_up=f"mkdir {KUBELET}; touch {KUBELET}/config.yaml") as (_, host, k):
        k.apply(mounting("agent", {"hostPath": {"path": KUBELET}}))
        wait_for("the warning", lambda: "belongs to another kubelet" in shell(host, f"{c.troupe} status --data-dir {host.data}"))
        expect_equal(shell(host, f"ls -A {KUBELET}"), "config.yaml\n")
        expect_equal(kubelet_processes(functools.partial(shell, host)), [])


def test_nested_volumes_survive_an_update_and_logs_survive_a_stop(c):
    with node(c) as (fleet, host, k):
        volumes = [
            {"name": name, "configMap": {"name": name, "items": [{"key": "k", "path": "./k"}]}} for name in ("a", "b", "unused")
        ]
        mounts = [
            {"name": "a", "mountPath": "/app"},
            {"name": "b", "mountPath": "/app/deep/tls"},
            {"name": "b", "mountPath": "/app/file", "subPath": "k"},
        ]
        k.apply(config_map("a", k="1"), config_map("b", k="2"), pod("app", spec={"volumes": volumes}, volumeMounts=mounts))
        k.apply(pod("job", "echo ran; exit 3", spec={"restartPolicy": "Never"}))
        k.ready("app")
        k.apply(config_map("a", k="3"))
        wait_for("the update", lambda: k.run("exec", "app", "--", "cat", "/app/k", "/app/deep/tls/k", "/app/file") == "322")
        k.run("wait", "pod/job", "--for=jsonpath={.status.phase}=Failed", "--timeout=120s")

        shell(host, f"{c.troupe} down --force --data-dir {host.data}")
        fleet.again(host)
        wait_for("the other pod", lambda: k.call("exec", "app", "--", "true").returncode == 0)
        expect_equal(k.run("logs", "job"), "ran\n")
        k.run("delete", "pod", "job")
        wait_for("the removal of the logs", lambda: "_job_" not in host.run("ls", f"{host.data}/logs/pods"))


@breaks("FailedMount")
def test_a_stalled_volume_holds_up_only_its_own_pods(c):
    if not os.path.exists("/dev/fuse"):
        raise Skipped("this kernel has no FUSE")
    with node(c, set_up="mkdir /run/share") as (_, host, k):
        share = host.start(sys.executable, "-c", STALLED_SHARE, "/run/share")
        share.says("mounted", 30)
        k.apply(*(mounting(f"stalled-{i}", {"hostPath": {"path": "/run/share/data"}}) for i in range(6)))
        k.apply(mounting("other", {"hostPath": {"path": "/run/other"}}, subPath="sub"))
        k.ready("other", seconds=60)
        expect_equal(k.json("get", "pod", "stalled-0")["status"]["phase"], "Pending")
        k.run("delete", "pod", "stalled-0", "--timeout=60s")
        share.stop()


def test_an_add_on_extends_the_built_in_network(c):
    with tempfile.TemporaryDirectory() as home:
        plugin, calls, published = (pathlib.Path(home, name) for name in ("mesh", "calls", "10-troupe.conflist"))
        plugin.write_text(MESH_PLUGIN)
        plugin.chmod(0o755)
        with node(c, "--cni-conf-dir", home, "--cni-bin-dir", f"{home}:/usr/lib/cni") as (_, _, k):
            plain = published.read_text()
            extended = json.loads(plain)
            extended["plugins"].append({"type": "mesh"})
            published.write_text(json.dumps(extended))
            k.apply(pod("a"), pod("b"))
            k.ready("a", "b")
            k.run("exec", "a", "--", "ping", "-c1", k.json("get", "pod", "b")["status"]["podIP"])
            k.run("delete", "pod", "a", "--timeout=60s")
            expect_equal(calls.read_text(), "ADD /var/run/netns\n" * 2 + "DEL /var/run/netns\n")

            published.write_text(plain)
            plugin.unlink()
            k.run("delete", "pod", "b", "--timeout=60s")


def test_qos_cgroups_follow_the_requests_and_reservations(c):
    with node(c, "--system-reserved=memory=200Mi", "--eviction-hard=memory.available<100Mi") as (_, host, k):
        k.apply(pod("none"), pod("half", resources={"requests": {"cpu": "500m"}}))
        k.ready("none", "half")
        status = k.json("get", "node", host.name)["status"]
        capacity, allocatable = (bytes_of(status[each]["memory"]) for each in ("capacity", "allocatable"))
        expect_equal(capacity - allocatable, 300 << 20)

        uid = k.json("get", "pod", "half")["metadata"]["uid"]
        top = pathlib.Path("/sys/fs/cgroup")
        v2 = (top / "cgroup.controllers").exists()
        root = next((top if v2 else top / "cpu").glob(f"*/burstable/pod{uid}")).parents[1]
        weights = [root / name / ("cpu.weight" if v2 else "cpu.shares") for name in ("burstable", "besteffort")]
        wait_for("the weights", lambda: [int(each.read_text()) for each in weights] == ([20, 1] if v2 else [512, 2]))
        limit = root / "memory.max" if v2 else top / "memory" / root.name / "memory.limit_in_bytes"
        expect_equal(int(limit.read_text()), capacity - (200 << 20))


def test_clients_can_verify_each_kubelet_by_its_address(c):
    with node(c, count=2) as (fleet, host, _):
        fleet.join(fleet.hosts[1], roles="worker")
        for each in host, fleet.hosts[1]:
            url = f"https://{each.address}:10250/healthz"
            done = host.call("curl", "-sS", "--noproxy", "*", "--cacert", f"{host.data}/pki/ca.crt", url)
            expect(done.returncode == 0, done.stderr)
