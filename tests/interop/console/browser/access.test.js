// Groups and access in a browser, on a cluster where people log in.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { complaints, open, start } from "./stage.js";

/** @type {import("./stage.js").Stage} */
let stage;
/** @type {Awaited<ReturnType<typeof open>>} */
let chromium;
before(async () => {
  [stage, chromium] = await Promise.all([start("-logins"), open()]);
});

after(async () => {
  await chromium?.end();
  await stage?.end();
});

/**
 * Opens a page of a console as somebody.
 * @param {import("node:test").TestContext} t
 * @param {string} path
 */
async function visit(t, path, user = stage.user, password = stage.password, node = 0) {
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  t.after(async () => {
    await page.close();
    assert.deepEqual(heard.filter((text) => !text.includes("status of 40")), [], "complaints of the page");
  });
  await page.goto(`${stage.consoles[node]}${path}`);
  if (await page.getByLabel("User", { exact: true }).count() && page.url().includes("/login")) {
    await page.getByLabel("User", { exact: true }).fill(user);
    await page.getByLabel("Password").fill(password);
    await page.keyboard.press("Enter");
    await page.waitForURL(`**${path}`);
  }
  return page;
}

test("a group is moved to a time in the zone of the reader, and back, when the moves were seen", async (t) => {
  const page = await visit(t, "/groups");
  await page.getByRole("link", { name: "search-index" }).click();
  await page.getByText("240", { exact: true }).first().waitFor();
  assert.equal(await page.getByLabel("Offset", { exact: true }).isVisible(), false, "only what is chosen asks for more");
  await page.getByLabel("A timestamp").check();
  await page.getByLabel("Date and time in Europe/Berlin").fill("2001-07-01 12:00:00");
  await page.getByRole("button", { name: "Preview" }).click();
  await page.getByText("Reset the offsets of group search-index?").waitFor();
  const again = await page.locator("input[name=again]").inputValue();
  assert.equal(new URLSearchParams(again).get("zone"), "120", "summer time in Berlin");
  await page.getByRole("button", { name: "Reset offsets" }).click();
  await page.getByText("The offsets of group search-index were reset.").waitFor();

  await page.getByLabel("Latest, to skip what is there").check();
  await page.getByRole("button", { name: "Preview" }).click();
  await page.getByText("1 001 records will be skipped").waitFor();
  await page.getByRole("link", { name: "Cancel" }).click();
  await page.getByText("1 001", { exact: true }).first().waitFor();
});

test("a group with a hostile name is found, shown and deleted, and stays text", async (t) => {
  const page = await visit(t, "/groups");
  await page.getByRole("link", { name: "<img src=x" }).click();
  await page.getByRole("heading", { name: "<img src=x" }).waitFor();
  await page.getByRole("button", { name: "Delete…" }).click();
  await page.getByText("Delete group <img src=x").waitFor();
  assert.equal(await page.locator("main img").count(), 0);
  await page.getByRole("button", { name: "Delete" }).click();
  await page.getByText("was deleted.").waitFor();
  assert.equal(await page.getByRole("link", { name: "<img src=x" }).count(), 0);
  assert.match(await page.title(), /^Groups/);
});

test("a user is made, allowed to rule, and warned before they shut themselves out", async (t) => {
  const admin = await visit(t, "/access");
  await admin.getByText("Create a user").click();
  await admin.getByLabel("Name").fill("lena");
  await admin.getByLabel("Password", { exact: true }).fill("long enough");
  await admin.getByLabel("Confirm password").fill("long enough");
  await admin.getByRole("button", { name: "Create" }).click();
  await admin.getByText("User lena was created.").waitFor();
  await admin.getByLabel("Operation", { exact: true }).selectOption("everything, as an administrator");
  await admin.getByRole("button", { name: "Preview" }).click();
  await admin.getByText("lena may do everything.").waitFor();
  await admin.getByRole("button", { name: "Allow" }).click();
  await admin.getByRole("cell", { name: "the cluster", exact: true }).waitFor();

  const lena = await visit(t, "/access/users/lena", "lena", "long enough", 1);
  await lena.getByRole("row", { name: "the cluster" }).getByRole("button", { name: "Remove everything on the cluster" }).click();
  await lena.getByText("You shut yourself out").waitFor();
  await lena.getByRole("link", { name: "Cancel" }).click();
  await lena.getByRole("cell", { name: "the cluster", exact: true }).waitFor();
});

test("a quota is set for a user and deleted", async (t) => {
  const page = await visit(t, "/access/quotas");
  await page.getByLabel("User", { exact: true }).fill("lena");
  await page.getByLabel("Produce").fill("10MB");
  await page.getByRole("button", { name: "Preview" }).click();
  await page.getByText("User lena: write").waitFor();
  await page.getByRole("button", { name: "Set" }).click();
  await page.getByRole("rowheader", { name: "user lena" }).waitFor();
  await page.getByRole("button", { name: "Delete…" }).click();
  await page.getByRole("button", { name: "Delete" }).click();
  await page.getByText("There are no quotas.").waitFor();
});

test("these pages fit a phone, and a reader of the screen can name each field", async (t) => {
  for (const path of ["/groups", "/groups/billing", "/access", "/access/users/ann", "/access/quotas"]) {
    const page = await visit(t, path);
    await page.setViewportSize({ width: 360, height: 740 });
    const wide = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
    assert.ok(wide <= 0, `${path} is ${wide} pixels too wide`);
    const nameless = await page.evaluate(() =>
      [...document.querySelectorAll("button, a, input:not([type=hidden]), textarea, select")]
        .filter((one) => !(one.textContent?.trim() || /** @type {HTMLInputElement} */ (one).labels?.length))
        .map((one) => one.outerHTML));
    assert.deepEqual(nameless, [], path);
  }
});
