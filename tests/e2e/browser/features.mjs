// Tests of single features. LONG_TESTS in ../browser_test.py lists those that the default run skips.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import axe from "axe-core";
import { core, deploy, deployments, image, namespace, running, shop, tokenWith } from "./objects.mjs";
import { dialog, editor, go, openTab, press, replaceLine, sees, Skipped, until } from "./world.mjs";

export async function an_application_is_created_scaled_restarted_and_deleted(world) {
  const ns = await namespace(world, "life");
  const page = await world.open(`/create?ns=${ns}`);
  for (const [label, text] of Object.entries({ Name: "blog", Image: image, Port: "8080" }))
    await page.getByLabel(label, { exact: true }).fill(text);
  await page.getByLabel("Environment").fill("MODE=a=b");
  await press(page, "Create");
  await sees(page, "Pods (1)");
  const spec = async () => (await world.api("GET", deployments(ns, "blog"))).spec;
  assert.deepEqual((await spec()).template.spec.containers[0].env, [{ name: "MODE", value: "a=b" }]);
  assert.equal((await world.api("GET", core(ns, "services/blog"))).spec.ports[0].port, 8080);

  await press(page, "Scale");
  await dialog(page).getByLabel("Replicas").fill("3");
  await page.keyboard.press("Enter");
  const before = await running(world, ns, "blog", 3);
  await press(page, "Restart");
  await press(dialog(page), "Restart");
  await until("other pods", async () => !(await running(world, ns, "blog", 3)).some((pod) => before.includes(pod)));

  await press(page, "Delete");
  await dialog(page)
    .getByRole("row", { name: /Replica Sets 2/ })
    .waitFor();
  await dialog(page)
    .getByRole("row", { name: /Pods \d blog-/ })
    .waitFor();
  await press(dialog(page), "Delete");
  await sees(page, "No objects found");
  await running(world, ns, "blog", 0);
}

export async function deployments_and_stateful_sets_roll_back_with_a_difference(world) {
  const ns = await namespace(world, "history");
  const { spec } = await deploy(world, ns, "web", 1);
  const labels = { app: "db" };
  const sets = `/apis/apps/v1/namespaces/${ns}/statefulsets`;
  await world.api("POST", sets, {
    metadata: { name: "db" },
    spec: { selector: { matchLabels: labels }, template: { ...spec.template, metadata: { labels } } },
  });
  for (const [path, type, name] of [
    [deployments(ns, "web"), "deployments", "web"],
    [`${sets}/db`, "statefulsets", "db"],
  ]) {
    const page = await world.open(`/object/${type}.apps/${ns}/${name}?tab=revisions`);
    await sees(page, "Current");
    await world.api("PATCH", path, {
      spec: { template: { spec: { containers: [{ ...spec.template.spec.containers[0], image: "web:2" }] } } },
    });
    await press(page, "Roll back …");
    await sees(page.locator("del"), "image: web:2");
    await sees(page.locator("ins"), `image: ${image}`);
    assert.equal(await page.locator("del, ins").count(), 2);
    await press(dialog(page), "Roll back");
    await page.getByRole("row", { name: /^3 .*Current/ }).waitFor();
    assert.equal((await world.api("GET", path)).spec.template.spec.containers[0].image, image);
  }
}

export async function yaml_is_checked_at_the_line_and_keeps_what_others_change(world) {
  const ns = await namespace(world, "editing");
  await deploy(world, ns, "web", 1);
  const page = await world.open(`/object/deployments.apps/${ns}/web?tab=yaml`);
  const write = (instead) => replaceLine(page, /^ {2}replica[sz]:/, instead);
  await sees(editor(page), "replicas: 1");
  const line = (await page.locator(".cm-line").allTextContents()).indexOf("  replicas: 1") + 1;
  for (const [instead, complaint] of [
    ["replicas: -1", "greater than or equal to 0"],
    ["replicaz: 1", "unknown field"],
    ["replicas: many", "cannot unmarshal"],
    ["replicas: a: b", "mappings"],
  ]) {
    await write(instead);
    await sees(page.getByRole("alert"), new RegExp(`Line ${line}: .*${complaint}`));
    assert.equal(await page.locator(".marked").textContent(), `  ${instead}`);
  }
  await write("replicas: 2");
  await sees(page, "The server accepts this input");
  const meanwhile = await world.api("PATCH", deployments(ns, "web"), { metadata: { labels: { by: "another" } } });
  assert.equal(meanwhile.spec.replicas, 1);
  await press(page, "Review changes");
  await press(dialog(page), "Save");
  await sees(page, /^Saved$/);
  const { metadata, spec } = await world.api("GET", deployments(ns, "web"));
  assert.deepEqual([metadata.labels.by, spec.replicas], ["another", 2]);
}

