// The pages of the console, and the forms in which they are checked and photographed.

/** There is one path for each page. The stage has what they name. */
export const paths = [
  "/", "/topics", "/topics/orders", "/topics/orders/records", "/topics/orders/groups",
  "/topics/orders/configs", "/records", "/records/orders/0/1", "/groups", "/groups/search-index", "/transactions",
  "/schemas", "/schemas/subjects/invoices-value", "/schemas/subjects/invoices-value/diff", "/schemas/ids/4",
  "/topics/invoices/schemas", "/topics/invoices/records", "/schemas/add", "/topics/orders/permissions",
  "/clients", "/clients/connections", "/nodes", "/nodes/1", "/nodes/1/config", "/plan", "/events", "/mirrors",
  "/access", "/access/users/ann", "/access/roles", "/access/quotas", "/tenants",
  "/tree", "/tree/1/broker/raft", "/no-such-page",
];
export const widths = [1400, 800];
export const colorSchemes = /** @type {const} */ (["light", "dark"]);

/**
 * Shows the login, every page and a confirmation, and calls inspect for each.
 * @param {import("playwright-core").Page} page
 * @param {Pick<import("./stage.js").Stage, "consoles" | "user" | "password">} stage
 * @param {string[]} chosen paths
 * @param {(name: string) => Promise<void>} inspect
 */
export async function eachPage(page, { consoles: [base], user, password }, chosen, inspect) {
  await page.goto(`${base}/topics`);
  if (page.url().includes("/login")) {
    await inspect("login");
    await page.getByLabel("User").fill(user);
    await page.getByLabel("Password").fill(password);
    await page.keyboard.press("Enter");
    await page.waitForURL(`${base}/topics`);
  }
  for (const path of chosen) {
    await page.goto(base + path);
    if (await page.locator("#charts").count()) await page.locator("#charts canvas").first().waitFor();
    if (await page.locator(".expand").count()) {
      await page.locator(".expand").first().click();
      await page.locator(".record").waitFor();
    }
    await page.locator("details").evaluateAll((all) => all.forEach((one) => one.setAttribute("open", "")));
    await inspect(path.replace(/[^a-z0-9]+/gi, "-").replace(/^-|-$/g, "") || "overview");
    if (path.endsWith("/configs")) {
      await page.getByRole("button", { name: "Delete…" }).click();
      await page.getByRole("link", { name: "Cancel" }).waitFor();
      await inspect("confirmation");
    }
  }
}

/**
 * Sets the width of the window, and returns when the charts have followed it.
 * @param {import("playwright-core").Page} page
 * @param {number} width
 */
export async function resize(page, width) {
  await page.setViewportSize({ width, height: 900 });
  await page.evaluate(async () => {
    scrollTo(0, 0);
    for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
  });
}

/**
 * Describes what is wider than its box, is cut off without an ellipsis, or does not fill its place, and
 * short words that are split over two lines.
 * @param {import("playwright-core").Page} page
 */
export function layoutFaults(page) {
  return page.evaluate(() => [...document.querySelectorAll("html, body *")].flatMap((element) => {
    // uPlot places its cursor outside the plot while it is not in use.
    const exempt = element.matches(".hidden, .hidden *, input, textarea, select, .u-wrap *");
    if (exempt || !element.clientWidth) return [];
    const style = getComputedStyle(element);
    const name = `${element.localName}.${element.className} "${element.textContent?.trim().slice(0, 40)}"`;
    const excess = element.scrollWidth - element.clientWidth;
    if (excess > 1 && style.textOverflow !== "ellipsis") return `${name} is ${excess} px too wide`;
    const tooHigh = element.scrollHeight > element.clientHeight + 1;
    if (tooHigh && style.overflowY === "hidden") return `${name} is cut off`;
    if (element.matches("th, td, dd") && /^[\w.:()]{1,20}$/.test(element.textContent)) {
      const word = new Range();
      word.selectNode(document.createTreeWalker(element, NodeFilter.SHOW_TEXT).nextNode() ?? element);
      if (new Set([...word.getClientRects()].map(({ top }) => top)).size > 1) return `${name} is split`;
    }
    const room = element.matches("#live > .scroll") ? element.parentElement?.clientWidth ?? 0 : 0;
    return element.clientWidth < room - 3 ? `${name} does not fill the page` : [];
  }));
}
