// No page overflows or clips its content, in a wide or a narrow window.
import assert from "node:assert/strict";
import { test } from "node:test";
import { eachPage, layoutFaults, paths, resize, widths } from "./pages.js";
import { open, start } from "./stage.js";

test("every page fits its window", async (t) => {
  const [stage, chromium] = await Promise.all([start("-logins", "-registry"), open()]);
  t.after(async () => {
    await chromium.end();
    await stage.end();
  });
  const page = await chromium.browser.newPage();
  await page.emulateMedia({ reducedMotion: "reduce" });
  /** @type {string[]} */
  const faults = [];
  await eachPage(page, stage, [...paths, `/groups/${encodeURIComponent(stage.hostile)}`], async (name) => {
    assert.equal((await page.title()).startsWith("Not found"), name === "no-such-page", name);
    for (const width of widths) {
      await resize(page, width);
      faults.push(...(await layoutFaults(page)).map((fault) => `${name} at ${width}: ${fault}`));
    }
  });
  assert.deepEqual(faults, []);

  const menu = await page.locator(".top nav a")
    .evaluateAll((all) => all.map((a) => a.getAttribute("href") ?? ""));
  assert.deepEqual(menu.filter((path) => !paths.includes(path)), [], "pages that pages.js lacks");

  // The check notices a page that is broken on purpose.
  await page.goto(`${stage.consoles[0]}/topics/orders/configs`);
  await page.locator("table").evaluate((table) => Object.assign(table.style, { width: "2000px" }));
  await page.locator("h1").evaluate((h1) => Object.assign(h1.style, { height: "5px", overflow: "hidden" }));
  assert.match((await layoutFaults(page)).join(), /h1.*cut off.*scroll.*too wide/s);
});
