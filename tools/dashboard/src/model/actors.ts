/** Percentiles of the last 15 to 30 seconds. */
export interface Timing {
  count?: number;
  busyNs?: number;
  queueP50Ns?: number;
  queueP99Ns?: number;
  handlerP50Ns?: number;
  handlerP99Ns?: number;
}

export interface Actor {
  id: number;
  parent: number;
  name: string;
  label?: string;
  roles?: string[];
  mailbox: number;
  handled: number;
  busyNs: number;
  ageNs: number;
  p99Ns: number;
  restarts: number;
  paused?: boolean;
  lastError?: string;
  /** Older nodes omit this and the following fields. */
  component?: string;
  recent?: Timing;
  types?: (Timing & { type: string })[];
  waitingNs?: number;
  runningNs?: number;
  runningType?: string;
  ownThread?: boolean;
}

export interface NodeSample {
  name: string;
  error?: string;
  memoryBytes?: number;
  components?: string[];
  disabled?: string[];
  actors?: Actor[];
}

export interface Rated extends Actor {
  node: string;
  /** The share of one thread's time. */
  busy: number;
  rate: number;
}

/** The threshold of `troupe inspect top`. */
export const slowNs = 50e6;
const alwaysSlowNs = 1e9;

export const actorName = (actor: Actor): string => actor.label ?? actor.name;
export const queueNs = (actor: Actor): number => Math.max(actor.recent?.queueP99Ns ?? 0, actor.waitingNs ?? 0);

/** Older nodes have only the percentile since the actor started. */
export function handlerNs(actor: Actor): number {
  return actor.component ? Math.max(actor.recent?.handlerP99Ns ?? 0, actor.runningNs ?? 0) : actor.p99Ns;
}

export function delayNs({ recent, waitingNs = 0, runningNs = 0 }: Actor): number {
  return Math.max((recent?.queueP99Ns ?? 0) + (recent?.handlerP99Ns ?? 0), waitingNs, runningNs);
}

/** Must match `actor_row::is_slow`, so that the dashboard and `troupe inspect top` agree. */
export function isSlow(actor: Actor): boolean {
  const { recent, waitingNs = 0, runningNs = 0 } = actor;
  if (delayNs(actor) >= alwaysSlowNs) return true;
  if (actor.ownThread && actor.name !== "log_writer") return false;
  return Math.max(recent?.handlerP99Ns ?? 0, recent?.queueP50Ns ?? 0, waitingNs, runningNs) >= slowNs;
}

/** Must match `has_only_spikes`. With few messages, one late message determines the 99th percentile. */
function hasOnlySpikes({ recent = {}, waitingNs = 0, runningNs = 0 }: Actor): boolean {
  const { count = 0, busyNs = 0, handlerP50Ns = 0, queueP50Ns = 0 } = recent;
  return Math.max(handlerP50Ns, queueP50Ns, busyNs / Math.max(count, 1), waitingNs, runningNs) < slowNs;
}

export function conditionOf(actors: readonly Actor[]): "paused" | "slow" | "spike" | undefined {
  if (actors.some((actor) => actor.paused)) return "paused";
  const delayed = actors.filter(isSlow);
  if (!delayed.length) return undefined;
  return delayed.every(hasOnlySpikes) ? "spike" : "slow";
}

export function slowestFirst(actors: readonly Rated[]): Rated[] {
  const paused = (actor: Actor) => Number(actor.paused ?? false);
  return [...actors].sort(
    (a, b) => paused(b) - paused(a) || delayNs(b) - delayNs(a) || b.mailbox - a.mailbox || b.busy - a.busy,
  );
}

/** Without an earlier sample of the same actor, the rates cover its whole life. */
export function rated(node: string, actor: Actor, earlier: Actor | undefined): Rated {
  const since = earlier && earlier.ageNs < actor.ageNs ? earlier : { ageNs: 0, busyNs: 0, handled: 0 };
  const elapsed = actor.ageNs - since.ageNs || Infinity;
  const busy = (actor.busyNs - since.busyNs) / elapsed;
  return { ...actor, node, busy, rate: (1e9 * (actor.handled - since.handled)) / elapsed };
}

export function ratedActors(nodes: readonly NodeSample[], before: readonly Rated[]): Rated[] {
  const earlier = new Map(before.map((actor) => [`${actor.node}/${actor.id}`, actor]));
  return nodes.flatMap(({ name, actors = [] }) =>
    actors.map((actor) => rated(name, actor, earlier.get(`${name}/${actor.id}`))),
  );
}

export function groupBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): Map<string, Item[]> {
  const groups = new Map<string, Item[]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group) group.push(item);
    else groups.set(keyOf(item), [item]);
  }
  return groups;
}

/** One actor, or a group that can be expanded. */
export interface ActorRow {
  key: string;
  title: string;
  depth: number;
  members: Rated[];
  actor?: Rated;
}

export function rowOf(actor: Rated, depth = 0): ActorRow {
  return { key: `${actor.node}/${actor.id}`, title: actorName(actor), depth, members: [actor], actor };
}

/** Groups by component, then by kind. The actors of older nodes are in a group with an empty title. */
export function groupedRows(actors: readonly Rated[], isOpen: (key: string) => boolean): ActorRow[] {
  const byName = [...actors].sort((a, b) => actorName(a).localeCompare(actorName(b)));
  const group = (row: ActorRow, children: () => ActorRow[]) => [row, ...(isOpen(row.key) ? children() : [])];
  const kinds = (component: string, all: Rated[]) =>
    [...groupBy(all, (actor) => actorName(actor).split("/")[0] ?? "")].flatMap(([title, members]) =>
      members.length < 4
        ? members.map((actor) => rowOf(actor, 1))
        : group({ key: `${component} ${title}`, title, depth: 1, members }, () => members.map((a) => rowOf(a, 2))),
    );
  return [...groupBy(byName, (actor) => actor.component ?? "")]
    .sort(([a], [b]) => Number(!a) - Number(!b) || a.localeCompare(b))
    .flatMap(([title, members]) => group({ key: title, title, depth: 0, members }, () => kinds(title, members)));
}

/** Lists each actor below its parent, which always has a lower ID. */
export function treeRows(actors: readonly Rated[]): ActorRow[] {
  const known = new Set(actors.map(({ node, id }) => `${node}/${id}`));
  const children = groupBy(actors, ({ node, id, parent }) =>
    parent < id && known.has(`${node}/${parent}`) ? `${node}/${parent}` : "",
  );
  const below = (key: string, depth: number): ActorRow[] =>
    (children.get(key) ?? []).map((actor) => rowOf(actor, depth)).flatMap((row) => [row, ...below(row.key, depth + 1)]);
  return below("", 0);
}
