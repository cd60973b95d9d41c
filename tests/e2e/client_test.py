"""Troupe's own client beside the real one, on objects."""

import contextlib
import http.client
import http.server
import json
import pathlib
import re
import socket
import threading

from diagnosis_oracle import breaks
from harness import Kubectl, config_map, deployment, expect, expect_equal, expect_in, expect_not_in, pod, run_command
from long_tests import release_only
from own_client import expect_same_answers, expect_same_changes, own_client, own_cluster, without_version_changes

RUNS = "clusters"
OBJECTS = str(pathlib.Path(__file__).with_name("client_objects.yaml"))

READING = r"""
    get pods
    get po -o wide --show-labels -L app,example.com/tier
    get all
    get cm,secret -A --no-headers
    get deploy/web svc/web nodes/none
    get pods -l app=web --sort-by=.metadata.name --chunk-size=1 --show-kind
    get pods -l app=none
    get pods --field-selector=metadata.name=solo -o name
    get cm notes -o yaml
    get cm notes -o json --show-managed-fields
    get deployments.v1.apps,Service web -o yaml
    get pod solo -o yaml
    get pods none -o json
    get pods none --ignore-not-found
    get pods -l app=none -o yaml
    get deploy web --subresource=scale -o json
    get pods -o 'jsonpath={range .items[*]}{.metadata.name}{"\t"}{.spec.containers[*].ports}{"\n"}{end}'
    get pod solo -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status} {.spec.volumes[-2:].name} {.none}'
    get cm notes -o 'jsonpath-as-json={.metadata.labels.example\.com/tier}'
    get pods -o custom-columns=NAME:.metadata.name,PORTS:..containerPort,NONE:.none,LABELS:metadata.labels
    get secret login -o 'go-template={{range $k, $v := .data}}{{printf "%-10s|%s\n" $k ($v | base64decode)}}{{end}}'
    get pods --template='{{range .items}}{{if eq .metadata.name "solo"}}{{len .spec.volumes}}{{else}}{{.x}}{{end}}{{end}}'
    get --raw /version
    get
    get nothing
    get pods solo -A
    get pods solo -l a=b
    get pods/solo/x
    get pods --nothing
    get pods -o nothing
    get pods --chunk-size=many
    get secrets --as=jo
    get pods --token=wrong --context=none
    describe pod solo
    describe deploy,rs,ds,sts
    describe job,cronjob,hpa,pdb
    describe svc,endpoints,endpointslices,ingress,netpol
    describe pvc,pv,storageclass
    describe secret,sa,role,rolebinding,quota,limits
    describe cm kube-root-ca.crt
    describe namespace shop
    describe nodes
    describe priorityclass system-node-critical
    describe controllerrevisions
    describe pod so
    describe pod none
    explain deploy
    explain pods.spec.containers.imagePullPolicy
    explain deployments.apps.spec.strategy --recursive
    explain pods.nothing
    api-resources -o wide
    api-resources --namespaced=false --verbs=list --sort-by=name -o name
    api-versions
    auth can-i delete pods
    auth can-i get secrets/other --as=jo
    auth can-i list nodes --as=jo
    auth can-i --list --as=jo
    auth whoami
    events --for=deploy/web
    events --for=deploy/web --types=Warning
    top nodes
    top pods --containers --sum
    rollout status deploy/web
    rollout status ds/agent
    rollout status sts/db
    rollout history deploy/web
    rollout history ds/agent --revision=1
    wait pods -l app=web --for=condition=ready
    wait pod/solo '--for=jsonpath={.status.phase}=Running'
    wait pod/solo --for=condition=Ready=false --timeout=100ms
    wait pod/none --for=delete
    get deploy --subresource=scale -o jsonpath={.items[*].kind}
    label cm notes --list
    set env pod/solo --list -c main
    apply view-last-applied svc/web
"""

