"""The annotations of ingress-nginx with the real HAProxy."""

import base64
import contextlib
import hashlib
import http.client
import http.server
import json
import pathlib
import ssl
import tempfile
import threading
from typing import Any, NamedTuple

from fleet import Fleet
from harness import Failure, expect, expect_equal, expect_in, expect_not_in, run_command, service, wait_for
from hosts import Hosts
from ingress_test import Echo, ingress, key_pair, rule, secret, told
from long_tests import long_only
from pod_sockets import Document, socket_in, take_down

RUNS = "hosts"
PREFIX = "nginx.ingress.kubernetes.io/"
ODD_TEXT = "a \"b\" 'c' %[src] #d \\x0a"
SNIPPET = r"""server_tokens off;
more_set_headers "X-Frame-Options: DENY";
rewrite ^/.well-known/webfinger /index.php?service=finger last;
location = /.well-known/caldav {
  return 301 $scheme://$host/remote.php/dav;
}
location ~ ^/(?:config|data)/ { deny all; }
location ~* \.INI$ { return 404; }"""


class Application(Echo):
    """Also acts as an authentication server, which accepts one cookie."""

    def do_GET(self) -> None:
        if not self.path.startswith("/check"):
            return super().do_GET()
        self.send_response({"user=jo": 202, "user=eve": 403, "user=bug": 404}.get(self.headers["Cookie"], 401))
        self.send_header("X-User", "jo at " + self.headers["X-Original-URL"])
        self.send_header("Set-Cookie", "renewed=1")
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        pass


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    seen: Document


def annotated(name: str, path: str = "/", to: str = "one", tls: bool = False, **annotations: str) -> Document:
    """The host is the name up to its first dash."""
    made = ingress(name, rule(name.split("-")[0], ("ImplementationSpecific", path, to)), ingressClassName="nginx")
    made["metadata"]["annotations"] = {PREFIX + key.replace("_", "-"): v for key, v in annotations.items()}
    if tls:
        made["spec"]["tls"] = [{"secretName": "pair"}]
    return made


