import type { Query } from "./live";
import { nameOf } from "./kinds";
import type { Place } from "./objects";

/** What each node has said, or why it has not. */
export interface OfNodes<Told> {
  nodes: (Partial<Told> & { name: string; error?: string })[];
}

export interface Why {
  reasons: { object: string; reason: string; message: string }[];
  /** These three are missing in responses of older servers. */
  checked?: string;
  notChecked?: string;
  healthy?: boolean;
}

/** What is wrong with a pod is the cause of what is wrong with its owners, and goes first. */
export function byCause({ reasons }: Why): Why["reasons"] {
  const rank = ({ object, reason }: Why["reasons"][number]) =>
    (reason === "NotReady" ? 2 : 0) + (object.startsWith("pod/") ? 0 : 1);
  return [...reasons].sort((a, b) => rank(a) - rank(b));
}

export function inspectPath(what: string, query: Query = {}): string {
  return `/troupe/v1/inspect/${what}?${new URLSearchParams(query)}`;
}

export function aboutObject(what: "why" | "follow", { kind, ns, name }: Place): string {
  return inspectPath(what, { object: `${nameOf(kind)}/${name}`, namespace: ns });
}
