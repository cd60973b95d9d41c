"""Reads the default roles and bindings of a Kubernetes release from the YAML files that it tests them with.

  python3 tools/tables/roles.py DIR [--write]

DIR is `plugin/pkg/auth/authorizer/rbac/bootstrappolicy/testdata` of a Kubernetes checkout. Without --write it only says
what would change in `policies/apiserver/authorization/default_objects.json`. Needs python3-yaml.
"""

import argparse
import json
import sys
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]

Table = dict[str, Any]
OBJECTS = Path(__file__).resolve().parents[2] / "policies/apiserver/authorization/default_objects.json"
# What all of them have is added when they are read.
COMMON_ANNOTATION, COMMON_LABEL, GROUP = (
    "rbac.authorization.kubernetes.io/autoupdate",
    "kubernetes.io/bootstrapping",
    "rbac.authorization.k8s.io",
)
FILES = (
    "cluster-roles",
    "controller-roles",
    "cluster-role-bindings",
    "controller-role-bindings",
    "namespace-roles",
    "namespace-role-bindings",
)


def shortened(item: Table) -> Table:
    """The object without what all have in common."""
    metadata: Table = {"name": item["metadata"]["name"]}
    if "namespace" in item["metadata"]:
        metadata["namespace"] = item["metadata"]["namespace"]
    labels = {k: v for k, v in item["metadata"].get("labels", {}).items() if k != COMMON_LABEL}
    annotations = {k: v for k, v in item["metadata"].get("annotations", {}).items() if k != COMMON_ANNOTATION}
    for name, entries in (("labels", labels), ("annotations", annotations)):
        if entries:
            metadata[name] = entries
    out: Table = {"kind": item["kind"], "metadata": metadata}
    if item.get("aggregationRule"):
        out["aggregationRule"] = item["aggregationRule"]
    elif "rules" in item:
        out["rules"] = [
            {k: rule[k] for k in ("verbs", "apiGroups", "resources", "resourceNames", "nonResourceURLs") if k in rule}
            for rule in item["rules"] or []
        ]
    if "roleRef" in item:
        out["roleRef"] = {k: v for k, v in item["roleRef"].items() if k != "apiGroup"}
        if "subjects" in item:
            out["subjects"] = [{k: v for k, v in subject.items() if k != "apiGroup"} for subject in item["subjects"]]
    return out


def key(item: Table) -> tuple[str, str, str]:
    return item["kind"], item["metadata"].get("namespace", ""), item["metadata"]["name"]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path, help="folder with the YAML files")
    parser.add_argument("--write", action="store_true", help="write the table")
    options = parser.parse_args()
    old = {key(item): item for item in json.loads(OBJECTS.read_text())}
    new = {
        key(shortened(item)): shortened(item)
        for name in FILES
        for item in yaml.safe_load((options.folder / f"{name}.yaml").read_text())["items"]
    }
    for name in sorted(old.keys() | new.keys()):
        if old.get(name) != new.get(name):
            print(f"{'gone' if name not in new else 'new' if name not in old else 'changed'}: {' '.join(name)}")
    if options.write:
        OBJECTS.write_text("[\n" + ",\n".join(json.dumps(item, separators=(",", ":")) for item in new.values()) + "\n]\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
