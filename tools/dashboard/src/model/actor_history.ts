import { handlerNs, queueNs, type Rated } from "./actors";

/** A value is null if it was not measured at that time. */
export interface Point {
  /** Seconds since 1970. */
  time: number;
  rate: number | null;
  queueNs: number | null;
  handlerNs: number | null;
  mailbox: number | null;
}

interface Handled {
  ageNs: number;
  queueNs: number | undefined;
  handlerNs: number;
}

const pointsMax = 300;
const pastStepsMax = 30;
const pastSeconds = 600;

/** Divides the time since the oldest message into equal steps. Each has the rate and the longest delays of its messages. */
function pastPoints(messages: readonly Handled[], now: number): Point[] {
  if (!messages.length) return [];
  const span = Math.min(pastSeconds, Math.max(...messages.map(({ ageNs }) => ageNs / 1e9)));
  const steps = Math.min(pastStepsMax, Math.ceil(span / 2));
  const step = span / steps;
  return Array.from({ length: steps }, (_, index) => {
    const within = messages.filter(({ ageNs }) => ageNs / 1e9 <= span && stepOf(ageNs / 1e9) === index);
    const longest = (key: "queueNs" | "handlerNs") =>
      within.length ? Math.max(...within.map((message) => message[key] ?? 0)) : null;
    return {
      time: now - span + index * step,
      rate: within.length / step,
      queueNs: longest("queueNs"),
      handlerNs: longest("handlerNs"),
      mailbox: null,
    };
  });

  function stepOf(age: number): number {
    return Math.min(steps - 1, Math.floor((span - age) / step));
  }
}

/** Appends a sample. A node keeps no series for an actor, so its last messages provide the time before the first one. */
export function extendHistory(points: readonly Point[], actor: Rated, messages: readonly Handled[], now: number) {
  const earlier = points.length ? points : pastPoints(messages, now);
  const point: Point = {
    time: now,
    // The rate of the first sample covers the actor's whole life, so the last step is more accurate.
    rate: points.length ? actor.rate : (earlier.at(-1)?.rate ?? actor.rate),
    queueNs: actor.component ? queueNs(actor) : null,
    handlerNs: handlerNs(actor),
    mailbox: actor.mailbox,
  };
  return [...earlier, point].slice(-pointsMax);
}
