"""A node with a client pod, a server pod and Services. Programs of this machine run in the pods' network namespaces."""

import contextlib
import dataclasses
import http.client
import os
import pathlib
import resource
import secrets
import subprocess
import time
from collections.abc import Iterator

from systems import HostFailure, Json, KubernetesNode, Node, wait_until  # type: ignore[import-not-found]
from usage import cpu_seconds, system_processes  # type: ignore[import-not-found]

Rows = Iterator[tuple[str, float]]
SERVICES = 100
SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
BACKEND_PORTS = (8081, 8082)
NGINX_CONFIG = """
daemon off; master_process off; pid /run/backend.pid;
events {{ worker_connections 1024; }}
http {{
  access_log off; keepalive_requests 100000000;
  client_body_temp_path /run/backend; proxy_temp_path /run/backend; fastcgi_temp_path /run/backend;
  uwsgi_temp_path /run/backend; scgi_temp_path /run/backend;
  server {{ listen {0}; listen {1}; return 200 $server_port; }}
}}
"""


@dataclasses.dataclass
class Pod:
    address: str
    pid: int

    def command(self, *words: str) -> list[str]:
        """The command must start on the host, which has its own process IDs."""
        depth = len(namespace_pids(os.getpid()))
        return ["nsenter", "--net", f"--target={namespace_pids(self.pid)[depth]}", "--", *words]


@dataclasses.dataclass
class Cost:
    seconds: float = 0
    server_cpu: float = 0
    client_cpu: float = 0


def namespace_pids(pid: int) -> list[str]:
    return pathlib.Path(f"/proc/{pid}/status").read_text().split("NSpid:")[1].splitlines()[0].split()


def endpoint_slice(name: str, address: str, port: int, protocol: str = "TCP") -> Json:
    return {
        "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
        "addressType": "IPv4",
        "endpoints": [{"addresses": [address]}],
        "ports": [{"port": port, "protocol": protocol}],
    }


class Testbed:
    """`seconds` is the duration of each load, and `files` is a directory that all runs share."""

    def __init__(self, node: Node, troupe: str, files: pathlib.Path, seconds: int) -> None:
        self.node, self.troupe, self.files, self.seconds = node, troupe, files, seconds
        self.is_peer = isinstance(node, KubernetesNode)
        self.client, self.server = self.start_pod("client"), self.start_pod("server")
        config = self.write("nginx.conf", NGINX_CONFIG.format(*BACKEND_PORTS))
        node.host.start(*self.server.command("nginx", "-e", "stderr", "-c", config))
        for number in range(SERVICES):
            self.create_service(f"service-{number}")
        self.backend_ip = self.create_service("backend")
        wait_until("a response through the Service", lambda: self.responding_port(self.backend_ip))

    def write(self, name: str, text: str) -> str:
        (self.files / name).write_text(text)
        return str(self.files / name)

    def start_pod(self, name: str) -> Pod:
        marker = secrets.token_hex(8)
        self.node.deploy(name, 1, {"command": ["/bin/serve", marker]})
        pods = self.node.request("GET", f"/api/v1/namespaces/default/pods?labelSelector=app%3D{name}")
        found = subprocess.run(["pgrep", "--oldest", "--full", marker], capture_output=True, check=False).stdout
        if not found:
            raise HostFailure(f"the pod {name} is ready, but has no process")
        return Pod(pods["items"][0]["status"]["podIP"], int(found))

    def create_service(self, name: str, spec: Json | None = None, endpoints: Json | None = None) -> str:
        """Returns the cluster IP. By default, port 80 leads to the server pod."""
        service = {"metadata": {"name": name}, "spec": spec or {"ports": [{"port": 80}]}}
        created = self.node.request("POST", "/api/v1/namespaces/default/services", service)
        self.node.request("POST", SLICES, endpoints or endpoint_slice(name, self.server.address, BACKEND_PORTS[0]))
        return str(created["spec"]["clusterIP"])

    def responding_port(self, address: str, host: str = "backend") -> int | None:
        """Sends a request from the host on a new connection, and returns the port on which the server pod received it."""
        connection = http.client.HTTPConnection(address, timeout=0.2)
        with self.node.host.network(), contextlib.closing(connection), contextlib.suppress(OSError):
            connection.request("GET", "/", headers={"Host": host})
            response = connection.getresponse()
            return int(response.read()) if response.status == 200 else None
        return None

    @contextlib.contextmanager
    def cost(self, *servers: str) -> Iterator[Cost]:
        """Measures the block. The servers are process names, and the clients are the commands that the block runs."""
        pids = [pid for pid, name in system_processes(self.node.host).items() if name.startswith(servers)]
        if not pids:
            raise HostFailure(f"no process is named {' or '.join(servers)}")

        def read() -> tuple[float, float, float]:
            children = resource.getrusage(resource.RUSAGE_CHILDREN)
            return time.monotonic(), sum(map(cpu_seconds, pids)), children.ru_utime + children.ru_stime

        cost, before = Cost(), read()
        yield cost
        cost.seconds, cost.server_cpu, cost.client_cpu = (end - start for start, end in zip(before, read(), strict=True))


def load_rows(name: str, count: int, rate: float, cpu: float) -> Rows:
    yield f"{name}, µs", 1e6 / rate
    yield f"{name}, CPU µs", cpu * 1e6 / count
