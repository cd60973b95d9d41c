"""The result parsing and list comparison of tests/upstream. These tests need no upstream binaries."""

import pathlib
import random
import re
import sys
import tempfile

from harness import Failure, expect, expect_equal, expect_in

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.append(str(TESTS))
from upstream import cmd_suite, e2e_suite, responses, results  # noqa: E402
from upstream.responses import Response  # noqa: E402
from upstream.results import Expectation, Journal, Result  # noqa: E402

RUNS = "plain"


def error_of(function, *args):
    try:
        function(*args)
    except Failure as error:
        return str(error)
    raise Failure(f"{function.__name__} accepted {args}")


def ginkgo(body, passed, failed, selected=1):
    verdict = "FAIL!" if failed else "SUCCESS!"
    return f"Will run {selected} of 9 specs\n{body}\n\n{verdict} -- {passed} Passed | {failed} Failed | 0 Pending | 8 Skipped\n"


def test_ginkgo_output():
    failure = "  [FAILED] in [It] - a.go:1 @ 10:00\n• [FAILED] [1.0 seconds]\n\n  [FAILED] wrong log:\n      got nothing"
    skip = "  [SKIPPED] in [It] - a.go:1 @ 10:00\nS [SKIPPED] [0.1 seconds]\n\n  [SKIPPED] needs 4 nodes\n  In [It] at: a.go:1"
    for output, status, wanted in [
        (ginkgo("", 1, 0), 0, ("passed", "")),
        (ginkgo(failure, 0, 1), 1, ("failed", "wrong log: got nothing")),
        (ginkgo(failure, 1, 10), 0, ("failed", "wrong log: got nothing")),
        (ginkgo(skip, 0, 0), 0, ("skipped", "needs 4 nodes")),
        (ginkgo("", 0, 0, selected=0), 0, ("failed", "the binary selected no spec with this name")),
        (ginkgo("", 1, 0), None, ("timed-out", "the spec did not finish within --timeout")),
        ("unknown flag\n", 0, ("failed", "exit status 0: unknown flag")),
    ]:
        expect_equal(e2e_suite.parse_output(output, status), wanted)
    expect_equal(e2e_suite.parse_output(ginkgo("", 1, 0), 1)[0], "failed")


def test_focus_selects_exactly_one_spec():
    name = "[sig-a] pod (x|y) *is* 1.5+ $A?"
    listed = f"The following spec names can be used:\n    a/b.go:12: {name}\n    ../c.go:3: {name} too: 1\n\n"
    names = e2e_suite.parse_spec_list(listed)
    expect_equal(names, [name, f"{name} too: 1"])
    candidates = [*names, f"other {name}", name.replace(".", "x")]
    expect_equal([n for n in candidates if re.search(e2e_suite.focus(name), f"Kubernetes e2e suite {n}")], [name])


def test_specs_are_skipped_only_for_what_is_missing():
    resize = "[sig-node] Resize guaranteed qos - 1 container with resize policy [Feature:A] cpu restart resizing "
    expect_in("CAP_SYS_RESOURCE", e2e_suite.skip_reason(resize + "cpu", set(), can_lower_oom_score=False))
    expect_equal(e2e_suite.skip_reason(resize + "mem", set(), can_lower_oom_score=False), "")
    expect_equal(e2e_suite.skip_reason(resize + "cpu", {"nfs"}, can_lower_oom_score=True), "")
    expect_in("no nfs image", e2e_suite.skip_reason("[sig-storage] PersistentVolumes NFS a", {"nfs"}, can_lower_oom_score=True))


def test_tags_decide_the_set_of_a_spec():
    for name, wanted in [
        ("[sig-apps] a [Serial] [Conformance]", {"default"}),
        ("[sig-node] a [FeatureGate:A] [Beta] [NodeConformance]", {"standard"}),
        ("[sig-scheduling] a [Serial]", {"slow"}),
        ("[sig-storage] a [Slow]", set()),
        ("[sig-apps] a [Serial] [Disruptive]", set()),
        ("[sig-autoscaling] [Feature:HPA] a [Slow]", {"features"}),
        ("[sig-auth] [FeatureGate:ClusterTrustBundle] [Feature:OffByDefault] a", {"features"}),
        ("[sig-auth] [FeatureGate:PodCertificateRequest] [FeatureGate:ClusterTrustBundle] [Feature:OffByDefault] a", set()),
        ("[sig-network] [Feature:SCTPConnectivity] a [Feature:NetworkPolicy]", set()),
        ("[sig-storage] [Driver: hostPath] [Testpattern: Inline-volume (default fs)] a", {"standard"}),
        ("[sig-storage] [Driver: nfs] [Testpattern: Inline-volume (default fs)] a", set()),
    ]:
        expect_equal((name, e2e_suite.sets_of(name)), (name, wanted))


