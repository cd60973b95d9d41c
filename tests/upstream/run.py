#!/usr/bin/env python3
"""Runs the test suites of Kubernetes against Troupe, and compares the results with tests/upstream/expected.

Exit status: 0 without new failures, 1 with new failures, 2 if the run could not start or finish.
See docs/internals/upstream-tests.md.
"""

import argparse
import json
import os
import pathlib
import re
import shutil
import signal
import sys
from typing import Any

import yaml  # type: ignore[import-untyped]

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path[0] = str(HERE.parent)

# The package must be imported first, because it adds the directories of the other test modules to the path.
from upstream import apiserver_suite, cmd_suite, e2e_suite, identities_suite, images, results, suite, updates_suite  # noqa: E402

# isort: split
from harness import Failure  # noqa: E402
from hosts import HostFailure  # noqa: E402

EXAMPLES = {
    "images": """\
  # Assemble the stand-in images
  %(prog)s --e2e-test k8s/e2e.test --agnhost k8s/agnhost --source kubernetes --images build/images
""",
    "e2e": """\
  # Run the conformance specs; the same command resumes an interrupted run
  %(prog)s --e2e-test k8s/e2e.test --kubectl k8s/kubectl --images build/images
  # Also run the other specs that apply to every cluster, the slow and serial ones, and those of supported features
  %(prog)s --e2e-test k8s/e2e.test --images build/images --set default --set standard --set slow --set features
  # Run only the DNS specs, including those outside the conformance set
  %(prog)s --e2e-test k8s/e2e.test --images build/images --set all --focus 'sig-network. DNS'
  # Run the conformance specs with every component in its own process
  %(prog)s --e2e-test k8s/e2e.test --images build/images --placement spread --results build/upstream/spread
""",
    "cmd": """\
  # Run the functions of test/cmd that concern kubectl apply
  %(prog)s --source kubernetes --kubectl k8s/kubectl --focus apply
  # Run all functions with Troupe's built-in kubectl
  %(prog)s --source kubernetes --kubectl k8s/kubectl --built-in
""",
    "apiserver": """\
  # Compare the responses for Services, and print the report as JSON
  %(prog)s --kube-apiserver k8s/kube-apiserver --source kubernetes --focus '^Service ' -o json
""",
    "updates": """\
  # Compare every transition of every NetworkPolicy field, with every method
  %(prog)s --kube-apiserver k8s/kube-apiserver --set all --all-pairs --focus '^NetworkPolicy '
""",
    "identities": """\
  # Compare the requests of a node
  %(prog)s --kube-apiserver k8s/kube-apiserver --focus '^node: '
""",
}


def executable(text: str) -> pathlib.Path:
    if not (found := shutil.which(text)):
        raise argparse.ArgumentTypeError(f"{text} is not an executable file or a command in PATH")
    return pathlib.Path(found).absolute()


def new_path(text: str) -> pathlib.Path:
    return pathlib.Path(text).resolve()


def directory(text: str) -> pathlib.Path:
    if not os.path.isdir(text):
        raise argparse.ArgumentTypeError(f"{text} is not a directory")
    return new_path(text)


def regex(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"invalid regular expression: {error}") from None


