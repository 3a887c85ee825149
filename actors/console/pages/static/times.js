const exact = new Intl.DateTimeFormat(undefined, { dateStyle: "full", timeStyle: "long" });

/**
 * Shows points in time in the zone of the reader, in a format that the time fields accept.
 * @param {ParentNode} within
 */
export function showTimes(within) {
  for (const element of within.querySelectorAll("time")) {
    const at = new Date(element.dateTime);
    if (Number.isNaN(at.getTime())) continue;
    const local = new Date(at.getTime() - at.getTimezoneOffset() * 60_000);
    element.textContent = local.toISOString().slice(0, element.classList.contains("exact") ? 23 : 19).replace("T", " ");
    element.title = exact.format(at);
  }
}
