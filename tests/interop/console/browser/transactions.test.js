// A producer has died in a transaction: the pages name it, show what is behind it, and abort it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { layoutFaults, resize, widths } from "./pages.js";
import { complaints, open, start } from "./stage.js";

test("an open transaction is found from the topic and aborted", async (t) => {
  const [stage, chromium] = await Promise.all([start(), open()]);
  t.after(async () => {
    await chromium.end();
    await stage.end();
  });
  assert.equal(await stage.tell("abandon"), "done");
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  const rows = page.locator("#found > tr[data-at]");
  const inspect = async () => {
    assert.equal(await page.locator("main img").count(), 0, "the transactional id stays text");
    for (const width of widths) {
      await resize(page, width);
      assert.deepEqual(await layoutFaults(page), [], `${page.url()} at ${width} px`);
    }
  };

  await page.goto(`${stage.consoles[0]}/topics/ledger/records`);
  await page.getByText("consumers stop at offset 0 of 4, behind the open transaction <img").waitFor();
  assert.equal(await page.getByText("No records found").count(), 0);
  await inspect();
  await page.getByRole("link", { name: "Show them anyway" }).click();
  await rows.nth(3).waitFor();
  assert.ok(await page.getByLabel("Uncommitted too").isChecked());
  await page.locator(".expand").last().click();
  await page.locator(".record").getByText("pending").waitFor();

  await page.getByRole("link", { name: "Overview" }).last().click();
  await page.getByText("1 held back").waitFor();
  await inspect();
  await page.getByRole("link", { name: "Transactions" }).click();
  await page.getByText("Ongoing").waitFor();
  await inspect();
  await page.getByRole("link", { name: "<img src=x" }).click();
  await page.getByText("the coordinator aborts it when it is 15m old").waitFor();
  await inspect();

  await page.getByRole("button", { name: "Abort…" }).click();
  await page.getByRole("link", { name: "Cancel" }).click();
  await page.getByRole("button", { name: "Abort…" }).click();
  await page.getByLabel("Type abort to go on").fill("abort");
  await inspect();
  await page.getByRole("button", { name: "Abort", exact: true }).click();
  await page.getByText("The transaction was aborted.").waitFor();
  await page.getByText("No transaction that you may see is open.").waitFor();

  await page.goto(`${stage.consoles[0]}/topics/ledger/records`);
  await page.getByText("That is all.").waitFor();
  assert.equal(await rows.count(), 3);
  assert.deepEqual(heard.filter((text) => !text.includes("ERR_")), []);
});
