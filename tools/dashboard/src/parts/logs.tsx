import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { readLog, type LogLine, type LogSource } from "../api/logs";
import type { Thing } from "../api/objects";
import { podsPath, podsQuery, statusesOf } from "../api/pods";
import { t } from "../text";
import { Check, Filter, Note, Problem } from "./blocks";
import { useObjects } from "./use";

interface Line extends LogLine {
  id: number;
  source: Source;
}
interface Source extends LogSource {
  /** Another one for each run of the container. */
  id: string;
  runs: boolean;
}

const linesKept = 20_000;
const linesShown = 2000;
const sourcesMax = 30;
const colours = 6;

/** The containers of a pod that have written something, or may have. */
function sourcesOf(pod: Thing): Source[] {
  const { namespace: ns = "", name, uid = "" } = pod.metadata;
  return statusesOf(pod).flatMap(({ name: container, restartCount, state }) => {
    const run = (number: number, previous: boolean) => ({
      ns,
      pod: name,
      container,
      previous,
      runs: !previous && state?.running !== undefined,
      id: `${uid}/${container}/${number}`,
    });
    if (!state?.waiting) return [run(restartCount, false), ...(restartCount ? [run(restartCount - 1, true)] : [])];
    // One that waits for its restart has the log of its last run.
    return state.waiting.reason === "CrashLoopBackOff" ? [run(restartCount, false)] : [];
  });
}

/** The lines of all sources, by time; sources that come later join in. */
function useLines(sources: readonly Source[]): { lines: readonly Line[]; problems: string[] } {
  const [lines, setLines] = useState<readonly Line[]>([]);
  const [problems, setProblems] = useState<Record<string, string>>({});
  const readers = useRef(new Map<string, AbortController>()).current;
  const latest = useRef(sources);
  latest.current = sources;
  const fresh = useRef({ lines: [] as Line[], count: 0 }).current;
  useEffect(() => {
    const timer = setInterval(() => {
      const more = fresh.lines.splice(0);
      const byTime = (a: Line, b: Line) => (a.time < b.time ? -1 : Number(a.time > b.time));
      if (more.length) setLines((before) => before.concat(more).sort(byTime).slice(-linesKept));
    }, 200);
    return () => {
      clearInterval(timer);
      for (const reader of readers.values()) reader.abort();
    };
  }, []);
  useEffect(() => {
    for (const source of sources.filter(({ id }) => !readers.has(id))) {
      const reader = new AbortController();
      readers.set(source.id, reader);
      const take = (more: LogLine[]) => {
        for (const line of more) fresh.lines.push({ ...line, source, id: fresh.count++ });
        // Timers of a hidden tab are slow.
        if (fresh.lines.length > 2 * linesKept) fresh.lines.splice(0, linesKept);
      };
      const complain = (problem: string) =>
        !source.previous && setProblems((before) => ({ ...before, [source.id]: problem }));
      const stillRuns = () => latest.current.some(({ id, runs }) => id === source.id && runs);
      void readLog(source, take, complain, stillRuns, reader.signal);
    }
  }, [sources.map(({ id }) => id).join()]);
  return { lines, problems: [...new Set(sources.flatMap(({ id }) => problems[id] || []))] };
}

function save(name: string, text: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

/** The output of all containers of a pod, or of all pods of a workload or service. */
export function Logs({ thing }: { thing: Thing }) {
  const pods = useObjects(podsPath(thing.metadata.namespace), podsQuery(thing), sourcesOf);
  const sources = pods.items.value.flat();
  const { lines, problems } = useLines(sources.slice(0, sourcesMax));
  const [filter, setFilter] = useState("");
  const [container, setContainer] = useState("");
  const [following, setFollowing] = useState(true);
  const [timed, setTimed] = useState(false);
  const box = useRef<HTMLPreElement>(null);
  const colourOf = useRef(new Map<string, number>()).current;

  const containers = [...new Set(sources.map((source) => source.container))];
  const origin = ({ source }: Line) =>
    [thing.kind !== "Pod" && source.pod, containers.length > 1 && source.container].filter(Boolean).join("/");
  const found = useMemo(() => {
    const wanted = filter.toLowerCase();
    const fits = (line: Line) => !wanted || `${origin(line)} ${line.text}`.toLowerCase().includes(wanted);
    return lines.filter((line) => (!container || line.source.container === container) && fits(line));
  }, [lines, filter, container]);
  useLayoutEffect(() => {
    if (following && box.current) box.current.scrollTop = box.current.scrollHeight;
  }, [found, following]);
  const asText = (line: Line) => `${timed ? `${line.time} ` : ""}${origin(line) && `${origin(line)} `}${line.text}\n`;
  return (
    <div class="stack fill">
      <div class="bar">
        <Filter value={filter} change={setFilter} />
        {containers.length > 1 && (
          <select aria-label={t("container")} value={container} onChange={(e) => setContainer(e.currentTarget.value)}>
            <option value="">{t("allContainers")}</option>
            {containers.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        )}
        <Check label={t("follow")} on={following} change={setFollowing} />
        <Check label={t("times")} on={timed} change={setTimed} />
        <button onClick={() => save(`${thing.metadata.name}.log`, found.map(asText).join(""))}>{t("download")}</button>
      </div>
      {[pods.problem.value, ...problems.slice(0, 2)].map((text, at) => (
        <Problem key={at} text={text} />
      ))}
      {sources.length > sourcesMax && <Note>{t("someLogs", sourcesMax, sources.length)}</Note>}
      {found.length > linesShown && <Note>{t("someLines", linesShown, found.length)}</Note>}
      <pre
        class="screen log"
        ref={box}
        tabIndex={0}
        role="log"
        aria-live="off"
        aria-label={t("logs")}
        onScroll={({ currentTarget: e }) => setFollowing(e.scrollHeight - e.scrollTop - e.clientHeight < 40)}
      >
        {!found.length && <span class="faint">{t(filter ? "noLineFits" : "noLines")}</span>}
        {found.slice(-linesShown).map((line) => {
          const from = origin(line);
          if (!colourOf.has(from)) colourOf.set(from, colourOf.size % colours);
          return (
            <div key={line.id}>
              {timed && <span class="faint">{line.time.slice(0, 23)} </span>}
              {from && <span class={`source-${colourOf.get(from) ?? 0}`}>{from} </span>}
              {line.text || " "}
            </div>
          );
        })}
      </pre>
    </div>
  );
}
