"""`troupe inspect`: actors, the store, and what holds objects up."""
import json

import spread
from diagnosis_oracle import breaks
from fleet import Fleet
from harness import expect, expect_equal, expect_in, expect_not_in, pod, wait_for
from hosts import Hosts

RUNS = "hosts"
NEEDS = ("node", "token", "inspect")


def inspect(fleet, host, *args):
    return json.loads(fleet.of(host, "inspect", *args, "-o", "json"))


def test_actors_of_all_nodes_are_seen_from_any_control_plane_node(c):
    with Hosts(3) as hosts:
        fleet = Fleet(c, hosts)
        fleet.up(hosts[0])
        fleet.join(hosts[1])
        fleet.join(hosts[2], roles="worker")
        names = sorted(h.name for h in hosts)
        def rows():
            found = inspect(fleet, hosts[1], "tree", "--interval", "0.2")
            return found if sorted({r["node"] for r in found}) == names else None
        found = wait_for("rows of every node", rows, 90)
        for name in names:
            mine = [r for r in found if r["node"] == name]
            ids = {r["id"] for r in mine}
            expect_in("supervisor", {r["name"] for r in mine})
            expect_not_in("inspector", {r["name"] for r in mine})
            expect(sum(r["handled"] for r in mine) > 100 and any(r["p99Ns"] > 0 for r in mine), "they have worked")
            below = [r for r in mine if r["parent"] in ids]
            expect(len(below) > len(mine) / 2, f"most have a parent: {len(below)} of {len(mine)}")
        labels = {r.get("label") for r in found}
        expect_in("informer/pods", labels)
        expect_in("store/0", {role for r in found for role in r.get("roles", [])})

        only = inspect(fleet, hosts[0], "tree", "--interval", "0.1", "--node", hosts[2].name, "--all")
        expect_equal({r["node"] for r in only}, {hosts[2].name})
        expect_in("inspector", {r["name"] for r in only})

        top = inspect(fleet, hosts[0], "top", "--rounds", "1", "--rows", "3", "--interval", "0.2", "--sort", "handled")
        expect_equal(len(top), 3)
        expect(top[0]["handled"] >= top[1]["handled"] >= top[2]["handled"], "sorted")
        table = fleet.of(hosts[0], "inspect", "tree", "--interval", "0.1")
        expect_in("├─ ", table)
        expect_equal(table.split()[0], "NODE")
        expect_in("├─ [scheduler]", table)
        expect_not_in("watch_cache/pods", table)
        for flags in (["--component", "apiserver"], ["-o", "wide"]):
            expect_in("watch_cache/pods", fleet.of(hosts[0], "inspect", "tree", "--interval", "0.1", *flags))
        # The name of a kubelet is unique in the cluster, so it needs no --node.
        expect_equal(inspect(fleet, hosts[0], "actor", f"kubelet/{hosts[2].name}")["state"]["node"], hosts[2].name)

        root = next(r for r in only if r["name"] == "supervisor" and r["parent"] == 0)
        one = inspect(fleet, hosts[0], "actor", str(root["id"]), "--node", hosts[2].name)
        expect_equal(one["actor"]["name"], "supervisor")
        expect_in("inspector", {child["name"] for child in one["state"]["children"]})

        def silent():  # One that is at work may be slow to answer, or gone.
            each = [(r["name"], inspect(fleet, hosts[0], "actor", str(r["id"]), "--node", r["node"]))
                    for r in {(r["node"], r["name"]): r for r in found}.values()]
            return {name for name, told in each if "do not report their state" in told.get("stateError", "")}
        expect_equal(silent() - {"presence", "inspector"}, set())

        store = inspect(fleet, hosts[1], "store")
        expect_equal(sorted(m["node"] for m in store), sorted(h.name for h in hosts[:2]))
        expect_equal([m["role"] for m in store].count("leader"), 1)
        expect_equal(len({m["term"] for m in store}), 1)

        # Without a majority the store says nothing any more; the inspector does.
        fleet.processes[hosts[0]].kill()
        def lonely():
            done = hosts[1].call(c.troupe, "inspect", "store", "-o", "json", "--data-dir", hosts[1].data)
            found = json.loads(done.stdout) if done.stdout.startswith("[") else []
            return any(m.get("error") for m in found) and any(m["node"] == hosts[1].name and "error" not in m for m in found)
        wait_for("a node that is not reached", lonely, 90)