export async function yaml_merges_concurrent_changes_of_a_list_or_reports_a_conflict(world) {
  const ns = await namespace(world, "merging");
  await deploy(world, ns, "web", 0);
  const container = async () => (await world.api("GET", deployments(ns, "web"))).spec.template.spec.containers[0];
  const page = await world.open(`/object/deployments.apps/${ns}/web?tab=yaml`);
  const editWhileImageChanges = async (from, to, otherImage) => {
    await replaceLine(page, from, to);
    const containers = [{ ...(await container()), image: otherImage }];
    await world.api("PATCH", deployments(ns, "web"), { spec: { template: { spec: { containers } } } });
    await press(page, "Review changes");
  };
  await editWhileImageChanges("terminationMessagePath", "terminationMessagePath: /tmp/last-words", "app:2");
  await press(dialog(page), "Save");
  await sees(page, /^Saved$/);
  const merged = await container();
  assert.deepEqual([merged.image, merged.terminationMessagePath], ["app:2", "/tmp/last-words"]);
  await editWhileImageChanges("image: app:2", "image: app:3", "app:4");
  await sees(page.getByRole("alert"), /Conflict: .*image/);
  assert.equal((await container()).image, "app:4");
}

export async function a_file_of_which_a_part_is_refused_can_be_mended(world) {
  const ns = await namespace(world, "files");
  const page = await world.open(`/create?ns=${ns}`);
  const map = (name) => `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\ndata:\n  day: 2001-02-03\n`;
  await page.getByRole("tab", { name: "YAML or file" }).click();
  const buffer = Buffer.from(`${map("first")}---\n${map("No_Name")}`);
  await page.getByLabel("Open a file").setInputFiles({ name: "maps.yaml", mimeType: "text/yaml", buffer });
  await sees(page, "Line 11: metadata.name");
  assert.equal(await world.api("GET", core(ns, "configmaps/first")), undefined);
  await press(page, "Create");
  await until("the first object", () => world.api("GET", core(ns, "configmaps/first")));
  await replaceLine(page, "No_Name", "name: second");
  await press(page, "Create");
  await sees(page, "Objects created: 2");
  assert.deepEqual((await world.api("GET", core(ns, "configmaps/second"))).data, { day: "2001-02-03" });
}

export async function a_drain_waits_for_a_disruption_budget(world) {
  const ns = await namespace(world, "draining");
  await deploy(world, ns, "web", 1);
  const [pod] = await running(world, ns, "web", 1);
  const { nodeName } = (await world.api("GET", core(ns, `pods/${pod}`))).spec;
  await world.api("POST", core(ns, "pods"), {
    metadata: { name: "lone" },
    spec: { nodeName, containers: [{ name: "c", image }] },
  });
  const budgets = `/apis/policy/v1/namespaces/${ns}/poddisruptionbudgets`;
  await world.api("POST", budgets, {
    metadata: { name: "web" },
    spec: { minAvailable: 1, selector: { matchLabels: { app: "web" } } },
  });
  const page = await world.open(`/object/nodes/-/${nodeName}`);
  await press(page, "Drain");
  await sees(dialog(page), "No controller will recreate it");
  assert.ok(await dialog(page).getByRole("button", { name: "Drain" }).isDisabled());
  await page.getByLabel("I accept").check();
  await press(dialog(page), "Drain");
  await sees(dialog(page).getByRole("row", { name: pod }), "Blocked");
  await world.api("DELETE", `${budgets}/web`);
  await sees(dialog(page), "The node is drained");
  assert.deepEqual((await world.api("GET", `/api/v1/pods?fieldSelector=spec.nodeName=${nodeName}`)).items, []);
  await press(page, "Close");
  await press(page, "Uncordon");
  await until("an open node", async () => !(await world.api("GET", `/api/v1/nodes/${nodeName}`)).spec.unschedulable);
}

export async function a_fault_is_injected_and_healed(world) {
  const page = await world.open("/faults");
  const faults = async () =>
    (await world.api("GET", "/troupe/v1/chaos/faults")).nodes[0].faults.map(({ fault }) => fault);
  await page.getByRole("button", { name: "Slow disk" }).click();
  await page.getByLabel("Delay").fill("7");
  await page.getByLabel("seconds").fill("300");
  await press(page, "Inject");
  await sees(page, "slowDisk by 7ms");
  assert.deepEqual(await faults(), ["slowDisk by 7ms for 5m"]);
  await press(page, "Heal the node");
  await sees(page, "No active faults");
  assert.deepEqual(await faults(), []);
}

