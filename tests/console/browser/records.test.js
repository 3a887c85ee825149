// Records in a browser: found by a search that goes on by itself, written, seen live, copied.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { complaints, open, start } from "./stage.js";

test("records are written, seen live, searched for, and kept as JSON", async (t) => {
  const [stage, chromium] = await Promise.all([start(), open()]);
  t.after(async () => {
    await chromium.end();
    await stage.end();
  });
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  const rows = page.locator("#found > tr");
  await page.goto(`${stage.consoles[0]}/records`);
  await page.getByRole("link", { name: "orders" }).click();
  assert.equal(await rows.count(), 50);

  // Another tab writes; the one that follows shows it without a reload.
  const live = await chromium.browser.newPage();
  await live.goto(`${stage.consoles[1]}/records?topic=orders&from=live`);
  await live.getByText("Nothing has come yet.").waitFor();
  await page.getByText("Write a record", { exact: true }).click();
  await page.locator("#new-key").fill("from a browser");
  await page.locator("#new-value").fill(stage.hostile.replaceAll(/\p{Cc}/gu, "") + "\nsecond line");
  await page.getByRole("button", { name: "Write", exact: true }).click();
  await page.getByText("Written to partition").waitFor();
  await live.locator("#found > tr", { hasText: "from a browser" }).waitFor();
  await live.getByRole("button", { name: "Stop" }).click();

  // One key is searched for in all partitions; the page goes on until it has looked everywhere.
  await page.locator("#key").fill("from a browser");
  await page.getByRole("button", { name: "Search" }).click();
  await page.getByText("That is all.").waitFor();
  assert.equal(await rows.count(), 1);
  assert.equal(await page.title(), "Records of orders · Chronik", "no record has changed the page");

  const [download] = await Promise.all([page.waitForEvent("download"), page.locator("#download").click()]);
  const kept = JSON.parse(await readFile(await download.path(), "utf8"));
  assert.equal(kept.key, "from a browser");
  assert.ok(kept.value.startsWith("<img src=x") && kept.value.endsWith("\nsecond line"));

  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await rows.first().getByRole("link").click();
  await page.getByRole("button", { name: "Copy as JSON" }).click();
  await page.getByText("Copied.").waitFor();
  assert.deepEqual(JSON.parse(await page.evaluate(() => navigator.clipboard.readText())), kept);
  assert.deepEqual(heard, []);
});
