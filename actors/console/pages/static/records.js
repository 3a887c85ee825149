// Continues searches, expands records and copies them as JSON. Without scripts, links do the same.
import { morph } from "./morph.js";
import { showTimes } from "./times.js";

/** Rows that a search finds before it waits for the person, and rows that a page holds at most. */
const enough = 50;
const most = 1000;
/** Records that are asked for at once as JSON. */
const batchSize = 200;

/** @param {string} id */
const part = (id) => document.getElementById(id);

/**
 * @param {number} milliseconds
 * @param {AbortSignal} signal ends the pause early
 */
const pause = (milliseconds, signal) => new Promise((resolve) => {
  window.setTimeout(resolve, milliseconds);
  signal.onabort = resolve;
});

/** Returns when the page can be seen: nobody searches for a page that is hidden. */
async function seen() {
  while (document.hidden) {
    await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, { once: true }));
  }
}

/**
 * Gets a page into an element that is not shown.
 * @param {string} address
 * @param {AbortSignal | null} signal
 */
async function load(address, signal) {
  const answer = await fetch(address, { signal, headers: { Accept: "text/html" } });
  if (answer.redirected) location.reload(); // the login has ended
  const page = document.createElement("div");
  morph(page, await answer.text());
  return page;
}

/**
 * Puts what a step has found into the page.
 * @param {Element} page
 * @param {boolean} live
 * @returns {number} how many records it has found
 */
function take(page, live) {
  const rows = [...page.querySelectorAll("#found > tr")];
  const found = /** @type {HTMLTableSectionElement} */ (part("found"));
  const expanded = found.querySelector(".expanded");
  const top = expanded?.getBoundingClientRect().top ?? 0;
  if (live) found.prepend(...rows);
  else found.append(...rows);
  for (const row of rows) showTimes(row);
  // An expanded record stays, because somebody is reading it.
  const collapsed = live ? [...found.querySelectorAll("[data-at]:not(.expanded)")] : [];
  for (const row of collapsed.slice(most)) row.remove();
  if (expanded) scrollBy(0, expanded.getBoundingClientRect().top - top);
  /** @type {HTMLElement} */ (part("none")).hidden = found.rows.length > 0;
  offer(found.rows.length > 0);
  for (const id of ["more", "progress"]) {
    const [old, next] = [part(id), page.querySelector(`#${id}`)];
    if (old && next) old.replaceWith(next);
    else if (id === "more") old?.remove();
  }
  const note = page.querySelector("#notes > .message")?.textContent;
  if (note) say(`${part("progress")?.textContent} · ${note}`);
  return rows.length;
}

/**
 * Goes on with a search until enough is found, all was searched, or the person stops it.
 * @param {number} found what the page has already
 */
async function search(found) {
  const stop = /** @type {HTMLButtonElement} */ (part("stop"));
  const end = new AbortController();
  const halt = () => end.abort();
  stop.addEventListener("click", halt, { once: true });
  addEventListener("pagehide", halt, { once: true });
  stop.hidden = false;
  const live = part("more")?.dataset.runs === "live";
  part("follow")?.setAttribute("aria-pressed", String(live));
  try {
    for (let more = part("more"); more instanceof HTMLAnchorElement && !end.signal.aborted; more = part("more")) {
      more.hidden = true; // it would leave what was found
      if (!live && found >= enough) break;
      await pause(Number(more.dataset.wait), end.signal);
      await seen();
      if (end.signal.aborted) break;
      const page = await load(more.href, end.signal);
      if (!page.querySelector("#found")) throw new Error(page.querySelector(".message")?.textContent ?? "no answer");
      found += take(page, live);
    }
  } catch (error) {
    if (!end.signal.aborted) say(`Stopped: ${reason(error)}`);
  }
  stop.hidden = true;
  part("follow")?.setAttribute("aria-pressed", "false");
  if (live && end.signal.aborted) say("Paused");
  const more = part("more");
  if (more) more.hidden = false;
  more?.addEventListener("click", (event) => {
    event.preventDefault();
    search(0);
  }, { once: true });
}

