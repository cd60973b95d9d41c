"""Describes containers, pods and nodes as flat dictionaries.

Only values that must differ between two nodes are replaced here: names, addresses, IDs and times. Each gets its own
placeholder, so a wrong or missing value still shows. All other differences belong in known.py.
"""

import base64
import json
import os
import re

from differential_test import MARKER, cgroup_limits, digest, file_tree, process_facts

VARYING = [
    (re.compile(r"\.\.\d{4}(_\d\d){5}\.\d+"), "..<time>"),
    (re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z"), "<time>"),
    (re.compile(r"kube-api-access-\w{5}"), "kube-api-access"),
]


def normalized(facts, placeholders):
    """Returns the facts as text. `placeholders` maps the values that identify a node or pod to their replacements."""
    values = sorted(filter(None, placeholders), key=len, reverse=True)
    identifying = re.compile("|".join(re.escape(value) + r"(?!\d)" for value in values))

    def text(value):
        value = identifying.sub(lambda match: placeholders[match[0]], str(value))
        for pattern, replacement in VARYING:
            value = pattern.sub(replacement, value)
        return value

    grouped = {}
    for key, value in facts.items():
        grouped.setdefault(text(key), []).append(text(value))
    return {key: " and ".join(sorted(values)) for key, values in grouped.items()}


def prefixed(prefix, facts):
    return {f"{prefix} {key}": value for key, value in facts.items()}


def flattened(path, value):
    """Returns a fact for each field. List items go by their type or name, and their order is a fact of its own."""
    if isinstance(value, list) and value and isinstance(value[0], dict):
        keys = [item.get("mountPath") or item.get("type") or item.get("name", str(n)) for n, item in enumerate(value)]
        return {f"{path} order": keys} | flattened(path, dict(zip(keys, value, strict=True)))
    if isinstance(value, dict) and value:
        return {key: fact for name, item in value.items() for key, fact in flattened(f"{path}.{name}", item).items()}
    return {path: value}


def file_content(content):
    if token := re.fullmatch(rb"eyJ[\w-]+\.(eyJ[\w-]+)\.[\w-]+", content):
        claims = json.loads(base64.urlsafe_b64decode(token[1] + b"=="))
        bound = {kind: item for kind, item in sorted(claims["kubernetes.io"].items()) if kind != "warnafter"}
        return f"token of {claims['sub']} for {claims['aud']} and {claims['exp'] - claims['iat']} s, bound to {bound}"
    if len(content) > 4096:
        return digest(content)
    # The kubelet writes resolver options in random order.
    text = content.decode(errors="backslashreplace")
    return re.sub(r"(?m)^options (.*)$", lambda match: " ".join(["options", *sorted(match[1].split(" "))]), text)


def files(root):
    tree = file_tree(os.fsencode(root), file_content, unread=())
    return {re.sub(r"^file b.(.*).$", r"file \1", key): value for key, value in tree.items()}


def container_facts(process, node):
    out = process_facts(process, node.host.pid) | files(process / "root")
    # The kubelet passes variables in random order.
    del out["environment"]
    for variable in (process / "environ").read_text().split("\0"):
        name, _, value = variable.partition("=")
        if name != MARKER:
            out.setdefault(f"variable {name}", []).append(value)
    out["cgroup path"] = sorted(set(re.findall(r"/kubepods[^/]*(/.*)", (process / "cgroup").read_text())))
    return out | prefixed("pod", cgroup_limits(process, ".."))


def event_facts(events):
    """Counts are left out, because they depend on how long the pod has run."""
    messages = {}
    for event in events:
        key = f"event {event['type']} {event['reason']} {event['involvedObject'].get('fieldPath', 'pod')}"
        messages.setdefault(key, set()).add(event["message"])
    return {key: " | ".join(sorted(texts)) for key, texts in messages.items()}


def log_facts(text):
    """Returns a fact for each distinct line of the stub's log, and the order of the lines about termination."""
    out, order = {}, []
    for line in text.splitlines():
        _, stream, tag, message = line.split(" ", 3)
        request, *headers = message.rstrip("\t").split("\t\t") if message.startswith("GET ") else [message]
        headers.sort(key=lambda header: header.partition(":")[0].lower())
        out.setdefault(f"log {request}", set()).add("; ".join([f"{stream} {tag}", *headers]))
        order += re.findall(r"preStop|^signal \d+", request)
    return {key: sorted(values) for key, values in out.items()} | {"termination order": order}


def node_placeholders(node, item):
    info = item["status"]["nodeInfo"]
    return {
        node.kubelet_directory: "<kubelet directory>",
        node.host.name: "<node>",
        node.host.address: "<node IP>",
        item["metadata"]["uid"]: "<node UID>",
        item["spec"]["podCIDR"]: "<pod CIDR>",
        node.path("/etc/machine-id").read_text().strip(): "<machine ID>",
        node.path("/run/boot_id").read_text().strip(): "<boot ID>",
        info["kubeletVersion"]: "<version>",
    }


def node_facts(client, node):
    """Image sizes are left out, because each runtime measures them in its own way."""
    item = client.get(f"nodes/{node.host.name}")
    placeholders = node_placeholders(node, item)
    item["metadata"] = {key: item["metadata"].get(key) for key in ("labels", "annotations")}
    item["status"]["images"] = sorted(name for image in item["status"]["images"] for name in image["names"])
    return normalized(flattened("node", item), placeholders)