GENERATED = """
    create namespace new
    create configmap new --from-literal=a=b=c --from-file=objects={objects}
    create secret generic new --from-literal=a=b --type=example.com/own
    create secret docker-registry new --docker-username=me --docker-password=x --docker-server=registry.example
    create deployment new --image=registry.example/nginx:1 --replicas=2 --port=80 -- sh -c date
    create configmap new --from-literal=a=b --append-hash
    create secret generic new --from-literal=a=b --append-hash
    create clusterrole new --aggregation-rule=a=b
    create pdb new --selector='app in (a,b),!old,tier=web' --max-unavailable=1
    create job new --image=busybox
    create cronjob new --image=busybox --schedule=@daily -- date
    create service nodeport new --tcp=80:http,81
    create ingress new --rule=a.example/*=web:80,tls=a --rule=a.example/b=web:http --class=any
    create quota new --hard=pods=2
    create pdb new --selector=app=web --min-available=50%
    create priorityclass new --value=5
    create role new --verb=get,list --resource=po,deploy/scale
    create rolebinding new --clusterrole=view --user=jo --group=staff --serviceaccount=shop:robot
    run new --image=busybox --env=A=b --port=80 --restart=Never --command -- sleep 1
    expose deploy web --name=new --type=NodePort
    expose pod solo
    expose pod solo --selector=app=other
"""

CHANGING = r"""
    create -f {objects} -l example.com/tier
    apply -f {objects}
    apply -f /nowhere
    create configmap made --from-literal=a=b --save-config
    get cm made -o yaml --show-managed-fields
    create configmap made
    create configmap Wrong_
    create deployment made --image=nginx --dry-run=server
    create serviceaccount robot -o name
    create rolebinding made --role=any --user=jo
    set subject rolebinding/made --user=jo --group=staff --serviceaccount=shop:robot
    get rolebinding made -o jsonpath={{.subjects}}
    create job manual --from=cronjob/nightly -o jsonpath={{.metadata.annotations}}{{.metadata.ownerReferences}}
    label cm made a=b c=d
    label cm made a=x
    label cm made a=b
    label cm made c- e-
    annotate cm made note='a b' --dry-run=server
    annotate cm made note=c --overwrite
    patch cm made -p '{{"data":{{"c":"d"}}}}'
    patch cm made -p 'data: {{c: d}}' --type=merge
    patch cm made --type=json -p '[{{"op":"remove","path":"/data/a"}}]'
    patch svc web -p '{{"spec":{{"type":"Wrong","sessionAffinity":"Wrong"}}}}'
    get cm made -o yaml
    scale deploy/web --replicas=1 --current-replicas=5
    scale deploy/web --replicas=1
    set image deploy/web main=nginx:2
    wait deploy/web '--for=jsonpath={{.metadata.annotations.deployment\.kubernetes\.io/revision}}=2'
    set image deploy/web none=nginx:2
    rollout pause deploy/web
    rollout pause deploy/web
    set env deploy/web A=b --from=secret/login
    set resources deploy/web --limits=cpu=0.5
    set serviceaccount deploy/web robot
    get deploy web -o jsonpath={{.spec}}
    rollout resume deploy/web
    wait deploy/web '--for=jsonpath={{.metadata.annotations.deployment\.kubernetes\.io/revision}}=3'
    rollout undo deploy/web --to-revision=9
    rollout undo deploy/web --to-revision=1
    rollout restart ds/agent
    get deploy web -o jsonpath={{.spec}}
    expose deploy web --name=front --port=81
    autoscale deploy web --max=3
    run one --image=busybox --port=80 --expose
    taint nodes --all a=b:PreferNoSchedule
    taint nodes --all a=c:PreferNoSchedule
    taint nodes --all a-
    delete cm made none
    delete cm none --ignore-not-found
    delete cm -l a=none
    delete cm none --dry-run=client
    delete cm
    delete secret --all --dry-run=server
    delete pod one --force
    delete deploy/web --cascade=foreground -o name
    replace --force -f {objects} --dry-run=client
    delete -f {objects} --ignore-not-found
"""


