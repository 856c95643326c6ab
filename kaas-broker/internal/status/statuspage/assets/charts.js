import { html, svg } from "./dom.js";
import { lowerBound, UNKNOWN } from "./format.js";

/** @import { Series } from "./types.js" */

const HEIGHT = 100;

/** A new broker's few samples are stretched over the chart, but no further than this. */
const MIN_SAMPLES = 12;

/** @param {Series} series */
export function latest(series) {
  return series?.at(-1) ?? 0;
}

/**
 * Draws a series from zero to its peak, with the newest value at the right edge.
 * @param {Series} series
 * @param {(value: number) => string} format
 * @param {number} samples How many samples the width stands for.
 */
export function sparkline(series, format, samples) {
  const values = series ?? [];
  const width = Math.max(samples, values.length, MIN_SAMPLES) - 1;
  const peak = Math.max(0, ...values);
  const chart = svg("svg", { class: "spark", viewBox: `0 0 ${width} ${HEIGHT}`, preserveAspectRatio: "none" });
  chart.append(svg("path", { class: "axis", d: `M0,${HEIGHT}H${width}` }));
  if (peak === 0 || values.length < 2) {
    chart.setAttribute("aria-hidden", "true");
    return chart;
  }
  const left = width - values.length + 1;
  const line = values.map((value, i) => `${left + i},${(HEIGHT * (1 - value / peak)).toFixed(1)}`).join("L");
  chart.setAttribute("role", "img");
  chart.append(
    svg("title", {}, `Peak ${format(peak)}`),
    svg("path", { class: "area", d: `M${left},${HEIGHT}L${line}V${HEIGHT}Z` }),
    svg("path", { class: "line", d: `M${line}` }),
  );
  return chart;
}

/**
 * A headline figure above its chart.
 * @param {string} title
 * @param {Series} series
 * @param {(value: number) => string} format
 * @param {number} samples
 * @param {boolean} partial
 */
export function tile(title, series, format, samples, partial) {
  const peak = Math.max(0, ...(series ?? []));
  return html(
    "figure",
    { class: "card" },
    html("figcaption", {}, title),
    html(
      "p",
      {},
      html("strong", {}, series?.length ? lowerBound(partial, format(latest(series))) : UNKNOWN),
      html("span", { class: "muted" }, peak > 0 ? `peak ${format(peak)}` : ""),
    ),
    sparkline(series, format, samples),
  );
}

/**
 * A bar for a fill level. The figure beside it is its text alternative.
 * @param {number} share From 0 to 1.
 * @param {string} tone
 */
export function bar(share, tone) {
  return svg(
    "svg",
    { class: `bar ${tone}`, "aria-hidden": "true" },
    svg("rect", { width: `${(100 * share).toFixed(1)}%`, height: "100%" }),
  );
}
