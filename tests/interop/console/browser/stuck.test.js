// Real clients bring about each reason why a group does not advance. The command and the page must name it.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { complaints, eventually, open, start } from "./stage.js";

/** @type {import("./stage.js").Stage} */
let stage;
/** @type {Awaited<ReturnType<typeof open>>} */
let chromium;
/** @type {import("playwright-core").Page} */
let page;
/** @type {string[]} */
let heard;
before(async () => {
  stage = await start("-logins", "-stuck", "-still");
  chromium = await open();
  page = await chromium.browser.newPage();
  await page.goto(`${stage.consoles[0]}/groups`);
  await page.getByLabel("User").fill(stage.user);
  await page.getByLabel("Password").fill(stage.password);
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByRole("link", { name: "abandoned" }).waitFor();
  heard = complaints(page);
});

after(async () => {
  await chromium?.end();
  await stage?.end();
});

/** @param {import("./stage.js").Stage["cases"][number]} wanted */
function expectNamed({ group, reasons, texts }) {
  return eventually(async () => {
    /** @type {string} */
    const printed = JSON.parse(await stage.tell(`group show ${group}`));
    assert.equal(printed.includes("Stuck: "), reasons !== null, printed);
    await page.goto(`${stage.consoles[0]}/groups/${group}`);
    const shown = await page.locator("main").innerText();
    for (const text of texts ?? []) {
      assert.ok(printed.includes(text), `${group}: the command lacks "${text}": ${printed}`);
      assert.ok(shown.includes(text), `${group}: the page lacks "${text}": ${shown}`);
    }
    assert.equal(await page.locator("[data-reason]").count() > 0, reasons !== null, shown);
    for (const reason of reasons ?? []) {
      assert.ok(await page.locator(`[data-reason="${reason}"]`).first().isVisible(), `${group}: ${shown}`);
    }
  });
}

test("each stuck group has its reason, and a healthy one has none", async () => {
  for (const wanted of stage.cases.filter(({ group }) => group !== "leaderless")) await expectNamed(wanted);
  assert.deepEqual(heard, [], "complaints of the pages");
});

test("the list marks stuck groups", () => eventually(async () => {
  await page.goto(`${stage.consoles[0]}/groups`);
  assert.match(await page.getByRole("row", { name: "abandoned" }).innerText(), /no members/);
  assert.equal(await page.getByRole("row", { name: "healthy-848" }).locator(".bad").count(), 0);
}));

test("a partition without a leader is named", async () => {
  assert.equal(await stage.tell("kill 3"), "done");
  for (const wanted of stage.cases.filter(({ group }) => group === "leaderless")) await expectNamed(wanted);
});
