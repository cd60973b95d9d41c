"""Events in a shard that is kept in memory: they outlive any one host, and after the loss of all the shard begins anew."""
import json

from api_client import NotSent, Unknown
from cluster_settings_test import problems
from fleet import Fleet, three
from harness import expect, expect_in, wait_for
from hosts import Hosts
from long_tests import NIGHTLY, release_only
from shards_test import place, shards

RUNS = "hosts"
NEEDS = ("node", "token")
SPACE = "/api/v1/namespaces/default/events"


def event(name):
    about = {"kind": "Node", "apiVersion": "v1", "name": "somebody"}
    return {"apiVersion": "v1", "kind": "Event", "metadata": {"name": name}, "type": "Normal", "reason": "Tested",
            "message": name, "involvedObject": about}


def recorded(fleet, hosts, name):
    """Writes an event until it is acknowledged; its resource version. A lost answer may leave it made."""
    api = fleet.api(*hosts)
    def write():
        try:
            code, said = api.request("POST", SPACE, event(name))
            if code == 409:
                code, said = api.request("GET", f"{SPACE}/{name}")
            return code in (200, 201) and int(said["metadata"]["resourceVersion"])
        except (NotSent, Unknown):
            return False
    revision = wait_for(f"the event {name} to be recorded", write, 60)
    api.close()
    return revision


def there(fleet, host):
    """Names of the events. A server that has just started refuses for a moment."""
    k = fleet.kubectl(host)
    def ask():
        done = k.call("get", "events", "--field-selector=reason=Tested", "-o", "json")
        return done.returncode == 0 and [json.loads(done.stdout)["items"]]
    return sorted(e["metadata"]["name"] for e in wait_for(f"an answer of {host.name}", ask, 30)[0])


def whole(fleet, asked, new, hosts):
    """The shard has a leader, and a vote on each of the hosts."""
    names = sorted(h.name for h in hosts)
    def look():
        one = next(s for s in shards(fleet, asked)["shards"] if s["id"] == new)
        return one.get("leader") and sorted(one["voters"]) == names and one
    return wait_for(f"the volatile shard {new} on {names}", look, 120)


def test_events_outlive_any_one_host_and_are_recorded_again_after_all_were_lost(c):
    with Hosts(3) as hosts:
        fleet = three(c, hosts)
        new = json.loads(fleet.of(hosts[1], "store", "shards", "add", "--volatile", "-o", "json"))["shards"][-1]
        expect(new["volatile"] and not new["losses"], new)
        new = new["id"]
        whole(fleet, hosts[0], new, hosts)
        refused = hosts[0].call(c.troupe, "store", "move", "pods", "--to", str(new), "--data-dir", hosts[0].data)
        expect(refused.returncode != 0, "pods may not be lost")
        expect_in("--allow-loss", refused.stderr)
        recorded(fleet, hosts, "before-the-move")
        fleet.of(hosts[0], "store", "move", "events", "--to", str(new))
        names, newest = ["before-the-move"], 0

        # One after another, with time to take the next one in.
        for turn in range(3 if NIGHTLY else 2):
            for n in range(5):
                names.append(f"turn-{turn}-{n}")
                newest = max(newest, recorded(fleet, hosts, names[-1]))
            leader = whole(fleet, hosts[0], new, hosts)["leader"]
            victim = next(h for h in hosts if h.name == leader)
            rest = [h for h in hosts if h is not victim]
            fleet.processes[victim].kill()
            names.append(f"without-{turn}")
            newest = max(newest, recorded(fleet, rest, names[-1]))
            for host in rest:
                expect(there(fleet, host) == sorted(names), f"{there(fleet, host)} instead of {sorted(names)}")
            fleet.again(victim)
            expect(whole(fleet, rest[0], new, hosts)["losses"] == 0, "nothing was to be lost")
        expect(there(fleet, hosts[0]) == sorted(names), "the last one that came back")
        wait_for("the end of the move", lambda: place(fleet, hosts[0], "events") == new, 60)
        state = fleet.of(hosts[0], "inspect", "store")
        expect_in("volatile", state)

        for host in hosts:
            fleet.processes[host].kill()
        for host in hosts:
            fleet.start(host, fleet.begun[host])
        for host in hosts:
            fleet.ready(host)
        expect(whole(fleet, hosts[0], new, hosts)["losses"] >= 1, "the loss is counted")
        later = recorded(fleet, hosts, "afterwards")
        expect(later > newest, f"revision {later} after {newest}: clients would miss changes")
        expect(there(fleet, hosts[2]) == ["afterwards"], there(fleet, hosts[2]))
        # Whoever watched before is told to list again.
        def told():
            said = fleet.kubectl(hosts[1]).call("get", "--raw", f"{SPACE}?watch=1&timeoutSeconds=5&resourceVersion={newest}")
            return said.stdout + said.stderr if "the cache is not ready" not in said.stderr else None

        expect_in("too old resource version", wait_for("the server to know the events again", told, 30))
        k = fleet.kubectl(hosts[0])
        k.run("create", "deployment", "web", "--image=i:1")
        wait_for("the cluster's own events", lambda: "ScalingReplicaSet" in k.run("get", "events"), 60)


