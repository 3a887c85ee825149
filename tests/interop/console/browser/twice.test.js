// Forms in a browser: sent once, and with an answer that stays.
import assert from "node:assert/strict";
import { test } from "node:test";
import { open, start } from "./stage.js";

test("two clicks write one record, and a refusal can be read at leisure", async (t) => {
  const [stage, chromium] = await Promise.all([start(), open()]);
  t.after(async () => {
    await chromium.end();
    await stage.end();
  });
  const page = await chromium.browser.newPage();
  let sent = 0;
  const clickedTwice = page.waitForEvent("console", (message) => message.text() === "clicked twice");
  await page.route("**/records?*", async (route) => {
    if (route.request().method() === "POST") sent++;
    if (sent > 0) await clickedTwice; // The node answers only after the second click.
    await route.continue();
  });
  await page.goto(`${stage.consoles[0]}/records?topic=orders`);
  await page.getByText("Produce a record", { exact: true }).click();
  await page.locator("#new-value").fill("once");
  await page.getByRole("button", { name: "Produce", exact: true }).evaluate((/** @type {HTMLElement} */ button) => {
    button.click();
    setTimeout(() => {
      button.click();
      console.log("clicked twice");
    }, 200);
  });
  await page.getByText("Written to partition").waitFor();
  assert.equal(sent, 1);

  // The numbers of the topics go on, and the reason is there still.
  await page.goto(`${stage.consoles[0]}/topics`);
  await page.getByText("Create a topic").click();
  await page.locator("#name").fill("payments");
  await page.getByRole("button", { name: "Create" }).click();
  const reason = page.locator(".message.bad");
  await reason.waitFor();
  const records = page.locator("#live tbody").first();
  const before = await records.textContent();
  await page.waitForFunction((old) => document.querySelector("#live tbody")?.textContent !== old, before);
  assert.ok(await reason.isVisible());
});