def count(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is not a positive integer")
    return int(text)


def label(text: str) -> str:
    if not text.strip():
        raise argparse.ArgumentTypeError("the text must say where the results were observed")
    return " ".join(text.split())


def add_binary(parser: argparse.ArgumentParser, flag: str, text: str, **settings: Any) -> None:
    default = " (default: %(default)s)" if "default" in settings else ""
    parser.add_argument(flag, type=executable, metavar="FILE", help=text + default, **settings)


def add_run_flags(parser: argparse.ArgumentParser, name: str, jobs: int, timeout: int, sets: dict[str, str]) -> None:
    add_binary(parser, "--troupe", "Troupe binary to test", default="build/release/troupe")
    add_binary(parser, "--kubectl", "kubectl binary", default="kubectl")
    add = parser.add_argument_group("selection").add_argument
    sets = {**sets, "listed": "those in the expected list", "all": "every test"}
    add(
        "--set",
        choices=sets,
        action="append",
        metavar="NAME",
        help=f"Tests to choose from: {', '.join(f'{key} ({text})' for key, text in sets.items())}. Can be repeated",
    )
    add("--focus", type=regex, action="append", metavar="REGEX", help="Run only tests whose name matches. Can be repeated")
    add("--skip", type=regex, action="append", metavar="REGEX", help="Leave out tests whose name matches. Can be repeated")
    add("--list", action="store_true", help="Print the names of the selected tests and exit")
    add = parser.add_argument_group("execution").add_argument
    add("--jobs", type=count, default=jobs, metavar="COUNT", help="Number of concurrent tests (default: %(default)s)")
    add("--timeout", type=count, default=timeout, metavar="SECONDS", help="Timeout for each test (default: %(default)s)")
    add(
        "--results",
        type=new_path,
        default=f"build/upstream/{name}",
        metavar="DIR",
        help="Directory for results and logs. Tests with a result there do not run again (default: %(default)s)",
    )
    add("--retry", action="store_true", help="Also run the tests that have a result but did not pass")
    add(
        "--expected",
        type=new_path,
        default=HERE / f"expected/{name}.tsv",
        metavar="FILE",
        help=f"List of expected results (default: tests/upstream/expected/{name}.tsv)",
    )
    add("--record", type=label, metavar="TEXT", help="Write the results to that list; TEXT names the commit and the versions")


def add_reference_flags(sub: argparse.ArgumentParser) -> None:
    add_binary(sub, "--kube-apiserver", "kube-apiserver binary", required=True)
    add_binary(sub, "--etcd", "etcd binary", default="etcd")


def add_updates_flags(sub: argparse.ArgumentParser) -> None:
    add_reference_flags(sub)
    sub.add_argument("--all-pairs", action="store_true", help="Make every transition instead of visiting each state once")
    sub.add_argument("--seed", type=int, default=1, metavar="NUMBER", help="Seed for the default set (default: 1)")
    sub.add_argument(
        "--recordings",
        type=new_path,
        default="build/upstream/recordings",
        metavar="DIR",
        help="Directory that keeps kube-apiserver's responses for later runs (default: %(default)s)",
    )
    add_run_flags(sub, "updates", jobs=1, timeout=60, sets=updates_suite.SETS)
    sub.set_defaults(suite=updates_suite.UpdatesSuite)


def parse_arguments() -> argparse.Namespace:
    formatter = argparse.RawDescriptionHelpFormatter
    examples = "".join(text.replace("%(prog)s", f"%(prog)s {name}") for name, text in EXAMPLES.items())
    parser = argparse.ArgumentParser(description=__doc__, epilog=f"examples:\n{examples}", formatter_class=formatter)
    commands = parser.add_subparsers(dest="command", required=True)

    def command(name: str, text: str) -> argparse.ArgumentParser:
        sub = commands.add_parser(
            name, help=text, description=text, epilog=f"examples:\n{EXAMPLES[name]}", formatter_class=formatter
        )
        sub.add_argument("-o", "--output", choices=("text", "json", "yaml"), default="text", help="Format of the report")
        return sub

    source: dict[str, Any] = {"type": directory, "metavar": "DIR", "help": "Root of the Kubernetes source"}
    sub = command("images", "Assemble stand-ins for the images of the e2e suite")
    add_binary(sub, "--e2e-test", "Kubernetes' e2e.test binary, which provides the image names", required=True)
    add_binary(sub, "--agnhost", "Kubernetes' agnhost binary", required=True)
    add_binary(sub, "--sample-apiserver", "Kubernetes' sample-apiserver binary, for the aggregation specs")
    add_binary(sub, "--etcd", "etcd binary, for the aggregation specs")
    programs = ", ".join(images.OPTIONAL_PROGRAMS)
    sub.add_argument("--programs", type=directory, metavar="DIR", help=f"Directory with binaries for other specs: {programs}")
    sub.add_argument("--source", required=True, **source)
    sub.add_argument("--images", type=new_path, required=True, metavar="DIR", help="Directory to create, as an OCI layout")

    sub = command("e2e", "Run Kubernetes' e2e suite on several hosts")
    add_binary(sub, "--e2e-test", "Kubernetes' e2e.test binary", required=True)
    sub.add_argument("--images", type=directory, required=True, metavar="DIR", help="OCI layout, or directory of *.tar archives")
    sub.add_argument(
        "--placement",
        choices=("roles", "spread"),
        default="roles",
        help="Cluster to test: two control-plane nodes and a worker, or one process for each component (default: %(default)s)",
    )
    sub.add_argument(
        "--ip-families",
        choices=("IPv4", "IPv6", "IPv4,IPv6", "IPv6,IPv4"),
        default="IPv4",
        metavar="LIST",
        help="IP families of the hosts and the cluster, the primary one first: IPv4, IPv6 or both (default: %(default)s)",
    )
    add_run_flags(sub, "e2e", jobs=8, timeout=900, sets=e2e_suite.SETS)
    sub.set_defaults(suite=e2e_suite.E2eSuite)

    sub = command("cmd", "Run the functions of Kubernetes' test/cmd")
    sub.add_argument("--source", required=True, **source)
    add_binary(sub, "--kubectl-convert", "kubectl-convert binary, for run_convert_tests")
    sub.add_argument(
        "--built-in",
        action="store_true",
        help="Test the kubectl that is built into --troupe. The defaults of --results and --expected are then named cmd-built-in",
    )
    add_run_flags(sub, "cmd", jobs=2, timeout=600, sets=suite.SETS)
    sub.set_defaults(suite=cmd_suite.CmdSuite)

    sub = command("apiserver", "Compare the responses of Troupe and kube-apiserver")
    add_reference_flags(sub)
    manifests = sub.add_mutually_exclusive_group(required=True)
    manifests.add_argument("--source", **source)
    manifests.add_argument("--manifests", type=directory, metavar="DIR", help="Manifests to use instead of those in the source")
    sub.add_argument("--variations", type=int, default=3, metavar="COUNT", help="Changed copies of each object (default: 3)")
    sub.add_argument("--seed", type=int, default=1, metavar="NUMBER", help="Seed for the variations (default: 1)")
    add_run_flags(sub, "apiserver", jobs=1, timeout=60, sets=suite.SETS)
    sub.set_defaults(suite=apiserver_suite.ApiserverSuite)
    add_updates_flags(command("updates", "Compare the updates and patches of Troupe and kube-apiserver"))
    sub = command("identities", "Compare what Troupe and kube-apiserver allow a node and a tenant to do")
    add_reference_flags(sub)
    add_run_flags(sub, "identities", jobs=1, timeout=60, sets=suite.SETS)
    sub.set_defaults(suite=identities_suite.IdentitiesSuite)
    options = parser.parse_args()
    if options.command == "cmd" and options.built_in:
        commands.choices["cmd"].set_defaults(results="build/upstream/cmd-built-in", expected=HERE / "expected/cmd-built-in.tsv")
        options = parser.parse_args()
    return options


def show(options: argparse.Namespace, document: Any, text: str) -> None:
    if options.output == "json":
        text = json.dumps(document, indent=2)
    elif options.output == "yaml":
        text = yaml.safe_dump(document, sort_keys=False).rstrip()
    print(text, flush=True)


def select(options: argparse.Namespace, tests: suite.Suite, expected: dict[str, results.Expectation]) -> list[str]:
    available = tests.tests()
    sets = options.set or ["default"]
    if "listed" in sets and (unknown := expected.keys() - set(available)):
        suite.progress(f"Warning: {len(unknown)} listed tests do not exist in this version, such as: {min(unknown)}")
    names = [
        name
        for name in available
        if any(name in expected if key == "listed" else key == "all" or tests.in_set(key, name) for key in sets)
        and (not options.focus or any(pattern.search(name) for pattern in options.focus))
        and not any(pattern.search(name) for pattern in options.skip or ())
    ]
    if not names:
        raise Failure(f"none of the {len(available)} tests is selected; check --set, --focus and --skip")
    return names


def run_suite(options: argparse.Namespace) -> int:
    tests = options.suite(options)
    expected = results.read_expected(options.expected)
    names = select(options, tests, expected)
    if options.list:
        show(options, names, "\n".join(names))
        return 0
    if os.geteuid() != 0:
        raise Failure("the test hosts are Linux namespaces; run this command as root")
    journal = results.Journal(options.results, {"Troupe binary": suite.digest(options.troupe), **tests.inputs()})
    pending = journal.pending(names, options.retry)
    if len(pending) < len(names):
        suite.progress(f"{len(names) - len(pending)} of {len(names)} tests already have a result in {options.results}")
    stopped = ""
    try:
        if pending:
            suite.run_tests(tests, pending, journal, options.jobs)
    except KeyboardInterrupt:
        stopped = "Interrupted"
    except (Failure, HostFailure) as error:
        stopped = f"Error: {error}"
    report = results.compare(names, journal.results, expected)
    report["ok"] &= not stopped
    show(options, report, results.format_report(report))
    if stopped:
        suite.progress(f"{stopped}\nRun the same command again to resume.")
        return 2
    if options.record:
        results.record(options.expected, [journal.results[name] for name in names], options.record, tests.list_passes)
    return 0 if report["ok"] else 1


def main() -> int:
    options = parse_arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        if options.command != "images":
            return run_suite(options)
        report = images.assemble(options)
        summary = f"{len(report['assembled'])} images assembled, {len(report['without_stand_in'])} have no stand-in"
        show(options, report, "\n".join([*report["assembled"], summary]))
        return 0
    except (Failure, OSError) as error:
        suite.progress(f"Error: {error}")
        return 2
    except KeyboardInterrupt:
        return 2


if __name__ == "__main__":
    sys.exit(main())
