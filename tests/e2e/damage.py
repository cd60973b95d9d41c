"""Finds the entries of a data directory, and damages them."""

import pathlib
import re
import shutil
import subprocess

KINDS = "delete", "empty", "truncate", "corrupt", "older"
# Journals and the disk reserve are allocated ahead, and these tests fill only their beginning.
USED_BYTES_MAX = 8 << 20


def copy(source, target):
    subprocess.run(["cp", "-aT", "--sparse=always", source, target], check=True)


def remove(path):
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


def used_bytes(path):
    with open(path, "rb") as file:
        return file.read(USED_BYTES_MAX).rstrip(b"\0")


def entries(root):
    """Groups the paths by a name without serial numbers, which change at each start. Omits drafts and what was set aside."""
    found = {}
    for path in sorted(pathlib.Path(root).rglob("*")):
        name = str(path.relative_to(root))
        if not re.search(r"damaged|unreported|\.(new|next|part|invalid)$|tmp", name) and (path.is_file() or path.is_dir()):
            # Backups have random markers, and a suffix after a restore.
            name = re.sub(r"(?<=/markers/)\w+", "N", re.sub(r"Z_\w+\.backup", "Z.backup", name))
            found.setdefault(re.sub(r"\d{4,}", "N", name), []).append(path)
    return found


def damage_file(path, kind, chance):
    content = used_bytes(path)
    with open(path, "r+b") as file:
        if kind != "corrupt":
            file.truncate(len(content) // 2 if kind == "truncate" else 0)
            return
        if path.suffix == ".sst":  # The footer of a table has no checksum.
            content = content[: len(content) // 2]
        # A letter or digit usually stays one, so that a text file still parses.
        offsets = [found.start() for found in re.finditer(rb"[0-9b-yB-Y]", content)] or [0]
        offset = chance.choice(offsets)
        file.seek(offset)
        file.write(bytes([(content or b"\0")[offset] ^ 1]))


def damage(path, kind, older, chance):
    """`older` lists earlier copies of the entry. Truncating or corrupting a directory affects all of its files."""
    if kind == "delete":
        remove(path)
    elif kind == "older":
        remove(path)
        if older:
            copy(next((each for each in older if each.name == path.name), older[-1]), path)
    elif path.is_file():
        damage_file(path, kind, chance)
    elif kind == "empty":
        for child in list(path.iterdir()):
            remove(child)
    else:
        for child in sorted(path.rglob("*")):
            if child.is_file():
                damage_file(child, kind, chance)
