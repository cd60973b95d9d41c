"""Troupe must not repeat the published mistakes of Kubernetes, ingress-nginx, runc and containerd.

COVERED names the test for each advisory that can apply. NOT_APPLICABLE says why the others cannot. REMAINING lists
the risks that Troupe reduces but does not remove.

The lists follow the Kubernetes CVE feed until December 2026, which includes ingress-nginx, the changelog of runc until August
2026, and the releases of containerd until 2.4.3. They omit most advisories of Go, its libraries and nginx itself.
"""

import json
import pathlib
import re

from boundaries_test import layer, waits_with
from extensions import Document, backup, define, definition, version
from generated_containers import ImageArchive
from harness import Kubectl, expect, expect_equal, expect_in, expect_not_in, pod, run_command, wait_for
from long_tests import long_only
from raw_client import RawClient

RUNS = "once"
TESTS = pathlib.Path(__file__).resolve().parents[1]

# Each key has CVE numbers or GHSA IDs. Each value is a GoogleTest name, or the module and name of an end-to-end test.
COVERED = {
    # Kubernetes
    "2017-1002101": "pod_files.sub_paths_are_made_inside_and_no_link_leads_out",
    "2017-1002102": "pod_files.mount_points_among_the_files_of_a_volume_survive_its_updates",
    "2018-1002100 2019-1002101 2019-11246 2019-11249 2019-11251": "advisories.cp_writes_only_below_its_destination",
    "2018-1002105 2020-8559": "advisories.a_failed_upgrade_is_neither_a_tunnel_nor_a_redirect",
    "2019-1002100": "json_patch.has_limits",
    "2019-11245": "advisories.a_container_gets_only_its_own_identity",
    "2019-11247 2022-3162": "advisories.a_path_reaches_only_its_own_objects",
    "2019-11253 2019-11254": "yaml_reader.refuses_an_alias_bomb_and_endless_depth",
    "2019-9514 2023-44487": "h2_session.rapid_resets_end_the_connection",
    "2019-9946": "ruleset_test.services_precede_host_ports",
    "2019-11244 2019-11250 2020-8565": "advisories.kubectl_keeps_its_token_and_cache_private",
    "2020-8551 2020-8552": "advisories.a_path_reaches_only_its_own_objects",
    "2020-8554": "optional_plugins.deny_service_external_ips_denies_only_new_addresses",
    "2020-8557": "pod.disk_limits",
    "2020-8558": "boundaries_network.a_tenant_takes_over_neither_the_tunnel_nor_the_ingress_proxy",
    "2020-8562 2022-3294": "proxy_target.is_never_the_server_itself",
    "2020-10749": "bridge_test.configures_the_kernel_as_the_plugin_does",
    "2020-8564": "login_file_error_test.does_not_quote_credentials",
    "2021-25737 2024-3177 2025-5187": "advisories.admission_closes_the_indirect_routes",
    "2021-3121": "protobuf_decode.survives_mutated_bodies",
    "2021-25740": "advisories.a_tenant_cannot_write_endpoints",
    "2021-25741": "pod_files.a_pinned_sub_path_is_unmounted_before_its_pod_is_removed",
    "2021-25743": "advisories.kubectl_escapes_control_characters",
    "2022-3172": "extension.api_service_and_external_metrics",
    "2023-2431 2024-10220 2025-1767": "advisories.a_pod_does_not_start_without_its_confinement",
    "2023-2728": "service_account.confines_ephemeral_containers_too",
    "2024-7598": "namespace_deletion.removes_pods_before_what_they_use",
    "2024-0793": "horizontal_limits.a_direction_can_be_disabled",
    "2025-4563": "node_restriction.and_makes_mirror_pods_only",
    "2026-2270": "stateful_set_pod.a_revision_cannot_choose_the_namespace",
    "2026-35469": "header_block.a_small_block_cannot_become_a_large_one",
    "2026-126533": "extension.an_owner_reference_reaches_no_subresource",
    # ingress-nginx
    "2021-25742 2021-25745 2021-25746 2021-25748 2022-4886 2023-5043 2023-5044 2024-7646 2025-1097 2025-1098 2025-24514": (
        "configuration.no_text_of_users_is_in_it"
    ),
    "2025-15566 2026-1580 2026-3288 2026-4342 2026-24512": "configuration.no_text_of_users_is_in_it",
    # runc
    "2019-16884 2019-19921 2023-27561 2023-28642 2025-31133 2025-52565 2025-52881 2026-41579": (
        "boundaries.images_and_volumes_cannot_redirect_system_directories_or_become_root"
    ),
    "2021-30465": "nested_volumes_test.a_link_that_appears_after_the_check_does_not_redirect_a_mount",
    "2024-21626": "advisories.a_container_gets_only_its_own_identity",
    # containerd
    "2020-15157": "repository_test.passwords_do_not_follow_to_other_servers",
    "2021-21334 2022-23648": "advisories.an_image_reads_neither_the_host_nor_another_image",
    "2021-32760 2025-47290": "image_store_test.nothing_is_written_outside_of_the_layer",
    "2021-41103 2024-25621": "privacy.other_users_of_the_host_read_no_secrets_tokens_and_logs",
    "2022-24769 2022-29162 2023-25173": "advisories.a_container_gets_only_its_own_identity",
    "2022-31030": "session_test.long_logs_and_outputs_are_read_in_bounded_steps",
    "2024-40635 2026-46680 2026-47262": "boundaries.images_and_volumes_cannot_redirect_system_directories_or_become_root",
    "2022-23471 2025-64329 2026-53495": "session_test.abandoned_and_failed_commands_leave_no_open_files",
    "2023-25153": "image_store_test.the_size_of_imported_documents_is_limited",
    "2026-53493": "image_store_test.the_nesting_of_indexes_is_limited",
    "2026-95839": "image.documents_with_digests_that_are_paths_are_refused",
    "GHSA-5j5w-g665-5m35": "image.a_document_cannot_be_both_an_index_and_a_manifest",
    "GHSA-7ww5-4wqc-m92c": "spec.interrupt_and_throttling_counters_are_masked",
    "GHSA-hc94-p972-ch66": "blob_test.more_bytes_than_announced_are_an_error",
}
NOT_APPLICABLE = {
    "2018-1002101 2021-25736 2021-25749 2023-3676 2023-3893 2023-3955 2023-5528 2024-5321 2024-9042": "Windows only",
    "2026-19444 2026-76654": "Windows only",
    "2018-1002102 2020-8561": "The client for kubelets and webhooks has no code that follows a redirect.",
    "2019-11243 2019-11255": "The fault is in client-go or in a CSI sidecar, which users bring themselves.",
    "2019-11248 2025-0426": "The kubelet has no profiling or checkpoint endpoint.",
    "2020-8555 2020-8563 2020-8566 2025-13281": "There are no in-tree provisioners or cloud providers for these systems.",
    "2020-15257": "There is no shim, and conmon listens on no abstract socket.",
    "2025-1974 2025-24513 2026-24514": "There is no admission controller that tests a configuration.",
    "2019-5736 2021-43784 2023-25809 2024-45310": "The fix is inside runc or crun, which Troupe runs unchanged.",
    "2023-2878 2024-3744 2025-7445 2026-3864 2026-3865": (
        "The fault is in a CSI driver or an add-on, which users bring themselves."
    ),
    "2024-9486 2024-9594 2025-7342": "The fault is in the VM images of Image Builder.",
    "2020-8570 2021-25738 2025-9708": "The fault is in the Java or C# client.",
    "2019-9512": "The nghttp2 library, not Troupe, responds to pings and limits the queue of responses.",
    "2020-8553": "A password list is named by the hash of its content, not by the names of its namespace and Secret.",
    "2021-25735": "Validation gets the old object as a constant, so it cannot change the object that webhooks receive.",
    "2021-43816": "The embedded runtime does not relabel files for SELinux.",
    "2023-2727": "There is no ImagePolicyWebhook plugin.",
    "2025-47291": "A container's cgroup is always below that of its pod. User namespaces have no code path of their own for it.",
    "2026-24513": "There is no backend for custom errors that could replace the response of an auth-url.",
    "2026-50195 2026-53489 2026-53492 2026-95837 GHSA-5p7c-hggf-c748": "The embedded runtime does not restore checkpoints.",
    "2026-53488": "The runtime does not read the labels of an image.",
    "2026-95838": "An opaque whiteout sets one attribute. It does not traverse the directory.",
    "2026-124275": "Each evaluation of a JSONPath parses its own copy, so threads share no state.",
    "2026-153332": "The built-in kubectl rejects every auth-provider.",
    "GHSA-8647-2jxj-p2rc": "A layer is downloaded as one stream, and its Content-Length sizes no buffer.",
}
REMAINING = {
    "2020-8554": "As in Kubernetes, externalIPs are allowed unless you enable DenyServiceExternalIPs or the hardened profile.",
    "GHSA-hc94-p972-ch66": "An image can declare a huge layer, and the unpacked size of a layer has no limit.",
}


