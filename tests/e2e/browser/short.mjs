// The tests of each run.
import assert from "node:assert/strict";
import { core, deploy, deployments, expose, namespace, running, shop, tokenWith } from "./objects.mjs";
import { Door, editor, go, openTab, press, sees, serverOf, until } from "./world.mjs";

export async function each_page_shows_its_content(world) {
  const pages = await shop(world);
  const page = await world.newPage();
  await page.goto(world.door.address);
  for (const [place, text] of Object.values(pages)) {
    await go(page, place);
    await sees(page.locator("main"), text);
  }
}

export async function other_pages_cannot_use_the_login(world) {
  const page = await world.open("/list/namespaces");
  await sees(page, "kube-system");
  assert.equal(new URL(page.url()).search, "");
  // A browser would send a cookie to every port of this address.
  assert.deepEqual(await page.context().cookies(), []);
  const response = await page.goto(`${world.door.origin}/api/v1/namespaces/default/pods/app/proxy/`);
  assert.equal(response.status(), 403);
}

export async function pages_follow_a_cluster_that_changes(world) {
  const ns = await namespace(world, "changing");
  const page = await world.open(`/list/pods?ns=${ns}`);
  await sees(page, "No objects found");
  await deploy(world, ns, "web", 2);
  await until("two running pods in the list", async () => (await page.getByText("Running").count()) === 2);
  await go(page, `/object/deployments.apps/${ns}/web`);
  await sees(page, "Pods (2)");
  await world.api("PATCH", deployments(ns, "web"), { metadata: { labels: { tier: "front" } }, spec: { replicas: 1 } });
  await sees(page, "Pods (1)");
  await sees(page, "front");
  await world.api("DELETE", deployments(ns, "web"));
  await sees(page, "does not exist");
}

export async function the_overview_lists_every_problem_and_a_service_its_endpoints(world) {
  const ns = await namespace(world, "diagnosed");
  await deploy(world, ns, "web", 1);
  await expose(world, ns, "web");
  await Promise.all([..."abcdefghij"].map((name) => expose(world, ns, name, "NodePort")));
  const [pod] = await running(world, ns, "web", 1);
  const { spec, status } = await world.api("GET", core(ns, `pods/${pod}`));
  const page = await world.open(`/?ns=${ns}`);
  await sees(page.locator(".brand small"), /^troupe/);
  const problems = page.locator(".panel", { hasText: "Needs attention (" });
  await problems.waitFor();
  assert.equal(await problems.locator("tbody tr").count(), 5);
  assert.match(await page.locator("main .panel").first().innerText(), /^Needs attention/);
  assert.equal(await page.getByText(/^(Latest warnings|Health problems)$/).count(), 0);
  await problems.getByRole("button", { name: "more" }).last().click();
  for (const name of "abcdefghij") await sees(page, `service/${name}`);
  await sees(page, "Not checked:");
  await page.getByRole("link", { name: "service/j" }).first().click();
  await sees(page, "This Service has no endpoints.");
  await sees(page.locator(".reasons"), "NoEndpoints");
  await go(page, `/object/services/${ns}/web`);
  await page.getByRole("row", { name: "80/TCP 8080" }).waitFor();
  await page.getByRole("row", { name: `${status.podIP} 8080/TCP Ready ${pod} ${spec.nodeName}` }).waitFor();
  await go(page, `/list/pods?ns=${ns}`);
  await page
    .locator(".grid")
    .getByRole("row", { name: `${status.podIP} ${spec.nodeName}` })
    .waitFor();
  await page.setViewportSize({ width: 390, height: 800 });
  await page.getByLabel("Namespace").selectOption("");
  await page.getByLabel("Filter").fill(pod);
  await sees(page.getByRole("cell", { name: pod }), ns);
  await page.route("**/inspect/why?*", (request) => request.fulfill({ status: 503, body: "no quorum" }));
  await go(page, "/");
  await sees(page, "The diagnosis failed: no quorum");
  await sees(page.locator(".panel", { hasText: "Needs attention" }), "Latest warnings");
  await world.api("DELETE", `/api/v1/namespaces/${ns}`);
}

