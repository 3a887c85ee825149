// The timeline of events in a browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { complaints, open, start } from "./stage.js";

test("events", async (t) => {
  const [stage, chromium] = await Promise.all([start(), open()]);
  t.after(async () => {
    await chromium.end();
    await stage.end();
  });
  const page = await chromium.browser.newPage();
  const heard = complaints(page);

  await t.test("the overview leads to the timeline, whose times have milliseconds", async () => {
    await page.goto(`${stage.consoles[0]}/`);
    await page.getByRole("link", { name: "Recent events" }).click();
    await page.getByText("Node 2 has started with an empty data directory").waitFor();
    assert.match((await page.getByRole("rowheader").first().textContent()) ?? "", /:\d\d\.\d{3}/);
  });

  await t.test("a filter leaves the events of one node", async () => {
    await page.getByLabel("Node", { exact: true }).fill("3");
    await page.keyboard.press("Enter");
    await page.waitForURL(/node=3/);
    await page.getByText("Node 3 has started").waitFor();
    assert.equal(await page.getByText("Node 2 has started").count(), 0);
  });

  assert.deepEqual(heard, []);
});
