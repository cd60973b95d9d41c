"""Seeded images and pods for differential_test.py. containerd accepts every image that is generated here."""

import gzip
import hashlib
import io
import json
import posixpath
import struct
import tarfile

# Decomposed and composed accents, bytes that are not UTF-8, and a name that is too long for a plain tar header.
NAMES = ["a", "b", "c", "a", "b", "with space", "e\u0301", "\u00e9", "\udcff\udcfe", "new\nline", "-,:\\", "n" * 120]
OWNERS = [0, 0, 0, 1000, 65534, 3_000_000]
PASSWD = b"root:x:0:0::/root:/bin/sh\n# comment\nweb:x:1000:100::/home/web:/bin/sh\nalias:x:1000:7::/alias:/bin/sh\n"
GROUP = b"root:x:0:\nusers:x:100:\nweb:x:1000:\naudio:x:29:root,web\nvideo:x:44:web,other\n"
NET_RAW = struct.pack("<5I", 0x02000001, 1 << 13, 0, 0, 0).decode(errors="surrogateescape")
XATTRS = [("user.note", "text"), ("user.bytes", "\udc80\x00\x01"), ("trusted.overlay.opaque", "y")]


def ancestors(path):
    parts = path.split("/")
    return ["/".join(parts[:n]) for n in range(1, len(parts))]


def add_entry(archive, name, content=b"", **fields):
    entry = tarfile.TarInfo(name)
    entry.size = len(content)
    for key, value in fields.items():
        setattr(entry, key, value)
    archive.addfile(entry, io.BytesIO(content))


class Layer:
    """A layer archive, and the kind of each path that it leaves behind."""

    def __init__(self, random, lower):
        self.random, self.lower, self.kinds, self.implied = random, lower, {}, set()
        self.buffer, self.repeatable = io.BytesIO(), bool(lower)
        form = random.choice([tarfile.PAX_FORMAT, tarfile.PAX_FORMAT, tarfile.GNU_FORMAT])
        self.archive = tarfile.open(fileobj=self.buffer, mode="w", format=form, encoding="utf-8")
        self.prefix = random.choice(["", "", "./", "/", "unused/../"])

    def close(self):
        self.archive.close()
        return self

    def can_imply(self, path, lower):
        """containerd looks the directory up in the lower layers, and fails if a file is in the way."""
        return all(
            layer.kinds.get(path) != "link" and all(layer.kinds.get(a, "dir") == "dir" for a in ancestors(path))
            for layer in lower
        )

    def write(self, path, kind, content=b"", modes=(0o644, 0o600, 0o755, 0o4755, 0o2711, 0), xattrs=(), **fields):
        r = self.random
        self.kinds[path] = kind
        headers = {f"SCHILY.xattr.{key}": value for key, value in xattrs if r.random() < 0.2}
        owner = {"uid": r.choice(OWNERS), "gid": r.choice(OWNERS), "uname": "daemon", "mtime": r.randrange(10**9)}
        name, mode = self.prefix + fields.pop("name", path), r.choice(modes)
        # Known difference: a new directory without an entry does not get the group of a lower layer's setgid parent.
        if kind == "dir" and mode & 0o2000:
            owner["gid"] = 0
        add_entry(self.archive, name, content, mode=mode, pax_headers=headers, **owner, **fields)

    def directory(self, path):
        modes = (0o755, 0o700, 0o1777, 0o775, 0o2775, 0o555)
        self.write(path, "dir", modes=modes, xattrs=XATTRS, type=tarfile.DIRTYPE)

    def parents(self, path):
        for parent in ancestors(path):
            if self.kinds.get(parent) == "dir":
                continue
            if parent not in self.kinds and self.can_imply(parent, self.lower) and self.random.random() < 0.6:
                self.kinds[parent] = "dir"
                self.implied.add(parent)
            else:
                self.directory(parent)

    def add_random_entry(self):
        r = self.random
        known = sorted({p for layer in [*self.lower, self] for p in layer.kinds if p.startswith("data/")})
        path = r.choice(known) if known and r.random() < 0.7 else "data/" + r.choice(NAMES)
        while r.random() < 0.45 and path.count("/") < 5:
            path += "/" + r.choice(NAMES)
        self.parents(path)
        parent, name = posixpath.split(path)
        files = sorted(p for p, kind in self.kinds.items() if kind == "file" and p != path)
        kind = r.choice(["file"] * 5 + ["dir", "dir", "link", "dirlink", "hard", "node", "whiteout", "opaque"])
        # containerd fails if a layer replaces one of its own directories.
        if kind == "dir" or self.kinds.get(path) == "dir":
            # Known difference: an entry that follows the directory's files does not keep xattrs of lower layers.
            if path in self.implied and any(path in layer.kinds for layer in self.lower):
                return
            self.repeatable &= path not in self.implied
            self.directory(path)
        elif kind == "link":
            self.write(path, kind, type=tarfile.SYMTYPE, linkname=r.choice(["/missing", "../..", *NAMES]))
        elif kind == "dirlink":
            # A file written through the link lands in /real, which the layer may have no entry for.
            self.write(path, kind, type=tarfile.SYMTYPE, linkname=r.choice(["/real", "../" * 9 + "real"]))
            through = r.choice(NAMES)
            self.write(f"real/{through}", "file", b"through a link", name=f"{path}/{through}")
        elif kind == "hard" and files:
            self.write(path, "file", type=tarfile.LNKTYPE, linkname=self.prefix + r.choice(files))
        elif kind == "node":
            node = r.choice([tarfile.FIFOTYPE, tarfile.CHRTYPE, tarfile.BLKTYPE])
            self.write(path, kind, type=node, devmajor=240, devminor=r.randrange(300))
        elif kind == "whiteout" and path not in self.kinds:
            self.write(path, kind, name=f"{parent}/.wh.{name}")
        elif kind == "opaque":
            add_entry(self.archive, f"{parent}/.wh..wh..opq")
        else:
            content = r.randbytes(r.choice([0, 5, 512, 70_000]))
            self.write(path, "file", content, xattrs=[*XATTRS, ("security.capability", NET_RAW)])


