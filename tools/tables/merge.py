"""Merges the types of a release into the schema tables, without removing or restricting anything that is served."""

import re

from api_types import Release
from changes import Change, InputError, Table, difference

TYPE_NAME = re.compile(r"\w+\.\w+\.\w+")
KEPT = "still served"


def references(table: Table) -> set[str]:
    used = {name for field in table["fields"].values() for name in TYPE_NAME.findall(field["type"])}
    return used | {name for _, name in table.get("embedded", [])}


def in_old_order(old: Table, new: Table) -> Table:
    """Keeps the order of keys, so that a diff of the tables shows only real changes."""
    return {key: new[key] for key in old if key in new} | new


def check_field_numbers(name: str, table: Table) -> None:
    owners = dict(table.get("embedded", []))
    for key, field in table["fields"].items():
        if "pb" in field and owners.setdefault(field["pb"], key) != key:
            raise InputError(f"{name}: {key} and {owners[field['pb']]} have the same protobuf number; rename one in the table")


class Merge:
    """Computes the new `types`, the new `off` and the `changes`. Fields of the gates in `enable` leave `off`."""

    def __init__(self, release: Release, old: dict[str, Table], off: dict[str, list[str]], enable: set[str]) -> None:
        self.release, self.old, self.enable = release, old, enable
        self.types: dict[str, Table] = {}
        self.off = {name: set(fields) for name, fields in off.items()}
        self.changes: list[Change] = []
        self.known_gates: set[str] = set()

    def run(self, added: list[str]) -> None:
        pending = [*self.old, *added]
        while pending:
            name = pending.pop()
            if name not in self.types:
                self.types[name] = self.merge_type(name)
                pending.extend(references(self.types[name]))
        if unknown := self.enable - self.known_gates:
            raise InputError(f"--enable: no field has the feature gate {', '.join(sorted(unknown))}")

    def merge_type(self, name: str) -> Table:
        old = self.old.get(name)
        if old and not self.release.has(name):
            self.changes.append(Change("removed", "type", name, action=KEPT))
            return old
        if old and old.get("choice"):  # Go code encodes these types, so their fields have no JSON names.
            return old
        new, gates = self.release.type(name), self.release.gates(name)
        if old is None:
            self.changes.append(Change("new", "type", name))
            old = new | {"fields": {}}
        if "kind" in old:
            new["kind"] = old["kind"]
        if detail := difference(old | {"fields": {}}, new | {"fields": {}}):
            self.changes.append(Change("changed", "type", name, detail))
        if new.get("embedded", [])[: len(old.get("embedded", []))] != old.get("embedded", []):
            raise InputError(f"{name}: its embedded types have changed incompatibly ({detail}); edit the table")
        fields = [
            (key, self.merge_field(name, key, old["fields"].get(key), field, gates.get(key, [])))
            for key, field in new["fields"].items()
        ]
        for index, (key, field) in enumerate(old["fields"].items()):
            if key not in new["fields"]:
                self.changes.append(Change("removed", "field", f"{name}.{key}", action=KEPT))
                fields.insert(index, (key, field))
        merged = in_old_order(old, new) | {"fields": dict(fields)}
        check_field_numbers(name, merged)
        return merged

    def merge_field(self, owner: str, key: str, old: Table | None, new: Table, gates: list[str]) -> Table:
        name, off = f"{owner}.{key}", self.off.setdefault(owner, set())
        self.known_gates.update(gates)
        if old is None and gates and not self.enable.issuperset(gates):
            off.add(key)
        elif key in off and gates and self.enable.issuperset(gates):
            off.remove(key)
            self.changes.append(Change("changed", "field", name, "enabled", gates=gates))
        # A disabled field must not appear in responses, not even as an empty value. Only a pointer can be absent.
        if key in off and new.pop("zero", None) is not None:
            new["ptr"] = True
        if old is None:
            if owner in self.old:
                new.pop("required", None)
            self.changes.append(Change("new", "field", name, new["type"], "disabled" if key in off else "", gates))
            return new
        if key in off:
            self.changes.append(Change("disabled", "field", name, gates=gates))
        merged = self.compatible_part(old, new)
        if detail := difference(old, merged):
            self.changes.append(Change("changed", "field", name, detail, gates=gates))
        if detail := difference(merged, new):
            self.changes.append(Change("changed", "field", name, detail, "not applied", gates))
        return in_old_order(old, merged)

    def compatible_part(self, old: Table, new: Table) -> Table:
        if not self.can_replace(old, new):
            return old
        merged = dict(new)
        if "required" not in old:  # Clients validate manifests against the OpenAPI document.
            merged.pop("required", None)
        for key in ("enum", "default"):  # These must agree with the code that validates the field and sets its default.
            merged.pop(key, None)
            if key in old:
                merged[key] = old[key]
        return merged

    def can_replace(self, old: Table, new: Table) -> bool:
        """Whether the new field decodes all JSON and protobuf values of the old one."""
        if any(old.get(key) != new.get(key) for key in ("pb", "in")):
            return False
        if old["type"] == new["type"]:
            return True
        if TYPE_NAME.sub("", old["type"]) != TYPE_NAME.sub("", new["type"]):
            return False
        before = self.old[TYPE_NAME.findall(old["type"])[0]]["fields"]
        after = self.release.type(TYPE_NAME.findall(new["type"])[0])["fields"]
        return all(after.get(name, {}).get(key) == field.get(key) for name, field in before.items() for key in ("type", "pb"))
