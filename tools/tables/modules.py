"""Finds the Go modules of a release in a checkout, a module cache, a vendor directory or a plain directory."""

import re
from pathlib import Path

from changes import InputError, read_text

ROOTS = ("staging/src/k8s.io", "vendor/k8s.io", "pkg/mod/k8s.io", "k8s.io", ".")
GATE = re.compile(r"^\t(?:\w+\.)?(\w+): \{.*\n((?:\t\t.*\n)+)", re.MULTILINE)
GATE_STATE = re.compile(r'MustParse\("([\d.]+)"\), Default: (true|false),.*?PreRelease: featuregate\.(\w+)')


class Modules:
    def __init__(self, path: Path, version: str = "") -> None:
        if path.name.startswith("api@"):
            path, version = path.parent, version or path.name.removeprefix("api@")
        roots = [path / root for root in ROOTS if (path / root / "api/core").is_dir() or any((path / root).glob("api@*"))]
        if not roots:
            raise InputError(f"{path} contains neither the Go module k8s.io/api nor OpenAPI documents")
        self.root = roots[0]
        versions = sorted(module.name.removeprefix("api@") for module in self.root.glob("api@*"))
        if version not in versions and (version or len(versions) > 1):
            raise InputError(f"set --release to a version in {self.root}: {', '.join(versions) or 'there are none'}")
        self.suffix = f"@{version or versions[0]}" if versions else ""

    def has(self, module: str) -> bool:
        return (self.root / (module + self.suffix)).is_dir()

    def directory(self, import_path: str) -> Path:
        module, _, package = import_path.removeprefix("k8s.io/").partition("/")
        if not self.has(module):
            raise InputError(f"the module k8s.io/{module}{self.suffix} is missing from {self.root}; download it first")
        return self.root / (module + self.suffix) / package


def gate_states(checkout: Path) -> dict[str, str]:
    """The latest state of each feature gate, such as "Beta in 1.37, on". Only a checkout has this information."""
    if not (checkout / "pkg/features").is_dir():
        return {}
    path = checkout / "pkg/features/kube_features.go"
    states = {
        gate: f"{stage} in {version}, {'on' if default == 'true' else 'off'}"
        for gate, body in GATE.findall(read_text(path))
        for version, default, stage in GATE_STATE.findall(body)
    }
    if not states:
        raise InputError(f"cannot find the feature gates in {path}")
    return states