export async function the_overview_shows_the_list_of_inspect_why_and_no_other(world) {
  const cause = "the disk is full";
  const health = { reason: "DiskFull", subject: "", cause, fix: "", severity: "error", ongoing: true, ageSeconds: 1 };
  const problems = [{ object: "node/a", affected: ["node/a"], reason: "DiskFull", message: cause }];
  const page = await world.newPage();
  let why = { json: { problems, notices: [], notes: [] } };
  await page.route("**/inspect/why?allNamespaces=true", (request) => request.fulfill(why));
  const nodes = [{ name: "a", problems: [health] }];
  await page.route("**/inspect/problems?*", (request) => request.fulfill({ json: { nodes } }));
  await page.goto(world.door.address);
  await sees(page, "Needs attention (1)");
  await page.locator(".plot canvas").first().waitFor();
  assert.equal(await page.getByText(cause).count(), 1);
  why = { status: 403, body: "forbidden" };
  await page.reload();
  await sees(page, "Health problems");
  assert.equal(await page.getByText(cause).count(), 1);
}

export async function a_viewer_signs_in_at_the_node_and_has_a_viewers_rights(world) {
  await shop(world);
  const token = await tokenWith(world, "shop", "view");
  const page = await world.signIn("no-such-token", "/list/deployments.apps");
  await sees(page, "does not accept this token");
  await page.getByLabel("Token").fill(token);
  await press(page, "Sign in");
  await page.getByRole("link", { name: "web", exact: true }).click();
  await sees(page, "Pods (3)");
  await sees(page, "you need permission");
  assert.deepEqual(await page.locator(".head button").allTextContents(), []);
  await openTab(page, "YAML");
  await sees(editor(page), "apiVersion");
  assert.equal(await editor(page).getAttribute("contenteditable"), "false");
  await go(page, "/list/deployments.apps");
  await press(page, "Actions for web");
  await page.getByRole("link", { name: "Logs" }).waitFor();
  assert.equal(await page.locator(".row-menu button, .grid input").count(), 0);
  for (const [place, what] of [
    ["/list/secrets", "secrets"],
    ["/object/secrets/shop/database", "database"],
    ["/actors", "inspect/actors"],
    ["/requests", "inspect/requests"],
    ["/load", "inspect/history"],
    ["/faults", "chaos/faults"],
  ]) {
    await go(page, place);
    await sees(page.locator(".callout", { hasText: "You do not have permission" }), what);
  }
  await go(page, "/");
  await sees(page, "The live map needs permission");
  await sees(page.locator(".cards"), "Deployments");
  await press(page, "Sign out");
  await page.getByLabel("Token").waitFor();
}

export async function texts_of_users_stay_text(world) {
  const ns = await namespace(world, "markup");
  const text = '<img class="planted" src="x"><b class="planted">bold</b>';
  const metadata = { name: "page", annotations: { note: text } };
  const { uid } = (await world.api("POST", core(ns, "configmaps"), { metadata, data: { html: `data ${text}` } }))
    .metadata;
  const involvedObject = { apiVersion: "v1", kind: "ConfigMap", namespace: ns, name: "page", uid };
  await world.api("POST", core(ns, "events"), {
    metadata: { name: "odd" },
    involvedObject,
    type: "Warning",
    reason: "Odd",
    message: `event ${text}`,
  });
  // Names of roles may have nearly anything.
  const role = '<img class="planted" src="x">?#&';
  await world.api("POST", `/apis/rbac.authorization.k8s.io/v1/namespaces/${ns}/roles`, { metadata: { name: role } });
  const page = await world.newPage();
  // The overview lists events only if it has no diagnosis.
  await page.route("**/inspect/why?namespace=*", (request) => request.fulfill({ status: 403, body: "forbidden" }));
  await page.goto(`${world.door.address}#/?ns=${ns}`);
  const showsAsText = async (wanted) => {
    await sees(page.locator("main"), wanted);
    assert.equal(await page.locator(".planted").count(), 0);
  };
  await showsAsText(`event ${text}`);
  await go(page, `/object/configmaps/${ns}/page`);
  await showsAsText(`data ${text}`);
  await showsAsText(`note ${text}`);
  await go(page, "/list/events");
  await showsAsText(`event ${text}`);
  await go(page, "/list/roles.rbac.authorization.k8s.io");
  await page.getByRole("link", { name: role }).click();
  await page.getByRole("tab", { name: "Summary" }).waitFor();
  await showsAsText(role);
}

