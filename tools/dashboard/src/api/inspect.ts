import type { Query } from "./live";
import { nameOf } from "./kinds";
import type { Place } from "./objects";

/** What each node has said, or why it has not. */
export interface OfNodes<Told> {
  nodes: (Partial<Told> & { name: string; error?: string })[];
}

export interface Why {
  reasons: { object: string; reason: string; message: string; fix?: string; rootCause?: boolean }[];
  /** These three are missing in responses of older servers. */
  checked?: string;
  notChecked?: string;
  healthy?: boolean;
}

/** The root cause goes first. Older servers do not mark it, so pods go before their owners. */
export function byCause({ reasons }: Why): Why["reasons"] {
  const rank = ({ object, reason, rootCause }: Why["reasons"][number]) =>
    rootCause ? -1 : (reason === "NotReady" ? 2 : 0) + (object.startsWith("pod/") ? 0 : 1);
  return [...reasons].sort((a, b) => rank(a) - rank(b));
}

export function inspectPath(what: string, query: Query = {}): string {
  return `/troupe/v1/inspect/${what}?${new URLSearchParams(query)}`;
}

export function aboutObject(what: "why" | "follow", { kind, ns, name }: Place): string {
  return inspectPath(what, { object: `${nameOf(kind)}/${name}`, namespace: ns });
}
