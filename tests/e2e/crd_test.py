"""Types that users define, as kubectl meets them."""

from extensions import Document, backup, define, definition, version
from harness import Kubectl, expect_equal, expect_in, wait_for

RUNS = "objects"

SIZE = {"type": "integer", "default": 1, "maximum": 10, "description": "How many copies."}
COLOR = {"type": "string", "x-kubernetes-validations": [{"rule": "self == oldSelf", "message": "is for good"}]}


def group(k: Kubectl) -> str:
    return f"v{k.minor}.example.com"


def backups(k: Kubectl) -> str:
    return f"backups.{group(k)}"


def backups_with(k: Kubectl, **more_fields: Document) -> Document:
    only = version(
        "v1",
        {"properties": {"size": SIZE, "color": COLOR, "signed": {"type": "object"}, **more_fields}},
        subresources={"status": {}, "scale": {"specReplicasPath": ".spec.size", "statusReplicasPath": ".status.size"}},
        additionalPrinterColumns=[{"name": "Size", "type": "integer", "jsonPath": ".spec.size"}],
        selectableFields=[{"jsonPath": ".spec.color"}],
    )
    wanted = definition(group(k), [only])
    return wanted if k.minor >= 31 else without_selectors(wanted)


def without_selectors(wanted: Document) -> Document:
    del wanted["spec"]["versions"][0]["selectableFields"]
    return wanted


def test_set_up(k: Kubectl) -> None:
    define(k, backups_with(k))
    k.apply(backup(f"{group(k)}/v1", "a", color="red"), backup(f"{group(k)}/v1", "b", color="blue", size=3))


def test_get_explain_and_select(k: Kubectl) -> None:
    expect_equal(k.run("get", backups(k)).split(), ["NAME", "SIZE", "a", "1", "b", "3"])
    expect_in("How many copies.", k.run("explain", "backups.spec.size", f"--api-version={group(k)}/v1"))
    if k.minor >= 31:
        expect_equal(k.names(backups(k), "--field-selector=spec.color=blue"), ["b"])


def test_schema_and_rules_refuse(k: Kubectl) -> None:
    def refusal(**spec: object) -> str:
        return k.fails("apply", "-f", "-", stdin=backup(f"{group(k)}/v1", "a", **spec))

    expect_in("spec.size in body should be less than or equal to 10", refusal(color="red", size=11))
    expect_in('spec.color: Invalid value: "green": is for good', refusal(color="green"))
    expect_in("unknown field", refusal(color="red", odd=1))


def test_status_scale_and_generation(k: Kubectl) -> None:
    k.run("scale", backups(k), "a", "--replicas=4")
    k.run("patch", backups(k), "a", "--type=merge", "-p", '{"spec":{"signed":{}},"status":{"size":9}}')
    found = k.json("get", backups(k), "a")
    expect_equal((found["spec"], found["metadata"]["generation"]), ({"color": "red", "size": 4, "signed": {}}, 3))
    expect_equal(found.get("status"), None)
    path = f"/apis/{group(k)}/v1/namespaces/{k.namespace}/backups/a"
    k.run("replace", "--validate=false", "--raw", f"{path}/status", "-f", "-", stdin={**found, "spec": {}, "status": {"size": 2}})
    expect_in('"spec":{"replicas":4},"status":{"replicas":2}', k.run("get", "--raw", f"{path}/scale"))


def test_a_new_schema_holds_from_the_next_request_on(k: Kubectl) -> None:
    k.apply(backups_with(k, to={"type": "string", "default": "tape"}))
    expect_equal(k.json("get", backups(k), "b")["spec"]["to"], "tape")


def test_server_side_apply_and_watch(k: Kubectl) -> None:
    mine = backup(f"{group(k)}/v1", "c", size=5)
    with k.stream("get", backups(k), "--watch", "--no-headers") as watch:
        watch.until("b")
        k.run("apply", "--server-side", "--field-manager=one", "-f", "-", stdin=mine)
        watch.until("5")
    mine["spec"]["size"] = 6
    expect_in('conflict with "one"', k.fails("apply", "--server-side", "--field-manager=two", "-f", "-", stdin=mine))


def test_options_of_a_deletion_may_name_its_group(k: Kubectl) -> None:
    options = {"apiVersion": f"{group(k)}/v1", "kind": "DeleteOptions"}
    k.run("delete", "--raw", f"/apis/{group(k)}/v1/namespaces/{k.namespace}/backups/c", "-f", "-", stdin=options)
    expect_in("NotFound", k.fails("get", backups(k), "c"))


def test_bodies_that_libraries_send(k: Kubectl) -> None:
    def put(part: str, body: Document) -> str:
        done = k.call("replace", "--validate=false", "--raw", f"{path}/d{part}", "-f", "-", stdin=body)
        return done.stdout + done.stderr

    path, mine = f"/apis/{group(k)}/v1/namespaces/{k.namespace}/backups", backup(f"{group(k)}/v1", "d", size=8.0)
    mine["metadata"]["finalizers"] = ["mine"]
    made = k.done("create", "--raw", path, "-f", "-", stdin=mine)
    expect_in('"size":8,', made.stdout)
    expect_in("prefer a domain-qualified finalizer name", made.stderr)
    k.run("patch", backups(k), "d", "--type=merge", "-p", '{"metadata":{"finalizers":null}}')
    expect_in("must be specified for an update", put("/status", mine))
    scale = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": "d"}, "spec": {"replicas": 2}}
    expect_in('"spec":{"replicas":2}', put("/scale", scale))
    expect_in("does not match the namespace", put("/scale", {**scale, "metadata": {"name": "d", "namespace": "other"}}))


def test_objects_go_with_their_definition(k: Kubectl) -> None:
    with k.stream("get", backups(k), "a", "--watch", "--output-watch-events") as watch:
        watch.until("ADDED")
        k.run("delete", "crd", backups(k))
        watch.until("DELETED")
    wait_for("the group to go", lambda: group(k) not in k.run("api-versions"))
    define(k, backups_with(k))
    expect_equal(k.names(backups(k)), [])
    k.run("delete", "crd", backups(k))