def layers_of(random, program):
    base = Layer(random, [])
    add_entry(base.archive, "./", type=tarfile.DIRTYPE, mode=random.choice([0o755, 0o700]))
    add_entry(base.archive, "wait", program, mode=0o755)
    add_entry(base.archive, "etc/passwd", PASSWD, mode=0o644)
    add_entry(base.archive, "etc/group", GROUP, mode=0o644)
    add_entry(base.archive, "alias", type=tarfile.SYMTYPE, linkname="real")
    base.directory("real")
    layers = [base.close()]
    count = random.choice([1, 2, 3, 4, 6, 8] * 5 + [60, 220])
    for _ in range(count):
        again = random.choice(layers)
        if again.repeatable and random.random() < 0.2 and all(again.can_imply(p, layers) for p in again.implied):
            layers.append(again)
            continue
        layer = Layer(random, list(layers))
        for _ in range(random.choice([0, 3, 10, 25]) if count < 10 else 2):
            layer.add_random_entry()
        layers.append(layer.close())
    return [layer.buffer.getvalue() for layer in layers]


def image_config(random):
    choices = {
        "Entrypoint": [["/wait"], ["/wait", "from image", ""], [""], None],
        "Cmd": [["/wait"], ["/wait", "$(A)", "\u00e9"]],
        "Env": [None, ["PATH=/opt:/", "A=image", "A=again", "B=x=y", "EMPTY="], ["HOME=/h", "HOSTNAME=h", "C=1", "C", "TERM"]],
        "WorkingDir": ["", "", "/", "/etc", "/not/in/image"],
        "User": ["", "", "root", "web", "1000", "4711", "web:audio", "1000:44", "4711:4712", "0:video", "alias"],
        "Volumes": [None, None, {"/data": {}}, {"/alias": {}}, {"/new/volume/": {}, "/etc": {}}, {"/mnt/a": {}}],
    }
    return {key: random.choice(values) for key, values in choices.items()}


