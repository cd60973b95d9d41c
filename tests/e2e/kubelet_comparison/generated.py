"""Seeded pods: ownership, environment, DNS settings, probes, hooks and common mistakes."""

import base64
from random import Random

from generated_containers import some

from .generated_volumes import KEYS, mounts, resource_field, volume
from .workload import HOST_PATHS, IMAGE, PROBES, Workload, add_variables, api_object, containers_of

RESOURCES = [
    {},
    {"requests": {"cpu": "10m"}},
    {"requests": {"cpu": "0", "memory": "0"}, "limits": {"cpu": "1", "memory": "1Gi"}},
    {"requests": {"cpu": "1m", "memory": "100Mi"}, "limits": {"cpu": "1500m"}},
    {"requests": {"cpu": "5m", "memory": "16Mi"}, "limits": {"cpu": "500m", "memory": "100M", "ephemeral-storage": "1Gi"}},
]
GUARANTEED = {"limits": {"cpu": "100m", "memory": "64Mi"}}
FIELDS = "metadata.name metadata.uid spec.nodeName spec.serviceAccountName status.podIP status.podIPs status.hostIPs".split()
HEADERS = [("Host", "example.test"), ("accept", "text/plain"), ("User-Agent", ""), ("x-twice", "1"), ("X-Twice", "2")]
FAILING = {"exec": {"command": ["/bin/report", "fail"]}}


def environment(random):
    optional = [
        {"name": "FIELD", "valueFrom": {"fieldRef": {"fieldPath": random.choice(FIELDS)}}},
        {"name": "RESOURCE", "valueFrom": {"resourceFieldRef": resource_field(random)}},
        {"name": "SECRET", "valueFrom": {"secretKeyRef": {"name": "settings", "key": "a"}}},
        {"name": "a", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "absent", "optional": True}}},
        {"name": "EXPANDED", "value": "$(PLAIN) $$(PLAIN) $(FIELD) $(a) $(WEB_SERVICE_PORT) $(PATH) $("},
        {"name": "WEB_PORT", "value": "overridden"},
    ]
    sources = [{"configMapRef": {"name": "settings"}}, {"secretRef": {"name": "settings"}, **some(random, 0.5, prefix=["S_"])}]
    return {
        "env": [{"name": "PLAIN", "value": "plain"}, *random.sample(optional, random.randint(0, 5))],
        "envFrom": random.sample(sources, random.randint(0, 2)),
    }


def handlers(random, purpose, port):
    """Returns an exec handler and an HTTP handler that succeed."""
    paths = [f"/{purpose}", purpose, f"/{purpose}?a=b&c=%20", f"/{purpose} x", f"/{purpose}#part", f"/status/302/{purpose}"]
    headers = [{"name": name, "value": value} for name, value in HEADERS if random.random() < 0.25]
    return [
        {"exec": {"command": ["/bin/report", purpose, "$(PLAIN)", "$(FIELD)", "$(EXPANDED)"]}},
        {"httpGet": {"port": random.choice([port, f"port-{port}"]), "path": random.choice(paths), "httpHeaders": headers}},
    ]


def add_probes_and_hooks(random, container, port):
    add_variables(container, STUB_PORTS=port)
    container["ports"] = [{"name": f"port-{port}", "containerPort": port}]
    for probe in PROBES:
        if random.random() < 0.25:
            handler = random.choice([*handlers(random, probe, port), {"tcpSocket": {"port": port}}])
            container[probe] = handler | {"initialDelaySeconds": 2, "periodSeconds": 3, "timeoutSeconds": 30}
    sleep = {"sleep": {"seconds": 1}}
    # An HTTP postStart hook would race with the start of the server.
    post_start, pre_stop = handlers(random, "postStart", port)[0], handlers(random, "preStop", port)
    pre_stop += [sleep, FAILING, {"httpGet": {"port": port, "path": "/status/404/preStop"}}]
    container["lifecycle"] = some(random, 0.3, postStart=[post_start, sleep], preStop=pre_stop)


def use_localhost(container):
    """The name has an IPv6 address too, on which the stub does not listen."""
    # Known difference: in the host's network, the kubelet fails an HTTP hook that names no host.
    for handler in [*(container[name] for name in PROBES if name in container), *container.get("lifecycle", {}).values()]:
        handler.get("httpGet", handler.get("tcpSocket", {}))["host"] = "localhost"


def container(random, name, volumes, resources):
    return {
        "name": name,
        "image": IMAGE,
        "resources": random.choice(resources),
        "volumeMounts": mounts(random, volumes),
        "securityContext": some(random, 0.2, runAsUser=[0, 1000, 4711], runAsGroup=[44], readOnlyRootFilesystem=[True]),
        **environment(random),
        **some(random, 0.2, args=[["$(PLAIN)", "$(SECRET)", "$(WEB_PORT)"]], terminationMessagePath=["/message"]),
    }


def network(random):
    config = some(
        random,
        0.3,
        nameservers=[["127.0.0.2"], ["127.0.0.1", "127.0.0.3", "::1"]],
        searches=[["example.test"], ["cluster.local", "dot.test.", "lan.test"], ["."]],
        options=[[{"name": "ndots", "value": "2"}], [{"name": "edns0"}, {"name": "timeout", "value": ""}]],
    )
    policy = random.choice(["ClusterFirst", "ClusterFirst", "Default", "ClusterFirstWithHostNet", "None"])
    if policy == "None":
        config.setdefault("nameservers", ["127.0.0.4"])
    aliases = [{"ip": "127.0.0.5", "hostnames": ["one", "two.test"]}, {"ip": "::1", "hostnames": ["six"]}]
    names = some(random, 0.3, hostname=["named"], subdomain=["web"], setHostnameAsFQDN=[True], hostAliases=[aliases])
    return {"dnsPolicy": policy, "dnsConfig": config, **names, **some(random, 0.15, hostNetwork=[True])}


