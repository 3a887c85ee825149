// The only place where text becomes markup. It comes from this node, whose templates have escaped all that is
// from others; the Content-Security-Policy lets nobody else do this.
const trusted = /** @type {any} */ (globalThis).trustedTypes?.createPolicy("chronik", {
  /** @param {string} text */
  createHTML: (text) => text,
});

/**
 * Makes the content of an element what the markup says and touches only what differs, so that a selection, an
 * open part and the focus stay.
 * @param {Element} element
 * @param {string} markup
 */
export function morph(element, markup) {
  const next = new DOMParser().parseFromString(trusted ? trusted.createHTML(markup) : markup, "text/html");
  children(element, next.body);
}

/**
 * @param {Node} now
 * @param {Node} next
 */
function children(now, next) {
  const wanted = [...next.childNodes];
  const ids = new Set(wanted.map(idOf));
  // An element with an id is never moved or replaced when its siblings come and go, so it keeps the focus.
  const kept = new Map([...now.childNodes].map((node) => [idOf(node), node]));
  kept.delete("");
  wanted.forEach((child, i) => {
    const same = kept.get(idOf(child));
    kept.delete(idOf(child));
    while (same?.parentNode === now && now.childNodes[i] !== same) now.childNodes[i]?.remove();
    const old = now.childNodes[i];
    if (!old) now.appendChild(child);
    else if (old !== same && idOf(old) && ids.has(idOf(old))) old.before(child);
    else if (!alike(old, child)) now.replaceChild(child, old);
    else if (old instanceof Element && child instanceof Element) adapt(old, child);
    else if (old.nodeValue !== child.nodeValue) old.nodeValue = child.nodeValue;
  });
  while (now.childNodes.length > wanted.length) now.lastChild?.remove();
}

/**
 * @param {Node} a
 * @param {Node} b
 */
function alike(a, b) {
  return a.nodeName === b.nodeName && idOf(a) === idOf(b);
}

/** @param {Node} node */
function idOf(node) {
  return node instanceof Element ? node.getAttribute("id") ?? "" : "";
}

/**
 * @param {Element} now
 * @param {Element} next
 */
function adapt(now, next) {
  if (now.hasAttribute("data-keep")) return; // A script owns its content.
  if (now instanceof HTMLTimeElement && now.dateTime === /** @type {HTMLTimeElement} */ (next).dateTime) return;
  for (const { name } of [...now.attributes]) {
    // A part that a person has opened stays open.
    if (!next.hasAttribute(name) && !(name === "open" && now instanceof HTMLDetailsElement)) now.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (now.getAttribute(name) !== value) now.setAttribute(name, value);
  }
  children(now, next);
}