def test_each_covering_test_exists(_: Kubectl) -> None:
    sources = "".join(path.read_text() for path in TESTS.rglob("*_test.cpp"))
    names = {".".join(found) for found in re.findall(r"TEST(?:_F)?\((\w+),\s+(\w+)\)", sources)}
    for path in TESTS.glob("e2e/*_test.py"):
        names |= {f"{path.stem.removesuffix('_test')}.{name}" for name in re.findall(r"def test_(\w+)", path.read_text())}
    expect_equal(set(COVERED.values()) - names, set())


@long_only("exec.cp")
def test_cp_writes_only_below_its_destination(k: Kubectl) -> None:
    with k.folder() as folder:
        root = pathlib.Path(folder)
        (root / "outside").mkdir()
        entries = {"data/link": root / "outside", "data/link/a": b"", "data/../outside/b": b"", f"{root}/outside/c": b""}
        (root / "archive").write_bytes(layer(**entries, **{"data/kept": b"marker"}))
        k.apply(pod("source"))
        k.ready("source")
        k.run("cp", f"{root}/archive", "source:/archive")
        k.run("exec", "source", "--", "sh", "-c", "rm /bin/tar; printf '#!/bin/sh\\ncat /archive' >/bin/tar; chmod +x /bin/tar")
        built_in = k.cluster.troupe, "kubectl", "--kubeconfig", k.cluster.kubeconfig, "-n", k.namespace
        run_command([*built_in, "cp", "source:/data", f"{root}/copy"])
        expect_equal((root / "copy/kept").read_text(), "marker")
        expect_equal(list((root / "outside").iterdir()), [])
        expect(not (root / "copy/link").is_symlink(), "the link is skipped")


