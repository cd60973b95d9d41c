import type { Kind } from "../api/kinds";

const order = ["workloads", "network", "storage", "configuration", "access", "cluster", "extensions"] as const;
type Section = (typeof order)[number];

const byGroup: Record<string, Section> = {
  apps: "workloads",
  batch: "workloads",
  autoscaling: "workloads",
  "networking.k8s.io": "network",
  "discovery.k8s.io": "network",
  "gateway.networking.k8s.io": "network",
  "storage.k8s.io": "storage",
  "snapshot.storage.k8s.io": "storage",
  policy: "configuration",
  "scheduling.k8s.io": "configuration",
  "flowcontrol.apiserver.k8s.io": "configuration",
  "admissionregistration.k8s.io": "configuration",
  "rbac.authorization.k8s.io": "access",
  "certificates.k8s.io": "access",
  "coordination.k8s.io": "cluster",
  "apiextensions.k8s.io": "cluster",
  "apiregistration.k8s.io": "cluster",
  "node.k8s.io": "cluster",
  "resource.k8s.io": "cluster",
  "storagemigration.k8s.io": "cluster",
};

const ofCore: Record<string, Section> = {
  pods: "workloads",
  replicationcontrollers: "workloads",
  podtemplates: "workloads",
  services: "network",
  endpoints: "network",
  persistentvolumes: "storage",
  persistentvolumeclaims: "storage",
  configmaps: "configuration",
  secrets: "configuration",
  resourcequotas: "configuration",
  limitranges: "configuration",
  serviceaccounts: "access",
};

/** What people look for most comes first. */
const first = [
  "pods",
  "deployments",
  "statefulsets",
  "daemonsets",
  "jobs",
  "cronjobs",
  "services",
  "ingresses",
  "networkpolicies",
  "persistentvolumeclaims",
  "persistentvolumes",
  "storageclasses",
  "configmaps",
  "secrets",
  "serviceaccounts",
  "roles",
  "rolebindings",
  "clusterroles",
  "clusterrolebindings",
  "nodes",
  "namespaces",
  "events",
];

/** Second views of what other lists show. */
export function isRepeated(kind: Kind): boolean {
  return kind.group === "events.k8s.io" || kind.group === "metrics.k8s.io";
}

/** The others are in the menu on request; types that somebody has added are always. */
export function isCommon(kind: Kind): boolean {
  return first.includes(kind.resource) || sectionOf(kind) === "extensions";
}

function sectionOf(kind: Kind): Section {
  return kind.group ? (byGroup[kind.group] ?? "extensions") : (ofCore[kind.resource] ?? "cluster");
}

function rank(kind: Kind): number {
  const at = first.indexOf(kind.resource);
  return at < 0 ? first.length : at;
}

export function sections(kinds: readonly Kind[]): { title: Section; kinds: Kind[] }[] {
  const found = new Map<Section, Kind[]>(order.map((title) => [title, []]));
  for (const kind of kinds) {
    if (kind.verbs.has("list") && !isRepeated(kind)) found.get(sectionOf(kind))?.push(kind);
  }
  return [...found]
    .map(([title, all]) => ({ title, kinds: all.sort((a, b) => rank(a) - rank(b) || a.kind.localeCompare(b.kind)) }))
    .filter((section) => section.kinds.length > 0);
}

/** "Network Policies" for NetworkPolicy. */
export function plural(kind: Kind): string {
  const words = kind.kind.replace(/([a-z])([A-Z])/g, "$1 $2").replace(/([A-Z]+)([A-Z][a-z])/g, "$1 $2");
  if (/s$/.test(kind.resource) && words.toLowerCase().replaceAll(" ", "") === kind.resource) return words;
  if (/[^aeiou]y$/.test(words)) return `${words.slice(0, -1)}ies`;
  return /(s|x|ch|sh)$/.test(words) ? `${words}es` : `${words}s`;
}
