import { signal } from "@preact/signals";
import { get } from "./http";

/** A type of objects, as the server describes it: what comes later appears by itself. */
export interface Kind {
  group: string;
  version: string;
  resource: string;
  kind: string;
  namespaced: boolean;
  verbs: ReadonlySet<string>;
  shortNames: readonly string[];
  subresources: ReadonlySet<string>;
}

interface Discovered {
  items: {
    metadata?: { name?: string };
    versions: {
      version: string;
      resources?: {
        resource: string;
        responseKind?: { kind: string };
        scope: string;
        verbs: string[];
        shortNames?: string[];
        subresources?: { subresource: string }[];
      }[];
    }[];
  }[];
}

export const kinds = signal<readonly Kind[]>([]);

const accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";

let described = "";

export async function discover(): Promise<void> {
  const lists = await Promise.all(["/api", "/apis"].map((path) => get<Discovered>(path, { accept })));
  const text = JSON.stringify(lists);
  if (text === described) return;
  described = text;
  const found = new Map<string, Kind>();
  for (const group of lists.flatMap((list) => list.items))
    for (const version of group.versions)
      for (const r of version.resources ?? []) {
        const name = group.metadata?.name ?? "";
        const key = `${r.resource}.${name}`;
        // The server names the version that it likes best first.
        if (found.has(key) || !r.responseKind) continue;
        found.set(key, {
          group: name,
          version: version.version,
          resource: r.resource,
          kind: r.responseKind.kind,
          namespaced: r.scope === "Namespaced",
          verbs: new Set(r.verbs),
          shortNames: r.shortNames ?? [],
          subresources: new Set((r.subresources ?? []).map((s) => s.subresource)),
        });
      }
  kinds.value = [...found.values()].sort((a, b) => a.kind.localeCompare(b.kind));
}

/** "deployments.apps", "pods": how a type is called in addresses of pages. */
export function nameOf(kind: Kind): string {
  return kind.group ? `${kind.resource}.${kind.group}` : kind.resource;
}

export function kindNamed(name: string): Kind | undefined {
  return kinds.value.find((kind) => nameOf(kind) === name);
}

/** Of an object that another one refers to. */
export function kindOf(apiVersion: string, kind: string): Kind | undefined {
  const group = apiVersion.includes("/") ? apiVersion.slice(0, apiVersion.indexOf("/")) : "";
  return kinds.value.find((k) => k.group === group && k.kind === kind);
}

/** Names come from other users' references. Servers decode a path before they split it, so escape these twice. */
function segmentOf(name: string): string {
  return encodeURIComponent(name.replaceAll("/", "%2F").replace(/^\.(?=\.?$)/, "%2E"));
}

export function pathOf(kind: Kind, ns = "", name = "", subresource = ""): string {
  const parts = kind.group ? ["apis", kind.group, kind.version] : ["api", kind.version];
  if (kind.namespaced && ns) parts.push("namespaces", ns);
  parts.push(kind.resource);
  if (name) parts.push(name);
  if (subresource) parts.push(subresource);
  return `/${parts.map(segmentOf).join("/")}`;
}