@long_only("boundaries.images_and_volumes_cannot_redirect_system_directories_or_become_root")
def test_a_container_gets_only_its_own_identity(k: Kubectl) -> None:
    report = "grep -E '^(Uid|Groups|CapInh|CapAmb)' /proc/self/status"
    k.apply(pod("user", f"{report}; ls /proc/1/fd; sleep 1", securityContext={"runAsUser": 1000, "runAsGroup": 2000}))
    wait_for("a restart", lambda: k.json("get", "pod", "user")["status"]["containerStatuses"][0]["restartCount"] > 0)
    wanted = ["Uid:", *["1000"] * 4, "Groups:", "2000", "CapInh:", "0" * 16, "CapAmb:", "0" * 16, "0", "1", "2"]
    wait_for("the log of the second run", lambda: k.call("logs", "user").stdout.split() == wanted)
    k.apply(pod("root"))
    k.ready("root")
    expect_in(f"CapInh:\t{'0' * 16}", k.run("exec", "root", "--", "sh", "-c", report))
    expect_not_in("-> /", k.run("exec", "root", "--", "ls", "-l", "/proc/1/fd/").replace("-> /dev/null", ""))


@long_only("boundaries.images_and_volumes_cannot_redirect_system_directories_or_become_root")
def test_an_image_reads_neither_the_host_nor_another_image(k: Kubectl) -> None:
    with k.folder() as folder:
        host = pathlib.Path(folder, "host")
        host.mkdir()
        (host / "marker").touch()
        layers = [layer(busybox=pathlib.Path("/bin/busybox").read_bytes(), link=host)]
        volumes = dict.fromkeys(("/link", f"/../../../../../../../../..{host}"), {})
        archive = ImageArchive()
        archive.add("localhost/advisory-first:1", layers, {"Env": ["FIRST=marker"]})
        archive.add("localhost/advisory-second:1", layers, {"Volumes": volumes})
        pathlib.Path(folder, "images.tar").write_bytes(archive.content())
        k.cluster.load(f"{folder}/images.tar")
        for name in ("first", "second"):
            command = ["/busybox", "sh", "-c", f"/busybox env; /busybox ls /link/ {host}; true"]
            k.apply(pod(name, image=f"localhost/advisory-{name}:1", command=command, spec={"restartPolicy": "Never"}))
            k.run("wait", "--for=jsonpath={.status.phase}=Succeeded", f"pod/{name}", "--timeout=60s")
        expect_in("FIRST=marker", k.run("logs", "first"))
        expect_not_in("marker", k.run("logs", "second"))
        k.run("delete", "pods", "--all")
        names = "localhost/advisory-first:1", "localhost/advisory-second:1"
        run_command([k.cluster.troupe, "image", "rm", "--data-dir", k.cluster.dir, *names])


