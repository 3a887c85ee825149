// Nodes and their actors in a browser: one dies, another is made to fail, a third leaves.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { complaints, open, start } from "./stage.js";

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
 * Opens a page of the first console, which must not complain by the end of the test.
 * @param {import("node:test").TestContext} t
 * @param {string} path
 */
async function visit(t, path) {
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  t.after(async () => {
    await page.close();
    // A form that is refused comes back with a status that says so, which Chromium notes.
    assert.deepEqual(heard.filter((text) => !text.includes("status of 400")), [], "complaints of the page");
  });
  await page.goto(stage.consoles[0] + path);
  return page;
}

test("a node that dies is gone from the links, and its tree says so until it is back", async (t) => {
  const page = await visit(t, "/nodes");
  const node = page.getByRole("region", { name: "Node 3" });
  const links = page.getByRole("rowheader", { name: "Node 3" });
  await links.waitFor();
  const tree = await visit(t, "/tree?node=3");
  await tree.getByRole("link", { name: "link-1" }).waitFor();

  assert.equal(await stage.tell("kill 3"), "done");
  await node.locator(".state").getByText("down").waitFor();
  await links.waitFor({ state: "detached" });
  await tree.getByText("Node 3 does not answer").waitFor();

  assert.equal(await stage.tell("run 3"), "done");
  await node.getByText("up", { exact: true }).waitFor();
  await links.waitFor();
  await tree.getByRole("link", { name: "link-1" }).waitFor();
});

test("an actor that is made to fail heals while one looks", async (t) => {
  const page = await visit(t, "/tree");
  await page.getByRole("link", { name: "group", exact: true }).click();
  await page.getByRole("link", { name: "group-payments-0" }).click();
  await page.getByText("raftactor/group/doc.go").waitFor();
  await page.getByRole("button", { name: "Make it fail…" }).click();
  await page.getByText("Loses: leadership").waitFor();
  await page.getByRole("button", { name: "Make it fail" }).click();
  await page.getByText("It has failed and was built again").waitFor();

  await page.getByRole("link", { name: "Node 1" }).click();
  await page.getByRole("region", { name: "Failures" }).getByRole("link", { name: "group-payments-0" }).waitFor();
});

test("a node leaves when its replicas have moved, and loses none by accident", async (t) => {
  const page = await visit(t, "/nodes");
  await page.getByLabel("Node", { exact: true }).selectOption("3");
  await page.getByRole("button", { name: "Remove…" }).click();
  await page.getByText("Nothing is lost by that, but it has to be allowed.").waitFor();

  await page.getByLabel("Go on with fewer replicas").check();
  await page.getByRole("button", { name: "Remove…" }).click();
  await page.getByText("replicas move to other nodes first").waitFor();
  await page.getByRole("button", { name: "Remove" }).click();
  await page.getByText("Node 3 is being removed.").waitFor();
  await page.getByRole("region", { name: "Node 3" }).waitFor({ state: "detached" });
});
