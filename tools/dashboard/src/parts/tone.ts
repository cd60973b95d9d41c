/** How a word of a status looks: as the server writes it, whatever type it stands in. */
export type Tone = "good" | "bad" | "busy" | "";

const good =
  /^(Running|Ready|Active|Bound|Available|Complete|Completed|Succeeded|True|Healthy|Established|Approved,Issued)$/;
const bad =
  /(Err|Warning|BackOff|Failed|Fail|Evicted|OOMKilled|Unknown|NotReady|Lost|Invalid|Unhealthy|Denied|Never|Rejected|Deadline)/;
const busy = /(Pending|Creating|Terminating|Init:|Released|Suspended|Disabled|Progress|Waiting)/;

export function toneOf(text: string): Tone {
  if (good.test(text)) return "good";
  if (bad.test(text)) return "bad";
  return busy.test(text) ? "busy" : "";
}

/** "2/3" of a column that says how many are ready. */
export function toneOfShare(text: string): Tone {
  const [, have, want] = /^(\d+)\/(\d+)$/.exec(text) ?? [];
  if (have === undefined) return "";
  return have === want ? "good" : "busy";
}