@long_only("security.restricted_refuses_what_does_not_give_up_its_rights")
def test_a_pod_does_not_start_without_its_confinement(k: Kubectl) -> None:
    k.apply(pod("empty", securityContext={"seccompProfile": {"type": "Localhost", "localhostProfile": ""}}))
    waits_with(k, "empty", "seccomp")
    volumes = [{"name": "v", "gitRepo": {"repository": "/"}}]
    k.apply(pod("git", spec={"volumes": volumes}, volumeMounts=[{"name": "v", "mountPath": "/v"}]))
    wait_for("the event about the volume", lambda: "no volume plugin matched" in k.run("events", "--for=pod/git"))
    expect_equal(k.json("get", "pod", "git")["status"]["phase"], "Pending")


@long_only("rbac.default_roles")
def test_admission_closes_the_indirect_routes(k: Kubectl) -> None:
    def error(document: Document) -> str:
        return str(k.fails("create", "-f", "-", stdin=document))

    empty = {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": {"name": "a"}, "addressType": "IPv4"}
    for address, kind in (("127.0.0.1", "loopback"), ("169.254.0.1", "link-local")):
        expect_in(kind, error(empty | {"endpoints": [{"addresses": [address]}]}))

    metadata = {"name": "confined", "annotations": {"kubernetes.io/enforce-mountable-secrets": "true"}}
    k.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})
    reader = pod("reader", spec={"serviceAccountName": "confined"}, envFrom=[{"secretRef": {"name": "a"}}])
    expect_in("does not reference that secret", error(reader))

    node = k.names("nodes")[0]
    patch = {"metadata": {"ownerReferences": [{"apiVersion": "v1", "kind": "Node", "name": "gone", "uid": "gone"}]}}
    identity = f"--as=system:node:{node}", "--as-group=system:nodes"
    expect_in("modify ownerReferences", k.fails("patch", "node", node, "--dry-run=server", "-p", json.dumps(patch), *identity))


@long_only("rbac.rights_in_a_namespace_end_there")
def test_a_path_reaches_only_its_own_objects(k: Kubectl) -> None:
    group = "advisories.example.com"
    define(k, definition(group, [version("v1", {})], scope="Cluster"))
    try:
        k.apply(backup(f"{group}/v1", "marker"))
        with RawClient(k) as client:
            expect_in(" 200 ", client.ask(f"/apis/{group}/v1/backups/marker"))
        paths = [f"/apis/{group}/v1/namespaces/{k.namespace}/backups/marker", "/api/v1/pods/unique-text", "/api/v1/unique-text"]
        paths += [f"/api/v1/namespaces/{dots}/secrets" for dots in ("..", "%2e%2e", "a%2f..")]
        for path in paths:
            with RawClient(k) as client:
                expect(re.match(r"HTTP/1.1 40[04]", client.ask(path)), f"{path}: {client.head}")
        with RawClient(k) as client:
            client.ask("/api/v1/pods", "UNIQUE-TEXT")
        expect_not_in("unique-text", k.run("get", "--raw", "/metrics").lower())
        kubelet = f"/api/v1/nodes/{k.names('nodes')[0]}/proxy"
        k.fails("get", "--raw", f"{kubelet}/unique-text")
        expect_not_in("unique-text", k.run("get", "--raw", f"{kubelet}/metrics"))
    finally:
        k.run("delete", "crd", f"backups.{group}")


