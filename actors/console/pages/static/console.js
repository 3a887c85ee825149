// What all pages share. They work without it: then they show one moment, and times in UTC.
import { follow } from "./live.js";
import { showTimes } from "./times.js";

showTimes(document);
// On a phone the navigation is wider than the screen.
document.querySelector("nav a[aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
if (document.querySelector("main[data-live]")) {
  follow();
}

// Sorting and paging load a new page. It returns to the link that was used, so the table stays where it was.
addEventListener("click", ({ target }) => {
  const link = target instanceof Element && target.closest("thead a[id], .pager a[rel]");
  if (!(link instanceof HTMLAnchorElement)) return;
  const { top } = link.getBoundingClientRect();
  sessionStorage.setItem("table-link", JSON.stringify({ id: link.id, url: link.href, top }));
});
addEventListener("load", () => {
  /** @type {{id: string, url: string, top: number} | null} */
  const used = JSON.parse(sessionStorage.getItem("table-link") ?? "null");
  sessionStorage.removeItem("table-link");
  if (used?.url !== location.href) return;
  const link = document.getElementById(used.id);
  if (!link) return;
  link.focus({ preventScroll: true });
  // Charts above the table get their height later. The link holds its place until the user scrolls.
  let position = scrollY;
  new ResizeObserver((_, observer) => {
    if (scrollY !== position) return observer.disconnect();
    scrollBy(0, link.getBoundingClientRect().top - used.top);
    position = scrollY;
  }).observe(document.body);
});

// Who clicks twice means one record, and one move. The node answers within this time, in milliseconds.
const patience = 20_000;
addEventListener("submit", (event) => {
  const form = /** @type {HTMLFormElement} */ (event.target);
  if (form.method !== "post") return;
  if (Date.now() - Number(form.dataset.sent ?? 0) < patience) event.preventDefault();
  else form.dataset.sent = String(Date.now());
});
