// Records with schemas in a browser, and the way from a record to the versions of its subject.
import assert from "node:assert/strict";
import { test } from "node:test";
import { complaints, open, start } from "./stage.js";

test("a record is encoded, found by a field, and leads to its schema", async (t) => {
  const [stage, chromium] = await Promise.all([start("-registry"), open()]);
  t.after(async () => {
    await chromium.end();
    await stage.end();
  });
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  await page.goto(`${stage.consoles[1]}/topics/invoices/records`);
  await page.getByText("Produce a record", { exact: true }).click();
  await page.locator("#new-value").fill('{"number": 9007199254740993,\n"to": {"city": "<img src=x>"}}');
  await page.getByLabel("Subject of the value").fill("invoices-value");
  await page.getByRole("button", { name: "Produce", exact: true }).click();
  await page.getByText("Written to partition").waitFor();

  await page.getByLabel("Value contains").fill('"number":9007199254740993');
  await page.getByRole("button", { name: "Search" }).click();
  await page.getByText("Matches may be missing").waitFor();
  await page.getByRole("button", { name: "Details" }).click();
  await page.getByText('"number": 9007199254740993').waitFor();
  await page.getByText("Raw bytes").click();
  await page.getByText("00 00 00 00 04").waitFor();
  assert.equal(await page.locator("main img").count(), 0);

  await page.locator(".record").getByRole("link", { name: "schema 4" }).click();
  await page.getByRole("link", { name: "invoices-value" }).click();
  await page.getByRole("link", { name: "Compare with 1" }).click();
  await page.locator("ins", { hasText: '"note"' }).waitFor();
  await page.getByLabel("From version").fill("2");
  await page.getByLabel("To version").fill("1");
  await page.keyboard.press("Enter");
  await page.locator("del", { hasText: '"note"' }).waitFor();

  await page.getByRole("link", { name: "Schemas" }).click();
  await page.getByRole("link", { name: "<img src=x>" }).click();
  await page.getByRole("heading", { name: "a/b?c#d%2F <img src=x>" }).waitFor();
  assert.equal(await page.locator("main img").count(), 0);
  assert.deepEqual(heard, []);
});
