// Formats the values of charts, and chooses the distances between the ticks of their axes.

/** @typedef {"bytes" | "bytes/s" | "count" | "count/s" | "seconds"} Unit */
/** @typedef {[size: number, suffix: string][]} Multiples */

/** @type {Multiples} */
const bytes = [" B", " KiB", " MiB", " GiB", " TiB", " PiB", " EiB"].map((name, i) => [1024 ** i, name]);
/** @type {Multiples} */
const counts = ["", "k", "M", "G", "T"].map((name, i) => [1000 ** i, name]);
/** @type {Multiples} */
const times = [[1e-6, " µs"], [1e-3, " ms"], [1, " s"], [60, " min"], [3600, " h"], [86_400, " d"]];

/** @type {Record<Unit, Multiples>} */
const multiples = { bytes, "bytes/s": bytes, count: counts, "count/s": counts, seconds: times };

/**
 * Returns a value with about three digits and its unit, such as "1.5 MiB/s".
 * @param {number} value
 * @param {Unit} unit
 */
export function short(value, unit) {
  if (value === 0) return "0";
  // A value that is rounded up to the next multiple takes its suffix: 1 TiB, not 1024 GiB.
  const [size, suffix] = multiples[unit].findLast(([size], i) => size * 0.9995 <= value || !i) ?? [1, ""];
  const scaled = value / size;
  const digits = scaled >= 100 ? Math.round(scaled) : Number(scaled.toPrecision(3));
  return digits + suffix + (unit.endsWith("/s") ? "/s" : "");
}

/**
 * Returns a value for a legend. A count has all its digits, as in the tables, and a gap is a dash.
 * @param {number | null | undefined} value
 * @param {Unit} unit
 */
export function exact(value, unit) {
  if (typeof value !== "number") return "–";
  return unit === "count" ? Math.round(value).toLocaleString("en").replaceAll(",", " ") : short(value, unit);
}

/**
 * Returns at most five ticks, from 0 to at least largest, that are round numbers in the unit.
 * @param {number} largest
 * @param {Unit} unit
 */
export function ticks(largest, unit) {
  const top = largest > 0 ? largest : 1;
  const factors = unit.startsWith("bytes")
    ? [1, 2, 4, 8, 16, 32, 64, 128, 256, 512]
    : [1, 2, 5, 10, 20, 30, 50, 100, 200, 500];
  const steps = multiples[unit].flatMap(([size], i, all) =>
    factors.map((factor) => factor * size).filter((step) => step < (all[i + 1]?.[0] ?? Infinity)));
  if (unit === "count/s") steps.unshift(0.01, 0.02, 0.05, 0.1, 0.2, 0.5);
  const step = steps.find((step) => step * 4 >= top) ?? top / 4;
  return Array.from({ length: Math.ceil(top / step) + 1 }, (_, i) => i * step);
}
