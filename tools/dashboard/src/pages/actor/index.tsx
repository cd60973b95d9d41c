import { useRef } from "preact/hooks";
import { get } from "../../api/http";
import { inspectPath } from "../../api/inspect";
import { extendHistory, type Point } from "../../model/actor_history";
import { actorName, conditionOf, rated, type Actor } from "../../model/actors";
import { Awaited, Badge, Fact, Head, Note, Panel, Problem, Table } from "../../parts/blocks";
import { CappedTable, useCapped } from "../../parts/capped";
import { ActorLink, Delay } from "../../parts/inspection";
import { attempt } from "../../parts/notice";
import { Plot } from "../../parts/plot";
import { Kept, Tabs } from "../../parts/tabs";
import { useAllowed, useAnswer } from "../../parts/use";
import { toYaml } from "../../parts/yaml_editor";
import { go, link, refine, route } from "../../route";
import { duration, figure, nanoseconds, t } from "../../text";
import { Messages, Trace, type Message } from "./messages";

interface Details {
  actor: Actor;
  state?: unknown;
  stateError?: string;
  waiting?: { type: string; count: number }[];
  waitingError?: string;
  asks?: { id?: number; name: string }[];
  children?: Details["asks"];
  lastMessages?: Message[];
  stall?: { cause: string; stack?: string[]; stackError?: string };
  /** Present while a handler blocks its thread. */
  thread?: { stack?: string[]; error?: string };
}

const tabs = ["summary", "state", "lastMessages", "trace"] as const;

function Action(props: { action: "pause" | "resume" | "restart"; node: string; id: string; done: () => void }) {
  const allowed = useAllowed({ verb: "post", path: `/troupe/v1/inspect/${props.action}/${props.id}` });
  const run = async () => {
    const request = get(inspectPath(`actors/${props.id}/${props.action}`, { node: props.node }), { method: "POST" });
    if (await attempt(request, t("done"))) props.done();
  };
  return allowed ? <button onClick={() => void run()}>{t(props.action)}</button> : null;
}

function Charts({ points }: { points: Point[] }) {
  const curve = (label: string, value: (point: Point) => number | null) => {
    const measured = points.filter((point) => value(point) !== null);
    return { label, times: measured.map(({ time }) => time), values: measured.map(value) };
  };
  const delays = [curve(t("time_queue"), (p) => p.queueNs), curve(t("time_handler"), (p) => p.handlerNs)];
  return (
    <div class="plots">
      <Plot title={t("messageRate")} height={130} format={figure} curves={[curve(t("handled"), (p) => p.rate)]} />
      <Plot title={t("plotDelay")} height={130} format={nanoseconds} curves={delays} />
      <Plot title={t("mailbox")} height={130} format={figure} curves={[curve(t("waiting"), (p) => p.mailbox)]} />
    </div>
  );
}

function Mailbox({ of: { actor, waiting, waitingError } }: { of: Details }) {
  return (
    <Panel title={`${t("mailbox")} (${actor.mailbox})`}>
      {actor.runningType && <Note>{t("handling", actor.runningType, nanoseconds(actor.runningNs ?? 0))}</Note>}
      {waiting?.length ? (
        <Table columns={[t("message"), t("waiting")]}>
          {waiting.map(({ type, count }) => (
            <tr key={type}>
              <td class="actor">{type}</td>
              <td>{count}</td>
            </tr>
          ))}
        </Table>
      ) : (
        <Note>{waitingError ?? t("noMessages")}</Note>
      )}
    </Panel>
  );
}

function MessageTypes({ actor: { types = [], component } }: { actor: Actor }) {
  const times = ["queueP50", "queueP99", "handlerP50", "handlerP99"] as const;
  return (
    <Panel title={t("messageTypes")}>
      {types.length ? (
        <CappedTable most={10} columns={[t("message"), t("number"), ...times.map((key) => t(key))]}>
          {types.map((each) => (
            <tr key={each.type}>
              <td class="actor">{each.type}</td>
              <td>{each.count}</td>
              {times.map((key) => (
                <td key={key}>
                  <Delay ns={each[`${key}Ns`]} />
                </td>
              ))}
            </tr>
          ))}
        </CappedTable>
      ) : (
        <Note>{t(component ? "noMessages" : "oldNode")}</Note>
      )}
    </Panel>
  );
}

