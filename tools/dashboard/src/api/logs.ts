import { Refused, words } from "./http";
import { podsPath } from "./pods";
import { follow, sleep } from "./stream";

export interface LogSource {
  ns: string;
  pod: string;
  container: string;
  /** Of the run before the last restart. */
  previous: boolean;
}
export interface LogLine {
  /** With nine digits behind the seconds, so that texts compare as times. */
  time: string;
  text: string;
}

const tailLines = "1000";
const escapes = /\x1b\[[0-9;?]*[A-Za-z]|\r$/g;

function lineOf(line: string): LogLine {
  const [stamp, seconds, fraction = ""] = /^(\d{4}-\S+?)(?:\.(\d+))?Z ?/.exec(line) ?? [];
  const time = seconds ? `${seconds}.${fraction.padEnd(9, "0")}Z` : "";
  return { time, text: line.slice(stamp?.length ?? 0).replace(escapes, "") };
}

/** The last lines of one run of a container and what it writes from now on; goes on behind a broken connection. */
export async function readLog(
  { ns, pod, container, previous }: LogSource,
  take: (lines: LogLine[]) => void,
  complain: (problem: string) => void,
  stillRuns: () => boolean,
  signal: AbortSignal,
): Promise<void> {
  let last = "";
  while (!signal.aborted) {
    const known = last;
    const query = new URLSearchParams({
      container,
      timestamps: "true",
      ...(previous ? { previous: "true" } : { follow: "true" }),
      ...(known ? { sinceTime: `${known.slice(0, 19)}Z` } : { tailLines }),
    });
    try {
      const log = await follow(`${podsPath(ns)}/${encodeURIComponent(pod)}/log?${query}`, "*/*", signal);
      complain("");
      for await (const lines of log) {
        const fresh = lines.map(lineOf).filter(({ time }) => !known || time > known);
        last = fresh.at(-1)?.time ?? last;
        take(fresh);
      }
      // A server that shuts down ends its answers in order.
      await sleep(2000, signal);
      if (!last || !stillRuns()) return;
    } catch (e) {
      if (signal.aborted) return;
      complain(words(e));
      if (e instanceof Refused && e.code < 500) return;
      await sleep(2000, signal);
    }
  }
}
