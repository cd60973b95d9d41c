export const categories = ["queue", "handler", "disk", "network", "outside", "timer", "unknown"] as const;
export type Category = (typeof categories)[number];

/** A newer server may have more categories. */
export function categoryOf(name: string): Category {
  return categories.find((each) => each === name) ?? "unknown";
}

export interface Segment {
  category: string;
  durationNs: number;
}

export interface Step {
  node: string;
  actor: string;
  actorId: number;
  /** Further actors whose short steps are folded into this one. */
  otherActors?: string[];
  name: string;
  detail: string;
  startNs: number;
  durationNs: number;
  critical: boolean;
  milestone: boolean;
  failed: boolean;
  segments: Segment[];
}

export type Bar = Pick<Step, "startNs" | "durationNs" | "segments">;

export interface Phase {
  name: string;
  object: string;
  objectCount: number;
  durationNs: number;
  failed: boolean;
  /** The time since the last step of an unfinished phase. */
  waitingNs: number;
  bars: Bar[];
  rows: Step[];
  hiddenRows: number;
}

export interface Waterfall {
  title: string;
  elapsedNs: number;
  spanCount: number;
  hiddenSpans: number;
  finished: boolean;
  pending: string[];
  warnings: string[];
  categories: Record<string, number>;
  rows: Step[];
  contributors: (Segment & Pick<Step, "node" | "actor" | "actorId" | "detail">)[];
  /** An older server sends none of the following. */
  phases?: Phase[];
  observations?: string[];
  podCount?: number;
  unchanged?: boolean;
}

/** Steps outside the critical path can begin before it and end after it. */
export function timeAxis(steps: readonly Pick<Step, "startNs" | "durationNs">[]): {
  startNs: number;
  lengthNs: number;
} {
  const startNs = steps.reduce((first, step) => Math.min(first, step.startNs), 0);
  const endNs = steps.reduce((last, step) => Math.max(last, step.startNs + step.durationNs), 1);
  return { startNs, lengthNs: endNs - startNs };
}

/** Merges the lists of all nodes. */
export function newestFirst<Node extends { name: string }, Item extends { ageMs: number }>(
  nodes: readonly Node[],
  itemsOf: (node: Node) => Item[] | undefined,
): (Item & { node: string })[] {
  return nodes
    .flatMap((node) => (itemsOf(node) ?? []).map((item) => ({ ...item, node: node.name })))
    .sort((a, b) => a.ageMs - b.ageMs);
}