def fill(real: Kubectl) -> None:
    real.run("apply", "-f", OBJECTS)
    real.run("wait", "deploy/web", "--for=condition=Available")
    real.ready("solo")


def test_reading(k: Kubectl) -> None:
    with own_cluster(k, "shop") as real:
        fill(real)
        expect_same_answers(real, READING)
        lines = GENERATED.format(objects=OBJECTS).strip().split("\n")
        dry = [
            line.replace(" -- ", " --dry-run=client -o json -- ") if " -- " in line else line + " --dry-run=client -o yaml"
            for line in lines
        ]
        expect_same_answers(real, "\n".join(dry))


@release_only("client.applying")
def test_changing(k: Kubectl) -> None:
    with own_cluster(k, "shop") as real, own_cluster(k, "shop") as other:
        fill(real)
        fill(other)
        expect_same_changes(real, own_client(other), CHANGING.format(objects=OBJECTS))


def test_applying(k: Kubectl) -> None:
    def web(env: str, volume: dict[str, object], **spec: object) -> str:
        variables = [{"name": name, "value": "1"} for name in env]
        made = deployment("web", 0, env=variables, template={"volumes": [{"name": "data", **volume}]}, spec=spec)
        return json.dumps(made)

    shown = "get deploy web -o jsonpath={.spec}{.metadata.annotations.kubectl\\\\.kubernetes\\\\.io/last-applied-configuration}"
    with own_cluster(k) as real, own_cluster(k) as other:
        ours = own_client(other)
        first = web("ABC", {"emptyDir": {}}, minReadySeconds=1)
        expect_same_changes(real, ours, f"apply -f -\napply -f -\nset env deploy/web OTHER=1\n{shown}", first)
        second = web("CAD", {"configMap": {"name": "x"}}, strategy={"type": "Recreate"})
        expect_same_changes(real, ours, f"apply -f - --dry-run=client\napply -f -\n{shown}\ndiff -f -", second)
        changed = ours.done("diff", "-f", "-", stdin=first, ok=(1,)).stdout
        expect_in("+  minReadySeconds: 1", changed)
        expect_same_changes(real, ours, f"replace -f -\n{shown}\nreplace --force -f -", first)
        both = json.dumps(config_map("a", {"set": "x"})) + json.dumps(config_map("b", {"set": "x"}, key="1"))
        expect_same_changes(real, ours, "create -f -\napply -f - -o yaml", both)
        one = json.dumps(config_map("b", {"set": "x"}, key="2"))
        expect_same_changes(real, ours, "apply -f - --prune -l set=x --prune-allowlist=core/v1/ConfigMap\nget cm -o name", one)
        expect_same_changes(real, ours, "apply --server-side -f - -o yaml", json.dumps(config_map("c", key="3")))
        expect_same_changes(
            real, ours, "apply --server-side -f -\nget cm b -o jsonpath={.data}", json.dumps(config_map("b", new="4"))
        )
        for wrong in (
            "",
            "kind: Pod",
            "---\n{apiVersion: v1, kind: Nothing, metadata: {name: x}}",
            "---\n{apiVersion: v1, kind: Secret, metadata: {name: x, namespace: other}}",
            "---\n{apiVersion: v1, kind: Secret, metadata: {name: x}, extra: 1}",
        ):
            expect_same_changes(real, ours, "apply -f -" + (" --validate=false" if "Nothing" in wrong else ""), wrong)
        for each in (real, ours):
            each.env["KUBE_EDITOR"] = "sed -i s/key:/renamed:/"
        expect_same_changes(real, ours, "edit cm c\nedit cm c\nget cm c -o yaml")


