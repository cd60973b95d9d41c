import { useRef, useState } from "preact/hooks";
import { get, words } from "../api/http";
import { randomHex } from "../api/inspect";
import { kindNamed, kindOf, pathOf } from "../api/kinds";
import { writeOptions, type Thing } from "../api/objects";
import { Head, Problem } from "../parts/blocks";
import { drafts, setDraft } from "../parts/drafts";
import { tell } from "../parts/notice";
import { scope } from "../parts/scope";
import { Kept, Tabs } from "../parts/tabs";
import { toYaml, YamlEditor } from "../parts/yaml_editor";
import { go, link, objectLink, route } from "../route";
import { t } from "../text";

const fileBytesMax = 3 << 20;

/** Creates an object. Returns the URL of its page, or of the waterfall if there is a trace ID. */
async function create(thing: Partial<Thing>, dryRun: boolean, traceId: string): Promise<string> {
  if (!thing.apiVersion || !thing.kind) throw new Error(t("noKind"));
  const known = kindOf(thing.apiVersion, thing.kind);
  if (!known) throw new Error(`no matches for kind "${thing.kind}" in version "${thing.apiVersion}"`);
  const kind = { ...known, version: thing.apiVersion.slice(thing.apiVersion.indexOf("/") + 1) };
  const ns = kind.namespaced ? (thing.metadata?.namespace ?? (scope.value || "default")) : "";
  const traceparent = traceId && !dryRun ? `00-${traceId}-${randomHex(8)}-01` : "";
  const options = { method: "POST", body: JSON.stringify(thing), traceparent };
  const made = await get<Thing>(pathOf(kind, ns) + writeOptions(dryRun), options);
  return traceId ? link(["requests", traceId]) : objectLink(kind, ns, made.metadata.name);
}

/** A deployment, and a service if the form names a port. */
function applicationOf(form: HTMLFormElement): Thing[] {
  const field = (name: string) => String(new FormData(form).get(name)).trim();
  const name = field("name");
  const port = Number(field("port"));
  const labels = { app: name };
  const metadata = { name, namespace: field("namespace"), labels };
  const env = field("env")
    .split("\n")
    .filter((line) => line.trim())
    .map((line) => {
      const [key = "", ...value] = line.split("=");
      return { name: key.trim(), value: value.join("=") };
    });
  const container = {
    name,
    image: field("image"),
    ...(port ? { ports: [{ containerPort: port }] } : {}),
    ...(env.length ? { env } : {}),
  };
  const template = { metadata: { labels }, spec: { containers: [container] } };
  const spec = { replicas: Number(field("replicas")), selector: { matchLabels: labels }, template };
  const service = {
    apiVersion: "v1",
    kind: "Service",
    metadata,
    spec: { type: field("type"), selector: labels, ports: [{ port }] },
  };
  return [{ apiVersion: "apps/v1", kind: "Deployment", metadata, spec }, ...(port ? [service] : [])];
}

