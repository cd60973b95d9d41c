"""Reads and creates objects over HTTPS, with the results that kubectl would give.

Starting kubectl costs a hundred times more CPU time than its request. Tests therefore set up and poll through this module. It
covers only the common cases, and raises `NeedsKubectl` for the others.
"""

import argparse
import dataclasses
import functools
import http.client
import json
import pathlib
import re
import ssl
import urllib.parse
from typing import Any

from api_client import Connection, tls_context

Object = dict[str, Any]
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
AGGREGATED_DISCOVERY = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"


class NeedsKubectl(Exception):
    """kubectl must do this, because it involves other flags, credentials, a merge or a retry."""


class RequestFailed(Exception):
    def __init__(self, code: int, message: str) -> None:
        super().__init__(message)
        self.code = code


@dataclasses.dataclass(frozen=True)
class Resource:
    group: str
    version: str
    plural: str
    kind: str
    namespaced: bool
    short_names: tuple[str, ...]

    @property
    def api_version(self) -> str:
        return f"{self.group}/{self.version}".lstrip("/")

    def is_named(self, text: str) -> bool:
        """`text` is NAME, NAME.GROUP or NAME.VERSION.GROUP."""
        name, _, rest = text.lower().partition(".")
        names = self.plural, self.kind.lower(), *self.short_names
        return name in names and rest in ("", self.group, f"{self.version}.{self.group}")

    def path(self, namespace: str | None) -> str:
        scope = f"/namespaces/{namespace}" if namespace and self.namespaced else ""
        return f"/{'apis' if self.group else 'api'}/{self.api_version}{scope}/{self.plural}"


class GetArguments(argparse.ArgumentParser):
    def __init__(self) -> None:
        super().__init__(add_help=False, allow_abbrev=False)
        self.add_argument("words", nargs="*")
        self.add_argument("-l", dest="labelSelector")
        self.add_argument("--field-selector", dest="fieldSelector")
        self.add_argument("-A", "--all-namespaces", action="store_true")
        self.add_argument("--request-timeout", type=lambda text: int(text.removesuffix("s")), default=180)

    def error(self, message: str) -> Any:
        raise NeedsKubectl(message)


def parse_discovery(document: Object) -> list[Resource]:
    """Keeps the order of the server, which lists preferred groups and versions first."""
    return [
        Resource(
            group["metadata"].get("name", ""),
            version["version"],
            each["resource"],
            each["responseKind"]["kind"],
            each["scope"] == "Namespaced",
            tuple(each.get("shortNames", ())),
        )
        for group in document.get("items", ())
        for version in group["versions"]
        for each in version.get("resources", ())
        if "responseKind" in each
    ]


def without_managed_fields(item: Object) -> Object:
    item["metadata"].pop("managedFields", None)
    return item


def with_last_applied(item: Object) -> Object:
    """Adds the annotation from which a later `kubectl apply` learns which fields it must delete."""
    metadata = item["metadata"] | {"annotations": item["metadata"].get("annotations", {})}
    applied = json.dumps(item | {"metadata": metadata}, sort_keys=True, separators=(",", ":"), ensure_ascii=False) + "\n"
    return item | {"metadata": metadata | {"annotations": metadata["annotations"] | {LAST_APPLIED: applied}}}


@functools.lru_cache(maxsize=32)
def read_kubeconfig(text: str) -> tuple[str, ssl.SSLContext]:
    keys = re.findall(r"([\w-]+):[ \n]", text)
    if keys.count("server") != 1 or keys.count("client-key-data") != 1 or {"namespace", "token", "tls-server-name"} & set(keys):
        raise NeedsKubectl("the kubeconfig is not that of one administrator")
    return re.findall(r'server: "?([^"\s]+)', text)[0], tls_context(text)


# The built-in resources, by kubeconfig. Others are looked up for each request, because tests change them.
built_in: dict[str, list[Resource]] = {}


