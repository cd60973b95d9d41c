"""Seeded volumes and mounts."""

import dataclasses
import pathlib

from generated_containers import some

from .workload import HOST_PATHS

API_VOLUMES = ["configMap", "secret", "downwardAPI", "projected"]
KEYS = ["a", "b.conf", ".hidden"]
# The paths of one group name the same file, or conflict with each other.
ITEM_PATHS = [["file", "./file"], ["dir/one", "dir//one"], ["dir/sub/two", "dir/./sub/two"], ["with space"], [".dot"], ["x..y"]]
MOUNT_PATHS = [
    ["/etc/app", "/etc/app/"],
    ["/etc/app/tls", "/etc//app/tls"],
    ["/etc/app/conf.d/extra"],
    ["/data", "data"],
    ["/data/cache"],
    ["/var/run/app", "/run/app"],
    ["/with space"],
    ["/tmp"],
    ["/dev/shm"],
]
FILE_MOUNT_PATHS = ["/etc/app.conf", "/opt/new/file", "/etc/hosts", "/etc/resolv.conf"]
MODES = [0o400, 0o440, 0o600, 0o644, 0o755, 0o777, 0]
FIELDS = ["name", "namespace", "uid", "labels", "labels['app']", "annotations['note']", "labels['absent']"]


@dataclasses.dataclass
class Volume:
    source: dict
    # The candidates for a subPath.
    files: list = dataclasses.field(default_factory=list)
    directories: list = dataclasses.field(default_factory=list)
    is_read_only: bool = False


def resource_field(random):
    resource = random.choice(["cpu", "memory", "ephemeral-storage"])
    divisor = some(random, 0.6, divisor=["1m"] if resource == "cpu" else ["1Mi", "1k"])
    return {"containerName": "main", "resource": f"{random.choice(['limits', 'requests'])}.{resource}", **divisor}


def key_items(random, paths):
    return [{"key": random.choice(KEYS), "path": path, **some(random, 0.3, mode=MODES)} for path in paths]


def field_items(random, paths):
    def reference():
        field = {"fieldRef": {"fieldPath": f"metadata.{random.choice(FIELDS)}"}}
        return field if random.random() < 0.7 else {"resourceFieldRef": resource_field(random)}

    return [{"path": path, **reference(), **some(random, 0.3, mode=MODES)} for path in paths]


def projection(random, path):
    token = {"path": path, **some(random, 0.5, audience=["vault"], expirationSeconds=[600, 7200])}
    return random.choice(
        [
            {"configMap": {"name": "settings", "items": key_items(random, [path])}},
            {"secret": {"name": "settings", "items": key_items(random, [path])}},
            {"downwardAPI": {"items": field_items(random, [path])}},
            {"serviceAccountToken": token},
        ]
    )


def api_volume(random, kind):
    paths = [random.choice(group) for group in random.sample(ITEM_PATHS, random.randint(1, 4))]
    name = "secretName" if kind == "secret" else "name"
    if kind == "downwardAPI":
        source = {"items": field_items(random, paths)}
    elif kind == "projected":
        whole = [{"configMap": {"name": "settings"}}, {"secret": {"name": "settings"}}]
        extra = random.sample([*whole, {"secret": {"name": "absent", "optional": True}}], random.randint(0, 2))
        source = {"sources": [*(projection(random, path) for path in paths), *extra]}
    else:
        items = key_items(random, paths)
        source, paths = random.choice(
            [
                ({name: "settings"}, KEYS),
                ({name: "settings", "items": items}, paths),
                ({name: "settings", "items": [*items, {"key": "absent", "path": "no/file"}], "optional": True}, paths),
                ({name: "absent", "optional": True}, []),
            ]
        )
    directories = ["dir" if any(path.startswith("dir/") for path in paths) else "missing"]
    return Volume({kind: source | some(random, 0.4, defaultMode=MODES)}, paths, directories)


def populate(random, path):
    """Returns a shell command that creates a directory with several owners, modes and links."""
    return (
        f"mkdir -p {path}/old/inner; cd {path}; echo text >old/file; ln -s old link; ln -s absent dangling; chmod 4500 old/file;"
        f"chown 7:8 old/inner; chgrp {random.choice([0, 2000])} .; chmod {random.choice([755, 750, 2775, 1777])} ."
    )


def volume(random, workload, name):
    kind = random.choice([*API_VOLUMES, "emptyDir", "emptyDir", "hostPath", "claim"])
    new, path = ["new", "new/deep/er", "./new/", "."], f"{HOST_PATHS}/{workload.name}/{name}"
    if kind == "emptyDir":
        return Volume({kind: some(random, 0.4, medium=["Memory"], sizeLimit=["8Mi", "1Gi"])}, [], new)
    if kind == "hostPath" and random.random() < 0.3:
        return Volume({kind: {"path": path, "type": "DirectoryOrCreate"}}, [], new)
    if kind in API_VOLUMES:
        return api_volume(random, kind)
    workload.host_setup.append(populate(random, path))
    source = {"hostPath": {"path": path, **some(random, 0.5, type=["Directory", "DirectoryOrCreate"])}}
    is_read_only = kind == "claim" and random.random() < 0.2
    if kind == "claim":
        source = {"persistentVolumeClaim": {"claimName": name, "readOnly": is_read_only}}
    # Known difference: the kubelet cannot create a subPath in a read-only local volume.
    directories = ["old", "link", "link/inner", *([] if is_read_only else new)]
    return Volume(source, ["old/file", "link/file"], directories, is_read_only)


def blocks(parent, child, volumes):
    """Whether the runtime would have to create the mount point of `child` on a read-only mount, which fails on both nodes."""
    outer, inner = (pathlib.PurePath("/", mount["mountPath"]) for mount in (parent, child))
    volume = volumes[parent["name"]]
    if volume.source.keys() & set(API_VOLUMES):  # The kubelet creates these mount points, but ignores a subPath when it does.
        is_blocked = "subPath" in parent or "subPathExpr" in parent or not parent["mountPath"].startswith("/")
    else:
        is_blocked = parent.get("readOnly") or volume.is_read_only
    return is_blocked and outer in inner.parents


def mounts(random, volumes):
    out = []
    for group in random.sample(MOUNT_PATHS, random.randint(1, 4)):
        name = random.choice(sorted(volumes))
        mount = {"name": name, "mountPath": random.choice(group)}
        mount |= some(random, 0.2, readOnly=[True], mountPropagation=["HostToContainer", "None"])
        expression = "old" if volumes[name].is_read_only else "$(PLAIN)/logs"
        mount |= some(random, 0.3, subPath=volumes[name].directories) or some(random, 0.1, subPathExpr=[expression])
        if mount.get("readOnly") and "mountPropagation" not in mount:
            mount |= some(random, 0.4, recursiveReadOnly=["Enabled", "IfPossible", "Disabled"])
        out.append(mount)
    for path in FILE_MOUNT_PATHS:
        name = random.choice(sorted(volumes))
        if volumes[name].files and random.random() < 0.2:
            out.append({"name": name, "mountPath": path, "subPath": random.choice(volumes[name].files)})
    return [mount for mount in out if not any(blocks(parent, mount, volumes) for parent in out)]
