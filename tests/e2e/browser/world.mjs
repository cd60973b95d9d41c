// What the tests in a browser stand on: a cluster of hollow nodes, `troupe dashboard`, and one Chromium for all.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

/** For machines many times slower than a developer's: waiting longer costs nothing when a test passes. */
const patience = Number(process.env.TROUPE_PATIENCE_MS ?? 90_000);

/** With these Chromium asks no other host for anything. */
export const quietFlags = [
  ...["gpu", "quic", "background-networking", "component-update", "sync"].map((what) => `--disable-${what}`),
  "--no-first-run",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];

export class Skipped extends Error {}

export async function until(what, condition) {
  for (const limit = Date.now() + patience; Date.now() < limit; await new Promise((done) => setTimeout(done, 100))) {
    const value = await condition();
    if (value) return value;
  }
  throw new Error(`${what} did not happen in ${patience} ms`);
}

/** Starts a program, and waits until it has printed something that matches. */
function started(command, words, pattern) {
  const child = spawn(command, words, { stdio: ["ignore", "pipe", "pipe"] });
  let [out, log] = ["", ""];
  child.stderr.on("data", (text) => (log = (log + text).slice(-2000)));
  return new Promise((done, failed) => {
    child.stdout.on("data", (text) => {
      const found = pattern.exec((out += text));
      if (found) done({ child, found });
    });
    child.on("error", failed).on("exit", (code) => failed(new Error(`${words[0]} ended with ${code}: ${out}${log}`)));
  });
}

async function end(child, signal) {
  if (!child || child.exitCode !== null || child.signalCode) return;
  child.kill(signal);
  await once(child, "exit");
}

/** `troupe dashboard` for a kubeconfig, and the API by way of it. */
export class Door {
  static async open(troupe, kubeconfig) {
    const words = ["dashboard", "--no-browser", "--kubeconfig", kubeconfig];
    const { child, found } = await started(troupe, words, /(http:\/\/[\d.:]+)\/\?key=\S+\n/);
    const address = found[0].trim();
    const cookie = (await fetch(address, { redirect: "manual" })).headers.get("set-cookie").split(";")[0];
    return Object.assign(new Door(), { child, address, cookie, origin: found[1] });
  }

  /** Nothing for 404. */
  async api(method, path, body) {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const headers = { cookie: this.cookie, "content-type": type };
    const answer = await fetch(this.origin + path, { method, headers, body: body && JSON.stringify(body) });
    const text = await answer.text();
    if (answer.status === 404 && method === "GET") return undefined;
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`);
    return JSON.parse(text);
  }

  close() {
    return end(this.child, "SIGTERM");
  }
}

export class World {
  contexts = [];
  /** Errors of scripts and breaches of the content security policy: no test may leave one. */
  complaints = [];

  constructor(troupe, flags) {
    this.troupe = troupe;
    this.flags = flags;
    this.dir = mkdtempSync(join(tmpdir(), "troupe-browser-"));
  }

  async start() {
    const executablePath = fileURLToPath(new URL("steady_chromium.py", import.meta.url));
    [this.browser] = await Promise.all([chromium.launch({ executablePath, args: quietFlags }), this.startCluster()]);
  }

  async startCluster() {
    await this.startServer();
    this.door = await Door.open(this.troupe, join(this.dir, "kubeconfig"));
  }

  /** Again at the same port. */
  async startServer() {
    const port = this.server ? new URL(this.server).port : "0";
    const words = ["up", "--data-dir", this.dir, "--api-port", port, ...this.flags];
    const { child, found } = await started(this.troupe, words, /ready.*(https:\/\/\S+)\n/);
    this.process = child;
    this.server = found[1];
  }

  killServer() {
    return end(this.process, "SIGKILL");
  }

  api(method, path, body) {
    return this.door.api(method, path, body);
  }

  async newPage(options = {}) {
    const usual = { viewport: { width: 1280, height: 800 }, locale: "en-US", ignoreHTTPSErrors: true };
    const context = await this.browser.newContext({ ...usual, ...options });
    this.contexts.push(context);
    context.setDefaultTimeout(patience);
    context.on("weberror", (e) => this.complaints.push(String(e.error().stack)));
    context.on("console", (m) => m.text().includes("Content Security Policy") && this.complaints.push(m.text()));
    return context.newPage();
  }

  /** As the administrator, by `troupe dashboard`. */
  async open(place, options, door = this.door) {
    const page = await this.newPage(options);
    await page.goto(`${door.address}#${place}`);
    return page;
  }

  /** With a token, at the node's own address. */
  async signIn(token, place, server = this.server) {
    const page = await this.newPage();
    await page.goto(`${server}/dashboard/#${place}`);
    await page.getByLabel("Token").fill(token);
    await page.getByRole("button", { name: "Sign in" }).click();
    return page;
  }

  async closePages() {
    await Promise.all(this.contexts.splice(0).map((context) => context.close()));
    return this.complaints.splice(0);
  }

  async stop() {
    await this.browser?.close();
    await this.door?.close();
    if (this.process) execFileSync(this.troupe, ["down", "--data-dir", this.dir, "--purge"], { stdio: "ignore" });
    await end(this.process, "SIGKILL");
    rmSync(this.dir, { recursive: true, force: true });
  }
}

export function go(page, place) {
  return page.evaluate((to) => (location.hash = to), place);
}

export function sees(where, text) {
  return where.getByText(text).first().waitFor();
}

export function press(where, name) {
  return where.getByRole("button", { name, exact: true }).first().click();
}

export function openTab(page, name) {
  return page.getByRole("tab", { name, exact: true }).click();
}

export const dialog = (page) => page.getByRole("dialog");
export const editor = (page) => page.getByRole("textbox", { name: "YAML" });

/** Replaces the first line of the editor that contains `old`, and keeps its indentation. The line must be rendered. */
export async function replaceLine(page, old, text) {
  await page.locator("[contenteditable=true] .cm-line", { hasText: old }).first().click();
  await page.keyboard.press("End");
  await page.keyboard.press("Shift+Home");
  await page.keyboard.insertText(text);
}

export function serverOf(kubeconfig) {
  return /https:\/\/[^\s"]+/.exec(readFileSync(kubeconfig, "utf8"))[0];
}