def add_failure(random, workload, port):
    """Makes the main container fail, or keeps it from starting."""
    spec = workload.pod["spec"]
    main = spec["containers"][0]
    spec |= {"containers": [main], "restartPolicy": "Never"}
    # The log must not depend on how many probes run before the failure.
    for each in containers_of(spec):
        for key in (*PROBES, "lifecycle"):
            each.pop(key, None)
    probe = random.choice([FAILING, {"httpGet": {"port": port, "path": "/status/503"}}, {"tcpSocket": {"port": 9}}])
    probe = probe | {"initialDelaySeconds": 8, "periodSeconds": 3, "timeoutSeconds": 30, "failureThreshold": 1}
    broken_volumes = [
        {"configMap": {"name": "absent"}},
        {"secret": {"secretName": "settings", "items": [{"key": "absent", "path": "file"}]}},
        {"hostPath": {"path": f"{HOST_PATHS}/absent", "type": "Directory"}},
        {"hostPath": {"path": HOST_PATHS, "type": "File"}},
    ]
    exits = {"STUB_EXIT": random.choice("03"), "STUB_MESSAGE": random.choice(["", "last words"])}
    exiting = {"env": main["env"] + [{"name": name, "value": value} for name, value in exits.items()]}
    workload.expected_warning, fields = random.choice(
        [
            *[("FailedMount", {"volumeMounts": [{"name": "broken", "mountPath": "/broken"}]})] * 2,
            ("Failed", {"envFrom": [{"secretRef": {"name": "absent"}}]}),
            ("Failed", {"env": [{"name": "A", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "absent"}}}]}),
            ("Failed", {"securityContext": {"runAsNonRoot": True, "runAsUser": 0}}),
            ("Failed", {"volumeMounts": [{"name": "v0", "mountPath": "/v", "subPathExpr": "$(ABSENT)"}]}),
            ("Failed", {"command": ["/absent"]}),
            ("ErrImageNeverPull", {"image": "example.test/absent:1"}),
            ("FailedPostStartHook", {"lifecycle": {"postStart": FAILING}}),
            *(("Unhealthy", {name: probe}) for name in PROBES),
            *(("", exiting | {"terminationMessagePolicy": policy}) for policy in ("File", "FallbackToLogsOnError")),
        ]
    )
    main |= fields
    if workload.expected_warning == "FailedMount":
        spec["volumes"].append({"name": "broken", **random.choice(broken_volumes)})


def add_updates(workload):
    workload.updates = [
        ("configmaps", "settings", {"data": {"a": "changed", "old": None, "added": "new"}}),
        ("secrets", "settings", {"stringData": {"b.conf": "changed"}}),
    ]
    # The label changes last, so this volume shows when a kubelet has seen the updates.
    spec, item = workload.pod["spec"], {"path": "app", "fieldRef": {"fieldPath": "metadata.labels['app']"}}
    spec["volumes"].append({"name": "label", "downwardAPI": {"items": [item]}})
    spec["containers"][0]["volumeMounts"].append({"name": "label", "mountPath": "/label"})


def shared_objects():
    secret = {key: base64.b64encode(f"secret {key}".encode()).decode() for key in KEYS}
    ports = [{"name": "http-alt", "port": 80}, {"name": "dns", "port": 53, "protocol": "UDP"}]
    return [
        api_object("ConfigMap", "settings", data={key: f"{key}\n" for key in [*KEYS, "old"]}, binaryData={"bytes": "AP8="}),
        api_object("Secret", "settings", data=secret),
        api_object("Service", "web", spec={"ports": ports}),
    ]


def generate(seed):
    random = Random(seed)
    metadata = {"name": "pod", "labels": {"app": "web", "example.test/empty": ""}, "annotations": {"note": 'a "b"\n\u00e9'}}
    workload = Workload(f"seed-{seed}", {"metadata": metadata}, shared_objects())
    volumes = {f"v{n}": volume(random, workload, f"v{n}") for n in range(random.randint(1, 5))}
    resources = random.choice([RESOURCES] * 6 + [[{}], [GUARANTEED]])
    names = ["main", *(name for name in ("second", "sidecar", "init") if random.random() < 0.2)]
    containers = {name: container(random, name, volumes, resources) for name in names}
    port = 20000 + seed % 1000 * 4  # Pods in the host's network need distinct ports.
    for offset, name in enumerate(names):
        if name != "init":
            add_probes_and_hooks(random, containers[name], port + offset)
        if name == "sidecar":
            containers[name]["restartPolicy"] = "Always"
    security = some(random, 0.5, fsGroup=[2000, 2000, 0], runAsUser=[1000, 4711], fsGroupChangePolicy=["OnRootMismatch"])
    security |= some(random, 0.2, supplementalGroups=[[44, 3000]], supplementalGroupsPolicy=["Strict"])
    workload.pod["spec"] = {
        "initContainers": [containers[name] for name in names if name in ("sidecar", "init")],
        "containers": [containers[name] for name in names if name in ("main", "second")],
        "volumes": [{"name": name, **v.source} for name, v in volumes.items()],
        "securityContext": security,
        **some(random, 0.2, automountServiceAccountToken=[False], enableServiceLinks=[False], shareProcessNamespace=[True]),
        **network(random),
    }
    if workload.pod["spec"].get("hostNetwork"):
        for each in containers.values():
            use_localhost(each)
    if random.random() < 0.2:
        add_failure(random, workload, port)
    elif random.random() < 0.5:
        add_updates(workload)
    return workload