@breaks("InsufficientResources")
def test_why_and_follow_tell_what_components_say(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        fleet.ready(host)
        k = fleet.kubectl(host)
        k.run("create", "deployment", "web", "--image=i:1", "--replicas=2")
        k.run("rollout", "status", "deployment/web", "--timeout=90s")
        expect_in("deployment/web: no problem found.\nChecked: ", fleet.of(host, "inspect", "why", "deploy/web"))
        def complete():  # Events are written apart from what they tell of.
            way = inspect(fleet, host, "follow", "deploy/web")
            told = [s["what"] for s in way]
            expect(any(w.startswith("ScalingReplicaSet") for w in told) and any("bound" in w for w in told)
                   and "Ready" in told, told)
            return way
        way = wait_for("the whole way", complete)
        expect_equal(way[0]["object"], "deployment/web")
        expect_in("written", way[0]["what"])
        expect_equal([s["time"][:19] for s in way], sorted(s["time"][:19] for s in way))

        huge = pod("huge")
        huge["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "4000"}}
        k.apply(huge)
        def reasons(what):
            return [(r["reason"], r["message"]) for r in inspect(fleet, host, "why", what)]
        found = wait_for("the scheduler's word", lambda: [r for r in reasons("pod/huge") if r[0] == "Unschedulable"])
        expect_in("Insufficient cpu", found[0][1])
        def over_http(path):
            return json.loads(k.run("get", "--raw", "/troupe/v1/inspect/" + path))
        same = over_http("why?object=pod/huge&namespace=default")
        expect_equal([(r["reason"], r["message"]) for r in same["reasons"]], reasons("pod/huge"))
        def same_stations() -> bool:
            stations = over_http("follow?object=deploy/web")["stations"]
            return [s["what"] for s in stations] == [s["what"] for s in inspect(fleet, host, "follow", "deploy/web")]

        wait_for("the same stations over HTTP and from the command", same_stations)
        expect_in('pods "nobody" not found', k.fails("get", "--raw", "/troupe/v1/inspect/why?object=pod/nobody"))
        k.run("create", "configmap", "held")
        k.run("patch", "configmap", "held", "--type=merge", "-p", '{"metadata":{"finalizers":["example.com/hold"]}}')
        k.run("delete", "configmap", "held", "--wait=false")
        expect_in("example.com/hold", reasons("configmap/held")[0][1])
        k.run("patch", "configmap", "held", "--type=merge", "-p", '{"metadata":{"finalizers":null}}')
        done = host.call(c.troupe, "inspect", "why", "pod/nobody", "--data-dir", host.data)
        expect(done.returncode != 0 and 'pods "nobody" not found' in done.stderr, done.stderr)


def test_placement_and_hops_of_a_spread_cluster(c):
    with Hosts(spread.HOSTS) as hosts:
        fleet = Fleet(c, hosts)
        nodes = spread.start(fleet, pod_hosts=1)
        api, store, scheduler, controllers = "host1-apiserver", "host4-store", "host2-scheduler", "host3-controller-manager"
        k = fleet.kubectl(nodes[api])
        k.run("create", "deployment", "web", "--image=i:1")
        k.run("rollout", "status", "deployment/web", "--timeout=90s")

        rows = {row["node"]: row for row in wait_for("all nodes", lambda: inspect(fleet, nodes[api], "components"))}
        expect_equal({name: row["components"] for name, row in rows.items()},
                     {name: [name.partition("-")[2] or "kubelet"] for name in nodes})
        expect_equal([rows[name]["leading"] for name in (scheduler, controllers, api)],
                     [["scheduler"], ["controller-manager"], []])
        expect_equal([row["node"] for row in inspect(fleet, nodes[scheduler], "components")], [scheduler])
        expect_equal([(m["node"], m["role"]) for m in inspect(fleet, nodes[api], "store")], [(store, "leader")])
        expect_equal(fleet.of(nodes[api], "inspect", "snapshot").split(":")[0], store)

        def has_all_hops():  # The steps of a node that responds too late are missing.
            hops = {(s["from"], s["node"]) for s in inspect(fleet, nodes[api], "follow", "deploy/web") if s["from"]}
            others = (store, scheduler, controllers, "host1")
            expect_equal(hops, {(api, other) for other in others} | {(other, api) for other in others})
            return True
        wait_for("all hops", has_all_hops, 30)
        wait_for("no problem", lambda: "no problem found" in fleet.of(nodes[api], "inspect", "why", "deploy/web"))

        for name in (scheduler, controllers):
            fleet.processes[nodes[name]].kill()
        k.apply(pod("late"))
        k.run("scale", "deployment/web", "--replicas=2")
        for what, name in (("pod/late", scheduler), ("deploy/web", controllers)):
            reason = f"runs only on unreachable nodes: {name}"
            wait_for(reason, lambda: reason in fleet.of(nodes[api], "inspect", "why", what))


def test_who_is_no_administrator_sees_nothing(c):
    with c.shared_node() as fleet:
        host = fleet.hosts[0]
        k = fleet.kubectl(host)
        said = k.fails("get", "--raw", "/troupe/v1/inspect/actors", "--as=mallory")
        expect_in('User "mallory" cannot get path "/troupe/v1/inspect/actors"', said)


def test_an_actor_is_made_anew_and_the_cluster_says_who_asked_for_it(c):
    with Hosts(2) as hosts:
        fleet = Fleet(c, hosts)
        fleet.up(hosts[0])
        fleet.join(hosts[1], roles="worker")
        fleet.ready(hosts[1])
        k = fleet.kubectl(hosts[0])
        def kubelet():
            found = inspect(fleet, hosts[0], "tree", "--interval", "0.1", "--node", hosts[1].name)
            return next((r for r in found if r.get("label") == f"kubelet/{hosts[1].name}"), None)
        before = wait_for("the kubelet", kubelet)["id"]
        done = inspect(fleet, hosts[0], "restart", str(before), "--node", hosts[1].name)
        expect_in("is restarting", done[0]["done"])
        wait_for("another kubelet", lambda: (kubelet() or {"id": before})["id"] != before)
        k.run("create", "deployment", "web", "--image=i:1", "--replicas=4")
        k.run("rollout", "status", "deployment/web", "--timeout=90s")
        wait_for("an event", lambda: "is restarting" in k.run("get", "events", "-A", "-o", "jsonpath={..message}"))
        fleet.of(hosts[0], "inspect", "log-level", "debug")
        fleet.of(hosts[0], "inspect", "log-level", "info", "--node", hosts[1].name)
        done = hosts[0].call(c.troupe, "inspect", "log-level", "loud", "--data-dir", hosts[0].data)
        expect(done.returncode == 1 and "is not a log level" in done.stderr, done.stderr)
        k.fails("create", "--raw", "/troupe/v1/inspect/log-level?level=off", "-f", "/dev/null", "--as=mallory")


def test_messages_of_the_scheduler_are_traced_while_it_binds_a_pod(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        fleet.ready(host)
        k = fleet.kubectl(host)
        def begin(*conditions):
            return host.start(c.troupe, "inspect", "trace", "-o", "jsonl", "--data-dir", host.data, *conditions)
        traces = {"scheduler": begin("--role", "scheduler"), "object": begin("--object", "default/seen")}
        wait_for("an event that says so", lambda: "tracing up to" in k.run("get", "events", "-A", "-o", "jsonpath={..message}"))
        wait_for("both", lambda: fleet.processes[host].text().count("inspector: trace limit=") >= 2)
        k.run("create", "secret", "generic", "hidden", "--from-literal=password=hunter2")
        k.apply(pod("seen"))
        k.ready("seen")
        def messages(name):  # The last line may be incomplete.
            return [json.loads(line) for line in traces[name].text().split("\n")[:-1]]
        wait_for("the pod at the scheduler", lambda: any("default/seen" in m.get("objects", []) for m in messages("scheduler")))
        wait_for("the pod at other actors", lambda: len({m["receiver"]["name"] for m in messages("object")}) > 2)
        expect(inspect(fleet, host, "trace", "--for", "0.5"), "a trace with a duration ends by itself and has messages")
        found = {name: messages(name) for name in traces}
        receivers = {m["receiver"]["id"] for m in found["scheduler"]}
        expect_equal(len(receivers), 1)
        about = [m for m in found["scheduler"] if "default/seen" in m.get("objects", [])]
        expect(any("changed" in m["type"] for m in about), f"it hears of the pod: {found['scheduler'][:5]}")
        expect(all(m["handledNs"] >= 0 and m["node"] == host.name for m in about), about)
        expect_not_in("hunter2", json.dumps(found))


def test_a_scheduler_that_is_paused_binds_nothing_until_it_goes_on(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        fleet.ready(host)
        k = fleet.kubectl(host)
        rows = inspect(fleet, host, "tree", "--interval", "0.1", "--all")
        def of(name):
            return str(next(r for r in rows if r["name"] == name)["id"])
        def node_of(name):
            return k.run("get", "pod", name, "-o", "jsonpath={.spec.nodeName}")
        inspect(fleet, host, "pause", of("scheduler"))
        k.apply(pod("held"))
        def waits():
            found = inspect(fleet, host, "tree", "--interval", "0.1")
            return any(r["name"] == "scheduler" and r["mailbox"] > 0 for r in found)
        wait_for("mail for the scheduler", waits)
        expect_equal(node_of("held"), "")
        inspect(fleet, host, "resume", "scheduler")
        wait_for("the binding", lambda: node_of("held"))
        inspect(fleet, host, "pause", of("scheduler"), "--seconds", "3")
        k.apply(pod("later"))
        wait_for("the end of the pause", lambda: node_of("later"), 90)
        def told():
            return "is paused for 3 seconds" in k.run("get", "events", "-A", "-o", "jsonpath={..message}")
        wait_for("an event", told)
        for kind in ("inspector", "supervisor", "directory", "store"):
            done = host.call(c.troupe, "inspect", "pause", of(kind), "--data-dir", host.data)
            expect(done.returncode == 1 and "cannot be paused" in done.stderr, done.stderr)
        path = f"/troupe/v1/inspect/actors/{of('scheduler')}/pause?node={host.name}"
        k.fails("create", "--raw", path, "-f", "/dev/null", "--as=mallory")


def test_a_worker_without_any_api_server_tells_about_itself(c):
    with Hosts(3) as hosts:
        fleet = Fleet(c, hosts)
        master, worker, other = hosts[0], hosts[1], hosts[2]
        fleet.up(master)
        fleet.join(worker, roles="worker")
        fleet.join(other, roles="worker")
        fleet.processes[master].kill()
        link = f"{worker.address}:6440"
        def asked(host, *args):
            return host.call(c.troupe, "inspect", *args, "-o", "json")

        own = inspect(fleet, worker, "tree", "--interval", "0.1")
        expect_equal({r["node"] for r in own}, {worker.name})
        expect_in("kubelet", {r["name"] for r in own})
        kubelet = str(next(r["id"] for r in own if r["name"] == "kubelet"))
        expect_equal(inspect(fleet, worker, "actor", kubelet)["state"]["node"], worker.name)
        expect_in("is not a log level", worker.call(c.troupe, "inspect", "log-level", "loud", "--data-dir", worker.data).stderr)

        # An administrator asks every node, from anywhere; a worker itself alone.
        admin = asked(other, "tree", "--direct", link, "--kubeconfig", fleet.kubeconfig, "--interval", "0.1")
        expect_equal({r["node"] for r in json.loads(admin.stdout)}, {worker.name})
        refused = asked(other, "tree", "--direct", link, "--data-dir", other.data)
        expect(refused.returncode == 1 and f'cannot ask node "{worker.name}" directly' in refused.stderr, refused.stderr)
        expect_in("visitor_refused", fleet.processes[worker].text())

        # It did no harm to the port: the cluster comes back.
        fleet.again(master)
        fleet.ready(worker)
        def all_there():
            return {r["node"] for r in inspect(fleet, master, "tree", "--interval", "0.1")} == {h.name for h in hosts}
        wait_for("all nodes", all_there, 90)


TELL = ("apiserver", "apiserver_pool", "autopilot", "controller", "directory", "dns", "election", "event_recorder",
        "garbage_collector", "image_puller", "kubelet", "informer", "links", "membership", "mover", "pod", "proxy", "routes",
        "scheduler", "shards", "store", "supervisor", "watch_cache")


@breaks("NodeAffinity")
def test_actors_of_every_kind_that_people_look_at_tell_their_state(c):
    with c.shared_node() as fleet:
        host = fleet.hosts[0]
        k = fleet.kubectl(host)
        k.run("create", "secret", "generic", "hidden", "--from-literal=password=hunter2")
        k.run("create", "deployment", "web", "--image=i:1", "--replicas=2")
        k.run("rollout", "status", "deployment/web", "--timeout=90s")
        k.apply(pod("nowhere", spec={"nodeSelector": {"no": "such"}}))
        wait_for("the scheduler's word", lambda: k.run("get", "pod", "nowhere", "-o", "jsonpath={.status.conditions}"))
        rows = inspect(fleet, host, "tree", "--interval", "0.1")
        states = {}
        for kind in TELL:
            one = next((r for r in rows if r["name"] == kind), None)
            if one is None:  # Hollow nodes have no kernel to write to.
                expect_in(kind, ("dns", "proxy", "routes"))
                continue
            told = inspect(fleet, host, "actor", str(one["id"]))
            expect_in("state", told)
            states[kind] = told["state"]
        expect_equal(states["scheduler"]["unschedulable"], 1)
        waits = states["scheduler"]["waiting"]["first"][0]
        expect_equal((waits["pod"], waits["queue"]), ("default/nowhere", "unschedulable"))
        expect_in("NodeAffinity", waits["rejectedBy"])
        expect(states["kubelet"]["pods"]["count"] >= 2 and states["kubelet"]["registered"], states["kubelet"])
        expect(states["pod"]["containers"]["count"] >= 1, states["pod"])
        expect(states["watch_cache"]["loaded"] and states["informer"]["synced"], states["informer"])
        expect_equal(states["election"]["holder"], host.name)
        expect_not_in("hunter2", json.dumps(states))


def test_syncs_are_measured_and_a_snapshot_is_taken_when_asked_for(c):
    with c.shared_node() as fleet:
        host = fleet.hosts[0]
        k = fleet.kubectl(host)
        for i in range(5):
            k.run("create", "configmap", f"c{i}")
        before = inspect(fleet, host, "store")[0]
        syncs = before["syncs"]
        expect(syncs["count"] > 5 and 0 < syncs["p50Ns"] <= syncs["p99Ns"] <= syncs["worstNs"], syncs)
        expect(syncs["entries"] >= syncs["entriesMax"] > 0, syncs)
        metrics = k.run("get", "--raw", "/metrics")
        expect_in('troupe_disk_wal_fsync_duration_seconds_bucket{shard="0",le="+Inf"}', metrics)
        done = inspect(fleet, host, "snapshot")
        expect_in("shard 0 has a snapshot at entry", done[0]["done"])
        expect(inspect(fleet, host, "store")[0]["snapshotIndex"] >= before["appliedIndex"], "as it was asked for")
        expect_in("SNAPSHOT", fleet.of(host, "inspect", "store"))
        k.fails("create", "--raw", "/troupe/v1/inspect/snapshot", "-f", "/dev/null", "--as=mallory")


def test_a_mailbox_is_emptied_into_a_file(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        fleet.ready(host)
        k = fleet.kubectl(host)
        def scheduler():
            rows = inspect(fleet, host, "tree", "--interval", "0.1")
            return next(r for r in rows if r["name"] == "scheduler")
        one = str(scheduler()["id"])
        inspect(fleet, host, "pause", one)
        k.run("create", "deployment", "web", "--image=i:1", "--replicas=5")
        def made():  # One message may tell of several pods.
            return len(k.run("get", "pods", "-o", "name").split()) == 5 and scheduler()["mailbox"] > 0
        wait_for("its mail", made)
        out = f"{host.data}/mailbox.jsonl"
        done = inspect(fleet, host, "drain", one, "--out", out)
        lines = [json.loads(line) for line in open(out)]
        expect_equal(done["messages"], len(lines))
        about = [m for m in lines if any(o.startswith("default/web-") for o in m.get("objects", []))]
        expect(about and all(m["type"] == "changed(informer::update)" for m in about), lines)
        # It knows nothing of these pods until it is made again.
        inspect(fleet, host, "restart", one)
        k.run("rollout", "status", "deployment/web", "--timeout=90s")
        def told():
            return "were removed from the mailbox" in k.run("get", "events", "-A", "-o", "jsonpath={..message}")
        wait_for("an event", told)
        again = host.call(c.troupe, "inspect", "drain", one, "--out", out, "--data-dir", host.data)
        expect(again.returncode == 1, "the file is there already, and the actor gone")
