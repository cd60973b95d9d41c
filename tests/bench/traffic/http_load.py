"""HTTP requests from a pod through a Service and an Ingress. The peers are kube-proxy and Traefik."""

import base64
import re
import statistics
import subprocess
import time

from systems import HostFailure, wait_until  # type: ignore[import-not-found]
from testbed import BACKEND_PORTS, SLICES, Rows, Testbed, endpoint_slice, load_rows

HOST = "shop.example.test"
NEW_CONNECTIONS = ("--header", "Connection: close")
# The key exchange dominates a handshake, and the preferred group differs between machines. wrk has no flag for it.
WRK_TLS_CONFIG = "openssl_conf = init\n[init]\nssl_conf = ssl\n[ssl]\nsystem_default = tls\n[tls]\nGroups = X25519\n"


def wrk(bed: Testbed, url: str, *flags: str) -> tuple[int, float]:
    """Returns the number of requests and their rate."""
    command = bed.client.command("wrk", "--threads=1", "--connections=32", f"--duration={bed.seconds}", *flags, url)
    report = bed.node.run("env", "OPENSSL_CONF=" + bed.write("wrk.cnf", WRK_TLS_CONFIG), *command)
    found = re.search(r" ([1-9]\d*) requests in.*Requests/sec: +([\d.]+)", report, re.DOTALL)
    if not found or "Non-2xx" in report or "Socket errors" in report:
        raise HostFailure(f"some requests failed:\n{report}")
    return int(found[1]), float(found[2])


def change_seconds(bed: Testbed, port: int) -> float:
    time.sleep(1.1)  # kube-proxy delays a change that comes within a second of the previous one.
    start = time.monotonic()
    bed.node.request("PUT", f"{SLICES}/backend", endpoint_slice("backend", bed.server.address, port))
    while bed.responding_port(bed.backend_ip) != port:
        if time.monotonic() > start + 30:
            raise HostFailure("the Service did not use its new endpoint in 30 s")
        time.sleep(0.001)
    return time.monotonic() - start


def service_rows(bed: Testbed) -> Rows:
    changes = [change_seconds(bed, BACKEND_PORTS[number % 2]) for number in range(1, 4)]
    yield "Service: until a change works, ms", statistics.median(changes) * 1000
    for name, flags in (("established connection", ()), ("new connection", NEW_CONNECTIONS)):
        with bed.cost("nginx") as cost:
            count, rate = wrk(bed, f"http://{bed.backend_ip}/", *flags)
        # The kernel evaluates the rules in the process that sends the packet.
        yield from load_rows(f"Service: {name}", count, rate, cost.server_cpu + cost.client_cpu)


def create_ingress(bed: Testbed) -> None:
    request = f"req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN={HOST} -keyout tls.key -out tls.crt"
    subprocess.run(["openssl", *request.split()], cwd=bed.files, check=True, capture_output=True)
    data = {name: base64.b64encode((bed.files / name).read_bytes()).decode() for name in ("tls.key", "tls.crt")}
    named = {"metadata": {"name": "shop"}}
    bed.node.request("POST", "/api/v1/namespaces/default/secrets", named | {"type": "kubernetes.io/tls", "data": data})
    path = {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "backend", "port": {"number": 80}}}}
    spec = {"rules": [{"host": HOST, "http": {"paths": [path]}}], "tls": [{"hosts": [HOST], "secretName": "shop"}]}
    bed.node.request("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", named | {"spec": spec})


def ingress_rows(bed: Testbed) -> Rows:
    host = bed.node.host
    create_ingress(bed)
    host.write_etc("hosts", f"127.0.0.1 localhost\n{host.address} {host.name} {HOST}\n")
    if bed.is_peer:
        ports = [f"--entrypoints.{each}" for each in ("web.address=:80", "secure.address=:443", "secure.http.tls=true")]
        offline = ["--global.checknewversion=false", "--global.sendanonymoususage=false"]
        host.start("traefik", "--providers.kubernetesingress", *ports, *offline, env={"KUBECONFIG": str(bed.node.kubeconfig)})
    wait_until("a response through the Ingress", lambda: bed.responding_port(host.address, HOST))
    for name, scheme, flags in (
        ("HTTP request", "http", ()),
        ("HTTPS request", "https", ()),
        ("new HTTP connection", "http", NEW_CONNECTIONS),
        ("new HTTPS connection", "https", NEW_CONNECTIONS),
    ):
        with bed.cost("haproxy", "traefik") as cost:
            count, rate = wrk(bed, f"{scheme}://{HOST}/", *flags)
        yield from load_rows(f"Ingress: {name}", count, rate, cost.server_cpu)
