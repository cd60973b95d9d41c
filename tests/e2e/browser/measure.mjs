// The figures of docs/dashboard.md: first view, sizes, and a list of many pods.
//   node measure.mjs TROUPE [PODS]
import { readFileSync } from "node:fs";
import { deploy, deployments, namespace, shop } from "./objects.mjs";
import { go, sees, until, World } from "./world.mjs";

const [troupe, many = "10000"] = process.argv.slice(2);
const pods = Number(many);
const world = new World(troupe, ["--runtime", "hollow", "--hollow-nodes", String(Math.ceil(pods / 100))]);
const megabytes = (bytes) => `${(bytes / 1e6).toFixed(0)} MB`;
const quantiles = (all) => {
  const sorted = [...all].sort((a, b) => a - b);
  return [0.5, 0.95, 1].map((share) => sorted[Math.ceil(share * sorted.length) - 1].toFixed(0)).join(" / ");
};

/** By the page's own clock: from the start of the navigation until it has the text. */
async function shownAfter(page, text) {
  const shown = await page.waitForFunction(
    (wanted) => document.body.textContent.includes(wanted) && performance.now(),
    text,
  );
  return shown.jsonValue();
}

async function firstView() {
  const times = [];
  for (let i = 0; i < 9; i += 1) {
    const page = await world.open("/");
    times.push(await shownAfter(page, "3 of 4 ready"));
    const files = await page.evaluate(() =>
      performance
        .getEntries()
        .filter(({ name }) => name.includes("/dashboard/"))
        .map((entry) => entry.encodedBodySize ?? 0),
    );
    if (!i) console.log(`files of the first view: ${(files.reduce((a, b) => a + b) / 1000).toFixed(0)} KB`);
    await world.closePages();
  }
  console.log(`first view with an empty cache, p50 / p95 / worst: ${quantiles(times)} ms`);
}

/** Of the process that draws the page: its own memory, as Chromium's task manager counts, and with its part of what is shared. */
async function memoryOf(page) {
  const { processInfo } = await (await world.browser.newBrowserCDPSession()).send("SystemInfo.getProcessInfo");
  const reports = processInfo
    .filter(({ type }) => type === "renderer")
    .map(({ id }) => readFileSync(`/proc/${id}/smaps_rollup`, "utf8"));
  const most = (name) =>
    megabytes(Math.max(...reports.map((text) => 1024 * Number(new RegExp(`^${name}: +(\\d+)`, "m").exec(text)[1]))));
  const { usedSize } = await (await page.context().newCDPSession(page)).send("Runtime.getHeapUsage");
  return `${most("Anonymous")} of its own, PSS ${most("Pss")} (${most("Pss_File")} files, ${most("Pss_Shmem")} shared), heap ${megabytes(usedSize)}`;
}

async function scroll(page) {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const busy = async () =>
    (await session.send("Performance.getMetrics")).metrics.find(({ name }) => name === "TaskDuration").value;
  const before = await busy();
  const frames = await page.locator(".grid").evaluate(async (grid) => {
    const times = [];
    for (let last = await new Promise(requestAnimationFrame); times.length < 600;) {
      grid.scrollTop += 108;
      const now = await new Promise(requestAnimationFrame);
      times.push(now - last);
      last = now;
    }
    return times;
  });
  const work = (1000 * ((await busy()) - before)) / frames.length;
  console.log(
    `scrolling three rows a frame, p50 / p95 / worst: ${quantiles(frames)} ms; CPU a frame: ${work.toFixed(1)} ms`,
  );
}

try {
  await world.start();
  await shop(world);
  await firstView();
  const ns = await namespace(world, "many");
  const each = Math.min(pods, 1000);
  for (let made = 0; made < pods; made += each) {
    await deploy(world, ns, `app-${made}`, each);
    await until(
      "its pods",
      async () => (await world.api("GET", deployments(ns, `app-${made}`))).status.readyReplicas === each,
    );
  }
  console.log(
    `an empty list: ${await world.open("/list/jobs.batch").then((page) => sees(page, "There are none").then(() => memoryOf(page)))}`,
  );
  await world.closePages();
  const page = await world.open(`/list/pods?ns=${ns}`);
  console.log(`first rows after ${(await shownAfter(page, "Running")).toFixed(0)} ms`);
  console.log(`all ${pods} after ${(await shownAfter(page, `${pods} in all`)).toFixed(0)} ms: ${await memoryOf(page)}`);
  await scroll(page);
  console.log(`after scrolling: ${await memoryOf(page)}`);
  await go(page, "/");
  await sees(page, `${pods} of ${pods} ready`);
  console.log(`the overview after that: ${await memoryOf(page)}`);
} finally {
  await world.stop();
}
