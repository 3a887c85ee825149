// Sorted tables in a browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { complaints, open, start } from "./stage.js";

test("tables", async (t) => {
  const [stage, chromium] = await Promise.all([start(), open()]);
  t.after(async () => {
    await chromium.end();
    await stage.end();
  });
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  const names = () => page.getByRole("rowheader").allTextContents();

  await t.test("the order survives live updates and a search, and the keyboard reverses it", async () => {
    await page.goto(`${stage.consoles[0]}/topics`);
    await page.getByRole("link", { name: "Partitions" }).click();
    await page.waitForURL(/sort=-partitions/);
    const before = await page.locator("tbody").textContent();
    await page.waitForFunction((old) => document.querySelector("tbody")?.textContent !== old, before);
    assert.deepEqual(await names(), ["shipments", "orders", "payments", "audit.events"]);
    assert.equal(await page.locator("[aria-sort=descending]").textContent(), "Partitions");

    await page.keyboard.press("Enter");
    await page.waitForURL(/sort=partitions/);
    await page.getByLabel("Search").fill("r");
    await page.keyboard.press("Enter");
    await page.waitForURL(/q=r/);
    assert.deepEqual(await names(), ["orders"]);
    assert.equal(await page.locator("[aria-sort=ascending]").textContent(), "Partitions");
  });

  await t.test("a table below the charts stays in view when it is sorted", async () => {
    await page.setViewportSize({ width: 800, height: 500 });
    await page.goto(`${stage.consoles[0]}/topics/shipments`);
    await page.locator("#charts canvas").first().waitFor();
    await page.locator("#sort-partition").click();
    await page.waitForURL(/sort=-partition/);
    await page.locator("#charts canvas").first().waitFor();
    assert.deepEqual((await names()).slice(0, 3), ["11", "10", "9"]);
    await page.waitForFunction(() => {
      const top = document.getElementById("sort-partition")?.getBoundingClientRect().top ?? 0;
      return top > 0 && top < innerHeight;
    });
  });

  await t.test("a note that comes and goes leaves the charts alone", async () => {
    const states = await page.evaluate(async (module) => {
      const { morph } = await import(module);
      const part = document.createElement("div");
      const markup = "<dl>a</dl><section id=c data-keep></section><h2>b</h2>";
      morph(part, markup);
      part.querySelector("section")?.append(" chart ");
      return [`<p>note </p>${markup}`, markup].map((next) => {
        morph(part, next);
        return part.textContent;
      });
    }, "/static/morph.js");
    assert.deepEqual(states, ["note a chart b", "a chart b"]);
  });
  assert.deepEqual(heard, []);
});