function Related({ title, node, all = [] }: { title: string; node: string; all: Details["asks"] }) {
  const [shown, more] = useCapped(all, 8);
  if (!all.length) return null;
  return (
    <Fact name={title}>
      <ul class="chips">
        {shown.map(({ id, name }) => (
          <li key={id}>
            <ActorLink node={node} id={id} name={name} />
          </li>
        ))}
      </ul>
      {more}
    </Fact>
  );
}

function Summary({ node, details }: { node: string; details: Details & { points: Point[]; busy: number } }) {
  const { actor, points, busy } = details;
  return (
    <>
      <Charts points={points} />
      <Mailbox of={details} />
      <MessageTypes actor={actor} />
      <dl class="panel facts">
        <Fact name={t("age")}>{duration(actor.ageNs / 1e9)}</Fact>
        <Fact name={t("handled")}>{actor.handled}</Fact>
        <Fact name={t("busy")}>{figure(100 * busy)} %</Fact>
        <Fact name={t("restarts")}>{actor.restarts}</Fact>
        {Boolean(actor.roles?.length) && <Fact name={t("role")}>{actor.roles?.join(", ")}</Fact>}
        <Related title={t("callsActors")} node={node} all={details.asks} />
        <Related title={t("childActors")} node={node} all={details.children} />
      </dl>
    </>
  );
}

function useActor(node: string, id: string) {
  const points = useRef<Point[]>([]);
  const previous = useRef<Actor | undefined>(undefined);
  const read = async () => {
    const details = await get<Details>(inspectPath(`actors/${id}`, { node }));
    const actor = rated(node, details.actor, previous.current);
    previous.current = actor;
    points.current = extendHistory(points.current, actor, details.lastMessages ?? [], Date.now() / 1000);
    const stateText = details.stateError ?? (await toYaml(details.state));
    return { ...details, points: points.current, busy: actor.busy, stateText };
  };
  return useAnswer(read, id, 2000);
}

export function ActorPage({ node, id }: { node: string; id: string }) {
  const answer = useActor(node, id);
  const details = answer.value;
  const actor = details?.actor;
  const tab = tabs.find((each) => each === route.value.query.get("tab")) ?? "summary";
  const condition = actor && conditionOf([actor]);
  const { thread, stall } = details ?? {};
  const stack = (thread?.stack ?? stall?.stack)?.join("\n") ?? thread?.error ?? stall?.stackError;
  const list = link(["actors"], { host: node, component: actor?.component ?? "" });
  const above = (
    <>
      <a href={list}>{t("actors")}</a> · {[node, actor?.component, `ID ${id}`].filter(Boolean).join(" · ")}
    </>
  );
  return (
    <div class="page">
      <Head title={actor ? actorName(actor) : t("actor")} above={above}>
        {condition && <Badge text={t(condition)} tone={condition === "spike" ? "" : "busy"} />}
        {actor && <Action action={actor.paused ? "resume" : "pause"} node={node} id={id} done={answer.again} />}
        {actor && <Action action="restart" node={node} id={id} done={() => go(list)} />}
      </Head>
      {(!details || answer.problem) && <Awaited answer={answer} />}
      <Problem text={details?.stall?.cause ?? actor?.lastError ?? ""} />
      {stack && (
        <pre class="code" tabIndex={0}>
          {stack}
        </pre>
      )}
      {details && (
        <Tabs all={[...tabs]} open={tab} choose={(name) => refine({ tab: name })}>
          {tab === "summary" && <Summary node={node} details={details} />}
          {tab === "state" && (
            <pre class="code" tabIndex={0}>
              {details.stateText}
            </pre>
          )}
          {tab === "lastMessages" && (
            <Panel title={t("lastMessages")}>
              {details.lastMessages ? (
                <Messages node={node} messages={details.lastMessages} />
              ) : (
                <Note>{t("oldNode")}</Note>
              )}
            </Panel>
          )}
          <Kept shown={tab === "trace"}>
            <Trace node={node} id={id} />
          </Kept>
        </Tabs>
      )}
    </div>
  );
}