export async function logs_and_terminals_of_real_containers(world, { kubeconfig, ns }) {
  const door = await Door.open(world.troupe, kubeconfig);
  try {
    const script = 'echo "<b class=planted>up</b> $HOSTNAME"; echo quiet; exec sleep 3600';
    await deploy(door, ns, "talker", 2, {}, { command: ["/bin/sh", "-c", script] });
    await deploy(door, ns, "crasher", 1, {}, { command: ["/bin/sh", "-c", "echo no database; exit 7"] });
    const pods = await running(door, ns, "talker", 2);
    const page = await world.open(`/object/deployments.apps/${ns}/talker?tab=logs`, {}, door);
    for (const pod of pods) await sees(page, `<b class=planted>up</b> ${pod}`);
    await page.getByLabel("Filter").fill("QUIET");
    await page.getByText("planted").first().waitFor({ state: "detached" });
    const [download] = await Promise.all([page.waitForEvent("download"), press(page, "Download")]);
    const saved = (await (await download.createReadStream()).toArray()).join("");
    assert.deepEqual(saved.trim().split("\n").sort(), pods.map((pod) => `${pod} quiet`).sort());

    const terminal = `/object/pods/${ns}/${pods[0]}?tab=terminal`;
    await go(page, terminal);
    const withToken = await world.signIn(await tokenWith(door, ns, "edit"), terminal, serverOf(kubeconfig));
    for (const each of [page, withToken]) {
      await sees(each.locator(".xterm-rows"), "#");
      await each.keyboard.insertText("answer=$((6 * 7))");
      await each.keyboard.press("Enter");
      await openTab(each, "Summary");
      await sees(each, "Container talker");
      await openTab(each, "Terminal");
      await each.locator(".xterm").click();
      await each.keyboard.insertText("echo $answer in $HOSTNAME; exit 3");
      await each.keyboard.press("Enter");
      await sees(each, `42 in ${pods[0]}`);
      await sees(each, "exited with code 3");
    }

    const [crasher] = await until("a crash", async () => {
      const { items } = await door.api("GET", core(ns, "pods?labelSelector=app=crasher"));
      return items[0]?.status.containerStatuses?.[0].restartCount > 0 && items;
    });
    await go(page, `/?ns=${ns}`);
    await sees(page.getByRole("row", { name: "crasher" }), "no database");
    await go(page, `/object/pods/${ns}/${crasher.metadata.name}`);
    await sees(page.locator(".details"), "Exit code 7");
  } finally {
    await door.close();
  }
}

export async function a_server_goes_away_and_comes_back(world) {
  const ns = await namespace(world, "outage");
  const make = (name) => world.api("POST", core(ns, "configmaps"), { metadata: { name } });
  await make("before");
  const place = `/list/configmaps?ns=${ns}`;
  const pages = [await world.open(place), await world.signIn(await tokenWith(world, ns, "view"), place)];
  for (const page of pages) await sees(page, "before");
  await world.killServer();
  try {
    for (const page of pages) await sees(page, "The server is not responding");
    for (const page of pages) assert.equal(await page.getByText("before").count(), 1);
  } finally {
    await world.startServer();
  }
  await make("afterwards");
  await world.api("DELETE", core(ns, "configmaps/before"));
  for (const page of pages) {
    await sees(page, "afterwards");
    await page.getByText("before").waitFor({ state: "detached" });
    await page.getByText("The server is not responding").waitFor({ state: "detached" });
  }
}
