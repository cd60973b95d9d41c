"""The shell examples of the README and the guides run as written. tutorial_test.py has those of the tutorial."""

import os
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from fleet import Fleet
from harness import expect_equal
from hosts import Hosts
from long_tests import release_only
from manual import ROOT, Reader, Step, examples, parse_prompt

RUNS = "hosts"
NEEDS = ("node", "token")
QUICKSTART = "kubectl apply -f tools/sample/web.yaml && kubectl rollout status deployment/web"
SHOP_VOLUMES = """kubectl create namespace shop
for name in data cache; do
  claim='"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}'
  echo '{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "'$name'"}, '$claim'}' | kubectl -n shop apply -f -
  volume='{"name": "v", "persistentVolumeClaim": {"claimName": "'$name'"}}'
  container='{"name": "c", "image": "troupe-sample:1", "volumeMounts": [{"name": "v", "mountPath": "/data"}]}'
  kubectl -n shop run $name --image troupe-sample:1 --overrides '{"spec": {"volumes": ['"$volume"'], "containers": ['"$container"']}}'
  kubectl -n shop wait pod/$name --for condition=Ready --timeout 90s
done"""

PVC_USER = """kubectl create deployment db --image troupe-sample:1 --replicas 0
volume='{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}'
container='{"name": "troupe-sample", "volumeMounts": [{"name": "v", "mountPath": "/data"}]}'
pod='{"terminationGracePeriodSeconds": 1, "volumes": ['"$volume"'], "containers": ['"$container"']}'
kubectl patch deployment db -p '{"spec": {"replicas": 1, "template": {"spec": '"$pod"'}}}'
kubectl rollout status deployment/db"""


@dataclass
class Recipe:
    """Sections that run one after another. Each is "PAGE#HEADING", or a command that supplies what the next one assumes."""

    parts: list[str]
    hosts: int = 1
    runtime: str = "hollow"
    starts_cluster: bool = True
    omitted: list[str] = field(default_factory=list)  # Commands that never return or need an outside server.


def guide(page: str, *headings: str) -> list[str]:
    return [f"docs/guide/{page}.md#{heading}" for heading in headings]


def joins(number: int) -> list[str]:
    return ["troupe token create", f"host{number}# troupe join TOKEN"]


