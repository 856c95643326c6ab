/** Stands for a value that is not known. */
export const UNKNOWN = "–";

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

/** @param {number} n */
export function count(n) {
  return whole.format(n);
}

/**
 * @param {number} n
 * @param {string} noun
 */
export function counted(n, noun) {
  return `${count(n)} ${noun}${n === 1 ? "" : "s"}`;
}

/**
 * Marks a figure that lacks the share of some brokers or partitions.
 * @param {boolean} partial
 * @param {string} text
 */
export function lowerBound(partial, text) {
  return partial ? `≥ ${text}` : text;
}

/**
 * Keeps the decimals of small numbers, so that a slow rate does not read as zero.
 * @param {number} n
 */
export function decimal(n) {
  return (n < 100 ? short : whole).format(n);
}

/**
 * Formats a size as display.Bytes does for the command line.
 * @param {number} n
 */
export function bytes(n) {
  const units = "kMGTPE";
  if (n < 999.5) return `${decimal(n)} B`;
  let value = n / 1000;
  let unit = 0;
  for (; value >= 999.95 && unit < units.length - 1; unit++) value /= 1000;
  return `${(Math.round(10 * value) / 10).toFixed(1)} ${units[unit]}B`;
}

/** @param {number} n */
export function byteRate(n) {
  return `${bytes(n)}/s`;
}

/** @param {number} share From 0 to 1. */
export function percent(share) {
  return share > 0 && share < 0.01 ? "<1%" : `${count(100 * share)}%`;
}

/** @param {number} ms The mean of a sample, which is 0 if there was nothing to measure. */
export function latency(ms) {
  if (ms === 0) return UNKNOWN;
  if (ms < 1) return `${decimal(ms * 1000)} µs`;
  return ms < 1000 ? `${decimal(ms)} ms` : `${decimal(ms / 1000)} s`;
}

/** @param {number} ms */
export function duration(ms) {
  const seconds = Math.max(Math.floor(ms / 1000), 0);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 2 * 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 48 * 3600) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} days`;
}
