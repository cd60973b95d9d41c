import { ask, Refused, socketProtocols, statusIn } from "./http";

/** An answer by a WebSocket of `troupe dashboard`: its code, then its body. Nothing where no such socket opens. */
function bySocket(path: string, accept: string, signal: AbortSignal): Promise<Response | undefined> {
  return new Promise((settle) => {
    const address = `ws://${location.host}/dashboard/stream?${new URLSearchParams({ path, accept })}`;
    const socket = new WebSocket(address, socketProtocols("stream.troupe.dev"));
    socket.binaryType = "arraybuffer";
    let body: ReadableStreamDefaultController<Uint8Array> | undefined;
    const close = () => socket.close();
    signal.addEventListener("abort", close);
    socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => {
      if (typeof data !== "string") return body?.enqueue(new Uint8Array(data));
      const stream = new ReadableStream<Uint8Array>({
        start: (controller) => void (body = controller),
        cancel: () => {
          body = undefined;
          close();
        },
      });
      settle(new Response(stream, { status: Number(data) }));
    };
    socket.onclose = ({ code }) => {
      signal.removeEventListener("abort", close);
      settle(undefined);
      if (code === 1000) body?.close();
      else body?.error(new TypeError("the connection has ended"));
    };
  });
}

async function open(path: string, accept: string, signal: AbortSignal): Promise<Response> {
  // Without TLS a browser speaks HTTP/1.1, over six connections for all its tabs: too few for answers that go on.
  const answer = location.protocol === "http:" ? await bySocket(path, accept, signal) : undefined;
  if (!answer) return ask(path, { accept, signal });
  if (!answer.ok) throw new Refused(answer.status, await statusIn(answer));
  return answer;
}

/** Asks for an answer that goes on, a watch or a log; gives its lines as they come, those of one packet together. */
export async function follow(path: string, accept: string, signal: AbortSignal): Promise<AsyncGenerator<string[]>> {
  const answer = await open(path, accept, signal);
  return (async function* () {
    const reader = answer.body?.pipeThrough(new TextDecoderStream()).getReader();
    if (!reader) return;
    let rest = "";
    try {
      for (let part = await reader.read(); !part.done; part = await reader.read()) {
        const lines = (rest + part.value).split("\n");
        rest = lines.pop() ?? "";
        yield lines;
      }
      if (rest) yield [rest];
    } finally {
      reader.cancel().catch(() => undefined);
    }
  })();
}

/** Ends early when the signal says so. */
export function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((done) => {
    const end = () => {
      clearTimeout(timer);
      signal.removeEventListener("abort", end);
      done();
    };
    const timer = setTimeout(end, signal.aborted ? 0 : ms);
    signal.addEventListener("abort", end);
  });
}