function Form({ edit, traceId }: { traceId: string; edit: (text: string) => void }) {
  const [problem, setProblem] = useState("");
  const [busy, setBusy] = useState(false);
  const run = async (things: Thing[]) => {
    setBusy(true);
    try {
      // So that no deployment is left without its service.
      await Promise.all(things.map((thing) => create(thing, true, traceId)));
      const [page = ""] = await Promise.all(things.map((thing) => create(thing, false, traceId)));
      tell(t("created", things.length));
      go(page);
    } catch (e) {
      setProblem(words(e));
    }
    setBusy(false);
  };
  const showYaml = async (form: HTMLFormElement | null) => {
    if (form) edit((await Promise.all(applicationOf(form).map(toYaml))).join("---\n"));
  };
  return (
    <form
      class="panel padded stack form"
      onSubmit={(e) => {
        e.preventDefault();
        void run(applicationOf(e.currentTarget));
      }}
    >
      <div class="fields">
        <label>
          {t("name")}
          <input
            name="name"
            required
            maxLength={63}
            pattern="[a-z]([a-z0-9\-]*[a-z0-9])?"
            title={t("nameRule")}
            placeholder="web"
          />
        </label>
        <label>
          {t("image")}
          <input name="image" required placeholder="nginx:1.27" />
        </label>
        <label>
          {t("namespace")}
          <input name="namespace" required defaultValue={scope.value || "default"} />
        </label>
        <label>
          {t("replicas")}
          <input name="replicas" type="number" required min={0} defaultValue={1} />
        </label>
        <label>
          {t("port")}
          <input name="port" type="number" min={1} max={65535} placeholder={t("optional")} />
        </label>
        <label>
          {t("reach")}
          <select name="type">
            {(["ClusterIP", "NodePort", "LoadBalancer"] as const).map((type) => (
              <option key={type} value={type}>
                {t(`reach${type}`)}
              </option>
            ))}
          </select>
        </label>
        <label class="whole">
          {t("environment")}
          <textarea name="env" rows={3} placeholder="NAME=value" spellcheck={false} />
        </label>
      </div>
      <Problem text={problem} />
      <div class="bar">
        <button class="primary" disabled={busy}>
          {t("create")}
        </button>
        <button type="button" onClick={(e) => void showYaml(e.currentTarget.form)}>
          {t("showYaml")}
        </button>
      </div>
    </form>
  );
}

function skeletonOf(type: string): string {
  const kind = kindNamed(type);
  return kind
    ? `apiVersion: ${kind.group && `${kind.group}/`}${kind.version}\nkind: ${kind.kind}\nmetadata:\n  name: example\n`
    : "";
}

export function Create() {
  const type = route.value.query.get("type") ?? "";
  const [newTraceId] = useState(() => randomHex(16));
  const traceId = route.value.query.has("trace") ? newTraceId : "";
  const draftKey = `create ${type}`;
  const text = drafts.value[draftKey]?.text ?? skeletonOf(type);
  const setText = (edited: string) => setDraft(draftKey, edited === skeletonOf(type) ? undefined : { text: edited });
  const [tab, setTab] = useState<"fromForm" | "fromYaml">(text ? "fromYaml" : "fromForm");
  // After a text of which a part was refused, the next try makes the rest. By each object as JSON: its page.
  const made = useRef(new Map<string, string>()).current;
  const write = async (thing: Thing, dryRun: boolean): Promise<undefined> => {
    for (const each of thing.kind === "List" ? (thing["items"] as Thing[]) : [thing]) {
      const key = JSON.stringify(each);
      if (made.has(key)) continue;
      const page = await create(each, dryRun, traceId);
      if (!dryRun) made.set(key, page);
    }
  };
  const done = () => {
    const [first] = made.values();
    setDraft(draftKey, undefined);
    tell(t("created", made.size));
    if (first) go(first);
  };
  const read = async (file: File | undefined) => {
    if (!file) return;
    if (file.size > fileBytesMax) tell(t("fileTooLarge"), true);
    else setText(await file.text());
  };
  const edit = (yaml: string) => {
    setText(yaml);
    setTab("fromYaml");
  };
  return (
    <div class="page fill">
      <Head title={t(traceId ? "createAndTrace" : "create")} hint={t(tab === "fromForm" ? "formHint" : "createHint")} />
      <Tabs all={["fromForm", "fromYaml"]} open={tab} choose={setTab}>
        <Kept shown={tab === "fromForm"}>
          <Form traceId={traceId} edit={edit} />
        </Kept>
        <Kept shown={tab === "fromYaml"}>
          <YamlEditor
            text={text}
            change={setText}
            action={t("create")}
            touched={text.trim() !== ""}
            write={write}
            done={done}
          >
            <label class="button">
              {t("openFile")}
              <input
                class="hidden"
                type="file"
                accept=".yaml,.yml,.json"
                onChange={(e) => void read(e.currentTarget.files?.[0])}
              />
            </label>
            {drafts.value[draftKey] && <button onClick={() => setDraft(draftKey, undefined)}>{t("discard")}</button>}
          </YamlEditor>
        </Kept>
      </Tabs>
    </div>
  );
}
