import { get, Refused, send, words } from "./http";
import type { Thing } from "./objects";
import { podsPath, specOf } from "./pods";
import { sleep } from "./stream";

export interface Eviction {
  pod: Thing;
  state: "stays" | "waits" | "blocked" | "leaving" | "gone" | "failed";
  /** What is lost with it; `kubectl drain` wants a flag for each. */
  loss: "unmanaged" | "localData" | undefined;
  problem: string;
}

const retryMs = 2000;

export async function planDrain(node: string): Promise<Eviction[]> {
  const query = new URLSearchParams({ fieldSelector: `spec.nodeName=${node}` });
  return (await get<{ items: Thing[] }>(`${podsPath()}?${query}`)).items.map((pod) => {
    const owner = pod.metadata.ownerReferences?.find((each) => each.controller);
    const stays =
      owner?.kind === "DaemonSet" || pod.metadata.annotations?.["kubernetes.io/config.mirror"] !== undefined;
    const ended = pod.status?.["phase"] === "Succeeded" || pod.status?.["phase"] === "Failed";
    const localData = specOf(pod).volumes?.some((volume) => volume.emptyDir) ? "localData" : undefined;
    const loss = stays || ended ? undefined : owner ? localData : "unmanaged";
    return { pod, state: stays ? "stays" : "waits", loss, problem: "" };
  });
}

/** Asks again while a disruption budget says no, and then waits until the pod is gone. */
export async function evict(
  { pod }: Eviction,
  tell: (state: Eviction["state"], problem?: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const { name, namespace, uid } = pod.metadata;
  const path = `${podsPath(namespace)}/${encodeURIComponent(name)}`;
  const deleteOptions = { preconditions: { uid } };
  let asked = false;
  while (!signal.aborted) {
    try {
      if (!asked) {
        const metadata = { name, namespace };
        await send("POST", `${path}/eviction`, { apiVersion: "policy/v1", kind: "Eviction", metadata, deleteOptions });
        asked = true;
        tell("leaving");
      }
      if ((await get<Thing>(path)).metadata.uid !== uid) return tell("gone");
      await sleep(retryMs / 2, signal);
    } catch (e) {
      const code = e instanceof Refused ? e.code : 0;
      // A conflict: another pod has the name by now.
      if (code === 404 || code === 409) return tell("gone");
      if (code !== 429) return tell("failed", words(e));
      tell("blocked", words(e));
      await sleep(retryMs, signal);
    }
  }
}
