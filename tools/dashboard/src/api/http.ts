import { signal } from "@preact/signals";

/** Why the API server refused. */
export interface Status {
  message?: string;
  reason?: string;
  code?: number;
  details?: { causes?: { field?: string; message?: string }[] };
}

export class Refused extends Error {
  constructor(
    readonly code: number,
    readonly status: Status,
  ) {
    super(status.message ?? `HTTP ${String(code)}`);
  }
}

export interface Options {
  method?: string;
  body?: string;
  type?: string;
  accept?: string;
  traceparent?: string;
  signal?: AbortSignal;
}

const kept = "troupe-token";

/** Of who signed in with one; empty where the connection itself says who asks. It is forgotten with the tab. */
export const token = signal(sessionStorage.getItem(kept) ?? "");
/** The server wants to know who asks. */
export const signInWanted = signal(false);

/**
 * `troupe dashboard` passes its key in the first URL. The storage belongs to this origin alone, which includes the
 * port, and lets links open in new tabs.
 */
function takeProxyKey(): string {
  if (location.protocol !== "http:") return "";
  const given = new URLSearchParams(location.search).get("key");
  if (given) {
    localStorage.setItem("troupe-key", given);
    history.replaceState(null, "", location.pathname + location.hash);
  }
  return localStorage.getItem("troupe-key") ?? "";
}

const proxyKey = takeProxyKey();

function bearer(): string {
  return token.value || proxyKey;
}

/** A browser cannot set the headers of a WebSocket, so the token is offered as a second protocol. */
export function socketProtocols(protocol: string): string[] {
  const encoded = btoa(bearer()).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  return [protocol, ...(encoded ? [`base64url.bearer.authorization.k8s.io.${encoded}`] : [])];
}

export function takeToken(text: string): void {
  token.value = text;
  if (text) sessionStorage.setItem(kept, text);
  else sessionStorage.removeItem(kept);
}

export async function statusIn(answer: Response): Promise<Status> {
  const text = await answer.text();
  try {
    return JSON.parse(text) as Status;
  } catch {
    return { message: text || answer.statusText };
  }
}

let lastOutage = -Infinity;

/** A server that has just started refuses tokens and requests until it has read its accounts and roles. */
export function mayBeStarting(): boolean {
  return performance.now() - lastOutage < 10_000;
}

export async function ask(path: string, options: Options = {}): Promise<Response> {
  const headers = new Headers({ Accept: options.accept ?? "application/json" });
  if (bearer()) headers.set("Authorization", `Bearer ${bearer()}`);
  if (options.traceparent) headers.set("traceparent", options.traceparent);
  if (options.body !== undefined) headers.set("Content-Type", options.type ?? "application/json");
  const answer = await fetch(path, {
    method: options.method ?? "GET",
    headers,
    body: options.body ?? null,
    signal: options.signal ?? null,
    credentials: "same-origin",
  }).catch((e: unknown) => {
    if (!options.signal?.aborted) lastOutage = performance.now();
    throw e;
  });
  if (answer.ok) return answer;
  // `troupe dashboard` says so when it does not reach the server.
  if (answer.status === 502) lastOutage = performance.now();
  if (answer.status === 401 && !mayBeStarting()) signInWanted.value = true;
  throw new Refused(answer.status, await statusIn(answer));
}

export async function get<T>(path: string, options: Options = {}): Promise<T> {
  return (await (await ask(path, options)).json()) as T;
}

export async function send<T>(method: string, path: string, body: unknown, type?: string): Promise<T> {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  return get<T>(path, { method, body: text, ...(type === undefined ? {} : { type }) });
}

/** A failure in words for the user. */
export function words(problem: unknown): string {
  return problem instanceof Error ? problem.message : String(problem);
}
