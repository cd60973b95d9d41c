"""The dashboard in a browser's place: pages for everybody, and `troupe dashboard`, which acts as a kubeconfig's user."""

import http.client
import json
import re
import urllib.parse

from harness import Kubectl, Skipped, Stream, expect, expect_equal, expect_in, wait_for

RUNS = "objects"


def ask(address: str, path: str, cookie: str = "") -> tuple[http.client.HTTPResponse, str]:
    """An answer as it comes: nothing is followed, no cookie kept."""
    connection = http.client.HTTPConnection(address, timeout=30)
    connection.request("GET", path, headers={"Cookie": cookie} if cookie else {})
    answer = connection.getresponse()
    return answer, answer.read().decode()


def test_the_browser_of_who_started_it_sees_the_cluster(k: Kubectl) -> None:
    k.run("create", "configmap", "seen")
    command = [k.cluster.troupe, "dashboard", "--no-browser", "--kubeconfig", k.cluster.kubeconfig]
    with Stream(command, None) as running:
        text = running.until("Ctrl+C")
        found = re.search(r"http://(127\.0\.0\.1:\d+)(/\?key=\S+)", text)
        expect(found is not None, f"no address in {text!r}")
        address, door = found.groups() if found else ("", "")
        opened, _ = ask(address, door)
        cookie = str(opened.getheader("Set-Cookie")).split(";")[0]
        expect_equal((opened.status, opened.getheader("Location")), (302, "/dashboard/"))
        page, html = ask(address, "/dashboard/", cookie)
        expect_equal(page.status, 200)
        for script in re.findall(r'src="\./([^"]+\.js)"', html):
            expect_equal(ask(address, f"/dashboard/{script}", cookie)[0].status, 200)
        path = f"/api/v1/namespaces/{urllib.parse.quote(k.namespace)}/configmaps/seen"
        expect_equal(json.loads(ask(address, path, cookie)[1])["metadata"]["name"], "seen")
        expect_equal(ask(address, path)[0].status, 403)


def test_the_cluster_keeps_its_load_for_who_may_see_it(k: Kubectl) -> None:
    path = "/troupe/v1/inspect/history?minutes=5"

    def noted() -> bool:
        k.run("get", "configmaps")
        node = json.loads(k.run("get", "--raw", path))["nodes"][0]
        return all(any(node[figure]) for figure in ("memoryBytes", "processMemoryBytes", "requestsPerMinute"))

    wait_for("memory and requests in the history", noted, 180)
    expect_in("Forbidden", k.call("get", "--raw", path, "--as", "nobody").stderr)


def test_pages_need_no_sign_in(k: Kubectl) -> None:
    page = wait_for("the page", lambda: k.run("get", "--raw", "/dashboard/"))
    if "This program has no dashboard" in page:
        raise Skipped("the program was built without npm")
    expect_in('<div id="app">', page)
