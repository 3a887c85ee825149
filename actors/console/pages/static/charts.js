// Fills the section #charts from /charts, and keeps it current while the page is visible.
import { Chart, minutes } from "./chart.js";

/**
 * @typedef {object} ChartSet
 * @property {number[]} times in Unix seconds
 * @property {boolean} shortened whether the history begins after the start of the range
 * @property {import("./chart.js").ChartData[]} charts
 * @property {string[]} [notes] what is missing from the charts
 * @property {string} [error] in place of everything else
 */

/** The pause between two requests, and the timeout of one, in milliseconds. */
const [interval, timeout] = [5000, 25_000];

const section = /** @type {HTMLElement} */ (document.getElementById("charts"));
const part = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (section.querySelector(selector));
const buttons = [...part(".ranges").querySelectorAll("button")];

/** @type {Chart[]} */
let charts = [];
let layout = "";
let timer = 0;
let request = new AbortController();
let range = [new URLSearchParams(location.search).get("range"), sessionStorage.getItem("range")]
  .find((wanted) => buttons.some((button) => button.value === wanted)) ?? "15m";
let drawnRange = range;

/** @param {ChartSet} set */
function draw(set) {
  const next = JSON.stringify(set.charts.map(({ title, lines }) => [title, lines.map(({ label }) => label)]));
  if (next !== layout) {
    for (const chart of charts) chart.remove();
    charts = set.charts.map((data) => new Chart(part(".chart-grid"), data));
    layout = next;
  }
  set.charts.forEach((data, i) => charts[i]?.update(set.times, data, range === drawnRange));
  drawnRange = range;
  const start = minutes.format((set.times[0] ?? 0) * 1000);
  part(".chart-start").textContent = set.shortened ? `begins at ${start}` : "";
}

async function refresh() {
  window.clearTimeout(timer);
  request.abort();
  if (document.hidden) return;
  const { signal } = (request = new AbortController());
  for (const button of buttons) button.ariaPressed = String(button.value === range);
  const address = new URL(section.dataset.src ?? "", location.href);
  address.searchParams.set("range", range);
  /** @type {ChartSet} */
  const set = await fetch(address, { signal: AbortSignal.any([signal, AbortSignal.timeout(timeout)]) })
    .then((response) => response.json())
    .catch(() => ({ error: "The charts are not current: their data could not be loaded." }));
  if (signal.aborted) return;
  timer = window.setTimeout(refresh, interval);
  const shown = [...document.querySelectorAll("#notes, .missing")].map((notes) => notes.textContent).join();
  const notes = set.notes?.filter((note) => !shown.includes(note)) ?? [];
  part(".chart-status").textContent = set.error ?? notes.join(" ");
  if (!set.error) draw(set);
}

for (const button of buttons) {
  button.addEventListener("click", () => {
    range = button.value;
    sessionStorage.setItem("range", range);
    const address = new URL(location.href);
    address.searchParams.set("range", range);
    history.replaceState(null, "", address);
    refresh();
  });
}

// An error replaces the whole live part of a page. The next update then brings an empty section.
new MutationObserver(() => {
  if (!section.isConnected) document.getElementById("charts")?.replaceWith(section);
}).observe(document.body, { childList: true, subtree: true });

matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
  for (const chart of charts) chart.plot.redraw();
});
document.addEventListener("visibilitychange", refresh);
refresh();