def test_draining(k: Kubectl) -> None:
    with own_cluster(k) as real, own_cluster(k) as other:
        node = real.names("nodes")[0]
        for each in (real, other):
            each.apply(pod("solo", spec={"nodeName": node}))
            each.ready("solo")
        table = (
            f"cordon {node}\ndrain {node}\ndrain {node} --force --dry-run=client\ndrain {node} --force\nuncordon {node}\nget pods"
        )
        expect_same_changes(real, own_client(other), table)


def test_watching(k: Kubectl) -> None:
    ours = own_client(k)
    k.apply(config_map("first"))
    with ours.stream("get", "cm", "--watch", "--output-watch-events") as watch:
        watch.until("ADDED      first")
        k.run("delete", "cm", "first")
        watch.until("DELETED    first")
    expect_in("default", ours.run("get", "namespace", "default", "--watch", "--request-timeout=1s"))


def test_kubeconfigs(k: Kubectl) -> None:
    table = """
        config set-cluster test --server=https://192.0.2.1 --insecure-skip-tls-verify
        config set-credentials me --token=secret
        config set-context new --cluster=test --user=me
        config current-context
        config use-context new
        config use-context none
        config set-context --current --namespace=shop
        config rename-context new test
        config get-contexts
        config view
        config view --minify --raw -o jsonpath={.users[0].user.token}
        config view --minify --context= -o jsonpath={.current-context}
        config set clusters.test.tls-server-name other
        config unset users.me.token
        config get-users
    """
    if k.minor <= 20:  # Debian 12's kubectl crashes when it writes a user.
        table = re.sub(r".*(set-credentials|users|--minify).*\n", "", table)
    with k.folder() as folder:
        real, ours = k.within(None), own_client(k).within(None)
        for name, each in (("real", real), ("ours", ours)):
            each.env["KUBECONFIG"] = f"{folder}/{name}"
        expect_same_changes(real, ours, table)
        written = without_version_changes(k, pathlib.Path(folder, "real").read_text())
        expect_equal(pathlib.Path(folder, "ours").read_text(), written)
        expect_not_in("preferences", ours.run("config", "view"))
        extras = {"preferences": {"colors": True}, "extensions": [{"name": "tool", "extension": {"mode": "fast"}}]}
        pathlib.Path(folder, "extras").write_text(json.dumps({"apiVersion": "v1", "kind": "Config", **extras}))
        real.env["KUBECONFIG"] = f"{folder}/real:{folder}/none:{folder}/extras:{k.cluster.kubeconfig}"
        ours.env["KUBECONFIG"] = real.env["KUBECONFIG"]
        expect_same_changes(real, ours, "config view\nconfig get-contexts -o name")


def test_credentials(k: Kubectl) -> None:
    ours = own_client(k)
    ours.run("create", "serviceaccount", "robot")
    token = ours.run("create", "token", "robot")
    config = json.loads(ours.run("config", "view", "--flatten", "-o", "json"))
    version = "client.authentication.k8s.io/v1"
    with k.folder() as folder:
        plugin = pathlib.Path(folder, "plugin")
        credential = json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": {"token": "%s"}})
        plugin.write_text(f"#!/bin/sh\ncase $KUBERNETES_EXEC_INFO in *ExecCredential*) printf '{credential}' $TOKEN;; esac\n")
        plugin.chmod(0o755)
        pathlib.Path(folder, "token").write_text(token + "\n")
        asked = {
            "apiVersion": version,
            "command": "./plugin",
            "env": [{"name": "TOKEN", "value": token}],
            "interactiveMode": "Never",
        }
        for user in ({"token": token}, {"tokenFile": "token"}, {"exec": asked}):
            config["users"][0]["user"] = user
            pathlib.Path(folder, "config").write_text(json.dumps(config))
            expect_in(":robot", ours.run("auth", "whoami", "--kubeconfig", f"{folder}/config"))
        expect_in("You must be logged in", ours.fails("get", "pods", "--kubeconfig", f"{folder}/config", "--token=wrong"))
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        expect_in(f"The connection to the server {address} was refused", ours.fails("get", "pods", f"--server=https://{address}"))


