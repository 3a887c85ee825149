// The console behind a reverse proxy that replaces the Host header, as nginx does by default.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import { pipeline } from "node:stream";
import { test } from "node:test";
import { eventually, open, start } from "./stage.js";

/**
 * Starts a proxy. An event stream that begins while `stalls` is set stays open, and never has an event.
 * @param {string} target the URL of a console
 */
async function startProxy(target) {
  const server = createServer((incoming, outgoing) => {
    if (proxy.stalls && incoming.headers.accept === "text/event-stream") {
      return outgoing.writeHead(200, { "content-type": "text/event-stream" }).flushHeaders();
    }
    const headers = { ...incoming.headers, host: new URL(target).host, "x-forwarded-for": "127.0.0.1" };
    const options = { path: incoming.url, method: incoming.method, headers, agent: false };
    const forwarded = request(target, options, (response) => {
      pipeline(response, outgoing.writeHead(response.statusCode ?? 502, response.headers), () => {});
    });
    incoming.pipe(forwarded).on("error", () => outgoing.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  const proxy = { url: `http://127.0.0.1:${port}`, stalls: false, server };
  return proxy;
}

test("behind a reverse proxy", async (t) => {
  const [stage, chromium] = await Promise.all([start("-logins"), open()]);
  const proxy = await startProxy(stage.consoles[0] ?? "");
  t.after(async () => {
    await chromium.end();
    proxy.server.close().closeAllConnections();
    await stage.end();
  });
  const page = await chromium.browser.newPage();
  await page.clock.install();

  await t.test("the login leads to a page with charts, at the proxy's address", async () => {
    await page.goto(`${proxy.url}/topics/payments`);
    await page.getByLabel("User").fill(stage.user);
    await page.getByLabel("Password").fill(stage.password);
    await page.keyboard.press("Enter");
    await page.getByRole("figure", { name: "Throughput" }).waitFor();
    assert.equal(page.url(), `${proxy.url}/topics/payments`);
  });

  await t.test("a stalled event stream is reported and replaced", async () => {
    const warning = page.getByText("no answer from the node");
    proxy.stalls = true;
    await page.goto(`${proxy.url}/topics`);
    await eventually(async () => {
      await page.clock.fastForward(20_000);
      assert.ok(await warning.isVisible());
    });
    proxy.stalls = false;
    await page.clock.fastForward(20_000);
    await warning.waitFor({ state: "hidden" });
  });

  await t.test("a download after the end of the session does not save the login page", async () => {
    await page.goto(`${proxy.url}/records/orders/0/1`);
    await chromium.browser.clearCookies();
    await page.getByRole("link", { name: "Download as JSON" }).click();
    await page.getByText("the session has ended").waitFor();
  });
});
