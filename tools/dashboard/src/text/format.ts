/** Of a text as `duration` writes it. */
export function secondsOf(text: string): number | undefined {
  const units: Record<string, number> = { s: 1, m: 60, h: 3600, d: 86_400, y: 365 * 86_400 };
  const parts = [...text.matchAll(/(\d+)([smhdy])/g)];
  return parts.length
    ? parts.reduce((sum, [, count, unit = ""]) => sum + Number(count) * (units[unit] ?? 0), 0)
    : undefined;
}

/** With the digits that matter: 0.012, 1.5, 230. */
export function figure(value: number): string {
  return String(value >= 100 ? Math.round(value) : Number(value.toPrecision(value >= 10 ? 3 : 2)));
}

export function latency(seconds: number): string {
  return seconds >= 1 ? `${figure(seconds)} s` : `${figure(seconds * 1000)} ms`;
}

export function nanoseconds(ns: number): string {
  return ns < 1e6 ? `${figure(ns / 1000)} µs` : latency(ns / 1e9);
}

/** "5m", "3d4h": as kubectl writes it. */
export function duration(seconds: number): string {
  const s = Math.max(0, Math.floor(seconds));
  const m = Math.floor(s / 60);
  const h = Math.floor(m / 60);
  const d = Math.floor(h / 24);
  if (s < 120) return `${String(s)}s`;
  if (m < 10) return s % 60 ? `${String(m)}m${String(s % 60)}s` : `${String(m)}m`;
  if (h < 3) return `${String(m)}m`;
  if (h < 8) return m % 60 ? `${String(h)}h${String(m % 60)}m` : `${String(h)}h`;
  if (h < 48) return `${String(h)}h`;
  if (d < 8) return h % 24 ? `${String(d)}d${String(h % 24)}h` : `${String(d)}d`;
  return d < 730 ? `${String(d)}d` : `${String(Math.floor(d / 365))}y`;
}

const tens = ["", "Ki", "Mi", "Gi", "Ti", "Pi"];
export function bytes(amount: number): string {
  let unit = 0;
  while (amount >= 1024 && unit < tens.length - 1) {
    amount /= 1024;
    unit += 1;
  }
  return `${amount < 10 && unit ? amount.toFixed(1) : String(Math.round(amount))} ${tens[unit] ?? ""}B`;
}

const suffixes: Record<string, number> = {
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
};
/** A quantity of the API, "250m" or "4Gi", as a number. */
export function quantity(text: string | undefined): number {
  const [, number = "0", suffix = ""] = /^([-+\d.eE]+)([a-zA-Z]*)$/.exec(text ?? "") ?? [];
  return Number(number) * (suffixes[suffix] ?? 1);
}
