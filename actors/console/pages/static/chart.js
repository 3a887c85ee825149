// Draws one chart with uPlot. The legend consists of buttons, because uPlot's own needs a mouse.
import { exact, short, ticks } from "./chart_units.js";

/**
 * @typedef {object} ChartData
 * @property {string} title
 * @property {import("./chart_units.js").Unit} unit
 * @property {{label: string, values: (number | null)[]}[]} lines with a value for each time; null is a gap
 */

/** @type {typeof import("uplot")} */
const Plot = /** @type {any} */ (globalThis).uPlot;

export const minutes = new Intl.DateTimeFormat(undefined, { timeStyle: "short", hourCycle: "h23" });
const seconds = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

/** The legend shows the newest value among this many points, since the last one may not be complete. */
const recentPoints = 2;

/** The possible distances between ticks, in seconds. With uPlot's own, a narrow chart can have one tick. */
const timeSteps = [1, 2, 5, 10, 15, 30].flatMap((step) => [step, step * 60])
  .concat([1, 2, 3, 6, 12].map((hours) => hours * 3600)).sort((a, b) => a - b);

const rem = () => parseFloat(getComputedStyle(document.documentElement).fontSize);

/**
 * Returns the text colour of an element in the current colour scheme, in a form that a canvas takes.
 * @param {Element} element
 * @param {number} [opacity]
 */
function colourOf(element, opacity = 1) {
  return getComputedStyle(element).color.replace(/^rgb\((.*)\)$/, `rgba($1, ${opacity})`);
}

/**
 * Appends a new element to parent and returns it.
 * @param {Element} parent
 * @param {string} tag
 * @param {{className?: string, textContent?: string, ariaPressed?: string}} [properties]
 */
function append(parent, tag, properties) {
  return parent.appendChild(Object.assign(document.createElement(tag), properties));
}

/**
 * Returns the indexes of the values that have a gap on both sides. No line shows them, so they get a dot.
 * @param {import("uplot")} plot
 * @param {number} series
 */
function isolated(plot, series) {
  const known = Array.from(plot.data[series] ?? [], (value) => value !== null);
  return known.flatMap((here, i) => (here && !known[i - 1] && !known[i + 1] ? [i] : []));
}

export class Chart {
  /**
   * Appends an empty chart with the title, the unit and the labels of data.
   * @param {Element} parent
   * @param {ChartData} data
   */
  constructor(parent, data) {
    this.data = data;
    this.figure = append(parent, "figure", { className: "chart" });
    this.figure.ariaLabel = data.title;
    this.cursorTime = append(append(this.figure, "figcaption", { textContent: data.title }), "small");
    this.empty = append(this.figure, "p", { className: "chart-empty", textContent: "No data in this range" });
    this.area = append(this.figure, "div");
    const legend = append(this.figure, "div", { className: "legend" });
    this.entries = data.lines.map(({ label }, i) => {
      const button = append(legend, "button", { ariaPressed: "true" });
      button.addEventListener("click", () => this.toggle(button, i + 1));
      const marker = append(button, "i");
      button.append(`${label} `);
      return { marker, value: append(button, "b") };
    });
    this.plot = new Plot(this.options(), [[], ...data.lines.map(() => [])], this.area);
    this.observer = new ResizeObserver(() => requestAnimationFrame(() => this.plot.setSize(this.size())));
    this.observer.observe(this.area);
  }

  /**
   * Replaces the values. A chart into which the user has zoomed stays there if keepZoom is set.
   * @param {number[]} times in Unix seconds
   * @param {ChartData} data
   * @param {boolean} keepZoom
   */
  update(times, data, keepZoom) {
    const [before, x] = [this.plot.data[0], this.plot.scales.x];
    const zoomed = Number(x?.min) > Number(before[0]) || Number(x?.max) < Number(before.at(-1));
    this.data = data;
    this.empty.hidden = data.lines.some(({ values }) => values.some((value) => value !== null));
    this.plot.setData([times, ...data.lines.map(({ values }) => values)], !(zoomed && keepZoom));
    if (zoomed && keepZoom) this.plot.redraw();
    this.showValues(this.plot);
  }

  remove() {
    this.observer.disconnect();
    this.plot.destroy();
    this.figure.remove();
  }

  size() {
    return { width: this.area.clientWidth, height: Math.round(9.5 * rem()) };
  }

  /** @returns {import("uplot").Options} */
  options() {
    const { unit } = this.data;
    const axis = {
      font: `${Math.round(0.7 * rem())}px system-ui, sans-serif`,
      stroke: () => colourOf(this.cursorTime),
      grid: { stroke: () => colourOf(this.cursorTime, 0.14), width: 1 },
      ticks: { show: false },
    };
    return {
      ...this.size(),
      padding: [12, 1.4 * rem(), 0, 0],
      legend: { show: false },
      cursor: { y: false, sync: { key: "charts" } },
      scales: { y: { range: (_plot, _min, max) => [0, ticks(max, unit).at(-1) ?? 1] } },
      axes: [{
        ...axis, size: 1.6 * rem(), gap: 7, incrs: timeSteps,
        space: (_plot, _axis, from, to) => (to - from < 600 ? 4 : 3) * rem(),
        values: (_plot, splits, _axis, _space, step) =>
          splits.map((at) => (step < 60 ? seconds : minutes).format(at * 1000)),
      }, {
        ...axis, size: (unit === "bytes/s" ? 4 : 3.3) * rem(),
        splits: (_plot, _axis, _min, max) => ticks(max * 0.999, unit),
        values: (_plot, splits) => splits.map((value) => short(value, unit)),
      }],
      series: [{}, ...this.entries.map(({ marker }) => ({
        width: 1.75,
        stroke: () => colourOf(marker),
        fill: () => colourOf(marker, 0.14 / this.entries.length),
        points: { show: false, filter: isolated, size: 5, fill: () => colourOf(marker) },
      }))],
      hooks: { setCursor: [(plot) => this.showValues(plot)] },
    };
  }

  /**
   * Shows the values at the cursor in the legend, or the newest values if there is no cursor.
   * @param {import("uplot")} plot
   */
  showValues(plot) {
    const index = plot.cursor.idx ?? -1;
    const at = plot.data[0][index];
    this.cursorTime.textContent = at ? seconds.format(at * 1000) : "";
    this.entries.forEach((entry, i) => {
      const values = this.data.lines[i]?.values ?? [];
      const value = at ? values[index] : values.slice(-recentPoints).findLast((value) => value !== null);
      entry.value.textContent = exact(value, this.data.unit);
    });
  }

  /**
   * Hides a line, or shows it again.
   * @param {HTMLElement} button
   * @param {number} series
   */
  toggle(button, series) {
    const show = button.ariaPressed !== "true";
    button.ariaPressed = String(show);
    this.plot.setSeries(series, { show });
  }
}