README = ["Troupe", "Nodes that join by themselves", "Remote inspection of actors", "Chaos tests"]
RECIPES = {
    "readme": Recipe(
        [QUICKSTART, *(f"README.md#{heading}" for heading in README)],
        hosts=2,
        runtime="embedded",
        omitted=["tools/quickstart", "tests/run", "troupe dashboard"],
    ),
    "nodes": Recipe(
        [*joins(3), *guide("nodes", "Add a worker", "Remove a node", "Rejoin a node", "Pods on failed nodes")], hosts=3
    ),
    "discovery": Recipe(guide("nodes", "Join by LAN discovery"), hosts=2),
    "components": Recipe(
        [*joins(3), *guide("components", "Start a host with chosen components", "Change the placement")], hosts=3
    ),
    "high_availability": Recipe(
        guide("high-availability", "Set up three control-plane nodes", "Use a virtual IP", "Use an external load balancer"),
        hosts=3,
        runtime="embedded",
    ),
    "security": Recipe(
        [
            *guide("configuration", "Configure the cluster"),
            *guide("dashboard", "Give other users access"),
            *guide("security", "Give a user access", "Harden a cluster", "Audit logging", "Encryption at rest"),
        ]
    ),
    "workloads": Recipe(
        [
            QUICKSTART,
            *guide("storage", "Local volumes"),
            *guide("devices", "Runtime classes"),
            "kubectl wait pod/with-runc --for condition=Ready --timeout 90s",
            *guide("networking", "DNS"),
            *guide("expose", "Load balancers", "Ingress", "Use an address pool", "Run behind a proxy or tunnel"),
            *guide("expose", "Route to a server outside the cluster"),
            "until kubectl top pods --containers | grep web; do sleep 1; done",
            *guide("monitoring", "Monitoring"),
            "kubectl create namespace shop",
            *guide("recovery", "If the controllers are paused"),
        ],
        runtime="embedded",
    ),
    "backups": Recipe(
        [SHOP_VOLUMES, "mkdir /mnt/backups", *guide("backup-restore", "Scheduled backups", "Monitor backups", "Verify a backup")],
        runtime="embedded",
        omitted=["troupe config set backup-s3-url"],
    ),
    "volume_move": Recipe(
        [
            *guide("storage", "Local volumes"),
            PVC_USER,
            *joins(2),
            "host2# tools/sample/make-image web.tar && troupe image load web.tar",
            *guide("storage", "Move a volume to another node"),
        ],
        hosts=2,
        runtime="embedded",
    ),
    "images_and_manifests": Recipe(
        [
            "tools/sample/make-image web.tar; cp web.tar nginx.tar; cp tools/sample/web.yaml flux.yaml",
            """mkdir .docker; echo '{"auths": {"registry.example": {"auth": "YTpi"}}}' >.docker/config.json""",
            *guide("images", "Images and air-gapped use", "Private registries", "Run without internet access"),
            *guide("add-ons", "Apply manifests from a directory"),
        ],
        runtime="embedded",
        omitted=["docker save", "skopeo copy docker://"],
    ),
    "cidrs": Recipe(guide("networking", "Pod and Service CIDRs"), runtime="embedded", starts_cluster=False),
    "dual_stack": Recipe(guide("networking", "IPv6 and dual-stack"), runtime="embedded", starts_cluster=False),
    "simulated_nodes": Recipe(guide("devices", "Simulated nodes"), starts_cluster=False),
}
# These examples need something that a test host lacks. An entry without a heading covers the whole page.
NOT_RUN = {
    "a release, a service manager or another release": [
        "docs/guide/install.md",
        "docs/guide/upgrades.md",
        *guide("configuration", "Configure a node"),
        *guide("add-ons", "Replace a component"),
        *guide("backup-restore", "Restore a cluster", "Retire a lineage"),
        *guide("recovery", "Recover from quorum loss", "Recover after the addresses change"),
    ],
    "third-party software or an outside server": [
        "docs/guide/local-clusters.md",
        "docs/guide/migrate-from-k3s.md",
        *guide("add-ons", "Install a Helm chart"),
        *guide("expose", "Gateway API"),
        *guide("monitoring", "Export traces"),
        *guide("networking", "Host firewalls"),
        *guide("security", "Use OpenID Connect"),
    ],
    "the reader's own application or problem": [
        "docs/guide/chaos.md",
        "docs/guide/inspect.md",
        "docs/guide/troubleshooting.md",
    ],
    "a browser": guide("dashboard", "Dashboard"),
}


def steps_of(part: str, omitted: list[str]) -> list[Step]:
    page, _, heading = part.partition("#")
    if not page.endswith(".md"):
        return [parse_prompt(part) or Step(0, part)]
    steps = examples(page)[heading]
    for step in steps:
        kept = (line for line in step.command.splitlines() if not line.startswith(tuple(omitted)))
        step.command = "\n".join(kept)
    return steps


def as_test(recipe: Recipe) -> Callable[[Any], None]:
    def test(c: Any) -> None:
        with Hosts(recipe.hosts) as hosts:
            fleet = Fleet(c, hosts, recipe.runtime)
            if recipe.starts_cluster:
                fleet.up(hosts[0])
            if recipe.runtime == "embedded":
                fleet.load_image(hosts[0])
            reader = Reader(c.troupe, c.kubectl, hosts, {"TROUPE_RUNTIME": recipe.runtime})
            for part in recipe.parts:
                for step in steps_of(part, recipe.omitted):
                    reader.follow(step)

    marked: Callable[[Any], None] = release_only("tutorial.every_command_does_what_the_page_says")(test)
    return marked


def test_every_example_is_run_or_has_a_reason(_: Any) -> None:
    pages = ["README.md", *(os.path.relpath(page, ROOT) for page in ROOT.glob("docs/guide/*.md"))]
    listed = {part for recipe in RECIPES.values() for part in recipe.parts} | {"docs/guide/tutorial.md"}
    listed |= {part for parts in NOT_RUN.values() for part in parts}
    sections = {f"{page}#{heading}" for page in pages if page not in listed for heading in examples(page)}
    expect_equal(sections, {part for part in listed if ".md#" in part})


globals().update({f"test_{name}": as_test(recipe) for name, recipe in RECIPES.items()})
