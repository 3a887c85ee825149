// Charts in a browser: their past, their controls, and the library that draws them.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { basename } from "node:path";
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
  [stage, chromium] = await Promise.all([start(), open()]);
  page = await chromium.browser.newPage();
  heard = complaints(page);
});

after(async () => {
  await chromium?.end();
  await stage?.end();
  assert.deepEqual(heard.filter((text) => !text.includes("ERR_FAILED")), [], "complaints of the pages");
});

/** Returns what uPlot has drawn in the first chart. The times are those of its first line. */
async function drawn() {
  await page.locator(".chart canvas").first().waitFor();
  return page.evaluate(() => {
    /** @type {import("uplot")} */
    const plot = /** @type {any} */ (globalThis).uPlot.sync("charts").plots[0];
    const { data } = plot.ctx.getImageData(0, 0, plot.ctx.canvas.width, plot.ctx.canvas.height);
    const colour = getComputedStyle(/** @type {Element} */ (document.querySelector(".legend i"))).color;
    const rgb = colour.match(/\d+/g)?.map(Number) ?? [];
    const hasColour = (/** @type {number} */ at) =>
      rgb.every((part, i) => Math.abs(part - (data[at + i] ?? 0)) < 4);
    return {
      times: Array.from(plot.data[0]).filter((_, i) => plot.data[1]?.[i] !== null),
      from: plot.scales.x?.min ?? 0,
      width: plot.width,
      hasLine: data.some((alpha, at) => at % 4 === 3 && alpha > 200 && hasColour(at - 3)),
    };
  });
}

test("the console serves the pinned version of uPlot, unmodified", async () => {
  for (const file of ["LICENSE", "dist/uPlot.iife.min.js", "dist/uPlot.min.css"]) {
    const served = await fetch(`${stage.consoles[0]}/static/third_party/uplot/${basename(file)}`);
    const pinned = await readFile(new URL(`node_modules/uplot/${file}`, import.meta.url), "utf8");
    assert.ok((await served.text()) === pinned, `${file} differs`);
  }
});

test("charts have their past after a reload", async () => {
  for (const path of ["/", "/nodes/2", "/topics/payments", "/groups/search-index"]) {
    await page.goto(stage.consoles[0] + path);
    await eventually(async () => assert.ok((await drawn()).times.length >= 4));
    const reloaded = Date.now() / 1000;
    await page.reload();
    await eventually(async () => {
      const { times, hasLine } = await drawn();
      assert.ok(times.some((at) => at < reloaded) && hasLine, `${path} has no past`);
    });
  }
});

test("the cursor shows values, and a zoom outlasts live updates", async () => {
  await page.goto(`${stage.consoles[0]}/topics/payments`);
  const chart = page.getByRole("figure", { name: "Throughput" });
  const area = chart.locator(".u-over");
  await eventually(async () => {
    await area.hover();
    assert.match(await chart.innerText(), /\d\d:\d\d:\d\d.*In [\d.]+ (Ki)?B\/s/s);
  });

  const whole = await drawn();
  await area.dragTo(area, { sourcePosition: { x: 60, y: 40 }, targetPosition: { x: 150, y: 40 } });
  const zoomed = await drawn();
  assert.ok(zoomed.from > whole.from);
  await eventually(async () => assert.notEqual((await drawn()).times.at(-1), zoomed.times.at(-1)));
  assert.equal((await drawn()).from, zoomed.from);
});

test("charts follow the window, the colour scheme and the legend", async () => {
  await page.goto(`${stage.consoles[0]}/`);
  const { width } = await drawn();
  await page.setViewportSize({ width: 800, height: 900 });
  await eventually(async () => assert.notEqual((await drawn()).width, width));
  await page.emulateMedia({ colorScheme: "dark" });
  await eventually(async () => assert.ok((await drawn()).hasLine));
  await page.getByRole("button", { name: /^In / }).click();
  assert.equal((await drawn()).hasLine, false);
});

test("the range is kept, and charts that cannot be loaded say so", async () => {
  await page.goto(`${stage.consoles[0]}/`);
  const day = page.getByRole("button", { name: "24 h" });
  await Promise.all([page.waitForResponse(/charts\?range=24h/), day.click()]);
  await page.route(/charts\?/, (route) => route.abort());
  await page.reload();
  await page.getByRole("button", { name: "24 h", pressed: true }).waitFor();
  await page.getByText("The charts are not current").waitFor();
  await page.unrouteAll();
});

test("axes have round ticks with units", async () => {
  await page.goto(`${stage.consoles[0]}/`);
  const axes = await page.evaluate(async (module) => {
    const { short, ticks } = await import(module);
    return [[3e6, "bytes/s"], [0.017, "seconds"], [5993, "count"], [2, "count"], [null, "bytes"]].map(
      ([top, unit]) => ticks(top, unit).map((/** @type {number} */ tick) => short(tick, unit)).join());
  }, "/static/chart_units.js");
  assert.deepEqual(axes,
    ["0,1 MiB/s,2 MiB/s,3 MiB/s", "0,5 ms,10 ms,15 ms,20 ms", "0,2k,4k,6k", "0,1,2", "0,1 B"]);
});

test("a value just below a multiple is rounded to it", async () => {
  const texts = await page.evaluate(async (module) => {
    const { short } = await import(module);
    return [short(2 ** 40 - 1, "bytes"), short(999.9, "count/s"), short(999, "count/s")];
  }, "/static/chart_units.js");
  assert.deepEqual(texts, ["1 TiB", "1k/s", "999/s"]);
});
