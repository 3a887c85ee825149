// Records that are filtered and projected by field, new versions of schemas, and roles, in a browser.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { eachPage, layoutFaults, resize, widths } from "./pages.js";
import { complaints, open, start } from "./stage.js";

/** @type {import("./stage.js").Stage} */
let stage;
/** @type {Awaited<ReturnType<typeof open>>} */
let chromium;
before(async () => {
  [stage, chromium] = await Promise.all([start("-logins", "-registry", "-still"), open()]);
});

after(async () => {
  await chromium?.end();
  await stage?.end();
});

/**
 * Opens a page as the administrator.
 * @param {import("node:test").TestContext} t
 * @param {string} path
 */
async function openPage(t, path) {
  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  t.after(async () => {
    await page.close();
    assert.deepEqual(heard.filter((text) => !text.includes("status of 400")), []);
  });
  await eachPage(page, stage, [], async () => {});
  await page.goto(stage.consoles[0] + path);
  return page;
}

/** @param {import("playwright-core").Page} page */
async function checkLayout(page) {
  assert.equal(await page.locator("main img").count(), 0);
  for (const width of widths) {
    await resize(page, width);
    assert.deepEqual(await layoutFaults(page), [], `${page.url()} at ${width} px`);
  }
}

test("records are filtered and projected by field, and failures are counted", async (t) => {
  const page = await openPage(t, "/topics/invoices/records");
  const value = '{"number": 12345678901234567891, "to": {"city": "Zo\\u00eb <img src=x>"}}';
  assert.ok((await page.request.post(page.url(), { form: { do: "write", value } })).ok());
  const cells = page.locator("#found > tr > td.preview");

  await page.getByLabel("Where").fill(".number >= 42");
  await page.getByLabel("Columns").fill(".number, place=.to.city");
  await page.keyboard.press("Enter");
  await page.getByText("The search has ended").waitFor();
  await page.getByText("1 record could not be evaluated").waitFor();
  await page.getByRole("columnheader", { name: "place" }).waitFor();
  const texts = (await cells.allInnerTexts()).filter((_, index) => index % 3 > 0);
  assert.deepEqual(texts, ["12345678901234567891", "Zoë <img src=x>", "42", "Oslo"]);
  await page.getByRole("button", { name: "Details" }).last().click();
  await page.locator(".record").getByText('"city": "Oslo"').waitFor();
  await checkLayout(page);

  await page.getByLabel("Where").fill('.number and "x" * 2e9');
  await page.keyboard.press("Enter");
  await page.getByText("3 records could not be evaluated").waitFor();

  await page.getByLabel("Where").fill("");
  await page.getByLabel("Value contains").fill("Zoë");
  await page.keyboard.press("Enter");
  await page.getByRole("cell", { name: "12345678901234567891", exact: true }).waitFor();
  assert.equal(await page.locator("#found > tr").count(), 1);
});

test("a version is added after its verdict", async (t) => {
  const page = await openPage(t, "/schemas/subjects/invoices-value");
  await page.getByRole("link", { name: "Add a version" }).click();
  const text = page.getByLabel("Schema", { exact: true });
  const schema = JSON.parse(await text.inputValue());
  schema.fields.push({ name: "due", type: "int" });
  await text.fill(JSON.stringify(schema, null, 2));
  await page.getByRole("button", { name: "Check compatibility" }).click();
  await page.getByRole("alert").filter({ hasText: /not compatible[^]*due/ }).waitFor();
  assert.deepEqual(JSON.parse(await text.inputValue()), schema);
  await checkLayout(page);

  schema.fields.at(-1).default = 0;
  await text.fill(JSON.stringify(schema));
  await page.getByRole("button", { name: "Check compatibility" }).click();
  await page.getByText("is compatible with the subject (BACKWARD)").waitFor();
  await page.getByRole("button", { name: "Add" }).click();
  await page.getByText("was added as version 3").waitFor();
  await page.getByText('"due"').waitFor();
});

test("a role gets a member, who may then use a topic", async (t) => {
  const page = await openPage(t, "/access");
  const member = "kim+1 <img src=x>";
  await page.getByRole("link", { name: "Roles" }).click();
  await page.locator("#role").fill("billing");
  await page.locator("#users").fill(`${member}\nlee`);
  await page.getByRole("button", { name: "Add to the role…" }).click();
  await page.getByRole("button", { name: "Add", exact: true }).click();
  await page.getByRole("heading", { name: "Group:billing" }).waitFor();
  await page.getByLabel("Resources").fill("inv*");
  await page.getByRole("button", { name: "Preview" }).click();
  await page.getByRole("button", { name: "Allow" }).click();
  await page.getByRole("cell", { name: "topics inv*", exact: true }).waitFor();
  await checkLayout(page);
  await page.getByRole("link", { name: "Roles" }).click();
  await page.getByRole("row", { name: "billing" }).getByRole("link", { name: member }).waitFor();
  await checkLayout(page);

  await page.goto(`${stage.consoles[0]}/topics/invoices`);
  await page.getByRole("link", { name: "Permissions" }).click();
  await page.locator("#permissions").waitFor();
  const row = page.locator("#permissions tr", { hasText: member });
  assert.deepEqual(await row.locator("td").allInnerTexts(), ["yes", "no", "yes", "no", "no", "no", "no", "role billing"]);
  await checkLayout(page);

  await row.getByRole("link").click();
  await page.getByRole("button", { name: "Remove from Group:billing" }).click();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  await page.getByText(`Removed ${member} from role billing.`).waitFor();
  await page.goto(`${stage.consoles[0]}/topics/invoices/permissions`);
  assert.equal(await row.count(), 0);
});