class Site:
    """One node, with endpoints and a client outside the cluster."""

    def __init__(self, k: Any, hosts: Hosts, stack: contextlib.ExitStack) -> None:
        self.k, self.hosts, self.stack = k, hosts, stack
        self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))

    def context(self, protocol: Any, pair: tuple[str, str] | None) -> ssl.SSLContext:
        context = ssl.SSLContext(protocol)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        if pair:
            (self.directory / "pair.pem").write_text("".join(pair))
            context.load_cert_chain(self.directory / "pair.pem")
        return context

    def listen(self, name: str, port: int, pair: tuple[str, str] | None = None, client_ca: str = "") -> None:
        server = http.server.ThreadingHTTPServer(("", 0), type("Named", (Application,), {"pod": name}), False)
        server.socket.close()
        server.socket = socket_in(self.hosts[0])
        server.socket.bind(("", port))
        server.socket.listen(128)
        if pair:
            context = self.context(ssl.PROTOCOL_TLS_SERVER, pair)
            if client_ca:
                context.load_verify_locations(cadata=client_ca)
                context.verify_mode = ssl.CERT_REQUIRED
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.stack.callback(server.server_close)
        self.stack.callback(server.shutdown)
        self.k.apply(service(name, name) | {"spec": {"ports": [{"port": 80}]}})
        self.endpoint(name, port)

    def endpoint(self, name: str, port: int) -> None:
        metadata = {"name": f"{name}-{port}", "labels": {"kubernetes.io/service-name": name}}
        members = {"ports": [{"name": "", "port": port}], "endpoints": [{"addresses": [self.hosts[0].address]}]}
        kind = {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4"}
        self.k.apply({**kind, "metadata": metadata, **members})

    def add(self, name: str, path: str = "/", to: str = "one", tls: bool = False, **annotations: str) -> str:
        """Returns kubectl's warnings."""
        return str(self.k.done("apply", "-f", "-", stdin=[annotated(name, path, to, tls, **annotations)]).stderr)

    def get(self, host: str, path: str = "/", sni: str = "", pair: Any = None, **headers: str) -> Response:
        try:
            with contextlib.closing(http.client.HTTPConnection(host)) as connection:
                connection.sock = self.hosts.outside.connect(self.hosts[0].address, 443 if sni else 80, 20)
                if sni:
                    context = self.context(ssl.PROTOCOL_TLS_CLIENT, pair)
                    connection.sock = context.wrap_socket(connection.sock, server_hostname=sni)
                method = headers.pop("method", "GET")
                connection.request(method, path, headers={name.replace("_", "-"): v for name, v in headers.items()})
                got = connection.getresponse()
                return Response(got.status, got.headers, json.load(got) if got.status == 200 else {})
        except (OSError, http.client.HTTPException) as e:
            raise Failure(f"{host}{path}: {e!r}") from None

    def gives(self, status: int, host: str, path: str = "/", **more: Any) -> Response:
        def attempt() -> Response:
            got = self.get(host, path, **more)
            expect_equal(got.status, status)
            return got

        found: Response = wait_for(f"{status} at {host}{path} with {list(more)}", attempt, 20)
        return found


def opaque(name: str, key: str, value: str) -> Document:
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": {key: value}}


def snippets(s: Site) -> None:
    expect_equal(s.gives(200, "files").headers["X-Frame-Options"], "DENY")
    s.gives(200, "files", "/database")
    denied = ("/config/a", "/data/a", "//data/a", "/%64ata/a", "/data%2fa", "/data/%0a")
    expect_equal({path: s.get("files", path).status for path in denied}, dict.fromkeys(denied, 403))
    expect_equal([s.get("files", path).status for path in ("/a/b.ini", "/data/%00", "/%zz", "/a/data/")], [404, 400, 400, 200])
    expect_equal(s.get("files", "/.well-known/caldav").headers["Location"], "http://files/remote.php/dav")
    expect_equal(s.get("files", "/.well-known/webfinger?resource=a").seen["path"], "/index.php?service=finger&resource=a")
    s.gives(503, "guarded")
    s.gives(503, "invalid")


def test_each_kind_of_annotation_takes_effect(c: Any) -> None:
    with Hosts(1) as hosts, contextlib.ExitStack() as stack:
        fleet, proxy = Fleet(c, hosts, "embedded"), hosts.outside.address
        fleet.up(hosts[0], "--ingress-trusted-proxies", proxy)
        s, pair, client = Site(fleet.kubectl(hosts[0]), hosts, stack), key_pair("mutual"), key_pair("client")
        s.listen("one", 8081)
        s.listen("two", 8443, pair)
        password = base64.b64encode(hashlib.sha1(b"word").digest()).decode()
        alias = {"type": "ExternalName", "externalName": "one.default.svc.cluster.local", "ports": [{"port": 80}]}
        s.k.apply(
            secret("pair", *pair),
            opaque("clients", "ca.crt", client[0]),
            opaque("users", "auth", f"jo:{{SHA}}{password}\n"),
            service("alias", "alias") | {"spec": alias},
            annotated("shop", "/shop(/|$)(.*)", rewrite_target="/$2", upstream_vhost="inner"),
            annotated("moved", permanent_redirect="https://new/"),
            annotated("basic", auth_type="basic", auth_secret="users"),
            annotated("login", auth_url="http://one.default.svc/check", auth_response_headers="X-User"),
            annotated("closed", allowlist_source_range="203.0.113.7"),
            annotated("mutual", tls=True, auth_tls_secret="default/clients"),
            annotated("encrypted", to="two", backend_protocol="HTTPS"),
            annotated("split", to="missing"),
            annotated("split-canary", canary="true", canary_by_header="X-New"),
            annotated("sticky", affinity="cookie", session_cookie_name="route", enable_cors="true", proxy_body_size="1k"),
            annotated("limited", limit_rpm="1"),
            annotated("alias", to="alias"),
            annotated("files", server_snippet=SNIPPET),
            annotated("files-data", "/data"),
            annotated("guarded", server_snippet=SNIPPET + "allow 10.0.0.0/8; deny all;"),
            annotated("invalid", server_snippet="location ~ ( { deny all; }"),
        )
        snippets(s)
        expect_equal(s.gives(200, "alias").seen["pod"], "one")
        seen = s.gives(200, "shop", "/shop/a").seen
        expect_equal((seen["path"], seen["host"]), ("/a", "inner"))
        expect_equal(s.gives(301, "moved").headers["Location"], "https://new/")
        s.gives(200, "basic", Authorization="Basic " + base64.b64encode(b"jo:word").decode())
        expect_equal(s.gives(200, "login", Cookie="user=jo").seen["x-user"], "jo at http://login/")
        s.gives(200, "closed", X_Forwarded_For="203.0.113.7")
        s.gives(200, "mutual", sni="mutual", pair=client)
        expect_equal(s.gives(200, "encrypted").seen["pod"], "two")
        s.gives(200, "split", X_New="always")
        expect_equal([s.get(host).status for host in ("basic", "login", "closed", "mutual", "split")], [401, 401, 403, 308, 503])
        expect_equal(s.get("mutual", sni="mutual").status, 400)
        headers = s.gives(200, "sticky", Origin="https://a").headers
        expect_equal((headers["Set-Cookie"].partition("=")[0], headers["Access-Control-Allow-Origin"]), ("route", "*"))
        s.gives(413, "sticky", Content_Length="1025")
        s.gives(200, "limited")
        wait_for("the rate limit", lambda: 503 in [s.get("limited").status for _ in range(10)])
        take_down(fleet, hosts[0])


def rewrites_and_redirects(s: Site) -> None:
    s.add("broken", "/a(", use_regex="true")
    s.add("shop", "/shop(/|$)(.*)", rewrite_target="/$2", upstream_vhost="inner", x_forwarded_prefix=ODD_TEXT)
    seen = s.gives(200, "shop", "/SHOP/a%20b?c=1").seen
    expect_equal((seen["path"], seen["host"], seen["x-forwarded-prefix"]), ("/a%20b?c=1", "inner", ODD_TEXT))
    expect_equal(s.get("shop", "/shop").seen["path"], "/")
    expect_equal(s.get("shop", "/shopping").status, 404)
    told(s.k, "broken", "ConfigurationRejected", "regular expressions")
    s.add("files", "/f(?!x)(.*)", rewrite_target="/public/$1?v=1")
    expect_equal(s.gives(200, "files", "/fa?b").seen["path"], "/public/a?v=1&b")
    expect_equal([s.get("files", path).status for path in ("/fx", "/f../a")], [404, 400])
    s.add("moved", permanent_redirect="https://new$request_uri#'%[src]", from_to_www_redirect="true")
    expect_equal(s.gives(301, "moved", "/a?b").headers["Location"], "https://new/a?b#'%[src]")
    expect_equal(s.get("www.moved", "/a").headers["Location"], "http://moved/a")
    s.add("secure", "/app", tls=True, app_root="/app")
    expect_equal(s.gives(308, "secure", "/app?a").headers["Location"], "https://secure/app?a")
    expect_equal(s.get("secure", sni="secure").headers["Location"], "https://secure/app")
    warnings = s.add("odd", configuration_snippet="gzip on;", upstream_vhost="a\n  bind :81", proxy_body_size="1k")
    expect_in("never runs snippets", warnings)
    told(s.k, "odd", "UnsupportedAnnotation", "configuration-snippet")
    told(s.k, "odd", "InvalidAnnotation", "upstream-vhost")
    expect_equal(s.gives(200, "odd", Cookie="a" * 30000).seen["host"], "odd")
    s.gives(413, "odd", Content_Length="1025")
    s.add("down", to="missing", default_backend="two", server_alias="alias")
    seen = s.gives(200, "alias", X_Forwarded_Scheme="https").seen
    expect_equal((seen["pod"], seen["x-forwarded-scheme"], len(seen["x-request-id"])), ("two", "http", 32))


def passwords_and_addresses(s: Site) -> None:
    password = "a:long password, longer than one MD5 sum"
    hashes = {kind: run_command(["openssl", "passwd", "-" + kind, password]).stdout.strip() for kind in ("apr1", "6")}
    hashes['s "#$a'] = "{SHA}" + base64.b64encode(hashlib.sha1(password.encode()).digest()).decode()
    hashes['c "#$a'] = hashes["6"]
    s.k.apply(opaque("users", "auth", "".join(f"{user}:{value}\n" for user, value in hashes.items())))
    s.add("basic")
    s.add("basic-admin", "/admin", auth_type="basic", auth_secret="users", auth_realm='a "$b" %[src] #')
    expect_equal(s.gives(401, "basic", "/admin").headers["WWW-Authenticate"], 'Basic realm="a \\"$b\\" %[src] #"')
    paths = ("/", "//admin", "/%61dmin", "/%2fadmin", "/%zz")
    expect_equal([s.get("basic", path).status for path in paths], [200, 401, 401, 401, 400])
    for user in [*hashes, "unknown"]:
        for given in (password, "wrong"):
            got = s.get("basic", "/admin", Authorization="Basic " + base64.b64encode(f"{user}:{given}".encode()).decode())
            expect_equal((user, got.status), (user, 200 if given == password and user in hashes else 401))
            expect_not_in("authorization", got.seen)
    client = s.hosts.outside.address
    s.add("basic-foreign", "/foreign", auth_type="basic", auth_secret="kube-system/users")
    s.add("basic-any", "/any", auth_type="basic", auth_secret="users", satisfy="any", allowlist_source_range=client)
    s.add("basic-in", "/in", whitelist_source_range=f"::1/128,\n{client}/32")
    s.add("basic-denied", "/denied", denylist_source_range=client)
    s.add("basic-out", "/out", whitelist_source_range="192.0.2.0/24")
    s.gives(403, "basic", "/out", X_Forwarded_For="192.0.2.1")
    expect_equal([s.get("basic", path).status for path in ("/foreign", "/any", "/in", "/denied")], [503, 200, 200, 403])


def external_authentication(s: Site) -> None:
    s.add("own-check", "/check", to="two")
    urls = {"service": "http://two.default.svc.cluster.local", "own": "https://$host"}
    urls["remote"] = f"https://{s.hosts[0].address}:8443"
    for host, url in urls.items():
        s.add(host, auth_url=url + "/check", auth_signin="https://$host/start", auth_response_headers="X-User, X-Role")
        expect_equal(s.gives(302, host, "/a?b").headers["Location"], f"https://{host}/start?rd=http://{host}%2Fa%3Fb")
        got = s.get(host, "/a", Cookie="user=jo", X_User="root", X_Role="root", X_Troupe_Backend="not_found")
        expect_equal((got.seen["x-user"], got.headers["Set-Cookie"]), (f"jo at http://{host}/a", "renewed=1"))
        expect_not_in("x-role", got.seen)
        expect_equal([s.get(host, Cookie=f"user={user}").status for user in ("eve", "bug")], [403, 500])
    for host, url in {"loop": "http://$host", "loopback": "http://127.0.0.1:8081", "gone": "http://a.b.svc"}.items():
        s.add(host, auth_url=url + "/check")
        s.gives(500, host, Cookie="user=jo")


def certificates(s: Site) -> None:
    good, other = key_pair("client"), key_pair("other")
    s.k.apply(opaque("good", "ca.crt", good[0]), opaque("other", "ca.crt", other[0]), opaque("bad", "ca.crt", "text"))
    s.add("badca", auth_tls_secret="bad")
    s.add("otherca", auth_tls_secret="other", auth_tls_verify_client="optional")
    s.add("mutual", tls=True, auth_tls_secret="default/good", auth_tls_pass_certificate_to_upstream="true")
    seen = s.gives(200, "mutual", sni="mutual", pair=good).seen
    expect_equal((seen["ssl-client-verify"], seen["ssl-client-subject-dn"]), ("SUCCESS", "CN=client"))
    expect(seen["ssl-client-cert"].startswith("-----BEGIN%20CERTIFICATE-----%0AMII"), seen)
    attempts = [("mutual", None), ("mutual", other), ("otherca", other)]
    expect_equal([s.get("mutual", sni=sni, pair=pair).status for sni, pair in attempts], [400, 400, 421])
    expect_equal(s.get("otherca", sni="otherca", ssl_client_verify="SUCCESS").seen["ssl-client-verify"], "NONE")
    s.gives(503, "badca")
    verified = {"backend_protocol": "HTTPS", "proxy_ssl_verify": "on", "proxy_ssl_name": "secure"}
    for host, status, ca in (("trusted", 200, "server"), ("untrusted", 503, "other")):
        s.add(host, "/", "tls", False, **verified, proxy_ssl_secret=ca)
        s.gives(status, host)
    s.listen("strict", 8444, other, client_ca=good[0])
    s.k.apply(secret("client", *good))
    s.add("presenting", to="strict", backend_protocol="HTTPS", proxy_ssl_secret="client")
    s.gives(200, "presenting")


def balancing_and_limits(s: Site) -> None:
    s.add("split", enable_cors="true")
    s.add("split-canary", to="two", canary="true", canary_by_header="X-New", canary_by_cookie="new", canary_weight="50")
    wait_for("the canary", lambda: s.gives(200, "split").seen["pod"] == "two")
    expect_equal({s.get("split").seen["pod"] for _ in range(30)}, {"one", "two"})
    expect_equal({s.get("split", X_New="never", Cookie="new=always").seen["pod"] for _ in range(10)}, {"one"})
    expect_equal({s.get("split", Cookie="new=always").seen["pod"] for _ in range(10)}, {"two"})
    got = s.gives(204, "split", method="OPTIONS", Origin="https://a", Access_Control_Request_Method="PUT")
    expect_equal(got.headers.get_all("Access-Control-Allow-Origin"), ["*"])
    s.add("idle-canary", to="missing", canary="true", canary_weight="100")
    s.add("idle")
    s.gives(200, "idle")
    s.add("sticky", affinity="cookie", session_cookie_name="route", session_cookie_max_age="60")
    wait_for("the cookie", lambda: "Max-Age=60" in s.gives(200, "sticky").headers["Set-Cookie"])
    s.endpoint("one", 8082)
    wait_for("the new endpoint", lambda: s.get("sticky").seen["pod"] == "two")
    for first in (s.get("sticky"), s.get("sticky")):
        cookie = first.headers["Set-Cookie"].split(";")[0]
        expect_equal({s.get("sticky", Cookie=cookie).seen["pod"] for _ in range(4)}, {first.seen["pod"]})
    s.add("limited", limit_rpm="1", limit_rps="100", limit_connections="5")
    s.gives(200, "limited")
    expect_equal([s.get("limited").status for _ in range(7)], [200] * 5 + [503] * 2)


@long_only("ingress_nginx.each_kind_of_annotation_takes_effect")
def test_annotations_of_ingress_nginx(c: Any) -> None:
    with Hosts(1) as hosts, contextlib.ExitStack() as stack:
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(hosts[0])
        s, pair = Site(fleet.kubectl(hosts[0]), hosts, stack), key_pair("secure")
        s.k.apply(secret("pair", *pair), opaque("server", "ca.crt", pair[0]))
        s.listen("one", 8081)
        s.listen("two", 8082)
        s.listen("tls", 8443, pair)
        rewrites_and_redirects(s)
        passwords_and_addresses(s)
        external_authentication(s)
        certificates(s)
        balancing_and_limits(s)

        expect_not_in("nginx", s.k.names("ingressclasses"))
        kind = {"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass"}
        s.k.apply({**kind, "metadata": {"name": "nginx"}, "spec": {"controller": "k8s.io/ingress-nginx"}})
        wait_for("an empty status", lambda: not s.k.json("get", "ingress", "odd")["status"]["loadBalancer"])
        expect_equal(s.add("odd", configuration_snippet="gzip off;"), "")
        take_down(fleet, hosts[0])


def external_names(s: Site) -> None:
    node = s.hosts[0]
    for name, target, port, status in [
        ("alias", "one.default.svc.cluster.local", 80, 200),
        ("address", node.address, 8081, 200),
        ("node", node.name, 8081, 200),
        ("loop", node.name, 80, 508),
        ("unknown", "missing.cluster.local", 8081, 503),
        ("loopback", "127-0-0-1.default.pod.cluster.local", 8081, 503),
    ]:
        spec = {"type": "ExternalName", "externalName": target, "ports": [{"port": 80, "targetPort": port}]}
        s.k.apply(service(name, name) | {"spec": spec})
        s.add(name, to=name)
        s.gives(status, name)
    s.add("closed", to="node", allowlist_source_range="203.0.113.7")
    s.gives(403, "closed")


@long_only("ingress_nginx.each_kind_of_annotation_takes_effect")
def test_external_names_and_trusted_proxies(c: Any) -> None:
    with Hosts(1) as hosts, contextlib.ExitStack() as stack:
        fleet = Fleet(c, hosts, "embedded")
        fleet.up(hosts[0])
        s = Site(fleet.kubectl(hosts[0]), hosts, stack)
        s.listen("one", 8081)
        fleet.of(hosts[0], "config", "set", "ingress-trusted-proxies=198.51.100.0/24")
        external_names(s)

        s.add("tunnel", force_ssl_redirect="true")
        s.add("login", auth_url="http://one.default.svc/check")
        s.gives(308, "tunnel", X_Forwarded_Proto="https")
        s.gives(403, "closed", X_Forwarded_For="203.0.113.7")
        peer = s.gives(200, "alias").seen["x-real-ip"]
        fleet.of(hosts[0], "config", "set", f"ingress-trusted-proxies=198.51.100.0/24,{peer}")
        seen = s.gives(200, "tunnel", X_Forwarded_Proto="https").seen
        expect_equal((seen["x-forwarded-proto"], seen["x-forwarded-port"], seen["x-real-ip"]), ("https", "443", peer))
        s.gives(308, "tunnel", X_Forwarded_Proto="http")
        s.gives(200, "closed", X_Forwarded_For="203.0.113.8, 203.0.113.7, 198.51.100.1")
        for chain in ("203.0.113.7, 203.0.113.8", "203.0.113.7, unknown"):
            s.gives(403, "closed", X_Forwarded_For=chain)
        seen = s.gives(200, "login", Cookie="user=jo", X_Forwarded_For="2001:db8::1").seen
        expect_equal(seen["x-real-ip"], "2001:db8::1")
        fleet.of(hosts[0], "config", "set", "ingress-deny-external-names=true")
        s.gives(503, "alias")
        s.gives(200, "tunnel", X_Forwarded_Proto="https")
        take_down(fleet, hosts[0])
