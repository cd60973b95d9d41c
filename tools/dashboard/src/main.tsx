import { signal } from "@preact/signals";
import { render } from "preact";
import { useEffect, useErrorBoundary } from "preact/hooks";
import { identifyCluster } from "./api/cluster";
import { signInWanted, words } from "./api/http";
import { discover, kindNamed, pathOf } from "./api/kinds";
import { isAllowed, pods } from "./api/rights";
import { user, whoAmI } from "./api/user";
import { ActorPage } from "./pages/actor";
import { Actors } from "./pages/actors";
import { Backups } from "./pages/backups";
import { Components } from "./pages/components";
import { Create } from "./pages/create";
import { Faults } from "./pages/faults";
import { Frame } from "./pages/frame";
import { List } from "./pages/list";
import { Load } from "./pages/load";
import { Missing } from "./pages/missing";
import { ObjectPage } from "./pages/object";
import { Overview } from "./pages/overview";
import { Requests } from "./pages/requests";
import { SignIn } from "./pages/sign_in";
import { Store } from "./pages/store";
import { WaterfallPage } from "./pages/waterfall";
import { Problem } from "./parts/blocks";
import { scope } from "./parts/scope";
import { useTable } from "./parts/use";
import { route } from "./route";
import { t } from "./text";

const ready = signal(false);
const problem = signal("");

async function begin(): Promise<void> {
  try {
    const [, everywhere] = await Promise.all([
      whoAmI(),
      isAllowed({ verb: "list", kind: pods }),
      discover(),
      identifyCluster(),
    ]);
    if (signInWanted.value) return;
    // Who has rights in one namespace alone begins there, and not with a page of refusals.
    if (!everywhere) scope.value ||= /^system:serviceaccount:([^:]+):/.exec(user.value)?.[1] ?? "default";
    ready.value = true;
    problem.value = "";
  } catch (e) {
    problem.value = words(e);
    setTimeout(() => !signInWanted.value && void begin(), 2000);
  }
}

/** Types come and go while the page is open: at once for who may watch their definitions, else within seconds. */
function Discovery() {
  const kind = kindNamed("customresourcedefinitions.apiextensions.k8s.io");
  const definitions = useTable(kind ? pathOf(kind) : "").items.value;
  useEffect(() => {
    const look = () => !document.hidden && void discover().catch(() => undefined);
    const soon = definitions.length ? setTimeout(look, 300) : 0;
    const often = setInterval(look, 15_000);
    return () => {
      clearTimeout(soon);
      clearInterval(often);
    };
  }, [definitions]);
  return null;
}

function Page() {
  // Objects of added types may have anything in their fields: the menu stays, whatever becomes of a page.
  const [failure] = useErrorBoundary() as [unknown, unknown];
  if (failure)
    return (
      <div class="page">
        <Problem text={words(failure)} />
      </div>
    );
  const [page, ...rest] = route.value.parts;
  switch (page) {
    case undefined:
      return <Overview />;
    case "list":
      return <List name={rest[0] ?? ""} />;
    case "object":
      return <ObjectPage parts={rest} />;
    case "load":
      return <Load />;
    case "components":
      return <Components />;
    case "actors":
      return rest[0] && rest[1]?.match(/^\d+$/) ? <ActorPage node={rest[0]} id={rest[1]} /> : <Actors />;
    case "requests":
      return rest[0] ? <WaterfallPage id={rest[0]} /> : <Requests />;
    case "backups":
      return <Backups />;
    case "store":
      return <Store />;
    case "faults":
      return <Faults />;
    case "create":
      return <Create />;
    default:
      return <Missing />;
  }
}

function App() {
  if (signInWanted.value) return <SignIn done={() => void begin()} />;
  if (!ready.value) return <p class="page faint">{problem.value || t("loading")}</p>;
  return (
    <Frame>
      <Discovery />
      <Page key={route.value.parts.join("/")} />
    </Frame>
  );
}

const root = document.getElementById("app");
if (root) render(<App />, root);
void begin();
