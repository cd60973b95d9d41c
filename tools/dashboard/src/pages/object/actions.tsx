import { useState } from "preact/hooks";
import { dependentsOf } from "../../api/dependents";
import { get } from "../../api/http";
import { nameOf, pathOf } from "../../api/kinds";
import { patch, remove, restart, type Place, type Thing } from "../../api/objects";
import { historyIn } from "../../api/revisions";
import { Awaited, Check, Dialog, Table } from "../../parts/blocks";
import { attempt } from "../../parts/notice";
import { plural } from "../../parts/sections";
import { useAllowed, useAnswer } from "../../parts/use";
import { go, link } from "../../route";
import { t } from "../../text";
import { Drain } from "./drain";

interface Asking {
  place: Place;
  thing: Thing;
  close: () => void;
}

const namesShown = 4;

/** By the subresource, which added types may have as well. */
function Scale({ place, close }: Asking) {
  const scale = useAnswer(
    () => get<{ spec: { replicas?: number } }>(pathOf(place.kind, place.ns, place.name, "scale")),
    "scale",
  );
  const save = async (form: HTMLFormElement) => {
    const replicas = Number(new FormData(form).get("replicas"));
    if (await attempt(patch(place, { spec: { replicas } }, "scale"), t("scaled", replicas))) close();
  };
  return (
    <Dialog key={String(!scale.value)} title={`${t("scale")}: ${place.name}`} close={close}>
      {scale.value ? (
        <form
          class="bar"
          onSubmit={(e) => {
            e.preventDefault();
            void save(e.currentTarget);
          }}
        >
          <label class="check">
            {t("replicas")}
            <input
              name="replicas"
              type="number"
              required
              min={0}
              defaultValue={scale.value.spec.replicas ?? 0}
              autofocus
            />
          </label>
          <button class="primary">{t("scale")}</button>
        </form>
      ) : (
        <Awaited answer={scale} />
      )}
    </Dialog>
  );
}

function Restart({ place, close }: Asking) {
  return (
    <Dialog title={`${t("restart")}: ${place.name}`} close={close}>
      <p>{t("restartHint")}</p>
      <div class="bar">
        <button class="primary" onClick={() => void attempt(restart(place, new Date()), t("restarted")).then(close)}>
          {t("restart")}
        </button>
      </div>
    </Dialog>
  );
}

function Remove({ place, thing, close }: Asking) {
  const found = useAnswer(() => dependentsOf(thing), "dependents");
  const [keep, setKeep] = useState(false);
  const all = found.value ?? [];
  const types = [...new Set(all.map(({ kind }) => kind))];
  // What is in a namespace or of a type goes with it in any case.
  const owns = all.some(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === thing.metadata.uid));
  const owner = thing.metadata.ownerReferences?.find((each) => each.controller);
  const act = async () => {
    if (await attempt(remove(place, !keep), t("removed", place.name))) go(link(["list", nameOf(place.kind)]));
    close();
  };
  return (
    <Dialog title={t("removeReally", `${place.kind.kind} ${place.name}`)} close={close}>
      {found.value ? (
        <p>{t(!all.length ? "goesAlone" : keep ? "theseStay" : "goesWith")}</p>
      ) : (
        <Awaited answer={found} />
      )}
      {all.length > 0 && (
        <Table columns={[t("type"), t("number"), t("name")]}>
          {types.map((type) => {
            const names = all.flatMap(({ kind, metadata }) => (kind === type ? [metadata.name] : []));
            return (
              <tr key={nameOf(type)}>
                <td>{plural(type)}</td>
                <td>{names.length}</td>
                <td class="prose">
                  {names.slice(0, namesShown).join(", ")}
                  {names.length > namesShown && ", …"}
                </td>
              </tr>
            );
          })}
        </Table>
      )}
      {owner && <p>{t("comesBack", `${owner.kind} ${owner.name}`)}</p>}
      <div class="bar">
        <button class="primary danger" disabled={!found.value} onClick={() => void act()}>
          {t("remove")}
        </button>
        <button onClick={close}>{t("cancel")}</button>
        {owns && <Check label={t("keepThem")} on={keep} change={setKeep} />}
      </div>
    </Dialog>
  );
}

const dialogs = { scale: Scale, restart: Restart, drain: Drain, remove: Remove };

/** What the user may do with an object. */
export function Actions({ place, thing }: { place: Place; thing: Thing }) {
  const { kind } = place;
  const [open, setOpen] = useState<keyof typeof dialogs>();
  const mayPatch = useAllowed({ verb: "patch", ...place });
  const mayScale = useAllowed({ verb: "patch", ...place, subresource: "scale" }) && kind.subresources.has("scale");
  const mayDelete = useAllowed({ verb: "delete", ...place }) && kind.verbs.has("delete");
  const isNode = nameOf(kind) === "nodes";
  const closed = thing.spec?.["unschedulable"] === true;
  const cordon = () =>
    attempt(patch(place, { spec: { unschedulable: closed ? null : true } }), t(closed ? "uncordoned" : "cordoned"));
  const door = (name: keyof typeof dialogs) => (
    <button class={name === "remove" ? "danger" : ""} onClick={() => setOpen(name)}>
      {t(name)}
    </button>
  );
  const Asked = open && dialogs[open];
  return (
    <>
      {mayScale && door("scale")}
      {mayPatch && nameOf(kind) in historyIn && door("restart")}
      {mayPatch && isNode && <button onClick={() => void cordon()}>{t(closed ? "uncordon" : "cordon")}</button>}
      {mayPatch && isNode && door("drain")}
      {mayDelete && door("remove")}
      {Asked && <Asked place={place} thing={thing} close={() => setOpen(undefined)} />}
    </>
  );
}