export async function an_actor_shows_its_state_and_is_paused(world) {
  const page = await world.open("/");
  await page.locator(".ring path").first().waitFor({ state: "attached" });
  await page.locator(".ring").getByRole("link", { name: "scheduler" }).press("Enter");
  await page.getByRole("link", { name: "scheduler", exact: true }).press("Enter");
  await page.locator(".plot canvas").first().waitFor();
  await openTab(page, "Trace");
  await press(page, "Start trace");
  await sees(page, "Tracing …");
  await deploy(world, await namespace(world, "messages"), "web", 1);
  await page.getByRole("row", { name: "Sender" }).waitFor();
  await press(page, "Stop trace");
  await openTab(page, "Last messages");
  await page.getByRole("row", { name: "Sender" }).waitFor();
  await openTab(page, "State");
  await sees(page.getByRole("tabpanel").locator("pre"), /\w: /);
  await press(page, "Pause for a minute");
  await sees(page, "the actor is paused");
  await press(page, "Resume");
  await sees(page, "Pause for a minute");
}

export async function a_traced_create_opens_its_waterfall(world) {
  const page = await world.open(`/requests?ns=${await namespace(world, "traced")}`);
  await page.getByRole("link", { name: "Create and trace" }).click();
  await page.getByLabel("Name", { exact: true }).fill("web");
  await page.getByLabel("Image").fill(image);
  await press(page, "Create");
  const phase = (name) => page.locator(".waterfall details", { has: page.locator("summary", { hasText: name }) });
  await phase("Pod ready").waitFor();
  assert.equal(await phase("Scheduled").locator(".step").count(), 0);
  await phase("Scheduled").locator("summary").press("Enter");
  await phase("Scheduled").getByRole("link", { name: "scheduler" }).first().waitFor();
  const [row, track] = await Promise.all(
    ["summary", "summary .track"].map((part) => phase("Pod ready").locator(part).boundingBox()),
  );
  assert.ok(track.width > row.width / 2);
  await page.getByLabel("Show all").check();
  await sees(page.locator(".waterfall > .critical"), "store write");
  const { hash } = new URL(page.url());
  await go(page, "/requests");
  await page.locator(`a[href="${hash}"]`).first().waitFor();
}

export async function keys_alone_lead_to_an_object_and_along_its_map(world) {
  await shop(world);
  const page = await world.open("/");
  await sees(page, "Needs attention");
  await page.keyboard.press("/");
  await page.keyboard.type("database secret");
  await page.getByRole("option", { name: "database", selected: true }).waitFor();
  await page.keyboard.press("Enter");
  await sees(page, "password");
  assert.equal(await page.getByText("sesame").count(), 0);
  await page.getByRole("button", { name: "Show values" }).press("Enter");
  await sees(page, "sesame");
  await page.getByRole("tab", { name: "Summary" }).press("ArrowRight");
  await page.keyboard.press("Enter");
  await page.locator('[data-id="Service/web"] a').press("Enter");
  await page.locator('.this[data-id="Service/web"]').waitFor();
  await page.locator('[data-id="Deployment/web"]').waitFor();
  assert.equal(await page.locator('[data-id="Deployment/report"]').count(), 0);
}

export async function a_kubeconfig_with_a_token_signs_in(world) {
  const ns = await namespace(world, "by-file");
  const page = await world.newPage();
  await page.goto(`${world.server}/dashboard/`);
  const file = page.getByLabel("kubeconfig file");
  await file.setInputFiles(`${world.dir}/kubeconfig`);
  await sees(page, "This file has no token");
  const users = [{ name: "u", user: { token: await tokenWith(world, ns, "view") } }];
  const config = { "current-context": "c", contexts: [{ name: "c", context: { user: "u" } }], users };
  await file.setInputFiles({ name: "config", mimeType: "text/plain", buffer: Buffer.from(JSON.stringify(config)) });
  await sees(page, "by-file:view");
  await sees(page, "Nothing runs here yet");
}

export async function a_client_certificate_needs_no_sign_in(world) {
  const config = readFileSync(`${world.dir}/kubeconfig`, "utf8");
  const part = (name) => Buffer.from(new RegExp(`client-${name}-data"?: *"?([\\w+/=]+)`).exec(config)[1], "base64");
  const clientCertificates = [{ origin: world.server, cert: part("certificate"), key: part("key") }];
  const page = await world.newPage({ clientCertificates });
  await page.goto(`${world.server}/dashboard/#/list/nodes`);
  await sees(page, "kubernetes-admin");
  await sees(page, "hollow-0000");
}

