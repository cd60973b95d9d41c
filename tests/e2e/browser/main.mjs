// Runs the tests whose names come line by line, and answers each with a line of JSON. See ../browser_test.py.
//   node main.mjs TROUPE KUBECONFIG NAMESPACE     the last two: of a cluster that runs containers and has the sample
import { createInterface } from "node:readline";
import * as features from "./features.mjs";
import * as short from "./short.mjs";
import * as workflows from "./workflows.mjs";
import { Skipped, World } from "./world.mjs";

const [troupe, kubeconfig, ns] = process.argv.slice(2);
const tests = { ...short, ...workflows, ...features };
const world = new World(troupe, ["--runtime", "hollow", "--hollow-nodes", "3", "--allow-chaos"]);

async function outcomeOf(name) {
  try {
    await tests[name](world, { kubeconfig, ns });
    const complaints = await world.closePages();
    return complaints.length ? { failed: complaints.join("\n") } : {};
  } catch (e) {
    const page = world.contexts.at(-1)?.pages()[0];
    const shown = await page
      ?.evaluate(() => `${location.hash}\n${document.body.innerText.replace(/\s+/g, " ")}`)
      .catch(String);
    const complaints = await world.closePages();
    return e instanceof Skipped
      ? { skipped: e.message }
      : { failed: [e.stack, ...complaints, shown?.slice(0, 1500)].join("\n") };
  }
}

try {
  await world.start();
  for await (const name of createInterface({ input: process.stdin }))
    console.log(JSON.stringify(await outcomeOf(name)));
} finally {
  await world.stop();
}
