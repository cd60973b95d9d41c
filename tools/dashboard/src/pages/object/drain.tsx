import { useEffect, useRef, useState } from "preact/hooks";
import { evict, planDrain, type Eviction } from "../../api/drain";
import { words } from "../../api/http";
import { patch, type Place } from "../../api/objects";
import { Awaited, Badge, Check, Dialog, Problem, Table } from "../../parts/blocks";
import type { Tone } from "../../parts/tone";
import { useAnswer } from "../../parts/use";
import { t } from "../../text";

const tones: Record<Eviction["state"], Tone> = {
  stays: "",
  waits: "",
  blocked: "busy",
  leaving: "busy",
  gone: "good",
  failed: "bad",
};

/** As `kubectl drain --ignore-daemonsets`. Closing it stops the evictions that are left; the node stays cordoned. */
export function Drain({ place, close }: { place: Place; close: () => void }) {
  const plan = useAnswer(() => planDrain(place.name), place.name);
  const [running, setRunning] = useState<Eviction[]>();
  const [accepted, setAccepted] = useState(false);
  const [problem, setProblem] = useState("");
  const [busy, setBusy] = useState(false);
  const over = useRef(new AbortController()).current;
  useEffect(() => () => over.abort(), []);
  const all = running ?? plan.value;
  const begin = async () => {
    setBusy(true);
    try {
      await patch(place, { spec: { unschedulable: true } });
      // Pods may have come while the user was reading; of these, none is lost without having been shown.
      const shown = new Set(plan.value?.map(({ pod }) => pod.metadata.uid));
      const now = await planDrain(place.name);
      if (now.some(({ pod, loss }) => loss && !shown.has(pod.metadata.uid))) {
        setAccepted(false);
        plan.again();
      } else {
        setRunning(now);
        for (const each of now.filter(({ state }) => state === "waits")) {
          const tell = (state: Eviction["state"], why = "") =>
            setRunning((before) =>
              before?.map((other) => (other.pod === each.pod ? { ...other, state, problem: why } : other)),
            );
          void evict(each, tell, over.signal);
        }
      }
    } catch (e) {
      setProblem(words(e));
    }
    setBusy(false);
  };
  const leaving = all?.filter(({ state }) => state !== "stays") ?? [];
  const gone = leaving.filter(({ state }) => state === "gone").length;
  const loses = leaving.some(({ loss }) => loss);
  return (
    <Dialog title={`${t("drain")}: ${place.name}`} close={close}>
      <p>{t("drainHint")}</p>
      {!all && <Awaited answer={plan} />}
      {all && all.length > 0 && (
        <Table columns={[t("pods"), t("state"), ""]}>
          {all.map(({ pod, state, loss, problem: why }) => (
            <tr key={pod.metadata.uid}>
              <td>
                {pod.metadata.name} <small>{pod.metadata.namespace}</small>
              </td>
              <td>
                <Badge text={t(`drain_${state}`)} tone={tones[state]} />
              </td>
              <td class="prose tone busy">{why || (!running && loss && t(loss))}</td>
            </tr>
          ))}
        </Table>
      )}
      <Problem text={problem} />
      {running ? (
        <div role="status" class="stack">
          <progress class="good" value={leaving.length ? gone / leaving.length : 1} max={1} aria-hidden="true" />
          {gone === leaving.length ? <b>{t("drained")}</b> : t("drainProgress", gone, leaving.length)}
        </div>
      ) : (
        <div class="bar">
          <button class="primary" disabled={!all || busy || (loses && !accepted)} onClick={() => void begin()}>
            {t("drain")}
          </button>
          {loses && <Check label={t("acceptLoss")} on={accepted} change={setAccepted} />}
        </div>
      )}
    </Dialog>
  );
}
