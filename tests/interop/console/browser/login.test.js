// The console in a browser, on a cluster where people log in.
import assert from "node:assert/strict";
import { test } from "node:test";
import { complaints, open, start } from "./stage.js";

test("a person logs in, comes to the page that was wanted, and out again", async (t) => {
  const [stage, chromium] = await Promise.all([start("-logins"), open()]);
  t.after(async () => {
    await chromium.end();
    await stage.end();
  });
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  await page.goto(`${stage.consoles[0]}/topics/orders`);
  await page.getByLabel("User").fill(stage.user);
  await page.getByLabel("Password").fill("wrong");
  await page.keyboard.press("Enter");
  await page.getByText("do not belong together").waitFor();
  assert.equal(heard.splice(0).length, 1, "the browser notes the status 401, and nothing else");

  await page.getByLabel("Password").fill(stage.password);
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "orders" }).waitFor();
  assert.ok(page.url().endsWith("/topics/orders"));
  assert.equal(await page.evaluate(() => document.cookie), "", "no script can read the session");

  await page.getByRole("button", { name: "Log out" }).click();
  await page.getByLabel("Password").waitFor();
  assert.deepEqual(heard, []);
});
