"""The dashboard in headless Chromium. The tests are in browser/, and share one browser and one cluster of hollow nodes."""

import atexit
import json
import pathlib
import re
import shutil
import subprocess
from collections.abc import Callable

from diagnosis_oracle import breaks
from harness import Failure, Kubectl, Skipped, expect, run_command
from long_tests import long_only

RUNS = "clusters"
SOURCES = pathlib.Path(__file__).resolve().parent / "browser"
# Each long test maps to the default test that covers its feature.
LONG_TESTS = {
    "yaml_is_checked_at_the_line_and_keeps_what_others_change": "a_draft_survives_navigation_and_is_saved_after_a_diff",
    "yaml_merges_concurrent_changes_of_a_list_or_reports_a_conflict": "a_draft_survives_navigation_and_is_saved_after_a_diff",
    "a_file_of_which_a_part_is_refused_can_be_mended": "an_application_is_created_scaled_restarted_and_deleted",
    "a_client_certificate_needs_no_sign_in": "a_kubeconfig_with_a_token_signs_in",
    "refusals_of_a_server_that_starts_sign_nobody_out": "a_server_goes_away_and_comes_back",
    "a_type_that_is_added_gets_its_pages": "the_menu_follows_discovery",
    "many_tabs_of_one_browser_stay_live": "pages_follow_a_cluster_that_changes",
    "each_page_has_contrast_and_labels_and_fits_a_narrow_screen": "each_page_shows_its_content",
}


class Driver:
    """The process of Node.js that has the browser; the first test starts it."""

    def __init__(self) -> None:
        self.process: subprocess.Popen[str] | None = None
        self.lacking = ""

    def start(self, k: Kubectl) -> None:
        for program in ("chromium", "node", "npm"):
            if not shutil.which(program):
                raise Skipped(f"there is no {program}")
        if "has no dashboard" in k.run("get", "--raw", "/dashboard/"):
            raise Skipped("the program was built without npm")
        # Beside the program, so that the packages are fetched once for a build.
        home = pathlib.Path(k.cluster.troupe).parent / "tests/e2e/browser"
        lock = home / "package-lock.json"
        fresh = not lock.exists() or lock.read_text() != (SOURCES / lock.name).read_text()
        shutil.copytree(SOURCES, home, ignore=shutil.ignore_patterns("node_modules"), dirs_exist_ok=True)
        if fresh or not (home / "node_modules/playwright-core").exists():
            done = run_command(["npm", "ci", "--prefix", str(home), "--no-audit", "--no-fund", "--ignore-scripts"])
            if done.returncode:
                lock.unlink()
                raise Skipped(f"npm reaches no packages: {done.stderr.strip()[-200:]}")
        command = ["node", str(home / "main.mjs"), k.cluster.troupe, k.cluster.kubeconfig, str(k.namespace)]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        atexit.register(self.stop)

    def run(self, name: str, k: Kubectl) -> None:
        if not self.process and not self.lacking:
            try:
                self.start(k)
            except Skipped as e:
                self.lacking = str(e)
        if not self.process or not self.process.stdin or not self.process.stdout:
            raise Skipped(self.lacking)
        print(name, file=self.process.stdin, flush=True)
        answer = self.process.stdout.readline()
        expect(answer, "the driver of the browser has ended; its words are above")
        outcome = json.loads(answer)
        if "skipped" in outcome:
            raise Skipped(outcome["skipped"])
        if "failed" in outcome:
            raise Failure(outcome["failed"])

    def stop(self) -> None:
        """At the end of its input it closes the browser and removes its cluster."""
        process, self.process = self.process, None
        if process:
            process.communicate(timeout=180)


def as_test(driver: Driver, name: str, last: bool) -> Callable[[Kubectl], None]:
    @breaks(later=["ExitedWithError"])  # One of the tests leaves a pod that keeps crashing.
    def test(k: Kubectl) -> None:
        try:
            driver.run(name, k)
        finally:
            if last:
                driver.stop()

    return long_only(f"browser.{LONG_TESTS[name]}")(test) if name in LONG_TESTS else test


def declare_tests() -> None:
    files = ["features.mjs", "workflows.mjs", "short.mjs"]
    names = [name for f in files for name in re.findall(r"export async function (\w+)", (SOURCES / f).read_text())]
    driver = Driver()
    globals().update({f"test_{name}": as_test(driver, name, name == names[-1]) for name in names})


declare_tests()
