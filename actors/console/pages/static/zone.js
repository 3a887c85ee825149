// What people type as a date and time is meant in their own zone. The form says how far that was from UTC then.
for (const input of document.querySelectorAll("input[data-time]")) {
  const field = /** @type {HTMLInputElement} */ (input);
  const zone = field.form?.elements.namedItem("zone");
  const named = field.labels?.[0]?.querySelector("[data-zone]");
  if (!(zone instanceof HTMLInputElement)) continue;
  if (named) named.textContent = `in ${Intl.DateTimeFormat().resolvedOptions().timeZone}`;
  field.form?.addEventListener("submit", () => {
    // A date without a time of day would be parsed as UTC.
    const text = field.value.trim().replace(/^\d{4}-\d\d-\d\d$/, "$&T00:00");
    const typed = new Date(text.replace(/,(?=\d+$)/, "."));
    const at = typed.getTime() > 0 ? typed : new Date();
    zone.value = String(-at.getTimezoneOffset());
  });
}
