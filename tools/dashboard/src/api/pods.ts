import type { Query } from "./live";
import type { Thing } from "./objects";

export interface Container {
  name: string;
  image?: string;
  ports?: { containerPort: number; protocol?: string }[];
  envFrom?: { configMapRef?: { name: string }; secretRef?: { name: string } }[];
  env?: { valueFrom?: { configMapKeyRef?: { name: string }; secretKeyRef?: { name: string } } }[];
}
export interface PodSpec {
  containers: Container[];
  initContainers?: Container[];
  nodeName?: string;
  volumes?: {
    emptyDir?: unknown;
    persistentVolumeClaim?: { claimName: string };
    configMap?: { name: string };
    secret?: { secretName: string };
  }[];
}
export interface ContainerStatus {
  name: string;
  ready: boolean;
  restartCount: number;
  state?: { running?: unknown; waiting?: { reason?: string }; terminated?: { reason?: string } };
}

export function specOf(pod: Thing): PodSpec {
  return pod.spec as unknown as PodSpec;
}

export function containersOf(spec: PodSpec): Container[] {
  return [...(spec.initContainers ?? []), ...spec.containers];
}

export function statusesOf(pod: Thing): ContainerStatus[] {
  return ["initContainerStatuses", "containerStatuses"].flatMap(
    (key) => (pod.status?.[key] ?? []) as ContainerStatus[],
  );
}

/** Of a pod, or of the pods that an object makes. */
export function podSpecOf(thing: Thing): PodSpec | undefined {
  interface Maker {
    template?: { spec?: PodSpec };
    jobTemplate?: { spec?: Maker };
  }
  const maker = thing.spec as Maker | undefined;
  const spec = thing.kind === "Pod" ? specOf(thing) : (maker?.jobTemplate?.spec ?? maker)?.template?.spec;
  return Array.isArray(spec?.containers) ? spec : undefined;
}

interface Selector {
  matchLabels?: Record<string, string>;
  matchExpressions?: { key: string; operator: string; values?: string[] }[];
}

/** As a query has it; empty where the object selects nothing. */
export function selectorOf(thing: Thing): string {
  const written = thing.spec?.["selector"];
  if (!written || typeof written !== "object") return "";
  const plain = thing.apiVersion === "v1" && thing.kind !== "PersistentVolumeClaim";
  const { matchLabels = {}, matchExpressions = [] } = (plain ? { matchLabels: written } : written) as Selector;
  const expressions = matchExpressions.map(({ key, operator, values = [] }) => {
    if (operator === "Exists") return key;
    return operator === "DoesNotExist" ? `!${key}` : `${key} ${operator.toLowerCase()} (${values.join(",")})`;
  });
  return [...Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`), ...expressions].join(",");
}

/** What finds the pods of an object; nothing if it has none by which they could be found. */
export function podsQuery(thing: Thing): Query | undefined {
  if (thing.apiVersion === "v1") {
    if (thing.kind === "Pod") return { fieldSelector: `metadata.name=${thing.metadata.name}` };
    if (thing.kind === "Node") return { fieldSelector: `spec.nodeName=${thing.metadata.name}` };
    if (thing.kind === "PersistentVolumeClaim") return undefined;
  }
  const labelSelector = selectorOf(thing);
  return labelSelector ? { labelSelector } : undefined;
}

export function podsPath(ns = ""): string {
  return ns ? `/api/v1/namespaces/${encodeURIComponent(ns)}/pods` : "/api/v1/pods";
}