export async function refusals_of_a_server_that_starts_sign_nobody_out(world) {
  await shop(world);
  const page = await world.open("/create");
  const answers = [502, 401, 403];
  await page.route("**/api/v1/services?*", (route) =>
    answers.length ? route.fulfill({ status: answers.shift(), json: {} }) : route.continue(),
  );
  await go(page, "/list/services");
  await page.getByRole("link", { name: "web", exact: true }).waitFor();
  assert.deepEqual(answers, []);
}

export async function the_menu_follows_discovery(world) {
  const page = await world.newPage();
  await page.route("**/apis", async (route) => {
    const json = await (await route.fetch()).json();
    await route.fulfill({ json: { ...json, items: json.items.filter(({ metadata }) => metadata.name !== "batch") } });
  });
  await page.goto(world.door.address);
  await page.getByRole("link", { name: "Stateful Sets" }).waitFor();
  assert.equal(await page.getByRole("link", { name: "Cron Jobs" }).count(), 0);
  await page.unroute("**/apis");
  await page.getByRole("link", { name: "Cron Jobs" }).click();
  await page.getByRole("heading", { name: "Cron Jobs" }).waitFor();
}

export async function a_type_that_is_added_gets_its_pages(world) {
  if (!(await world.api("GET", "/apis/apiextensions.k8s.io/v1")))
    throw new Skipped("the server has no custom resources");
  const ns = await namespace(world, "custom");
  const page = await world.open("/");
  await sees(page, "Needs attention");
  const version = {
    name: "v1",
    served: true,
    storage: true,
    schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
    additionalPrinterColumns: [{ name: "Colour", type: "string", jsonPath: ".spec.colour" }],
  };
  await world.api("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
    metadata: { name: "kites.example.com" },
    spec: { group: "example.com", scope: "Namespaced", names: { plural: "kites", kind: "Kite" }, versions: [version] },
  });
  await page.getByRole("link", { name: "Kites" }).click();
  await sees(page, "No objects found");
  const kite = { apiVersion: "example.com/v1", kind: "Kite", metadata: { name: "high" }, spec: { colour: "crimson" } };
  await world.api("POST", `/apis/example.com/v1/namespaces/${ns}/kites`, kite);
  await page.getByRole("cell", { name: "crimson" }).click();
  await sees(page.locator(".facts"), "crimson");
}

export async function many_tabs_of_one_browser_stay_live(world) {
  const ns = await namespace(world, "tabs");
  const first = await world.open(`/?ns=${ns}`);
  const pages = [first, await first.context().newPage(), await first.context().newPage()];
  for (const page of pages) {
    await page.goto(first.url());
    await sees(page, "Nothing runs here yet");
  }
  await deploy(world, ns, "web", 7);
  for (const page of pages) await sees(page, "7 of 7 ready");
}

export async function it_speaks_chinese_to_who_does(world) {
  await shop(world);
  const page = await world.open("/list/pods", { locale: "zh-CN" });
  await page.getByRole("columnheader", { name: "状态" }).waitFor();
  assert.equal(await page.locator("html").getAttribute("lang"), "zh");
  await page.getByLabel("Language").selectOption("en");
  await page.reload();
  await page.getByRole("link", { name: "Overview" }).waitFor();
}

export async function each_page_has_contrast_and_labels_and_fits_a_narrow_screen(world) {
  const pages = await shop(world);
  const found = [];
  for (const [width, colorScheme] of [
    [1280, "light"],
    [390, "dark"],
  ]) {
    const page = await world.open("/create", { viewport: { width, height: 800 }, colorScheme });
    await page.evaluate(axe.source);
    for (const [name, [place, text]] of Object.entries(pages)) {
      await go(page, place);
      await sees(page.locator("main"), text);
      const { violations } = await page.evaluate(() =>
        window.axe.run({ runOnly: ["wcag2a", "wcag2aa", "wcag21aa"], preload: false, resultTypes: ["violations"] }),
      );
      found.push(...violations.map(({ id, nodes }) => `${name} at ${width}: ${id} ${nodes[0].html.slice(0, 150)}`));
      if (await page.locator("main").evaluate((main) => main.scrollWidth > main.clientWidth))
        found.push(`${name} is wider than ${width}`);
    }
  }
  assert.deepEqual(found, []);
}
