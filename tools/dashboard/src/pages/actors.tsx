import { useRef, useState } from "preact/hooks";
import { get } from "../api/http";
import { inspectPath, type OfNodes } from "../api/inspect";
import { Awaited, Badge, Dialog, Filter, Head, Note, Panel, Problem, Table } from "../parts/blocks";
import { attempt } from "../parts/notice";
import { useAllowed, useAnswer } from "../parts/use";
import { toYaml } from "../parts/yaml_editor";
import { bytes, duration, figure, latency, t } from "../text";

interface Actor {
  id: number;
  parent: number;
  name: string;
  label?: string;
  roles?: string[];
  mailbox: number;
  handled: number;
  busyNs: number;
  ageNs: number;
  p99Ns: number;
  restarts: number;
  paused?: boolean;
  lastError?: string;
}
interface Rated extends Actor {
  /** Of one thread's time. */
  busy: number;
  rate: number;
  depth: number;
}
type Sample = OfNodes<{ memoryBytes: number; actors: Actor[] }>;

const rowsMax = 400;

/** Between two samples; of an actor that is in the last alone, over its life. */
function rated(actors: readonly Actor[], before: readonly Actor[]): Rated[] {
  const earlier = new Map(before.map((actor) => [actor.id, actor]));
  return actors.map((actor) => {
    const last = earlier.get(actor.id);
    const since = last && last.ageNs < actor.ageNs ? last : { ageNs: 0, busyNs: 0, handled: 0 };
    const passed = actor.ageNs - since.ageNs || Infinity;
    return {
      ...actor,
      depth: 0,
      busy: (actor.busyNs - since.busyNs) / passed,
      rate: (1e9 * (actor.handled - since.handled)) / passed,
    };
  });
}

/** Each actor below the one that has made it. */
function tree(actors: readonly Rated[]): Rated[] {
  const below = new Map<number, Rated[]>([[0, []], ...actors.map(({ id }): [number, Rated[]] => [id, []])]);
  for (const actor of actors) (below.get(actor.parent) ?? below.get(0))?.push(actor);
  const from = (id: number, depth: number): Rated[] =>
    (below.get(id) ?? []).flatMap((actor) => [{ ...actor, depth }, ...from(actor.id, depth + 1)]);
  return from(0, 0);
}

function Order(props: { action: "pause" | "resume" | "restart"; node: string; id: number; done: () => void }) {
  const allowed = useAllowed({ verb: "post", path: `/troupe/v1/inspect/${props.action}/${props.id}` });
  const give = async () => {
    const order = get(inspectPath(`actors/${props.id}/${props.action}`, { node: props.node }), { method: "POST" });
    if (await attempt(order, t("done"))) props.done();
  };
  return allowed ? <button onClick={() => void give()}>{t(props.action)}</button> : null;
}

function OneActor({ node, actor, close }: { node: string; actor: Actor; close: () => void }) {
  const path = inspectPath(`actors/${actor.id}`, { node });
  const look = async () => {
    const {
      actor: now,
      state,
      stateError,
      waiting,
      asks,
    } = await get<Record<string, unknown> & { actor: Actor }>(path);
    return {
      paused: now.paused,
      text: await toYaml({ lastError: now.lastError, state: state ?? stateError, waiting, asks }),
    };
  };
  const answer = useAnswer(look, path, 3000);
  return (
    <Dialog title={`${actor.label ?? actor.name} · ${node}`} close={close}>
      {(!answer.value || answer.problem) && <Awaited answer={answer} />}
      {answer.value && (
        <>
          <pre class="code" tabIndex={0}>
            {answer.value.text}
          </pre>
          <div class="bar">
            <Order action={answer.value.paused ? "resume" : "pause"} node={node} id={actor.id} done={answer.again} />
            <Order action="restart" node={node} id={actor.id} done={close} />
          </div>
        </>
      )}
    </Dialog>
  );
}

function ActorRow({ actor, open }: { actor: Rated; open: () => void }) {
  const name = actor.label ?? actor.name;
  return (
    <tr>
      <td class="actor" style={{ paddingLeft: `${actor.depth * 1.2 + 1}rem` }}>
        <button class="link" onClick={open}>
          {name}
        </button>{" "}
        <small>
          {actor.roles
            ?.filter((role) => role !== name)
            .slice(0, 2)
            .join(", ")}
        </small>{" "}
        {actor.paused && <Badge text={t("paused")} tone="busy" />}
      </td>
      <td class={actor.mailbox > 100 ? "tone bad" : actor.mailbox ? "" : "faint"}>{actor.mailbox}</td>
      <td>{actor.rate >= 0.05 && figure(actor.rate)}</td>
      <td>
        <progress value={actor.busy} max={1} aria-hidden="true" />{" "}
        {actor.busy >= 0.0005 && `${figure(100 * actor.busy)} %`}
      </td>
      <td>{actor.p99Ns > 0 && latency(actor.p99Ns / 1e9)}</td>
      <td class="tone bad" title={actor.lastError}>
        {actor.restarts || ""}
      </td>
      <td>{duration(actor.ageNs / 1e9)}</td>
    </tr>
  );
}

export function Actors() {
  const last = useRef<Sample>();
  const look = async () => {
    const before = last.current;
    last.current = await get<Sample>(inspectPath("actors"));
    return last.current.nodes.map((node) => ({
      ...node,
      actors: rated(node.actors ?? [], before?.nodes.find(({ name }) => name === node.name)?.actors ?? []),
    }));
  };
  const answer = useAnswer(look, "actors", 2000);
  const [filter, setFilter] = useState("");
  const [order, setOrder] = useState<"asTree" | "byLoad">("asTree");
  const [opened, setOpened] = useState<{ node: string; actor: Actor }>();
  return (
    <div class="page">
      <Head title={t("actors")} hint={t("actorsHint")}>
        <div class="choice">
          {(["asTree", "byLoad"] as const).map((each) => (
            <button key={each} aria-pressed={each === order} onClick={() => setOrder(each)}>
              {t(each)}
            </button>
          ))}
        </div>
        <Filter value={filter} change={setFilter} />
      </Head>
      {(!answer.value || answer.problem) && <Awaited answer={answer} />}
      {answer.value?.map(({ name, error, memoryBytes, actors }) => {
        const found = actors.filter((a) =>
          [name, a.name, a.label, a.roles].join(" ").toLowerCase().includes(filter.toLowerCase()),
        );
        const rows = order === "asTree" ? tree(found) : found.sort((a, b) => b.mailbox - a.mailbox || b.busy - a.busy);
        return (
          <Panel
            key={name}
            title={name}
            aside={!error && <span class="faint">{t("actorsOfNode", actors.length, bytes(memoryBytes ?? 0))}</span>}
          >
            {error ? (
              <Problem text={error} />
            ) : (
              <Table
                columns={(["actor", "mailbox", "messageRate", "busy", "handlerP99", "restarts", "age"] as const).map(
                  (key) => t(key),
                )}
              >
                {rows.slice(0, rowsMax).map((actor) => (
                  <ActorRow key={actor.id} actor={actor} open={() => setOpened({ node: name, actor })} />
                ))}
              </Table>
            )}
            {rows.length > rowsMax && <Note>{t("more", rows.length - rowsMax)}</Note>}
          </Panel>
        );
      })}
      {opened && <OneActor {...opened} close={() => setOpened(undefined)} />}
    </div>
  );
}