class ImageArchive:
    """An OCI archive of several images."""

    def __init__(self):
        self.blobs, self.manifests = {}, []

    def blob(self, kind, content):
        content = content if isinstance(content, bytes) else json.dumps(content).encode()
        digest = hashlib.sha256(content).hexdigest()
        self.blobs[f"blobs/sha256/{digest}"] = content
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": f"sha256:{digest}", "size": len(content)}

    def add(self, name, layers, config):
        rootfs = {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(x).hexdigest()}" for x in layers]}
        manifest = {
            "schemaVersion": 2,
            "config": self.blob("config.v1+json", {"architecture": "amd64", "os": "linux", "config": config, "rootfs": rootfs}),
            "layers": [self.blob("layer.v1.tar+gzip", gzip.compress(x, 1, mtime=0)) for x in layers],
        }
        self.manifests.append({**self.blob("manifest.v1+json", manifest), "annotations": {"io.containerd.image.name": name}})

    def content(self):
        index = json.dumps({"schemaVersion": 2, "manifests": self.manifests}).encode()
        files = {"oci-layout": b'{"imageLayoutVersion":"1.0.0"}', "index.json": index, **self.blobs}
        out = io.BytesIO()
        with tarfile.open(fileobj=out, mode="w") as archive:
            for name, content in files.items():
                add_entry(archive, name, content)
        return out.getvalue()


def some(random, share, **choices):
    """A random value for each of about `share` of the keys."""
    return {key: random.choice(values) for key, values in choices.items() if random.random() < share}


def pod_spec(random, image, config):
    security = some(
        random,
        0.3,
        runAsUser=[0, 1000, 4711],
        runAsGroup=[0, 44, 5000],
        readOnlyRootFilesystem=[True],
        allowPrivilegeEscalation=[False],
        seccompProfile=[{"type": "RuntimeDefault"}],
        capabilities=[{"drop": ["ALL"]}, {"drop": ["ALL"], "add": ["NET_BIND_SERVICE"]}, {"add": ["SYS_NICE"], "drop": ["KILL"]}],
    )
    if "allowPrivilegeEscalation" not in security and random.random() < 0.2:
        security["privileged"] = True
    # Troupe's CRI client cannot pass a user name along with runAsGroup.
    if "runAsUser" not in security and not config["User"][:1].isdigit():
        security.pop("runAsGroup", None)
    mounts = [
        {"name": name, "mountPath": path, **some(random, 0.25, readOnly=[True], subPath=["part"])}
        for name, paths in {"disk": ["/mnt/a", "/new/volume/inner"], "memory": ["/dev/shm", "/mnt/b/"]}.items()
        for path in paths
        if random.random() < 0.25
    ]
    container = {
        "name": "main",
        "image": image,
        "imagePullPolicy": "Never",
        "securityContext": security,
        "volumeMounts": mounts,
        "env": random.choice([[], [{"name": "A", "value": "pod"}, {"name": "PATH", "value": "/$(A)"}]]),
        **some(
            random,
            0.3,
            command=[["/wait"], ["/wait", "$(A)", "$$(A)"]],
            args=[["/wait", "", "two words"]],
            workingDir=["/", "/also/missing"],
            tty=[True],
            resources=[{"limits": {"memory": "64Mi", "cpu": "500m"}, "requests": {"cpu": "5m"}}, {"requests": {"cpu": "10m"}}],
        ),
    }
    return {
        "containers": [container],
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 1,
        "volumes": [{"name": "disk", "emptyDir": {}}, {"name": "memory", "emptyDir": {"medium": "Memory", "sizeLimit": "8Mi"}}],
        "securityContext": some(random, 0.3, fsGroup=[2000], supplementalGroups=[[44, 3000]]),
        **some(random, 0.15, hostNetwork=[True], hostIPC=[True], hostname=["named"]),
        **random.choice([{}, {}, {}, {}, {"hostPID": True}, {"shareProcessNamespace": True}]),
    }
