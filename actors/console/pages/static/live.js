import { morph } from "./morph.js";
import { showTimes } from "./times.js";

/** How long a page may hear nothing before it says so. The node sends something every 10 s. */
const silence = 15_000;

/** Keeps the live part of the page up to date while somebody looks at it. */
export function follow() {
  const part = /** @type {HTMLElement} */ (document.getElementById("live"));
  const offline = /** @type {HTMLElement} */ (document.getElementById("offline"));
  /** @type {EventSource | undefined} */
  let source;
  let heard = Date.now();
  let opened = heard;
  let watch = 0;

  const hear = () => {
    heard = Date.now();
    offline.hidden = true;
  };

  const open = () => {
    source?.close();
    opened = Date.now();
    source = new EventSource(location.href);
    source.addEventListener("alive", hear);
    source.addEventListener("gone", () => location.reload());
    source.addEventListener("live", (event) => {
      hear();
      morph(part, event.data);
      showTimes(part);
    });
  };

  const check = () => {
    if (Date.now() - heard > silence || source?.readyState === EventSource.CONNECTING) {
      offline.textContent = "no answer from the node";
      offline.hidden = false;
    }
    // A proxy or a firewall can drop a stream without closing it.
    if (source?.readyState === EventSource.CLOSED || Date.now() - Math.max(heard, opened) > silence) open();
  };

  const look = () => {
    window.clearInterval(watch);
    if (document.hidden) {
      source?.close();
      source = undefined;
      return;
    }
    heard = Date.now();
    open();
    watch = window.setInterval(check, 5000);
  };

  document.addEventListener("visibilitychange", look);
  addEventListener("pagehide", () => source?.close());
  look();
}
