import { useState } from "preact/hooks";
import { get } from "../api/http";
import { inspectPath, type OfNodes } from "../api/inspect";
import { Awaited, Head, Note, Problem } from "../parts/blocks";
import { Plot, type Curve } from "../parts/plot";
import { useAnswer, type Answer } from "../parts/use";
import { bytes, figure, latency, t } from "../text";

/** What turns each figure of the server into cores, bytes, requests a second and seconds. */
const scales = {
  cpuMicroCores: 1e-6,
  memoryBytes: 1,
  processCpuMicroCores: 1e-6,
  processMemoryBytes: 1,
  requestsPerMinute: 1 / 60,
  failuresPerMinute: 1 / 60,
  readMeanUs: 1e-6,
  writeMeanUs: 1e-6,
  p99Us: 1e-6,
};
type Figure = keyof typeof scales;
type History = OfNodes<Record<Figure, (number | null)[]> & { ageMs: number[] }> & { at: number };

/** More curves in one plot can't be told apart. */
const nodesMax = 6;

function useHistory(minutes: number): Answer<History> {
  const path = inspectPath("history", { minutes: String(minutes) });
  return useAnswer(async () => ({ ...(await get<History>(path)), at: Date.now() / 1000 }), path, 15_000);
}

function hasPoints(history: History): boolean {
  return history.nodes.some((node) => node.ageMs?.length);
}

/** One curve for each node and figure; of many nodes, those in which the first figure is highest. */
function curvesOf(history: History, figures: [Figure, string][]): Curve[] {
  const first = figures[0]?.[0] ?? "cpuMicroCores";
  const peak = (node: History["nodes"][number]) => Math.max(0, ...(node[first] ?? []).map(Number));
  const active = history.nodes.filter((node) => peak(node) > 0);
  const nodes = (active.length ? active : history.nodes)
    .sort((a, b) => peak(b) - peak(a))
    .slice(0, Math.floor(nodesMax / figures.length) || 1);
  return nodes
    .sort((a, b) => a.name.localeCompare(b.name))
    .flatMap((node) =>
      figures.map(([name, label]) => ({
        label: [(history.nodes.length > 1 || !label) && node.name, label].filter(Boolean).join(" "),
        times: (node.ageMs ?? []).map((age) => history.at - age / 1000),
        values: (node[name] ?? []).map((value) => (value === null ? null : value * scales[name])),
      })),
    );
}

function Plots({ history, whole }: { history: History; whole: boolean }) {
  const plot = (title: string, format: (value: number) => string, ...figures: [Figure, string][]) => (
    <Plot
      title={title}
      curves={curvesOf(history, figures)}
      format={format}
      inBytes={format === bytes}
      height={whole ? 170 : 110}
    />
  );
  const percent = (cores: number) => `${figure(100 * cores)} %`;
  return (
    <div class={whole ? "plots large" : "plots"}>
      {plot(t("plotCpu"), figure, ["cpuMicroCores", ""])}
      {plot(t("plotMemory"), bytes, ["memoryBytes", ""])}
      {whole
        ? plot(
            t("plotRequests"),
            figure,
            ["requestsPerMinute", t("allRequests")],
            ["failuresPerMinute", t("failedRequests")],
          )
        : plot(t("plotRequests"), figure, ["requestsPerMinute", ""])}
      {whole && (
        <>
          {plot(t("plotLatency"), latency, ["readMeanUs", t("reads")], ["writeMeanUs", t("writes")])}
          {plot(t("plotP99"), latency, ["p99Us", ""])}
          {plot(t("plotOwnCpu"), percent, ["processCpuMicroCores", ""])}
          {plot(t("plotOwnMemory"), bytes, ["processMemoryBytes", ""])}
        </>
      )}
    </div>
  );
}

/** For the overview; nothing for who may not see it. */
export function LoadInBrief() {
  const { value } = useHistory(60);
  return value && hasPoints(value) ? <Plots history={value} whole={false} /> : null;
}

export function Load() {
  const [hours, setHours] = useState(1);
  const [chosen, setChosen] = useState("");
  const answer = useHistory(hours * 60);
  const all = answer.value?.nodes ?? [];
  const history = answer.value && { ...answer.value, nodes: all.filter(({ name }) => !chosen || name === chosen) };
  return (
    <div class="page">
      <Head title={t("load")} hint={t("loadHint")}>
        {all.length > 1 && (
          <select aria-label={t("node")} value={chosen} onChange={(e) => setChosen(e.currentTarget.value)}>
            <option value="">{t("busiestNodes")}</option>
            {all.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        )}
        <div class="choice">
          {[1, 3, 12].map((each) => (
            <button key={each} aria-pressed={each === hours} onClick={() => setHours(each)}>
              {t("hours", each)}
            </button>
          ))}
        </div>
      </Head>
      {history?.nodes.map(({ name, error }) => error && <Problem key={name} text={`${name}: ${error}`} />)}
      {(!history || answer.problem) && <Awaited answer={answer} />}
      {history && (hasPoints(history) ? <Plots history={history} whole /> : <Note>{t("noPoints")}</Note>)}
    </div>
  );
}
