import { get, send } from "./http";

export interface Protection {
  kind: "Cluster" | "Volume";
  namespace?: string;
  name?: string;
  node?: string;
  state: string;
  /** Missing if the user has nothing to do. */
  message?: string;
  ageSeconds?: number;
  verified?: string;
  survives?: "nothing" | "disk" | "host" | "unknown";
}

export interface BackupStatus {
  items: Protection[];
  errors: string[];
  warnings: string[];
}

/** Starts one status operation and waits about 30 seconds for its result, because a share may hang. */
export async function backupStatus(timeoutMessage: string): Promise<BackupStatus> {
  const { id } = await send<{ id: string }>("POST", "/troupe/v1/backups/status", {});
  const deadline = Date.now() + 30_000;
  for (let delay = 100; Date.now() < deadline; delay = Math.min(2 * delay, 3000)) {
    await new Promise((resolve) => setTimeout(resolve, delay));
    const { error, result } = await get<{ error?: string; result?: BackupStatus }>(
      `/troupe/v1/backups/operations/${id}`,
    );
    if (error !== undefined) throw new Error(error);
    if (result) return result;
  }
  throw new Error(timeoutMessage);
}

export function groupByMessage(rows: Protection[]): [string, Protection[]][] {
  const groups = new Map<string, Protection[]>();
  for (const row of rows) if (row.message) groups.set(row.message, [...(groups.get(row.message) ?? []), row]);
  return [...groups];
}