class Objects:
    """Like kubectl, this reads the kubeconfig and connects again for each use. `host` opens the connections."""

    def __init__(self, kubeconfig: str, namespace: str | None, host: Any, server: str = "") -> None:
        try:
            own_server, self.context = read_kubeconfig(pathlib.Path(kubeconfig).read_text())
        except (OSError, AttributeError) as error:
            raise NeedsKubectl(error) from None
        self.kubeconfig, self.namespace, self.host, self.seconds = kubeconfig, namespace or "default", host, 180
        self.server = urllib.parse.urlsplit(server or own_server)

    def request(self, method: str, path: str, body: Object | None = None, accept: str = "application/json") -> Object:
        connection = Connection(self.context, self.host, (self.server.hostname, self.server.port), self.seconds)
        try:
            headers = {"Accept": accept, "Content-Type": "application/json"}
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            content = response.read()
        except (TimeoutError, ConnectionRefusedError) as error:
            raise RequestFailed(0, f"{method} {self.server.geturl()}{path}: {error}") from None
        except (OSError, http.client.HTTPException) as error:
            raise NeedsKubectl(error) from None
        finally:
            connection.close()
        if response.getheader("Retry-After"):
            raise NeedsKubectl("the server asks for a retry")
        if response.status >= 300:
            raise RequestFailed(response.status, f"{method} {path}: {response.status} {content.decode(errors='replace')}")
        return dict(json.loads(content))

    def resource(self, matches: Any) -> Resource:
        if found := next(filter(matches, built_in.get(self.kubeconfig, ())), None):
            return found
        try:
            documents = [self.request("GET", path, accept=AGGREGATED_DISCOVERY) for path in ("/api", "/apis")]
        except RequestFailed as error:
            raise (NeedsKubectl(error) if error.code else error) from None
        resources = [resource for document in documents for resource in parse_discovery(document)]
        built_in[self.kubeconfig] = [each for each in resources if "." not in each.group or each.group.endswith(".k8s.io")]
        if found := next(filter(matches, resources), None):
            return found
        raise NeedsKubectl("the server has no such resource")

    def get(self, *arguments: str) -> Object:
        """Returns the output of `kubectl get ARGUMENTS -o json`."""
        options = GetArguments().parse_args(arguments)
        self.seconds = options.request_timeout
        types, *names = options.words
        if "/" in types and not names:
            types, *names = types.split("/")
        if "/" in types or (names and ("," in types or options.labelSelector or options.fieldSelector)):
            raise NeedsKubectl("unusual arguments")
        selectors = {key: value for key in ("labelSelector", "fieldSelector") if (value := getattr(options, key))}
        items: list[Object] = []
        for text in types.split(","):
            resource = self.resource(lambda each, text=text: each.is_named(text))
            path = resource.path(None if options.all_namespaces else self.namespace)
            if names:
                items += [self.request("GET", f"{path}/{urllib.parse.quote(name)}") for name in names]
            else:
                listed = self.request("GET", f"{path}?{urllib.parse.urlencode(selectors)}")["items"]
                items += [{"apiVersion": resource.api_version, "kind": resource.kind} | item for item in listed]
        items = list(map(without_managed_fields, items))
        return (
            items[0]
            if len(names) == 1
            else {"apiVersion": "v1", "kind": "List", "items": items, "metadata": {"resourceVersion": ""}}
        )

    def create(self, item: Object) -> Object:
        """Does what `kubectl apply` does for an object that does not exist yet."""
        resource = self.resource(lambda each: (each.api_version, each.kind) == (item.get("apiVersion"), item.get("kind")))
        namespace = item["metadata"].get("namespace", self.namespace)
        if resource.namespaced:
            item = item | {"metadata": item["metadata"] | {"namespace": namespace}}
        query = "fieldManager=kubectl-client-side-apply&fieldValidation=Strict"
        try:
            return self.request("POST", f"{resource.path(namespace)}?{query}", with_last_applied(item))
        except RequestFailed as error:
            # If the object exists, admission or a quota can reject the request before the conflict shows.
            raise (NeedsKubectl(error) if error.code else error) from None
