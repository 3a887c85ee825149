// Takes pictures of every page at 1400 and 800 pixels, light and dark: node shots.js FOLDER [PATH...]
// It starts a stage and lets its traffic run for SETTLE milliseconds, two minutes by default. To use a
// running console instead, set CONSOLE to its URL, and CONSOLE_USER and CONSOLE_PASSWORD if it has logins.
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { colorSchemes, eachPage, layoutFaults, paths, resize, widths } from "./pages.js";
import { open, start } from "./stage.js";

const [folder, ...chosen] = process.argv.slice(2);
if (!folder) throw new Error("name a folder: node shots.js FOLDER [PATH...]");
await mkdir(folder, { recursive: true });

const { CONSOLE: running, CONSOLE_USER: user = "", CONSOLE_PASSWORD: password = "", SETTLE } = process.env;
const stage = running
  ? { consoles: [running], user, password, end: async () => {} }
  : await start("-logins", "-registry", "-traffic");
await setTimeout(Number(SETTLE ?? (running ? 0 : 120_000)));
const { browser, end } = await open();
try {
  const page = await browser.newPage();
  await eachPage(page, stage, chosen.length > 0 ? chosen : paths, async (name) => {
    for (const width of widths) {
      for (const colorScheme of colorSchemes) {
        await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
        await resize(page, width);
        await page.screenshot({ path: join(folder, `${name}-${width}-${colorScheme}.png`), fullPage: true });
      }
      for (const fault of await layoutFaults(page)) console.log(`${name} at ${width}: ${fault}`);
    }
  });
} finally {
  await end();
  await stage.end();
}
