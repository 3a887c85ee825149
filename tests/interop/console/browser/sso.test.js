// Single sign-on in a browser, against the OpenID provider of zitadel/oidc on another site.
import assert from "node:assert/strict";
import { test } from "node:test";
import { complaints, open, start, startProvider } from "./stage.js";

test("single sign-on", async (t) => {
  const chromium = await open();
  t.after(chromium.end);
  const provider = await startProvider();
  t.after(provider.end);
  const stage = await start("-logins", "-issuer", provider.issuer);
  t.after(stage.end);
  const base = stage.consoles[0];
  assert.equal(await provider.tell(`console ${base}`), "done");

  const page = await chromium.browser.newPage();
  const heard = complaints(page);
  const signOnLink = page.getByRole("link", { name: "Log in with staff" });

  // The page is left first: a live page that loses its session would reload during the next navigation.
  const forgetSession = async () => {
    await page.goto("about:blank");
    await chromium.browser.clearCookies();
  };

  /**
   * Fills in the provider's form, and returns the status with which the console answers the callback.
   * @param {string} user
   */
  const authenticate = async (user) => {
    await page.getByLabel("Username:").fill(user);
    await page.getByLabel("Password:").fill(user);
    const callback = page.waitForResponse((response) => response.url().startsWith(`${base}/login/staff/callback`));
    await page.getByRole("button", { name: "Login" }).click();
    return (await callback).status();
  };

  /**
   * @param {string} user
   * @param {string} path the page that the user wants
   */
  const signOn = async (user, path) => {
    await forgetSession();
    await page.goto(`${base}${path}`);
    await signOnLink.click();
    assert.equal(await authenticate(user), 200);
  };

  await t.test("a login leads to the wanted page, and a logout also ends the provider's session", async () => {
    const wanted = "/records?topic=orders&from=oldest";
    await signOn("pia", wanted);
    await page.getByText("staff/pia").waitFor();
    assert.equal(page.url(), `${base}${wanted}`);
    await page.locator("tr[data-at]").first().waitFor();
    assert.equal(await page.evaluate(() => document.cookie), "", "no script can read a cookie");

    await page.getByRole("button", { name: "Log out" }).click();
    await signOnLink.waitFor();
    assert.equal(await provider.tell("logouts"), "pia");
    await page.goto(`${base}/topics`);
    await signOnLink.waitFor();
    assert.deepEqual(heard, []);
  });

  await t.test("the groups of the token decide which topics a person sees", async () => {
    for (const [user, topics] of Object.entries({ pia: ["orders", "payments"], ivo: ["payments"] })) {
      await signOn(user, "/topics");
      await page.getByRole("link", { name: "payments" }).waitFor();
      assert.deepEqual(await page.locator('#live a[href^="/topics/"]').allTextContents(), topics);
    }
  });

  await t.test("a valid code with a wrong state opens no session", async () => {
    await forgetSession();
    const authorization = page.waitForRequest((request) => request.url().startsWith(`${provider.issuer}/auth?`));
    await page.goto(`${base}/login/staff`);
    const altered = new URL((await authorization).url());
    altered.searchParams.set("state", `AAAA${altered.searchParams.get("state")}`);
    await page.goto(altered.href);
    assert.equal(await authenticate("pia"), 400);
    await page.getByText("not begun in this browser").waitFor();
    await page.goto(`${base}/topics`);
    await signOnLink.waitFor();
  });

  await t.test("an open page returns to the login when the token expires", async () => {
    assert.equal(await provider.tell("lifetime 3s"), "done");
    await signOn("pia", "/topics/payments");
    await signOnLink.waitFor();
    assert.equal(page.url(), `${base}/login?to=%2Ftopics%2Fpayments`);
  });
});