def test_cmd_output():
    script = "X=1 record_command canary\n  record_command run_a\n  # record_command run_b\n    record_command run_c\n"
    expect_equal(cmd_suite.parse_functions(script), ["run_a", "run_c"])
    canary = "Recording: canary\n!!! expected error\nRecording: run_selected_tests\n"
    expect_equal(cmd_suite.parse_output("run_a", canary + "cmd_driver: run_a passed\n", 0), ("passed", ""))
    expect_equal(cmd_suite.parse_output("run_a", canary + "\x1b[1ma.sh:3: FAIL!\nGot: 1", 1), ("failed", "a.sh:3: FAIL! Got: 1"))
    expect_equal(cmd_suite.parse_output("run_a", canary, 0)[0], "failed")
    expect_equal(cmd_suite.parse_output("run_a", canary, None)[0], "timed-out")


def test_only_new_failures_and_missing_results_fail_a_run():
    for listed, state, section in [
        (None, "passed", None),
        (None, "failed", "new_failures"),
        (None, "skipped", "new_skips"),
        ("passed", "timed-out", "new_failures"),
        ("skipped", "failed", "new_failures"),
        ("skipped", "skipped", "known_skips"),
        ("skipped", "passed", "unexpected_passes"),
        ("failed", "timed-out", "known_failures"),
        ("failed", "skipped", "new_skips"),
        ("timed-out", "passed", "unexpected_passes"),
    ]:
        expected = {"a": Expectation(listed, "a", "v1")} if listed else {}
        report = results.compare(["a"], {"a": Result("a", state), "unselected": Result("unselected", "failed")}, expected)
        expect_equal([name for name in results.SECTIONS if report[name]], [section] if section else [])
        expect_equal(report["ok"], section != "new_failures")
    report = results.compare(["a", "b", "c"], {"a": Result("a", "passed"), "b": Result("b", "skipped", "no GPU")}, {})
    expect(not report["ok"], "an incomplete run must not pass")
    expect_equal(
        results.format_report(report), "New skips (1):\n  b\n      no GPU\n\n1 passed, 0 failed (0 new), 1 skipped, 1 not run"
    )


def test_journal_resumes_only_with_the_same_inputs():
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        journal = Journal(directory, {"binary": "1"})
        journal.add(Result("a", "passed"))
        journal.add(Result("b", "failed", "é"))
        with journal.path.open("a") as file:
            file.write('{"name": "c", "sta')
        journal = Journal(directory, {"binary": "1"})
        expect_equal((journal.pending("abc", retry=False), journal.pending("abc", retry=True)), (["c"], ["b", "c"]))
        journal.add(Result("b", "passed"))
        report = results.compare(["a", "b"], Journal(directory, {"binary": "1"}).results, {})
        expect_equal([result["name"] for result in report["passed_after_retry"]], ["b"])
        expect_in("a different binary", error_of(Journal, directory, {"binary": "2"}))


def test_recording_changes_only_the_tests_that_ran():
    with tempfile.TemporaryDirectory() as name:
        path = pathlib.Path(name, "list.tsv")
        path.write_text("# Comment\nfailed\ta\tv1\tcause\nfailed\tb\tv1\tcause\nfailed\tc\tv1\n")
        results.record(path, [Result("a", "failed"), Result("b", "passed")], "v2", list_passes=True)
        expect_equal(path.read_text(), "# Comment\nfailed\ta\tv2\tcause\npassed\tb\tv2\nfailed\tc\tv1\n")
        results.record(path, [Result("c", "passed")], "v3", list_passes=False)
        expect_equal(list(results.read_expected(path)), ["a", "b"])
        for rows in ("passed\ta\tv1\nbroken\tb\tv1\n", "\nfailed\ta\n", "passed\ta\tv1\nfailed\ta\tv1\n"):
            path.write_text(rows)
            expect_in("list.tsv:2: ", error_of(results.read_expected, path))


def test_committed_lists_are_valid():
    for suite in ("e2e", "cmd", "apiserver"):
        expect(results.read_expected(TESTS / f"upstream/expected/{suite}.tsv"), f"the list of {suite} is empty")


def test_response_differences():
    def created(uid, port, warnings=()):
        return Response(201, {"metadata": {"uid": uid}, "ports": [{"port": port}]}, list(warnings))

    def paths(ours, theirs):
        return [line.partition(":")[0] for line in responses.differences(ours, theirs)]

    expect_equal(paths(created("1", 80), created("2", 80)), [])
    expect_equal(paths(created("", 80), created("2", 81, ["w"])), ["object.metadata.uid", "object.ports[0].port", "warnings"])
    expect_equal(paths(created("1", 80), Response(422, {"message": "a"}, [])), ["status"])
    expect_equal(paths(Response(422, {"message": "b"}, []), Response(422, {"message": "a"}, [])), ["message"])


def test_variations_are_repeatable_and_keep_the_original():
    manifest = {"kind": "A", "apiVersion": "v1", "metadata": {"name": "a"}, "items": [1]}
    before = repr(manifest)
    for seed in range(50):
        change, varied = responses.vary(manifest, random.Random(seed))
        expect_equal((change, varied), responses.vary(manifest, random.Random(seed)))
        expect(varied != manifest and varied["kind"] == "A", f"{change}: {varied}")
    expect_equal(repr(manifest), before)
