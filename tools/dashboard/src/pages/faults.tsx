import { useState } from "preact/hooks";
import { get } from "../api/http";
import type { OfNodes } from "../api/inspect";
import { Awaited, Badge, Command, Dialog, Head, Note, Panel, Problem, Table } from "../parts/blocks";
import { attempt } from "../parts/notice";
import { useAllowed, useAnswer } from "../parts/use";
import { duration, t } from "../text";

interface Needs {
  /** It happens once, and has no duration. */
  once?: boolean;
  /** "named": one other node is chosen. */
  others?: "all" | "named";
  amount?: { label: "delayMs" | "errorMs" | "percent"; usual: number; min: number; max: number };
}

const delay = { label: "delayMs", usual: 200, min: 1, max: 10_000 } as const;
const faults = {
  slowDisk: { amount: delay },
  slowActor: { amount: delay },
  skew: { amount: { label: "errorMs", usual: 30_000, min: -3_600_000, max: 3_600_000 } },
  containerKill: { once: true },
  pause: {},
  crash: { once: true },
  failingSync: {},
  isolate: { others: "all" },
  cut: { others: "named" },
  oneWay: { others: "named" },
  loss: { others: "all", amount: { label: "percent", usual: 20, min: 1, max: 100 } },
} satisfies Record<string, Needs>;
type Fault = keyof typeof faults;

const base = "/troupe/v1/chaos";
const slowable = [
  "scheduler",
  "controller",
  "kubelet",
  "apiserver",
  "informer",
  "watch_cache",
  "store",
  "proxy",
  "dns",
];

function Injection(props: { fault: Fault; allowing: string[]; nodes: string[]; close: () => void }) {
  const { fault } = props;
  const { once, others, amount }: Needs = faults[fault];
  const [node, setNode] = useState(props.allowing[0] ?? "");
  const inject = async (form: HTMLFormElement) => {
    const query = new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, String(value)]));
    query.set("fault", fault);
    query.set("for", String(1000 * Number(query.get("for"))));
    if (await attempt(get(`${base}/faults?${query}`, { method: "POST" }), t("injected", node))) props.close();
  };
  const options = (names: string[]) => names.map((name) => <option key={name}>{name}</option>);
  return (
    <Dialog title={t(`fault_${fault}`)} close={props.close}>
      <form
        class="stack"
        onSubmit={(e) => {
          e.preventDefault();
          void inject(e.currentTarget);
        }}
      >
        <p>{t(`about_${fault}`)}</p>
        <div class="fields">
          <label>
            {t("node")}
            <select name="node" value={node} onChange={(e) => setNode(e.currentTarget.value)}>
              {options(props.allowing)}
            </select>
          </label>
          {others === "named" && (
            <label>
              {t("otherNode")}
              <select name="other">{options(props.nodes.filter((name) => name !== node))}</select>
            </label>
          )}
          {fault === "slowActor" && (
            <label>
              {t("actor")}
              <select name="actor">{options(slowable)}</select>
            </label>
          )}
          {amount && (
            <label>
              {t(amount.label)}
              <input name="by" type="number" required min={amount.min} max={amount.max} defaultValue={amount.usual} />
            </label>
          )}
          {!once && (
            <label>
              {t("forSeconds")}
              <input name="for" type="number" required min={1} max={600} defaultValue={30} />
            </label>
          )}
        </div>
        <div class="bar">
          <button class="primary danger">{t("inject")}</button>
        </div>
      </form>
    </Dialog>
  );
}

export function Faults() {
  const answer = useAnswer(
    () => get<OfNodes<{ faults: { fault: string; by: string; leftMs: number }[] }>>(`${base}/faults`),
    "faults",
    2000,
  );
  const mayInject = useAllowed({ verb: "post", path: `${base}/faults` });
  const mayHeal = useAllowed({ verb: "post", path: `${base}/heal` });
  const [chosen, setChosen] = useState<Fault>();
  const nodes = answer.value?.nodes ?? [];
  const allowing = nodes.flatMap((node) => (node.faults ? [node.name] : []));
  const silent = nodes.filter(({ error }) => error && !error.includes("--allow-chaos"));
  const underWay = nodes.flatMap(({ name, faults: all = [] }) => all.map((each) => ({ ...each, node: name })));
  const heal = (node: string) => async () => {
    await attempt(get(`${base}/heal?${new URLSearchParams({ node })}`, { method: "POST" }), t("healed", node));
    answer.again();
  };
  const close = () => {
    setChosen(undefined);
    answer.again();
  };
  return (
    <div class="page">
      <Head title={t("faults")} hint={t("faultsHint")} />
      {(!answer.value || answer.problem) && <Awaited answer={answer} />}
      {silent.map(({ name, error = "" }) => (
        <Problem key={name} text={`${name}: ${error}`} />
      ))}
      {answer.value && !allowing.length && (
        <div class="callout stack">
          {t("noChaos")}
          <Command text="troupe up --allow-chaos" />
        </div>
      )}
      {allowing.length > 0 && (
        <Panel title={t("underWay")}>
          {underWay.length ? (
            <Table columns={[t("node"), t("fault"), t("orderedBy"), t("left"), ""]}>
              {underWay.map(({ node, fault, by, leftMs }, at) => (
                <tr key={at}>
                  <td>{node}</td>
                  <td>
                    <Badge text={fault} tone="bad" />
                  </td>
                  <td>{by}</td>
                  <td>{duration(leftMs / 1000)}</td>
                  <td>{mayHeal && <button onClick={heal(node)}>{t("heal")}</button>}</td>
                </tr>
              ))}
            </Table>
          ) : (
            <Note>{t("noFaults")}</Note>
          )}
        </Panel>
      )}
      {answer.value && (
        <div class="cards wide">
          {(Object.entries(faults) as [Fault, Needs][]).map(([fault, { others }]) => {
            const lonely = others !== undefined && nodes.length < 2;
            return (
              <button
                key={fault}
                class="panel card"
                disabled={!mayInject || !allowing.length || lonely}
                onClick={() => setChosen(fault)}
              >
                <b>{t(`fault_${fault}`)}</b>
                <span class="faint">
                  {t(`about_${fault}`)} {lonely && t("needsTwo")}
                </span>
              </button>
            );
          })}
        </div>
      )}
      {chosen && <Injection fault={chosen} allowing={allowing} nodes={nodes.map(({ name }) => name)} close={close} />}
    </div>
  );
}
