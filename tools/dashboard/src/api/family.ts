import type { Reference, Thing } from "./objects";
import { containersOf, specOf, statusesOf } from "./pods";

/** What the map needs to know of an object; a namespace may have thousands. */
export interface Relative {
  id: string;
  apiVersion: string;
  kind: string;
  name: string;
  state: string;
  owners: Reference[];
  /** What it names: the volumes of a pod, the services of an ingress. */
  uses: Reference[];
  labels: Record<string, string>;
  /** Of a service. */
  selector: [string, string][];
  /** A replica set of a version that is gone has no pods and says nothing. */
  spent: boolean;
}
export interface Family {
  members: Relative[];
  links: [string, string][];
}

interface IngressSpec {
  defaultBackend?: { service?: { name: string } };
  rules?: { http?: { paths: { backend: { service?: { name: string } } }[] } }[];
}

function idOf({ kind, name }: { kind: string; name: string }): string {
  return `${kind}/${name}`;
}

function usesOf(thing: Thing): Reference[] {
  const named = (kind: string, names: (string | undefined)[]) =>
    [...new Set(names)].flatMap((name) => (name ? [{ apiVersion: "v1", kind, name }] : []));
  if (thing.kind === "Ingress") {
    const { defaultBackend, rules = [] } = (thing.spec ?? {}) as IngressSpec;
    const backends = [defaultBackend, ...rules.flatMap((rule) => rule.http?.paths ?? []).map((path) => path.backend)];
    return named(
      "Service",
      backends.map((backend) => backend?.service?.name),
    );
  }
  if (thing.kind !== "Pod") return [];
  const { volumes = [] } = specOf(thing);
  const sources = containersOf(specOf(thing)).flatMap((container) => container.envFrom ?? []);
  const values = containersOf(specOf(thing)).flatMap((container) => container.env ?? []);
  return [
    ...named(
      "PersistentVolumeClaim",
      volumes.map((v) => v.persistentVolumeClaim?.claimName),
    ),
    ...named("ConfigMap", [
      ...volumes.map((v) => v.configMap?.name),
      ...sources.map((source) => source.configMapRef?.name),
      ...values.map((value) => value.valueFrom?.configMapKeyRef?.name),
    ]),
    ...named("Secret", [
      ...volumes.map((v) => v.secret?.secretName),
      ...sources.map((source) => source.secretRef?.name),
      ...values.map((value) => value.valueFrom?.secretKeyRef?.name),
    ]),
  ];
}

function stateOf(thing: Thing): string {
  if (thing.metadata.deletionTimestamp) return "Terminating";
  const wanted = thing.spec?.["replicas"];
  if (typeof wanted === "number") return `${String(thing.status?.["readyReplicas"] ?? 0)}/${wanted}`;
  const waiting = thing.kind === "Pod" ? statusesOf(thing).find((s) => s.state?.waiting) : undefined;
  return waiting?.state?.waiting?.reason ?? String(thing.status?.["phase"] ?? "");
}

export function relativeOf(thing: Thing): Relative {
  const { apiVersion, kind, metadata } = thing;
  return {
    id: idOf({ kind, name: metadata.name }),
    apiVersion,
    kind,
    name: metadata.name,
    state: stateOf(thing),
    owners: metadata.ownerReferences ?? [],
    uses: usesOf(thing),
    labels: metadata.labels ?? {},
    selector: kind === "Service" ? Object.entries((thing.spec?.["selector"] ?? {}) as Record<string, string>) : [],
    spent: kind === "ReplicaSet" && thing.spec?.["replicas"] === 0 && !thing.status?.["replicas"],
  };
}

/** Of an object of which only a reference is known. */
function stranger(to: Reference): Relative {
  return relativeOf({
    apiVersion: to.apiVersion ?? "",
    kind: to.kind,
    metadata: { name: to.name },
    spec: { containers: [] },
  });
}

/**
 * The application around one object. Links point from who leads to whom it leads to: ingress, service or owner, pod,
 * what it uses. The family is all that the object leads to, and all that leads to these, up to its pods.
 */
export function familyOf(start: Relative, known: readonly Relative[]): Family {
  const all = new Map([...known.filter((each) => !each.spent), start].map((each) => [each.id, each]));
  const links: [string, string][] = [];
  const services = known.filter((each) => each.selector.length > 0);
  const meet = (to: Reference) => {
    if (!all.has(idOf(to))) all.set(idOf(to), stranger(to));
    return idOf(to);
  };
  for (const each of [...all.values()]) {
    for (const owner of each.owners) links.push([meet(owner), each.id]);
    for (const used of each.uses) links.push([each.id, meet(used)]);
    if (each.kind !== "Pod") continue;
    for (const service of services)
      if (service.selector.every(([key, value]) => each.labels[key] === value)) links.push([service.id, each.id]);
  }
  const reach = (from: Iterable<string>, side: 0 | 1) => {
    const next = new Map<string, string[]>();
    for (const link of links) {
      const ends = next.get(link[side]) ?? [];
      ends.push(side ? link[0] : link[1]);
      next.set(link[side], ends);
    }
    const found = new Set(from);
    for (const id of found) for (const other of next.get(id) ?? []) found.add(other);
    return found;
  };
  const below = reach([start.id], 0);
  // Others who use the same secret are not of the family.
  const shared = (id: string) => /^(ConfigMap|Secret|PersistentVolumeClaim)\//.test(id) && id !== start.id;
  const ids = new Set([
    ...below,
    ...reach(
      [...below].filter((id) => !shared(id)),
      1,
    ),
  ]);
  return {
    members: [...ids].flatMap((id) => all.get(id) ?? []),
    links: links.filter(([from, to]) => ids.has(from) && ids.has(to)),
  };
}
