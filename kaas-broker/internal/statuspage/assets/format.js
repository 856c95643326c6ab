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
 * Keeps the decimals of small numbers, so that a slow rate does not read as zero.
 * @param {number} n
 */
export function decimal(n) {
  return (n < 100 ? short : whole).format(n);
}

/** @param {number} n */
export function bytes(n) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(n, 1)) / 10), units.length - 1);
  return `${decimal(n / 1024 ** power)} ${units[power]}`;
}

/** @param {number} n */
export function byteRate(n) {
  return `${bytes(n)}/s`;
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
