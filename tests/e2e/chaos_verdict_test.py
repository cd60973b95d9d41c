"""What `troupe chaos run` must verify before it passes an application, and `troupe chaos init`."""

import json

from app_chaos_test import run_scenario, write_scenario
from chaos_harness_test import BLIND, sample_cluster
from harness import IMAGE, config_map, deployment, expect, expect_equal, expect_in, manifest, pod, service
from hosts import Hosts
from long_tests import long_only

RUNS = "hosts"
NEEDS = ("node", "token")


def rebuild(m, archive, tag):
    """Writes new.tar, in which the variable BUILD is set."""
    script = """cd "$0"; rm -f new.tar; skopeo copy -q --insecure-policy "docker-archive:$1" oci:layout:x
        umoci config --image layout:x --config.env "BUILD=$2"
        skopeo copy -q --insecure-policy oci:layout:x "docker-archive:new.tar:$2" """
    m.host.run("sh", "-ec", script, str(m.home), str(archive), tag)


def run_with(m, objects, status, **app):
    (m.home / "app.json").write_text(manifest(objects))
    file = write_scenario(m, [], BLIND, run="10ms", app={"manifests": "app.json", **app})
    return run_scenario(m, file, "--cluster", "dev", status=status)


def test_a_run_tests_the_given_build_and_configuration(c):
    with Hosts(1) as hosts, sample_cluster(c, hosts) as m:
        web = deployment("web", envFrom=[{"configMapRef": {"name": "web"}}])
        run_with(m, [config_map("web", MODE="old"), web], 0)
        run_with(m, [config_map("web", MODE="new"), web], 0)
        expect_in("MODE=new", m.run("kubectl", "exec", "deploy/web", "--", "env"))

        rebuild(m, c.image(), IMAGE)
        (image,) = run_with(m, [web], 0, images="new.tar")["images"]
        expect_in("BUILD=", m.run("kubectl", "exec", image["pods"][0].removeprefix("default/"), "--", "env"))

        rebuild(m, c.image(), "web:2")
        expect_in("web:2 was not tested", run_with(m, [pod("bare")], 3, images="new.tar")["notProven"][0])
        expect_in("kubectl delete -n default pod bare", run_with(m, [web], 2, images=str(c.image()))["error"])


@long_only("app_chaos.each_pod_fault_has_its_effect_and_heals")
def test_a_hang_counts_with_its_duration(c):
    with Hosts(1) as hosts, sample_cluster(c, hosts) as m:
        faults = [{"fault": "command", "command": "touch hung; sleep 8; rm hung"}]
        check = {"command": "while [ -e hung ]; do sleep 0.1; done", "every": "100ms", "errorBudget": "30%"}
        file = write_scenario(m, faults, [check, {**check, "timeout": "4s"}], run="10s")
        result = run_scenario(m, file, "--cluster", "dev", status=1)
        expect(all("error budget is 30%" in each["failure"] for each in result["checks"][:2]), result)


def test_a_failed_run_reports_the_problems_of_the_application(c):
    with Hosts(1) as hosts, sample_cluster(c, hosts) as m:
        m.apply(deployment("web"), service("web", "web"))
        faults = [{"fault": "command", "command": "kubectl set selector service web app=wbe"}]
        check = {"command": "kubectl get service web -o jsonpath={.spec.selector.app} | grep -x web", "every": "200ms"}
        result = run_scenario(m, write_scenario(m, faults, [check], run="1s", converge="1s"), "--cluster", "dev", status=1)
        expect_in("service/web", result["diagnosis"])
        expect_in("NoEndpoints", json.dumps(result["problems"]))


