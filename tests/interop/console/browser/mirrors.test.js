// A cluster becomes a standby and loses its source: the open pages follow, and fit their window.
import assert from "node:assert/strict";
import { test } from "node:test";
import { layoutFaults, resize, widths } from "./pages.js";
import { complaints, open, start } from "./stage.js";

test("a mirror is shown down to its partitions, and falls behind without its source", async (t) => {
  const [stage, chromium] = await Promise.all([start(), open()]);
  t.after(async () => {
    await chromium.end();
    await stage.end();
  });
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  const inspect = async () => {
    assert.equal(await page.locator("main img").count(), 0, "a client id stays text");
    for (const width of widths) {
      await resize(page, width);
      assert.deepEqual(await layoutFaults(page), [], `${page.url()} at ${width} px`);
    }
  };

  await page.goto(`${stage.consoles[1]}/topics`);
  await page.getByRole("link", { name: "Mirrors" }).click();
  await page.getByText("mirror add NAME --from HOST:PORT").waitFor();
  assert.equal(await stage.tell("mirror"), "done");
  await page.getByRole("row", { name: "east east:9092 2 current" }).waitFor();
  await inspect();

  await page.getByRole("link", { name: "east" }).click();
  await page.getByText(/keeps its own values for the quota of .*<img/).waitFor();
  await inspect();
  await page.getByRole("link", { name: "clicks" }).click();
  await page.getByRole("row", { name: /^1 current 0 \S+ [123] 7/ }).waitFor();
  await inspect();

  assert.equal(await stage.tell("kill source"), "done");
  await page.getByRole("row", { name: /^1 behind .*east:9092/ }).waitFor();
  await inspect();
  await page.getByRole("link", { name: "east" }).click();
  await page.getByText("Mirror east is behind with").first().waitFor();
  await inspect();
  assert.deepEqual(heard.filter((text) => !text.includes("ERR_")), []);
});
