import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { cluster } from "../api/cluster";
import { takeToken, token } from "../api/http";
import { kinds, nameOf, type Kind } from "../api/kinds";
import { cutOff } from "../api/live";
import { user } from "../api/user";
import { drafts } from "../parts/drafts";
import { Icon, type IconName } from "../parts/icon";
import { Notice } from "../parts/notice";
import { isCommon, plural, sections } from "../parts/sections";
import { dark, switchTheme } from "../parts/theme";
import { link, route } from "../route";
import { language, t } from "../text";
import { Search, searching } from "./search";

const menuOpen = signal(false);

function Entry(props: { to: string[]; here: boolean; children: ComponentChildren }) {
  return (
    <a href={link(props.to)} aria-current={props.here ? "page" : undefined} onClick={() => (menuOpen.value = false)}>
      {props.children}
    </a>
  );
}

function Group({
  name,
  open,
  children,
}: {
  name: IconName & Parameters<typeof t>[0];
  open: boolean;
  children: ComponentChildren;
}) {
  const element = useRef<HTMLDetailsElement>(null);
  // It opens by itself, and only the user closes it.
  useEffect(() => {
    if (open && element.current) element.current.open = true;
  }, [open]);
  return (
    <details ref={element}>
      <summary>
        <Icon name={name} /> {t(name)}
      </summary>
      {children}
    </details>
  );
}

function Types({ all, current }: { all: Kind[]; current: string }) {
  const [whole, setWhole] = useState(false);
  const shown = all.filter((kind) => whole || isCommon(kind) || nameOf(kind) === current);
  return (
    <>
      {shown.map((kind) => (
        <Entry key={nameOf(kind)} to={["list", nameOf(kind)]} here={nameOf(kind) === current}>
          {plural(kind)}
        </Entry>
      ))}
      {shown.length < all.length && (
        <button class="plain" onClick={() => setWhole(true)}>
          {t("more", all.length - shown.length)}
        </button>
      )}
    </>
  );
}

export function LanguageChoice() {
  return (
    <select
      aria-label="Language / 语言"
      value={language.value}
      onChange={(e) => (language.value = e.currentTarget.value === "zh" ? "zh" : "en")}
    >
      <option value="en">English</option>
      <option value="zh">中文</option>
    </select>
  );
}

function Menu() {
  const [page = "", type = ""] = route.value.parts;
  const signOut = () => {
    takeToken("");
    sessionStorage.clear();
    drafts.value = {};
    location.reload();
  };
  return (
    <nav class={menuOpen.value ? "menu open" : "menu"} aria-label={t("menu")}>
      <div class="entries">
        <Entry to={[]} here={page === ""}>
          <Icon name="overview" /> {t("overview")}
        </Entry>
        <Entry to={["load"]} here={page === "load"}>
          <Icon name="load" /> {t("load")}
        </Entry>
        {sections(kinds.value).map(({ title, kinds: all }) => (
          <Group
            key={title}
            name={title}
            open={title === "workloads" || title === "extensions" || all.some((kind) => nameOf(kind) === type)}
          >
            <Types all={all} current={type} />
          </Group>
        ))}
        <Group name="inside" open>
          {(["components", "actors", "requests", "store", "backups", "faults"] as const).map((each) => (
            <Entry key={each} to={[each]} here={page === each}>
              {t(each === "requests" ? "apiRequests" : each)}
            </Entry>
          ))}
        </Group>
      </div>
      <div class="account">
        <span class="faint" title={t("signedInAs", user.value)}>
          {user.value.replace(/^system:serviceaccount:/, "")}
        </span>
        <LanguageChoice />
        <button aria-label={t("darkMode")} title={t("darkMode")} aria-pressed={dark.value} onClick={switchTheme}>
          <Icon name="theme" />
        </button>
        {token.value && <button onClick={signOut}>{t("signOut")}</button>}
      </div>
    </nav>
  );
}

export function Frame({ children }: { children: ComponentChildren }) {
  const main = useRef<HTMLElement>(null);
  useEffect(() => {
    const key = (e: KeyboardEvent) => {
      if (e.key === "Escape") menuOpen.value = false;
      // The editor is in a shadow root, which hides it from `e.target`.
      const [target] = e.composedPath();
      const typing = target instanceof HTMLElement && target.matches("input, textarea, select, [contenteditable=true]");
      if (e.key !== "/" || typing) return;
      e.preventDefault();
      searching.value = true;
    };
    addEventListener("keydown", key);
    return () => removeEventListener("keydown", key);
  }, []);
  useEffect(() => main.current?.scrollTo(0, 0), [route.value.parts.join("/")]);
  return (
    <div class="frame">
      <header>
        <button class="skip" onClick={() => main.current?.focus()}>
          {t("skip")}
        </button>
        <button
          class="plain only-narrow"
          aria-label={t("menu")}
          aria-expanded={menuOpen.value}
          onClick={() => (menuOpen.value = !menuOpen.value)}
        >
          <Icon name="menu" />
        </button>
        <a class="brand" href={link([])}>
          <img src="./icon.svg" alt="" width="26" height="26" />
          <span>
            Troupe{" "}
            <small title={t("clusterAt", cluster.value.name, cluster.value.server)}>
              {[...new Set([cluster.value.name, new URL(cluster.value.server).host])].join(" · ")}
            </small>
          </span>
        </a>
        <button class="search-door" onClick={() => (searching.value = true)}>
          <Icon name="search" /> <span>{t("search")}</span> <kbd>/</kbd>
        </button>
        <a class="button primary" href={link(["create"])}>
          <Icon name="plus" /> {t("create")}
        </a>
      </header>
      <Menu />
      <main ref={main} tabIndex={-1}>
        {cutOff.value.size > 0 && (
          <p class="outage" role="alert">
            {t("outage")}
          </p>
        )}
        {children}
      </main>
      {searching.value && <Search />}
      <Notice />
    </div>
  );
}
