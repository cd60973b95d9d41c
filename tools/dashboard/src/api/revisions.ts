import { send } from "./http";
import { pathOf } from "./kinds";
import type { Place, Thing } from "./objects";

export interface Template {
  metadata?: { labels?: Record<string, string> };
  spec?: { containers?: { image?: string }[] };
}

/** A version of the pods of a workload. */
export interface Revision {
  number: number;
  owner: string | undefined;
  created: string | undefined;
  cause: string;
  template: Template;
}

/** The type in which workloads of a kind keep their history. */
export const historyIn: Record<string, string> = {
  "deployments.apps": "replicasets.apps",
  "statefulsets.apps": "controllerrevisions.apps",
  "daemonsets.apps": "controllerrevisions.apps",
};

/** Of a replica set or a controller revision, without what its controller has added to the template. */
export function revisionOf(thing: Thing): Revision {
  const { annotations = {}, ownerReferences, creationTimestamp } = thing.metadata;
  const holder = (thing["data"] ?? thing) as { spec?: { template?: Template & { $patch?: string } } };
  const template = holder.spec?.template ?? {};
  delete template.$patch;
  delete template.metadata?.labels?.["pod-template-hash"];
  return {
    number: Number(thing["revision"] ?? annotations["deployment.kubernetes.io/revision"] ?? 0),
    owner: ownerReferences?.find((owner) => owner.controller)?.uid,
    created: creationTimestamp,
    cause: annotations["kubernetes.io/change-cause"] ?? "",
    template,
  };
}

export function rollBack({ kind, ns, name }: Place, to: Revision): Promise<unknown> {
  const change = [{ op: "replace", path: "/spec/template", value: to.template }];
  return send("PATCH", pathOf(kind, ns, name), change, "application/json-patch+json");
}
