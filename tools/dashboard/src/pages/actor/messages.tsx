import { useEffect, useRef, useState } from "preact/hooks";
import { get } from "../../api/http";
import { inspectPath, randomHex, type OfNodes } from "../../api/inspect";
import { Note, Panel, Problem } from "../../parts/blocks";
import { CappedTable } from "../../parts/capped";
import { ActorLink, Delay } from "../../parts/inspection";
import { useAllowed, useAnswer } from "../../parts/use";
import { duration, t } from "../../text";

export interface Message {
  type: string;
  sender: number;
  senderName: string;
  senderNode?: string | undefined;
  ageNs: number;
  queueNs: number | undefined;
  handlerNs: number;
  objects?: string[];
}

interface TracedMessage extends Pick<Message, "type" | "objects"> {
  atNs: number;
  /** Older nodes omit most senders, and the names of remote ones. */
  sender?: { id: number; name?: string; node?: string };
  waitedNs?: number;
  handledNs: number;
}

interface TraceBatch {
  nowNs: number;
  messages: TracedMessage[];
  dropped: number;
}

const messagesMax = 200;
const emptyTrace: TraceBatch = { nowNs: 0, messages: [], dropped: 0 };

/** `messages` are sorted oldest first, and shown newest first. */
export function Messages({ node, messages }: { node: string; messages: Message[] }) {
  if (!messages.length) return <Note>{t("noMessages")}</Note>;
  return (
    <CappedTable most={25} columns={[t("message"), t("sender"), t("time_queue"), t("time_handler"), t("age")]}>
      {[...messages].reverse().map((each, at) => (
        <tr key={at}>
          <td class="actor">
            {each.type} <small>{each.objects?.join(", ")}</small>
          </td>
          <td>
            <ActorLink node={each.senderNode ?? node} id={each.sender} name={each.senderName} />{" "}
            <span class="faint">{each.senderNode}</span>
          </td>
          <td>
            <Delay ns={each.queueNs} />
          </td>
          <td>
            <Delay ns={each.handlerNs} />
          </td>
          <td>{duration(each.ageNs / 1e9)}</td>
        </tr>
      ))}
    </CappedTable>
  );
}

/** Traces for as long as it is rendered. */
function TraceSession({ node, id, add }: { node: string; id: string; add: (batch: TraceBatch) => void }) {
  const session = useRef(`dashboard-${randomHex(8)}`).current;
  const post = (query: Record<string, string>) =>
    get<OfNodes<TraceBatch>>(inspectPath("trace", { node, session, ...query }), { method: "POST" });
  const poll = async () => {
    const [batch] = (await post({ actor: id, limit: String(messagesMax) })).nodes;
    if (batch?.error) throw new Error(batch.error);
    add({ ...emptyTrace, ...batch });
    return true;
  };
  const { value, problem } = useAnswer(poll, session, 1000);
  // If this request fails, the node ends the trace after a few seconds.
  useEffect(() => () => void post({ end: "true" }).catch(() => undefined), []);
  return problem ? <Problem text={problem} /> : <Note>{t(value ? "tracing" : "loading")}</Note>;
}

export function Trace({ node, id }: { node: string; id: string }) {
  const allowed = useAllowed({ verb: "post", path: "/troupe/v1/inspect/trace" });
  const [running, setRunning] = useState(false);
  const [trace, setTrace] = useState(emptyTrace);
  const add = (batch: TraceBatch) =>
    setTrace((before) => {
      const all = [...before.messages, ...batch.messages];
      const dropped = before.dropped + batch.dropped + Math.max(0, all.length - messagesMax);
      return { nowNs: batch.nowNs, messages: all.slice(-messagesMax), dropped };
    });
  const messages = trace.messages.map((each) => ({
    ...each,
    sender: each.sender?.id ?? 0,
    senderName: each.sender?.name ?? t("time_unknown"),
    senderNode: each.sender?.node,
    ageNs: trace.nowNs - each.atNs,
    queueNs: each.waitedNs,
    handlerNs: each.handledNs,
  }));
  const button = <button onClick={() => setRunning(!running)}>{t(running ? "stopTrace" : "startTrace")}</button>;
  return (
    <Panel title={t("trace")} aside={allowed && button}>
      {running ? (
        <TraceSession node={node} id={id} add={add} />
      ) : (
        <Note>{t(allowed === false ? "traceDenied" : "traceHint")}</Note>
      )}
      {messages.length > 0 && <Messages node={node} messages={messages} />}
      {trace.dropped > 0 && <Note>{t("droppedMessages", trace.dropped)}</Note>}
    </Panel>
  );
}