def test_init_writes_a_scenario_that_runs(c):
    with Hosts(1) as hosts, sample_cluster(c, hosts) as m:
        probe = {"httpGet": {"port": 8080, "path": "/index.html"}, "periodSeconds": 1}
        m.apply(deployment("web", readinessProbe=probe), service("web", "web"), deployment("worker"))
        file = m.home / "first.json"
        arguments = "chaos", "init", "-f", str(m.home / "objects.json"), str(file), "-o", "json"
        m.run(*arguments)
        expect_in("exists already", m.fails(*arguments))
        expect_in("found no Deployment", m.fails("chaos", "init", "-n", "kube-public"))
        scenario = json.loads(file.read_text())
        expect_equal(json.loads(m.run("chaos", "init", "-o", "json")), {**scenario, "app": {"namespace": "default"}})
        expect_equal(scenario["checks"][0]["http"], "http://web:80/index.html")
        file.write_text(json.dumps({**scenario, "faults": [], "run": "10ms", "settle": "0s"}))
        run_scenario(m, str(file), "--cluster", "dev", status=0)


@long_only("chaos_verdict.a_run_tests_the_given_build_and_configuration")
def test_a_defect_fails_a_run_unless_it_is_accepted(c):
    with Hosts(1) as hosts, sample_cluster(c, hosts) as m:
        m.apply(deployment("web"), service("port", "web", target=8081), service("typo", "wbe"))
        result = run_scenario(m, write_scenario(m, [], BLIND, run="10ms"), "--cluster", "dev", status=1)
        defects = ["NotListening service/port", "NoEndpoints service/typo"]
        expect(all(each in result["checks"][-1]["failure"] for each in defects), result)
        file = write_scenario(m, [], BLIND, run="10ms", acceptProblems=defects)
        expect_in("passed (no fault was tested)", m.run("chaos", "run", file, "--cluster", "dev"))


@long_only("app_chaos.each_pod_fault_has_its_effect_and_heals")
def test_session_affinity_does_not_hide_a_broken_pod(c):
    with Hosts(1) as hosts, sample_cluster(c, hosts) as m:
        sticky = service("web", "web")
        sticky["spec"]["sessionAffinity"] = "ClientIP"
        m.apply(deployment("web"), sticky)
        file = write_scenario(m, [], [{"http": "http://web/index.html"}], run="10ms")
        run_scenario(m, file, "--cluster", "dev", status=0)
        m.apply(pod("empty", "httpd -f -p 8080 -h /tmp", labels={"app": "web"}))
        result = run_scenario(m, file, "--cluster", "dev", status=1)
        expect_in("fails on the endpoint empty: HTTP status 404", result["checks"][-1]["failure"])


@long_only("chaos_verdict.a_run_tests_the_given_build_and_configuration")
def test_redirects_and_pipes_do_not_hide_a_failure(c):
    with Hosts(1) as hosts, sample_cluster(c, hosts) as m:
        m.apply(pod("web", "touch /tmp/shop; httpd -f -p 8080 -h /tmp"), service("web", "web"))
        check = {"command": "test ! -e broken | sed s/a/b/", "every": "100ms"}
        file = write_scenario(m, [{"fault": "command", "command": "touch broken"}], [check], run="500ms", converge="1s")
        expect_in("exit status 1", run_scenario(m, file, "--cluster", "dev", status=1)["checks"][0]["failure"])
        file = write_scenario(m, [], [{"command": "mkdir odd || ! rmdir odd", "every": "100ms"}], ready="5s")
        expect_in("does not pass steadily", run_scenario(m, file, "--cluster", "dev", status=3)["notProven"][0])
        fault = {"fault": "command", "command": "troupe kubectl exec web -- sh -c 'rm /tmp/shop; mkdir /tmp/shop'"}
        file = write_scenario(m, [fault], [{"http": "http://web/shop", "errorBudget": "99%"}])
        expect_in("did not recover", run_scenario(m, file, "--cluster", "dev", status=1)["checks"][0]["failure"])
        after = {"http": "http://web/shop", "when": "after"}
        file = write_scenario(m, [], [*BLIND, after, {**after, "status": 302, "name": "expected"}], run="10ms")
        checks = {each["name"]: each for each in run_scenario(m, file, "--cluster", "dev", status=1)["checks"]}
        expect(not checks.pop("expected").get("failure"), checks)
        expect_in("set 'status: 302'", json.dumps(checks))
