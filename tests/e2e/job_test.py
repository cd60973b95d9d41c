"""Jobs and cron jobs: completions, failures, indexes, rest, schedules."""
from diagnosis_oracle import breaks
from harness import expect, expect_equal, expect_in, expect_not_in, since, wait_for

RUNS = "objects"
UNTIL = "--timeout=120s"


def work(end=None, **spec):
    """The spec of a job whose pods end as `end` says, "<code>,<seconds>", or never."""
    annotations = {"troupe.dev/hollow-exit": end} if end else {}
    inner = {"restartPolicy": "Never", "terminationGracePeriodSeconds": 1, "containers": [{"name": "main", "image": "work:1"}]}
    return {"template": {"metadata": {"annotations": annotations}, "spec": inner}, **spec}


def job(name, end=None, **spec):
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}, "spec": work(end, **spec)}


def status(k, name):
    return k.json("get", "job", name)["status"]


def pods(k, name):
    return k.json("get", "pods", "-l", f"job-name={name}")["items"]


def reasons(k, name):
    return {c["type"]: c.get("reason") for c in status(k, name)["conditions"] if c["status"] == "True"}


def test_runs_until_enough_pods_succeeded(k):
    k.apply(job("sum", "0,1", parallelism=2, completions=5))
    most = []

    def done():
        most.append(status(k, "sum").get("active", 0))
        return status(k, "sum").get("succeeded") == 5
    wait_for("five successes", done)
    k.run("wait", "--for=condition=complete", "job/sum", UNTIL)
    expect(max(most) <= 2, f"more than two at once: {most}")
    expect_equal(len(pods(k, "sum")), 5)
    expect_not_in("finalizers", str(pods(k, "sum")))
    expect_in("5/5", k.run("get", "job", "sum"))
    expect("completionTime" in status(k, "sum"), "the end has a time")
    wait_for("the event", lambda: "Completed" in k.run("get", "events", "--field-selector=involvedObject.name=sum"))


@breaks("PodFailurePolicy", "ExitedWithError")
def test_gives_up_after_its_limit(k):
    k.apply(job("broken", "3", backoffLimit=1))
    k.run("wait", "--for=condition=failed", "job/broken", UNTIL)
    expect_equal(reasons(k, "broken"), {"FailureTarget": "BackoffLimitExceeded", "Failed": "BackoffLimitExceeded"})
    expect_equal(status(k, "broken")["failed"], 2)
    rule = {"action": "FailJob", "onExitCodes": {"operator": "In", "values": [42]}}
    k.apply(job("fatal", "42", podFailurePolicy={"rules": [rule]}))
    k.run("wait", "--for=condition=failed", "job/fatal", UNTIL)
    expect_equal(reasons(k, "fatal")["Failed"], "PodFailurePolicy")


def test_each_index_has_its_pod(k):
    k.apply(job("parts", "0", completionMode="Indexed", parallelism=3, completions=3))
    k.run("wait", "--for=condition=complete", "job/parts", UNTIL)
    expect_equal(status(k, "parts")["completedIndexes"], "0-2")
    made = sorted(pods(k, "parts"), key=lambda p: p["metadata"]["name"])
    expect_equal([p["spec"]["hostname"] for p in made], ["parts-0", "parts-1", "parts-2"])
    expect_equal([p["metadata"]["labels"]["batch.kubernetes.io/job-completion-index"] for p in made], ["0", "1", "2"])
    k.run("patch", "job", "parts", "-p", '{"spec":{"ttlSecondsAfterFinished":1}}')
    wait_for("the end of its time to live", lambda: "parts" not in k.names("jobs") and not pods(k, "parts"))


def test_rests_and_goes_with_its_pods(k):
    k.apply(job("long", parallelism=2, completions=2))
    wait_for("two ready pods", lambda: status(k, "long").get("ready") == 2)
    k.run("patch", "job", "long", "-p", '{"spec":{"suspend":true}}')
    k.run("wait", "--for=condition=suspended", "job/long", UNTIL)
    wait_for("its pods to go", lambda: not pods(k, "long"))
    k.run("patch", "job", "long", "-p", '{"spec":{"suspend":false}}')
    wait_for("two new pods", lambda: status(k, "long").get("ready") == 2)
    expect_equal(status(k, "long").get("failed", 0), 0)
    k.run("delete", "job", "long")
    wait_for("its pods to go", lambda: not pods(k, "long"))


@since(21)
def test_a_cron_job_starts_jobs(k):
    k.apply({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "tick"},
             "spec": {"schedule": "@every 3s", "timeZone": "Europe/Berlin", "jobTemplate": {"spec": work("0,1")}}})

    def tick():
        return k.json("get", "cronjob", "tick")["status"]
    wait_for("the first job to succeed", lambda: "lastSuccessfulTime" in tick())
    expect("lastScheduleTime" in tick(), "the start is noted")
    k.run("patch", "cronjob", "tick", "-p", '{"spec":{"suspend":true}}')
    k.run("create", "job", "by-hand", "--from=cronjob/tick")
    k.run("wait", "--for=condition=complete", "job/by-hand", UNTIL)
    k.run("delete", "cronjob", "tick")
    wait_for("its jobs to go", lambda: not [j for j in k.names("jobs") if j.startswith("tick-") or j == "by-hand"])