/**
 * Expands a record below its row, or collapses it. The node formats the JSON, since JSON.parse would round
 * large numbers.
 * @param {HTMLTableRowElement} row
 */
async function toggle(row) {
  const expanded = row.classList.toggle("expanded");
  row.querySelector(".expand")?.setAttribute("aria-expanded", String(expanded));
  if (!expanded) return row.nextElementSibling?.remove();
  const details = document.createElement("tr");
  const cell = details.insertCell();
  details.className = "details";
  cell.colSpan = row.cells.length;
  cell.textContent = "Loading…";
  row.after(details);
  try {
    const page = await load(/** @type {HTMLAnchorElement} */ (row.querySelector("a")).href, null);
    cell.replaceChildren(page.querySelector(".record") ?? page.querySelector(".message") ?? "No answer.");
    showTimes(cell);
  } catch (error) {
    cell.textContent = `The record cannot be shown: ${reason(error)}`;
  }
}

/** @param {unknown} error */
function reason(error) {
  if (error instanceof TypeError) return "no answer from the node"; // so fetch says it
  return error instanceof Error ? error.message : String(error);
}

/** @param {string} text */
function say(text) {
  const place = part("progress");
  if (place) place.textContent = text;
}

/** Returns all records of the page as lines of JSON. */
async function lines() {
  const address = new URL(/** @type {HTMLAnchorElement} */ (part("download")).href);
  const rows = [...document.querySelectorAll("#found > [data-at]")]
    .map((row) => /** @type {HTMLElement} */ (row).dataset.at);
  const all = rows.length > 0 ? rows : (address.searchParams.get("at") ?? "").split(",");
  let text = "";
  for (let i = 0; i < all.length; i += batchSize) {
    address.searchParams.set("at", all.slice(i, i + batchSize).join(","));
    const answer = await fetch(address);
    if (answer.redirected) throw new Error("the session has ended; log in again");
    if (!answer.ok) throw new Error(`the node answers ${answer.status}`);
    text += await answer.text();
  }
  return text;
}

/** @param {string} text */
async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  const field = document.createElement("textarea"); // browsers keep the clipboard from pages without HTTPS
  field.value = text;
  document.body.append(field);
  field.select();
  const done = document.execCommand("copy");
  field.remove();
  if (!done) throw new Error("the browser does not copy; download them instead");
}

/** @param {string} text */
function keep(text) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "application/x-ndjson" }));
  link.download = `${new URL(/** @type {HTMLAnchorElement} */ (part("download")).href).searchParams.get("topic")}.json`;
  link.click();
  window.setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/**
 * @param {(text: string) => unknown} use
 * @param {string} done
 */
const withLines = (use, done) => async (/** @type {Event} */ event) => {
  event.preventDefault();
  try {
    await use(await lines());
    say(done);
  } catch (error) {
    say(`That did not work: ${reason(error)}`);
  }
};

/**
 * Shows the ways to take records along if there are any.
 * @param {boolean} some
 */
function offer(some) {
  for (const id of ["download", "copy"]) {
    const way = part(id);
    if (way) way.hidden = !some;
  }
}

part("download")?.addEventListener("click", withLines(keep, "Downloaded."));
part("copy")?.addEventListener("click", withLines(copy, "Copied."));
offer(!part("download")?.hidden);

// While the view is live, the Live button stops it. Otherwise it submits the filters.
part("follow")?.addEventListener("click", (event) => {
  if (part("follow")?.getAttribute("aria-pressed") !== "true") return;
  event.preventDefault();
  part("stop")?.click();
});

part("found")?.addEventListener("click", ({ target }) => {
  if (!(target instanceof Element) || target.closest("a")) return;
  const row = target.closest("tr[data-at]");
  const selecting = !target.closest("button") && getSelection()?.isCollapsed === false;
  if (row instanceof HTMLTableRowElement && !selecting) toggle(row);
});

if (part("more")?.dataset.runs) search(/** @type {HTMLTableSectionElement} */ (part("found")).rows.length);
