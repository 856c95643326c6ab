import { tile } from "./charts.js";
import {
  brokerColumns,
  groupColumns,
  mirrorColumns,
  moveColumns,
  remoteSizes,
  snapshotColumns,
  topicColumns,
  volumeColumns,
} from "./columns.js";
import { followLinks } from "./details.js";
import { byId, html, update } from "./dom.js";
import { byteRate, bytes, counted, decimal, duration, latency, lowerBound } from "./format.js";
import { Freshness } from "./freshness.js";
import { load, PagedTable, Table } from "./table.js";

/** @import { Context } from "./columns.js" */
/** @import { Group, Overview } from "./types.js" */

const REFRESH_MS = 2500;
const LAG_SAMPLES = 120;
const SEVERITIES = { critical: "Critical", error: "Error", warning: "Warning" };

/** @type {Context} */
const context = { samples: 0, now: 0, load: 0, lags: new Map() };
let lagsSampledAt = 0;
const freshness = new Freshness(showTitle);

const brokers = new Table(byId("brokers"), "Brokers", brokerColumns(context));
const volumes = new Table(byId("volumes"), "Volumes", volumeColumns(context));
const snapshots = new Table(byId("snapshots"), "Snapshots", snapshotColumns(context));
const tables = [
  new PagedTable(byId("topics"), {
    title: "Topics",
    name: "topics",
    columns: topicColumns(context),
    sort: "-bytes",
    limit: 10,
    empty: "There are no topics.",
    onError: showFailure,
  }),
  new PagedTable(byId("groups"), {
    title: "Groups",
    name: "groups",
    columns: groupColumns(context),
    sort: "-lag",
    limit: 10,
    empty: "There are no consumer groups.",
    onError: showFailure,
    onRows: sampleLags,
  }),
  new PagedTable(byId("moves"), {
    title: "Leader moves",
    name: "moves",
    columns: moveColumns(context),
    sort: "-time",
    limit: 5,
    empty: "No leader moves are known.",
    onError: showFailure,
  }),
];
const mirrors = new PagedTable(byId("mirrors"), {
  title: "Mirrored topics",
  name: "mirrors",
  columns: mirrorColumns,
  sort: "-state",
  limit: 10,
  empty: "No topic is mirrored.",
  onError: showFailure,
});

/** @type {{ title: string, refresh(): Promise<void> } | undefined} The open view of a topic or group. */
let view;

/**
 * Brokers compute lag only while the page is viewed, so its history is kept here.
 * @param {Group[]} groups
 */
function sampleLags(groups) {
  if (lagsSampledAt === context.now) return;
  lagsSampledAt = context.now;
  context.lags = new Map(groups.map((g) => [g.name, [...(context.lags.get(g.name) ?? []), g.lag].slice(-LAG_SAMPLES)]));
}

function showTitle() {
  document.title = [view?.title, byId("health").textContent, "kaas"].filter(Boolean).join(" · ");
}

/** @param {unknown} error */
function showFailure(error) {
  freshness.failed(error);
}

/**
 * Without an address for the manual, the runbook is a path in a checkout.
 * @param {{runbook: string, alert?: string}} p
 */
function runbook(p) {
  if (!/^https?:/.test(p.runbook)) {
    return html("code", {}, p.runbook);
  }
  const attributes = { href: p.runbook, target: "_blank", rel: "noreferrer" };
  return html("a", attributes, p.alert ? `Runbook: ${p.alert}` : "Runbook");
}

/** @param {Overview} o */
function verdictOf(o) {
  const [worst] = o.problems ?? [];
  if (worst) return { text: counted(o.problems?.length ?? 0, "problem"), tone: worst.severity };
  const incomplete = o.gaps || o.brokers.some((b) => !b.reported);
  return incomplete ? { text: "Incomplete", tone: "warning" } : { text: "Healthy", tone: "good" };
}

/** @param {Overview} o */
function showProblems(o) {
  const problems = o.problems ?? [];
  const gaps = o.gaps ?? [];
  update(
    byId("problems"),
    ...problems.map((p) =>
      html(
        "li",
        { class: `notice ${p.severity}` },
        html("b", {}, SEVERITIES[p.severity]),
        html("span", {}, p.text),
        runbook(p),
      ),
    ),
    ...gaps.map((text) => html("li", { class: "notice" }, html("b", {}, "Incomplete"), html("span", {}, text))),
  );
}

/** @param {Overview} o */
function showOverview(o) {
  const samples = o.records?.length ?? 0;
  context.samples = samples;
  context.now = Date.parse(o.time);
  context.load = o.brokers.reduce((sum, b) => sum + (b.load ?? 0), 0);
  showProblems(o);
  const totals = [
    counted(o.topics, "topic"),
    counted(o.partitions, "partition"),
    lowerBound(o.partial.groups, counted(o.groups, "group")),
    ...[bytes(o.bytes), ...remoteSizes(o)].map((size) => lowerBound(o.partial.bytes, size)),
  ];
  const backup = o.last_backup ? [`last backup ${duration(context.now - Date.parse(o.last_backup))} ago`] : [];
  update(byId("summary"), [...totals, ...backup].join(" · "));
  update(byId("updated"), `Updated ${new Date(o.time).toLocaleTimeString([], { hour12: false })}`);
  update(
    byId("origin"),
    `Cluster ${o.cluster_id}, as seen by broker ${o.served_by}. `,
    `Charts show the last ${duration(1000 * samples * o.sample_seconds)}.`,
  );
  update(
    byId("charts"),
    tile("Records in", o.records, (n) => `${decimal(n)}/s`, samples, o.partial.traffic),
    tile("Bytes in", o.bytes_in, byteRate, samples, o.partial.traffic),
    tile("Bytes out", o.bytes_out, byteRate, samples, o.partial.traffic),
    tile("Mean sync latency", o.sync_ms, latency, samples, false),
  );
  brokers.show(o.brokers, "No broker has joined yet.");
  volumes.show(o.volumes ?? [], "No volume is open.");
  byId("mirrors").hidden = !o.mirror_topics;
  byId("snapshots").hidden = !o.snapshots;
  snapshots.show(o.snapshots ?? [], "There are no snapshots.");
}

async function refresh() {
  try {
    const [overview] = await Promise.all([/** @type {Promise<Overview>} */ (load("overview")), view?.refresh()]);
    showOverview(overview);
    const optional = byId("mirrors").hidden ? [] : [mirrors];
    await Promise.all([...tables, ...optional].map((table) => table.refresh()));
    freshness.updated(verdictOf(overview));
  } catch (error) {
    showFailure(error);
  }
}

followLinks((opened) => {
  view = opened;
  showTitle();
}, showFailure);
byId("pause").addEventListener("click", () => freshness.togglePause());

// Each refresh waits for the previous one, and a hidden tab asks for nothing.
async function poll() {
  if (!freshness.paused && !document.hidden) await refresh();
  setTimeout(poll, REFRESH_MS);
}
refresh().then(() => setTimeout(poll, REFRESH_MS));
