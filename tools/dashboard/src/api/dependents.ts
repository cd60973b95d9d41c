import { get } from "./http";
import { kinds, pathOf, type Kind } from "./kinds";
import type { Thing } from "./objects";

export interface Named {
  kind: Kind;
  metadata: Thing["metadata"];
}

const accept = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io";

/** Types whose objects are kept, and have names that mean something. */
function isLasting(kind: Kind): boolean {
  return kind.verbs.has("list") && kind.verbs.has("watch") && kind.resource !== "events";
}

/** Of all objects that the user may list: in one namespace, or in all and outside of them. */
export async function everything(ns: string): Promise<Named[]> {
  const wanted = kinds.value.filter((kind) => isLasting(kind) && (!ns || kind.namespaced));
  const lists = wanted.map(async (kind) => {
    const list = await get<{ items: Named[] | null }>(pathOf(kind, ns), { accept }).catch(() => ({ items: [] }));
    return (list.items ?? []).map(({ metadata }) => {
      delete metadata.managedFields;
      delete metadata.annotations;
      return { kind, metadata };
    });
  });
  return (await Promise.all(lists)).flat();
}

/** What is deleted with an object: what has no other owner left then, and all that is in a namespace. */
export async function dependentsOf(thing: Thing): Promise<Named[]> {
  if (thing.apiVersion === "v1" && thing.kind === "Namespace") return everything(thing.metadata.name);
  const all = await everything(thing.metadata.namespace ?? "");
  if (thing.kind === "CustomResourceDefinition")
    return all.filter(({ kind }) => `${kind.resource}.${kind.group}` === thing.metadata.name);
  const going = new Set([thing.metadata.uid]);
  const found: Named[] = [];
  for (let before = -1; before < found.length;) {
    before = found.length;
    for (const each of all) {
      const { uid, ownerReferences = [] } = each.metadata;
      if (going.has(uid) || !ownerReferences.length || !ownerReferences.every((owner) => going.has(owner.uid)))
        continue;
      going.add(uid);
      found.push(each);
    }
  }
  return found;
}
