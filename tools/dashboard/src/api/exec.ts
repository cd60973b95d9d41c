import { socketProtocols, type Status } from "./http";
import { podsPath } from "./pods";

/** The first byte of each message. */
const channel = { input: 0, output: 1, errors: 2, status: 3, size: 4 };

export interface Session {
  type(text: string): void;
  resize(columns: number, rows: number): void;
  close(): void;
}

export interface Listener {
  opened(): void;
  output(bytes: Uint8Array): void;
  /** Without a status the connection has broken, or was refused. */
  ended(status: Status | undefined): void;
}

/** Runs a command in a container, with a terminal. */
export function exec(ns: string, pod: string, container: string, command: string[], listener: Listener): Session {
  const query = new URLSearchParams({ container, stdin: "true", stdout: "true", tty: "true" });
  for (const word of command) query.append("command", word);
  const address = `${location.origin.replace(/^http/, "ws")}${podsPath(ns)}/${encodeURIComponent(pod)}/exec?${query}`;
  const socket = new WebSocket(address, socketProtocols("v5.channel.k8s.io"));
  socket.binaryType = "arraybuffer";
  let status: Status | undefined;
  socket.onopen = () => listener.opened();
  socket.onmessage = ({ data }: MessageEvent<ArrayBuffer>) => {
    const bytes = new Uint8Array(data);
    if (bytes.length < 2) return;
    if (bytes[0] === channel.status) status = JSON.parse(new TextDecoder().decode(bytes.subarray(1))) as Status;
    else if (bytes[0] === channel.output || bytes[0] === channel.errors) listener.output(bytes.subarray(1));
  };
  socket.onclose = () => listener.ended(status);
  const write = (to: number, text: string) => {
    if (socket.readyState === WebSocket.OPEN) socket.send(new TextEncoder().encode(String.fromCharCode(to) + text));
  };
  return {
    type: (text) => write(channel.input, text),
    resize: (Width, Height) => write(channel.size, JSON.stringify({ Width, Height })),
    close: () => {
      socket.onclose = socket.onmessage = null;
      socket.close();
    },
  };
}