def test_preferences_and_plugins(k: Kubectl) -> None:
    ours = own_client(k).within(None)
    with k.folder() as folder:
        ours.env["KUBERC"] = f"{folder}/kuberc"
        ours.run("kuberc", "set", "--section=aliases", "--name=ns", "--command=get", "--prependarg=ns", "--option=output=name")
        expect_equal(ours.run("ns", "default").strip(), "namespace/default")
        expect_in("kind: Namespace", ours.run("ns", "default", "-oyaml"))
        logged = ours.done("ns", "default", "-v=7").stderr
        expect_in('/api/v1/namespaces/default" status="200 OK"', logged)
        plugin = pathlib.Path(folder, "kubectl-say-my_word")
        plugin.write_text('#!/bin/sh\necho "plugin: $*"\n')
        plugin.chmod(0o755)
        ours.env["PATH"] = f"{folder}:{ours.env['PATH']}"
        expect_equal(ours.run("say", "my-word", "a", "--b").strip(), "plugin: a --b")


@breaks("NotFound")
def test_reconciling(k: Kubectl) -> None:
    def manifests(verb: str, role: str, user: str) -> str:
        common = {"apiVersion": "rbac.authorization.k8s.io/v1", "metadata": {"name": "reader"}}
        rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": [verb]}]
        binding = {"roleRef": {"kind": "Role", "name": role}, "subjects": [{"kind": "User", "name": user}]}
        return json.dumps(common | {"kind": "Role", "rules": rules}) + json.dumps(common | {"kind": "RoleBinding"} | binding)

    ours = own_client(k)
    for text, flags, wanted in (
        (manifests("get", "reader", "a"), (), "get reader a"),
        (manifests("list", "reader", "b"), (), "get list reader a b"),
        (manifests("list", "reader", "b"), ("--remove-extra-permissions", "--remove-extra-subjects"), "list reader b"),
        (manifests("list", "other", "c"), (), "list other c"),
    ):
        ours.run("auth", "reconcile", "-f", "-", *flags, stdin=text)
        shown = ours.run("get", "role,rolebinding", "reader", "-o=jsonpath={..verbs[*]} {..roleRef.name} {..subjects[*].name}")
        expect_equal(shown.strip(), wanted)


def test_proxy(k: Kubectl) -> None:
    with own_client(k).stream("proxy", "--port=0") as proxy:
        proxy.until("\n")
        port = int(proxy.seen.strip().rpartition(":")[2])
        for path, host, status in (
            ("/api/v1/namespaces/default", "localhost", 200),
            ("/api/v1/namespaces/default", "example.com", 403),
            ("/api/v1/namespaces/default/pods/a/exec", "localhost", 403),
        ):
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
                connection.request("GET", path, headers={"Host": host})
                expect_equal(connection.getresponse().status, status)


def test_help_and_completion(k: Kubectl) -> None:
    ours = own_client(k).within(None)
    ahead: list[list[str]] = [[]]
    while ahead:
        words = ahead.pop()
        text = ours.run(*words, "--help")
        expect_in("Examples:\n  kubectl " + " ".join(words), text)
        listed = text.partition("Commands:\n")[2].partition("\n\n")[0]
        ahead += [[*words, line.split()[0]] for line in listed.splitlines()]
    expect_in('unknown command "gte"', ours.fails("gte", "pods"))
    script = 'source <(kubectl completion bash); COMP_POINT=${#COMP_LINE}; _troupe_kubectl; echo "${COMPREPLY[@]}"'
    path = f"{pathlib.Path(ours.binary).parent}:{ours.env['PATH']}"
    for line, wanted in {
        "kubectl rollout un": "undo",
        "kubectl get configm": "configmaps",
        "kubectl logs --prev": "--previous",
        "kubectl get pods --namespace=kube-s": "kube-system",
        "kubectl -n default get svc kub": "kubernetes",
    }.items():
        done = run_command(["bash", "-c", script], env=dict(ours.env, PATH=path, COMP_LINE=line))
        expect_equal(done.stdout.strip(), wanted)


