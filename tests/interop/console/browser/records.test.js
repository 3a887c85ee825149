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
  await page.goto(`${stage.consoles[0]}/topics/orders`);
  await page.getByLabel("Tabs").getByRole("link", { name: "Records" }).click();
  await page.waitForURL("**/records");
  assert.equal(await rows.count(), 50);

  // Another tab writes; the one that follows shows it without a reload.
  const live = await chromium.browser.newPage();
  await live.goto(`${stage.consoles[1]}/records?topic=orders`);
  await live.getByRole("button", { name: "Live", pressed: false }).click();
  await live.getByText("Waiting for new records.").waitFor();
  await page.getByText("Produce a record", { exact: true }).click();
  await page.locator("#new-key").fill("from a browser");
  await page.locator("#new-value").fill(stage.hostile.replaceAll(/\p{Cc}/gu, "") + "\nsecond line");
  await page.getByRole("button", { name: "Produce", exact: true }).click();
  await page.getByText("Written to partition").waitFor();
  await live.locator("#found > tr", { hasText: "from a browser" }).waitFor();

  // An expanded record stays open while others arrive, and JSON keeps all digits.
  await live.getByRole("button", { name: "Details", expanded: false }).press("Enter");
  await live.locator(".record").getByText("second line").waitFor();
  const form = { do: "write", key: "large", value: '{"id":12345678901234567891}', headers: "trace=abc" };
  assert.ok((await page.request.post(page.url(), { form })).ok());
  await live.getByRole("cell", { name: "large" }).click();
  await live.locator(".record").getByText("Header trace").waitFor();
  const parts = await live.locator(".record").first().locator("pre").allTextContents();
  assert.deepEqual(parts, ['{\n  "id": 12345678901234567891\n}', "large", "abc"]);
  assert.equal(await live.locator("main img").count(), 0);
  await live.getByRole("button", { name: "Details", expanded: true }).first().click();
  assert.equal(await live.locator(".record").count(), 1);
  await live.getByRole("button", { name: "Live", pressed: true }).click();
  await live.getByText("Paused").waitFor();

  // The time that the list shows in the reader's zone finds the record again.
  await live.getByLabel("Begin with").fill(await live.locator("#found time").first().innerText());
  await live.getByLabel("Key is", { exact: true }).fill("large");
  await live.keyboard.press("Enter");
  await live.getByText("That is all.").waitFor();
  assert.equal(await live.locator("#found > tr").count(), 1);
  await live.close();

  // One key is searched for in all partitions; the page goes on until it has looked everywhere.
  await page.locator("#key").fill("from a browser");
  await page.getByRole("button", { name: "Search" }).click();
  await page.getByText("That is all.").waitFor();
  assert.equal(await rows.count(), 1);
  assert.equal(await page.title(), "orders · Chronik", "no record has changed the page");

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
