import { useState } from "preact/hooks";
import { Refused, signInWanted, takeToken, words } from "../api/http";
import { whoAmI } from "../api/user";
import { Command, Problem } from "../parts/blocks";
import { t } from "../text";
import { LanguageChoice } from "./frame";

interface Kubeconfig {
  "current-context"?: string;
  contexts?: { name: string; context: { user: string } }[];
  users?: { name: string; user: { token?: string } }[];
}

async function tokenOf(file: File): Promise<string> {
  const { parse } = await import("yaml");
  const config = parse(await file.text()) as Kubeconfig | null;
  const context = config?.contexts?.find((c) => c.name === config["current-context"]);
  const chosen = config?.users?.find((u) => u.name === context?.context.user);
  if (!chosen?.user.token) throw new Error(t("noToken"));
  return chosen.user.token;
}

export function SignIn({ done }: { done: () => void }) {
  const [text, setText] = useState("");
  const [problem, setProblem] = useState("");
  const enter = async (token: Promise<string>) => {
    try {
      takeToken((await token).trim());
      await whoAmI();
      if (!signInWanted.value) done();
    } catch (e) {
      takeToken("");
      setProblem(e instanceof Refused && e.code === 401 ? t("wrongToken") : words(e));
    }
  };
  return (
    <main class="sign-in panel padded stack">
      <div class="panel-head">
        <h1 class="brand">
          <img src="./icon.svg" alt="" width="36" height="36" /> Troupe
        </h1>
        <LanguageChoice />
      </div>
      <form
        class="stack"
        onSubmit={(e) => {
          e.preventDefault();
          void enter(Promise.resolve(text));
        }}
      >
        <p>{t("signInHint")}</p>
        <div class="fields">
          <label class="whole">
            {t("token")}
            <input
              type="password"
              autocomplete="off"
              value={text}
              autofocus
              onInput={(e) => setText(e.currentTarget.value)}
            />
          </label>
        </div>
        <Problem text={problem} />
        <div class="bar">
          <button class="primary" disabled={!text}>
            {t("signIn")}
          </button>
          <label class="button">
            {t("kubeconfig")}
            <input
              class="hidden"
              type="file"
              onChange={(e) => {
                const file = e.currentTarget.files?.[0];
                if (file) void enter(tokenOf(file));
              }}
            />
          </label>
        </div>
      </form>
      <p class="faint">{t("signInToken")}</p>
      <Command text="kubectl create token SERVICE-ACCOUNT" />
      <p class="faint">{t("signInCommand")}</p>
      <Command text="troupe dashboard" />
    </main>
  );
}
