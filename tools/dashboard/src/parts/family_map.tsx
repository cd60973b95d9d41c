import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { familyOf, relativeOf, type Relative } from "../api/family";
import { kindNamed, kindOf, pathOf } from "../api/kinds";
import type { Thing } from "../api/objects";
import { podsQuery } from "../api/pods";
import { objectLink } from "../route";
import { t } from "../text";
import { Badge, Note, OptionalLink } from "./blocks";
import { useObjects } from "./use";

const mostInColumn = 12;
const types = [
  "pods",
  "services",
  "persistentvolumeclaims",
  "replicasets.apps",
  "deployments.apps",
  "statefulsets.apps",
  "jobs.batch",
  "ingresses.networking.k8s.io",
];
/** From left to right; other types are taken for what makes pods. */
const columnOf: Record<string, number> = {
  Service: 1,
  ReplicaSet: 1,
  Job: 1,
  Pod: 2,
  PersistentVolumeClaim: 3,
  ConfigMap: 3,
  Secret: 3,
};

function curves(board: HTMLElement, links: readonly [string, string][]): string[] {
  const origin = board.getBoundingClientRect();
  const boxes = new Map(
    [...board.querySelectorAll<HTMLElement>("[data-id]")].map((box) => [
      box.dataset["id"],
      box.getBoundingClientRect(),
    ]),
  );
  return links.flatMap(([from, to]) => {
    const a = boxes.get(from);
    const b = boxes.get(to);
    if (!a || !b) return [];
    const dx = b.left - a.right;
    const dy = b.top + b.height / 2 - (a.top + a.height / 2);
    return [`M${a.right - origin.left} ${a.top + a.height / 2 - origin.top}c${dx / 2} 0 ${dx / 2} ${dy} ${dx} ${dy}`];
  });
}

/** The application around one object: people follow it by clicking. */
export function FamilyMap({ thing }: { thing: Thing }) {
  const ns = thing.metadata.namespace ?? "";
  const lists = types.map((type) => {
    const kind = kindNamed(type);
    return useObjects(kind ? pathOf(kind, ns) : "", (type === "pods" && podsQuery(thing)) || {}, relativeOf).items
      .value;
  });
  const self = relativeOf(thing);
  const family = useMemo(() => familyOf(self, lists.flat()), [thing, ...lists]);
  const board = useRef<HTMLDivElement>(null);
  const [lines, setLines] = useState<string[]>([]);
  useLayoutEffect(() => {
    if (board.current) setLines(curves(board.current, family.links));
  }, [family]);
  const columns: Relative[][] = [[], [], [], []];
  for (const member of family.members) columns[columnOf[member.kind] ?? 0]?.push(member);
  return (
    <>
      <Note>{t(family.links.length ? "mapHint" : "mapAlone")}</Note>
      <div class="panel scrolls">
        <div class="family" ref={board}>
          <svg aria-hidden="true">
            {lines.map((d, i) => (
              <path key={i} d={d} />
            ))}
          </svg>
          {columns.map(
            (members, at) =>
              members.length > 0 && (
                <ul key={at}>
                  {members.slice(0, mostInColumn).map((m) => {
                    const kind = kindOf(m.apiVersion, m.kind);
                    return (
                      <li key={m.id} data-id={m.id} class={m.id === self.id ? "this" : ""}>
                        <small>{m.kind}</small>
                        {m.state && <Badge text={m.state} />}
                        <OptionalLink href={kind && objectLink(kind, ns, m.name, { tab: "related" })}>
                          {m.name}
                        </OptionalLink>
                      </li>
                    );
                  })}
                  {members.length > mostInColumn && <li class="faint">{t("more", members.length - mostInColumn)}</li>}
                </ul>
              ),
          )}
        </div>
      </div>
    </>
  );
}
