// A cluster of three with consoles, and a browser to look at them.
import { spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { chromium } from "playwright-core";

const repository = new URL("../../../..", import.meta.url).pathname;

// Every wait for the browser ends after this many milliseconds. That catches hangs, and is no bound on speed.
const deadline = Number(process.env.DEADLINE ?? 180_000);

/**
 * @typedef {object} Stage
 * @property {string[]} consoles addresses, by node from 0
 * @property {string} user who may do everything
 * @property {string} password
 * @property {string} hostile a name that must stay text
 * @property {{group: string, reasons: string[] | null, texts: string[] | null}[]} cases the groups of -stuck
 * @property {(command: string) => Promise<string>} tell "kill 2", "run 2", "abandon", "mirror", "kill source",
 *   "figures" or "group show NAME"
 * @property {() => Promise<void>} end
 */

/**
 * Starts the cluster. CHRONIK_STAGE is a program that was built before, else go run builds it.
 * @param {string[]} flags
 * @returns {Promise<Stage>}
 */
export function start(...flags) {
  return launch(process.env.CHRONIK_STAGE, "tests/interop/console/serve", flags);
}

/**
 * Starts the OpenID provider. CHRONIK_PROVIDER is a program that was built before, else go run builds it.
 * @returns {Promise<{issuer: string} & Pick<Stage, "tell" | "end">>}
 */
export function startProvider() {
  return launch(process.env.CHRONIK_PROVIDER, "tests/interop/console/provider", []);
}

/**
 * Runs a program that prints a line of JSON, and then answers each command with a line.
 * @param {string | undefined} built
 * @param {string} folder of its source
 * @param {string[]} flags
 */
async function launch(built, folder, flags) {
  const [program, ...first] = built ? [built] : ["go", "run", "-C", folder, "."];
  const child = spawn(/** @type {string} */ (program), [...first, ...flags], {
    cwd: repository,
    stdio: ["pipe", "pipe", "inherit"],
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async () => {
    const { value, done } = await lines.next();
    if (done) throw new Error(`${folder} has ended`);
    return /** @type {string} */ (value);
  };
  return {
    ...JSON.parse(await next()),
    tell: async (/** @type {string} */ command) => {
      child.stdin.write(`${command}\n`);
      return next();
    },
    end: async () => {
      const ended = new Promise((resolve) => child.once("exit", resolve));
      child.stdin.end();
      await ended;
    },
  };
}

/**
 * Opens Debian's Chromium, or the one in CHROMIUM, with a profile of its own.
 * @returns {Promise<{browser: import("playwright-core").BrowserContext, end: () => Promise<void>}>}
 */
export async function open() {
  const profile = await mkdtemp(join(tmpdir(), "chronik-browser-"));
  const browser = await chromium.launchPersistentContext(profile, {
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    timeout: deadline,
    timezoneId: "Europe/Berlin",
    locale: "en-GB",
    args: [
      "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
      "--disable-component-update", "--disable-sync",
    ],
  });
  browser.setDefaultTimeout(deadline);
  return {
    browser,
    end: async () => {
      await browser.close();
      await rm(profile, { recursive: true, force: true });
    },
  };
}

/**
 * Notes what a page complains about: scripts that fail, and what the Content-Security-Policy has stopped.
 * @param {import("playwright-core").Page} page
 * @returns {string[]}
 */
export function complaints(page) {
  /** @type {string[]} */
  const heard = [];
  page.on("pageerror", (error) => heard.push(String(error)));
  page.on("console", (message) => {
    if (message.type() === "error") heard.push(message.text());
  });
  return heard;
}

/**
 * Repeats check until it passes. After the deadline, its last error is thrown.
 * @param {() => Promise<void>} check
 */
export async function eventually(check) {
  for (const end = Date.now() + deadline; ; await setTimeout(500)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}