@release_only("volatile_shards.events_outlive_any_one_host_and_are_recorded_again_after_all_were_lost")
def test_leases_that_are_lost_are_made_again(c):
    with Hosts(3) as hosts:
        fleet = three(c, hosts)
        new = json.loads(fleet.of(hosts[0], "store", "shards", "add", "--volatile", "-o", "json"))["shards"][-1]["id"]
        whole(fleet, hosts[0], new, hosts)
        fleet.of(hosts[0], "store", "move", "leases", "--to", str(new), "--allow-loss")
        # Two at once: one host goes on, and what it has is not enough.
        for host in hosts[1:]:
            fleet.processes[host].kill()
        for host in hosts[1:]:
            fleet.start(host, fleet.begun[host])
        for host in hosts:
            fleet.ready(host)
        expect(whole(fleet, hosts[0], new, hosts)["losses"] >= 1, "two of three have forgotten")
        k = fleet.kubectl(hosts[0])
        def made_again():
            of_nodes = k.within("kube-node-lease").names("leases")
            elected = k.within("kube-system").names("leases")
            return len(of_nodes) == 3 and {"kube-scheduler", "kube-controller-manager"} <= {n.split("/")[-1] for n in elected}
        wait_for("the leases of nodes and elections", made_again, 60)
        k.run("create", "deployment", "web", "--image=i:1", "--replicas=2")
        k.run("rollout", "status", "deployment/web", "--timeout=90s")


def test_a_single_voter_is_warned_about_and_its_loss_is_logged(c):
    with Hosts(1) as hosts:
        fleet, host = Fleet(c, hosts), hosts[0]
        fleet.up(host)
        fleet.of(host, "store", "shards", "add", "--volatile")
        whole(fleet, host, 1, hosts)

        def move(name, shard):
            done = host.call(c.troupe, "store", "move", name, "--to", str(shard), "--allow-loss", "--data-dir", host.data)
            expect(done.returncode == 0, done.stderr)
            return done.stderr

        expect_in("every restart of", move("cm", 1))
        expect("every restart of" not in move("ConfigMap", 0), "shard 0 is durable")  # The first move is still cleaning up.
        expect("configmaps" not in move("events", 1), "the progress of another move is shown")
        expect_in("events", fleet.of(host, "store", "shards", "ls"))
        expect("volatile_data_lost" not in fleet.processes[host].text(), "nothing was lost yet")
        fleet.processes[host].stop()
        fleet.again(host).says("volatile_data_lost shard=1", 30)
        wait_for("the problem", lambda: "VolatileDataLost" in str(problems(fleet, host)))
        expect_in("lost all events", problems(fleet, host))