def test_colours_only_on_terminals(k: Kubectl) -> None:
    ours = own_client(k)
    expect_not_in("\x1b", ours.run("get", "namespace", "default"))
    for colours, coloured in (("", True), ("1", False)):
        with ours.stream("get", "namespace", "default", terminal=True, env={"NO_COLOR": colours, "TERM": "xterm"}) as shown:
            expect_equal(shown.end(), 0)
            expect_equal("\x1b[32mActive" in shown.seen, coloured)


@breaks("NodeAffinity")
def test_why_and_follow(k: Kubectl) -> None:
    k.apply(pod("stuck", spec={"nodeSelector": {"no": "where"}}))
    k.run("wait", "pod/stuck", "--for=condition=PodScheduled=false")
    for verb in ("why", "follow"):
        done = run_command([k.cluster.troupe, "kubectl", "-n", k.namespace, verb, "pod", "stuck"], env=k.env)
        expect(done.returncode == 0 and "stuck" in done.stdout, done)
    expect_in("selector", own_client(k).run("why", "pod/stuck"))


def test_a_server_with_other_types(k: Kubectl) -> None:
    """An old one, too: it has neither aggregated discovery nor tables."""
    widget = {
        "apiVersion": "example.com/v1",
        "kind": "Widget",
        "metadata": {"name": "a", "namespace": k.namespace},
        "spec": {"sizes": [1]},
    }
    version = {"groupVersion": "example.com/v1", "version": "v1"}
    listed = {
        "name": "widgets",
        "singularName": "widget",
        "kind": "Widget",
        "namespaced": True,
        "shortNames": ["wg"],
        "verbs": ["get"],
    }
    widgets = f"/apis/example.com/v1/namespaces/{k.namespace}/widgets"
    pages = {
        "/api": {"kind": "APIVersions", "versions": []},
        "/apis": {
            "kind": "APIGroupList",
            "groups": [{"name": "example.com", "versions": [version], "preferredVersion": version}],
        },
        "/apis/example.com/v1": {"kind": "APIResourceList", "groupVersion": "example.com/v1", "resources": [listed]},
        widgets: {"apiVersion": "example.com/v1", "kind": "WidgetList", "items": [widget]},
        widgets + "/a": widget,
    }
    asked = []

    class Server(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            sent = self.rfile.read(int(self.headers.get("Content-Length", "0")))
            asked.append((self.command, self.headers.get("Content-Type"), sent))
            page = pages.get(self.path.partition("?")[0])
            self.send_response(200 if page else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(page).encode())

        def do_PATCH(self) -> None:
            self.do_GET()

        def log_message(self, *_: object) -> None:
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Server) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        there = f"--server=http://127.0.0.1:{server.server_port}"
        try:
            expect_same_answers(k, f"get wg {there}\nget widget a -o yaml {there}\ndescribe wg a --show-events=false {there}")
            asked.clear()
            own_client(k).run("apply", "-f", "-", there, stdin=widget | {"spec": {"sizes": [2]}})
        finally:
            server.shutdown()
    expect_equal([request[:2] for request in asked], [("GET", None), ("PATCH", "application/merge-patch+json")])
    expect_equal(json.loads(asked[1][2])["spec"], {"sizes": [2]})


def test_describe_warns_about_objects_that_it_may_not_list(k: Kubectl) -> None:
    k.run("create", "serviceaccount", "described")
    k.run("create", "role", "describer", "--verb=get", "--resource=serviceaccounts")
    k.run("create", "rolebinding", "describer", "--role=describer", "--user=describer")
    warnings = own_client(k).done("describe", "sa/described", "--as=describer").stderr
    expect_in("the description is incomplete: events is forbidden", warnings)
