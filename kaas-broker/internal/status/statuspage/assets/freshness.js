// Says when the figures are not current: the page is paused, a request has failed, or an update is
// overdue. A frozen broker fails no request for a long time, so this runs on a timer of its own.

import { byId, html, update } from "./dom.js";
import { duration } from "./format.js";

/** An update is due every 2.5 s, and may wait 3 s for a silent broker. */
const OVERDUE_MS = 6000;
const TICK_MS = 500;

/** @typedef {{ text: string, tone: string }} Verdict */

export class Freshness {
  paused = false;
  /** @type {unknown} Why the last update has failed. */
  failure;
  /** @type {Verdict} What the last update has found. */
  verdict = { text: "Loading", tone: "" };
  /** @type {number | undefined} By the wall clock, which also runs while the machine sleeps. */
  updatedAt;
  openedAt = Date.now();

  /** @param {() => void} onShow */
  constructor(onShow) {
    this.onShow = onShow;
    setInterval(() => this.show(), TICK_MS);
  }

  /** @param {Verdict} verdict */
  updated(verdict) {
    this.verdict = verdict;
    this.updatedAt = Date.now();
    this.failure = undefined;
    this.show();
  }

  /** @param {unknown} error */
  failed(error) {
    this.failure = error;
    this.show();
  }

  togglePause() {
    this.paused = !this.paused;
    this.show();
  }

  /** @returns {Verdict | undefined} Nothing while the figures are current. */
  doubt() {
    if (this.paused) return { text: "Paused", tone: "warning" };
    if (this.failure) return { text: "Broker not answering", tone: "critical" };
    const overdue = Date.now() - (this.updatedAt ?? this.openedAt) > OVERDUE_MS;
    return overdue ? { text: "Out of date", tone: "warning" } : undefined;
  }

  show() {
    const doubt = this.doubt();
    const { text, tone } = doubt ?? this.verdict;
    update(byId("health"), text);
    byId("health").className = `pill ${tone}`;
    byId("health").title = String(this.failure ?? "");
    update(byId("pause"), this.paused ? "Resume" : "Pause");
    document.body.classList.toggle("stale", Boolean(doubt) && !this.paused);

    const age = this.updatedAt
      ? `These figures are ${duration(Date.now() - this.updatedAt)} old.`
      : "There are no figures yet.";
    // An open view covers the page, so it has a notice of its own.
    for (const notice of [byId("age"), byId("details-age")]) {
      notice.className = `notice ${tone}`;
      update(notice, ...(doubt ? [html("b", {}, text), html("span", {}, age)] : []));
    }
    this.onShow();
  }
}
