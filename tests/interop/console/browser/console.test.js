// The console in a browser, on a cluster without logins.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { complaints, eventually, open, start } from "./stage.js";

/** @type {import("./stage.js").Stage} */
let stage;
/** @type {Awaited<ReturnType<typeof open>>} */
let chromium;
before(async () => {
  [stage, chromium] = await Promise.all([start(), open()]);
});

after(async () => {
  await chromium?.end();
  await stage?.end();
});

/**
 * Opens a page of a console, which must not complain by the end of the test.
 * @param {import("node:test").TestContext} t
 * @param {string} path
 * @param {number} [node] from 0
 */
async function visit(t, path, node = 0) {
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  t.after(async () => {
    await page.close(); // a second time does no harm
    assert.deepEqual(heard.filter((text) => !text.includes("ERR_")), [], "complaints of the page");
  });
  await page.goto(stage.consoles[node] + path);
  return page;
}

test("a node that dies gives one alarm until it is back, without a reload", async (t) => {
  const page = await visit(t, "/");
  await page.getByText("The cluster is healthy").waitFor();
  const row = page.getByRole("row").filter({ has: page.getByRole("rowheader", { name: "Node 3" }) });
  assert.equal(await stage.tell("kill 3"), "done");
  await row.getByText("down").waitFor();
  const alarms = page.getByRole("region", { name: "Health" }).getByRole("listitem");
  await eventually(async () => {
    const texts = await alarms.allInnerTexts();
    assert.equal(texts.length, 1, texts.join("\n"));
    assert.match(texts.join(), /^Node 3 .*under-replicated/s);
    assert.doesNotMatch(texts.join(), /rpc|transport|dial/i);
    assert.equal(await page.locator(".message").count(), 0);
    assert.equal(await page.getByText("The figures lack node 3").count(), 1);
  });
  assert.equal(await stage.tell("run 3"), "done");
  await page.getByText("The cluster is healthy").waitFor();
});

test("a page whose own node dies says so and goes on when it is back", async (t) => {
  const page = await visit(t, "/", 1);
  await page.getByText("The cluster is healthy").waitFor();
  assert.equal(await stage.tell("kill 2"), "done");
  await page.getByText("no answer from the node").waitFor();
  assert.equal(await stage.tell("run 2"), "done");
  await page.getByText("no answer from the node").waitFor({ state: "hidden" });
});

test("a topic is made, found, changed and deleted by its name", async (t) => {
  const page = await visit(t, "/topics");
  await page.getByText("Create a topic").click();
  await page.getByLabel("Name").fill("lamps.sold");
  await page.getByLabel("Partitions").fill("2");
  await page.getByLabel("Configs").fill("retention.ms=7d\ncleanup.policy=delete");
  await page.getByRole("button", { name: "Create" }).click();
  await page.getByText("Topic lamps.sold was created.").waitFor();
  await page.getByText("604800000 (7d 0h)").first().waitFor();

  await page.goto(`${stage.consoles[2]}/topics`);
  await page.getByLabel("Search").fill("SOLD lamps");
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "lamps.sold" }).click();

  await page.getByRole("link", { name: "Configuration" }).click();
  await page.getByRole("button", { name: "Delete…" }).click();
  await page.getByText("Delete topic lamps.sold?").waitFor();
  await page.getByLabel("Type lamps.sold to go on").fill("lamps.sold");
  await page.getByRole("button", { name: "Delete for good" }).click();
  await page.getByText("Topic lamps.sold was deleted.").waitFor();
  assert.equal(await page.getByRole("link", { name: "lamps.sold" }).count(), 0);
});

test("names of others stay text, also when the page goes on", async (t) => {
  const page = await visit(t, "/topics/orders/groups");
  await page.getByRole("rowheader", { name: "<img src=x onerror=" }).waitFor();
  await page.evaluate(() => new Promise((resolve) => {
    new EventSource(location.href).addEventListener("live", resolve); // the page hears the same
  }));
  assert.match(await page.title(), /^orders/);
  assert.equal(await page.locator("main img").count(), 0);
});

test("what a person has opened stays open while numbers change", async (t) => {
  const page = await visit(t, "/topics?q=payments");
  await page.getByText("Create a topic").click();
  const before = await page.locator("tbody").textContent();
  await page.waitForFunction((old) => document.querySelector("tbody")?.textContent !== old, before);
  assert.equal(await page.locator("details[open]").count(), 1);
});

test("all pages fit a phone, go on, and have names for a reader of the screen", async (t) => {
  const first = await visit(t, "/");
  const menu = await first.locator("nav a").evaluateAll((links) => links.map((link) => link.getAttribute("href") ?? ""));
  assert.ok(menu.length > 1, "there is more than one page");
  const details = [
    "/topics/orders", "/groups/billing", "/nodes/2", "/nodes/2/config", "/clients/connections",
  ];
  for (const path of [...menu, ...details, `/groups/${encodeURIComponent(stage.hostile)}`]) {
    const page = await visit(t, path);
    await page.setViewportSize({ width: 360, height: 740 });
    assert.equal(await page.locator("main img, main .message.bad:not([data-reason])").count(), 0, `${path} has failed`);
    const wide = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
    assert.ok(wide <= 0, `${path} is ${wide} pixels too wide`);
    await page.keyboard.press("Tab");
    const focused = await page.evaluate(() => document.activeElement?.textContent);
    assert.equal(focused, "Skip to the content");
    const nameless = await page.evaluate(() =>
      [...document.querySelectorAll("button, a, input:not([type=hidden]), textarea, select")]
        .filter((one) => !(one.textContent?.trim() || /** @type {HTMLInputElement} */ (one).labels?.length))
        .map((one) => one.outerHTML));
    assert.deepEqual(nameless, [], `${path}: a reader of the screen would not say what these are`);
    await page.close();
  }
});