@long_only("client.why_and_follow")
def test_why_follows_no_reference_to_a_subresource(k: Kubectl) -> None:
    spec = {"storageClassName": "marker-class", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    k.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": spec})
    for name, claim in (("plain", "data"), ("slash", "data/status"), ("query", "data?a=b")):
        k.apply(pod(name, spec={"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": claim}}]}))
        k.run("wait", f"pod/{name}", "--for=condition=PodScheduled=false")
        done = run_command([k.cluster.troupe, "kubectl", "-n", k.namespace, "why", "pod", name], env=k.env)
        expect(("marker-class" in done.stdout) == (name == "plain"), done)


@long_only("client.why_and_follow")
def test_kubectl_escapes_control_characters(k: Kubectl) -> None:
    text = "marker\x1b[0m\x9b0m\b"
    target = {"kind": "Pod", "name": "a", "namespace": k.namespace}
    k.apply({"apiVersion": "v1", "kind": "Event", "metadata": {"name": "a"}, "involvedObject": target, "message": text})
    # The last command fails with an error that repeats the name.
    for command in (["get", "events"], ["events"], ["describe", "event", "a"], ["get", "pod", text]):
        done = run_command([k.cluster.troupe, "kubectl", "-n", k.namespace, *command], env=k.env)
        expect_in("marker", done.stdout + done.stderr)
        expect(not re.search("[\x1b\x9b\b]", done.stdout + done.stderr), done)


@long_only("client.why_and_follow")
def test_kubectl_keeps_its_token_and_cache_private(k: Kubectl) -> None:
    k.run("create", "serviceaccount", "verbose")
    token = k.run("create", "token", "verbose").strip()
    with k.folder() as folder:
        options = f"--token={token}", f"--cache-dir={folder}", "-v=10"
        logged = run_command([k.cluster.troupe, "kubectl", "api-resources", *options], env=k.env).stderr
        expect_in("<masked>", logged)
        expect_not_in(token, logged)
        expect_equal([path.stat().st_mode & 0o777 for path in pathlib.Path(folder, "troupe").iterdir()], [0o600])


@long_only("rbac.default_roles")
def test_a_tenant_cannot_write_endpoints(k: Kubectl) -> None:
    def can(verb: str, resource: str) -> bool:
        return bool(k.call("auth", "can-i", verb, resource, "--as=tenant").returncode == 0)

    k.run("create", "rolebinding", "tenant", "--clusterrole=admin", "--user=tenant")
    wait_for("the role", lambda: can("create", "services"))
    for resource in ("endpoints", "endpointslices.discovery.k8s.io"):
        expect_equal([verb for verb in ("create", "update", "patch") if can(verb, resource)], [])


@long_only("proxy.an_upgraded_connection")
def test_a_failed_upgrade_is_neither_a_tunnel_nor_a_redirect(k: Kubectl) -> None:
    k.apply(pod("server", "mkdir /tmp/moved; echo marker >/tmp/page; httpd -f -p 8080 -h /tmp"))
    root = f"/api/v1/namespaces/{k.namespace}/pods/server:8080/proxy"
    k.ready("server")
    wait_for("the server", lambda: "marker" in k.call("get", "--raw", f"{root}/page").stdout)
    for path, status in (("page", 200), ("moved", 302)):
        with RawClient(k) as client:
            expect_in(f"HTTP/1.1 {status}", client.ask(f"{root}/{path}"))
        with RawClient(k) as client:
            expect_in("HTTP/1.1 500", client.ask(f"{root}/{path}", Connection="Upgrade", Upgrade="echo"))
