// What each table shows.

import { bar, latest, sparkline } from "./charts.js";
import { html } from "./dom.js";
import { byteRate, bytes, count, counted, decimal, duration, latency, lowerBound, percent, UNKNOWN } from "./format.js";

/** @import { Broker, Column, Group, Member, MirrorTopic, Move, Offset, Partition, Remote, Setting, Snapshot, Topic, Volume } from "./types.js" */

/**
 * What the cells need beside their own row.
 * @typedef {object} Context
 * @property {number} samples How many samples the width of a chart stands for.
 * @property {number} now The broker's time, in milliseconds.
 * @property {number} load The sum of the brokers' loads.
 * @property {Map<string, number[]>} lags The recent lag of the visible groups.
 */

/** @type {Record<string, string>} */
const TONES = {
  up: "good",
  silent: "warning",
  draining: "warning",
  fenced: "critical",
  Stable: "good",
  PreparingRebalance: "warning",
  CompletingRebalance: "warning",
  Assigning: "warning",
  Reconciling: "warning",
  NotReady: "warning",
  mirroring: "good",
  copying: "warning",
  promoting: "warning",
  blocked: "warning",
  failed: "critical",
};

/** @param {string} name */
const state = (name) => html("span", { class: `state ${TONES[name] ?? ""}` }, name);

/** @param {string} text @param {string} tone */
const tag = (text, tone) => html("span", { class: `tag ${tone}` }, text);

/** @param {Group | Offset} of */
const missed = (of) => (of.missed > 0 ? html("div", {}, tag(`${count(of.missed)} missed`, "critical")) : "");

/** @param {string[]} parts */
const detail = (...parts) => {
  const text = parts.filter(Boolean).join(" · ");
  return html("small", { title: text }, text);
};

/** @param {"topic" | "group"} kind @param {string} name */
const link = (kind, name) => html("a", { class: "link", href: `#${kind}=${encodeURIComponent(name)}` }, name || '""');

/** @param {boolean} partial @param {string} text */
const atLeast = (partial, text) =>
  partial ? html("span", { title: "No broker has reported some of the partitions" }, lowerBound(true, text)) : text;

/** @param {number} value @param {(value: number) => string} format */
const quietZero = (value, format) => (value === 0 ? html("span", { class: "muted" }, format(0)) : format(value));

/** @param {Topic} topic @param {number} value @param {(value: number) => string} format */
const rate = (topic, value, format) => (topic.partial ? atLeast(true, format(value)) : quietZero(value, format));

/** @param {Remote} of @returns {string[]} Nothing without tiered storage. */
export const remoteSizes = ({ remote_bytes = 0, copy_lag_bytes = 0 }) =>
  remote_bytes + copy_lag_bytes > 0 ? [`${bytes(remote_bytes)} remote`, `${bytes(copy_lag_bytes)} to copy`] : [];

/** @param {Node | string} local @param {Remote} of */
const sizes = (local, of) => [local, ...remoteSizes(of).map((text) => detail(text))];

/** @param {Broker} b */
function brokerState(b) {
  if (b.standby) return [tag("standby", "warning"), detail(b.standby)];
  return state(b.state === "up" && !b.reported ? "silent" : b.state);
}

/** @param {Context} context @returns {Column<Broker>[]} */
export const brokerColumns = (context) => [
  {
    title: "Broker",
    style: "name",
    cell: (b) => [
      html("b", {}, String(b.id)),
      b.controller ? tag("controller", "accent") : "",
      detail(b.address, b.rack, b.version),
    ],
  },
  { title: "State", cell: brokerState },
  { title: "Uptime", style: "number optional", cell: (b) => (b.reported ? duration(b.uptime_ms) : UNKNOWN) },
  { title: "Leads", style: "number", cell: (b) => count(b.leads) },
  {
    title: "Load",
    style: "number optional",
    note: "is the broker's share of the cluster's bytes and requests, which the controller balances.",
    cell: (b) => (b.load === null ? UNKNOWN : quietZero(b.load && b.load / context.load, percent)),
  },
  { title: "Out", style: "number optional", cell: (b) => (b.reported ? quietZero(b.bytes_out, byteRate) : UNKNOWN) },
  { title: "In", style: "number", cell: (b) => (b.reported ? quietZero(latest(b.bytes_in), byteRate) : UNKNOWN) },
  { title: "Trend", style: "chart optional", cell: (b) => sparkline(b.bytes_in, byteRate, context.samples) },
];

/** @param {Volume} v */
function fillLevel(v) {
  if (v.used_percent < 0) return UNKNOWN;
  const tone = v.almost_full ? "warning" : "accent";
  return [
    bar(v.used_percent / 100, v.full ? "critical" : tone),
    `${v.used_percent}%`,
    detail(`${bytes(v.free_bytes)} free of ${bytes(v.total_bytes)}`),
  ];
}

/** @param {Context} context @returns {Column<Volume>[]} */
export const volumeColumns = (context) => [
  {
    title: "Volume",
    style: "name",
    cell: (v) => [
      html("b", { title: v.path }, v.name),
      v.offline ? tag("offline", "critical") : "",
      v.full ? tag("full", "critical") : "",
      detail(counted(v.partitions, "partition"), v.file_system),
    ],
  },
  { title: "Used", cell: fillLevel },
  { title: "Calls/s", style: "number optional", cell: (v) => quietZero(v.calls, decimal) },
  { title: "Sync", style: "number", cell: (v) => latency(latest(v.sync_ms)) },
  { title: "Trend", style: "chart optional", cell: (v) => sparkline(v.sync_ms, latency, context.samples) },
];

/** @param {Context} context @returns {Column<Topic>[]} */
export const topicColumns = (context) => [
  {
    title: "Topic",
    sort: "name",
    style: "name",
    key: (t) => t.name,
    cell: (t) => [
      link("topic", t.name),
      t.leaderless > 0 ? tag(`${count(t.leaderless)} without a leader`, "critical") : "",
    ],
  },
  { title: "Partitions", sort: "partitions", style: "number optional", cell: (t) => count(t.partitions) },
  { title: "Size", sort: "bytes", style: "number", cell: (t) => sizes(atLeast(t.partial, bytes(t.bytes)), t) },
  { title: "Records/s", sort: "records", style: "number optional", cell: (t) => rate(t, t.records, decimal) },
  { title: "Out", sort: "bytes_out", style: "number optional", cell: (t) => rate(t, t.bytes_out, byteRate) },
  { title: "In", sort: "bytes_in", style: "number", cell: (t) => rate(t, latest(t.bytes_in), byteRate) },
  { title: "Trend", style: "chart optional", cell: (t) => sparkline(t.bytes_in, byteRate, context.samples) },
];

/** @type {Column<Group>[]} */
export const readerColumns = [
  { title: "Group", sort: "name", style: "name", key: (g) => g.name, cell: (g) => link("group", g.name) },
  { title: "Group type", sort: "type", style: "optional", cell: (g) => g.type },
  { title: "State", sort: "state", cell: (g) => [state(g.state), missed(g)] },
  { title: "Members", sort: "members", style: "number optional", cell: (g) => quietZero(g.members, count) },
  {
    title: "Lag",
    sort: "lag",
    style: "number",
    cell: (g) => (g.partitions > 0 ? atLeast(g.partial, count(g.lag)) : UNKNOWN),
  },
];

/** @param {Context} context @returns {Column<Group>[]} */
export const groupColumns = (context) => [
  ...readerColumns,
  { title: "Trend", style: "chart optional", cell: (g) => sparkline(context.lags.get(g.name) ?? null, count, 0) },
];

/** @param {Context} context @returns {Column<Move>[]} */
export const moveColumns = (context) => [
  {
    title: "When",
    sort: "time",
    cell: (m) =>
      html(
        "time",
        { datetime: m.time, title: new Date(m.time).toLocaleString() },
        `${duration(context.now - Date.parse(m.time))} ago`,
      ),
  },
  { title: "Brokers", cell: (m) => `${m.from} → ${m.to.join(", ")}` },
  { title: "Reason", style: "text", cell: (m) => m.reason },
  { title: "Partitions", sort: "partitions", style: "number optional", cell: (m) => count(m.partitions) },
  { title: "Coordinator partitions", style: "number optional", cell: (m) => quietZero(m.slots, count) },
  {
    title: "Including",
    style: "name optional examples",
    cell: (m) => html("span", { class: "muted", title: m.examples.join(", ") }, m.examples.join(", ")),
  },
];

/** @type {Column<MirrorTopic>[]} */
export const mirrorColumns = [
  { title: "Topic", sort: "name", style: "text", cell: (t) => t.name },
  { title: "Mirror", sort: "mirror", style: "optional", cell: (t) => t.mirror },
  { title: "State", sort: "state", cell: (t) => state(t.state) },
  {
    title: "Lag",
    sort: "lag_records",
    style: "number",
    cell: (t) => (t.lag_records < 0 ? UNKNOWN : quietZero(t.lag_records, count)),
  },
  {
    title: "Behind",
    sort: "lag_seconds",
    style: "number",
    cell: (t) => (t.lag_seconds < 0 ? UNKNOWN : duration(1000 * t.lag_seconds)),
  },
  { title: "Note", style: "text optional", cell: (t) => t.note ?? "" },
];

/** @param {Context} context @returns {Column<Snapshot>[]} */
export const snapshotColumns = (context) => [
  {
    title: "Snapshot",
    style: "name",
    cell: (s) => [
      html("b", {}, s.name),
      s.unreadable ? tag("unreadable", "critical") : "",
      s.missing > 0 ? tag(`lacks ${counted(s.missing, "partition")}`, "warning") : "",
    ],
  },
  { title: "Age", style: "number", cell: (s) => (s.created ? duration(context.now - Date.parse(s.created)) : UNKNOWN) },
  {
    title: "Expires in",
    style: "number",
    cell: (s) => (s.expires ? duration(Date.parse(s.expires) - context.now) : UNKNOWN),
  },
  { title: "Partitions", style: "number optional", cell: (s) => (s.unreadable ? UNKNOWN : count(s.partitions)) },
  { title: "Size", style: "number", cell: (s) => (s.unreadable ? UNKNOWN : bytes(s.bytes)) },
];

/** @type {Column<Partition>[]} */
export const partitionColumns = [
  { title: "Partition", sort: "partition", cell: (p) => String(p.partition) },
  { title: "Leader", sort: "leader", cell: (p) => (p.leader < 0 ? tag("none", "critical") : String(p.leader)) },
  { title: "Volume", sort: "volume", style: "optional", cell: (p) => p.volume },
  { title: "Start", sort: "start", style: "number optional", cell: (p) => (p.reported ? count(p.start) : UNKNOWN) },
  { title: "End", sort: "end", style: "number optional", cell: (p) => (p.reported ? count(p.end) : UNKNOWN) },
  {
    title: "Records/s",
    sort: "records",
    style: "number",
    cell: (p) => (p.records === null ? UNKNOWN : quietZero(p.records, decimal)),
  },
  {
    title: "Of the topic",
    style: "optional",
    cell: (p) => (p.records ? [bar(p.records_share, "accent"), percent(p.records_share)] : ""),
  },
  { title: "Size", sort: "bytes", style: "number", cell: (p) => (p.reported ? sizes(bytes(p.bytes), p) : UNKNOWN) },
];

/** @type {Column<Setting>[]} */
export const settingColumns = [
  { title: "Setting", sort: "name", style: "text", cell: (s) => html("span", { title: s.doc }, s.name) },
  { title: "Value", style: "text", cell: (s) => [s.value ?? UNKNOWN, s.readable ? detail(s.readable) : ""] },
  {
    title: "Source",
    sort: "source",
    cell: (s) => (s.source === "default" ? html("span", { class: "muted" }, s.source) : tag(s.source, "accent")),
  },
];

/** @param {Member} member */
function assignmentLines({ assignment, tasks }) {
  if (!tasks) return assignment.split(";");
  return [`active tasks ${tasks.active || "none"}`, `standby tasks ${tasks.standby || "none"}`];
}

/** @type {Column<Member>[]} */
export const memberColumns = [
  {
    title: "Member",
    sort: "id",
    style: "name",
    cell: (m) => [html("span", { class: "id" }, m.id), detail(m.instance, m.client, m.tasks?.process ?? "")],
  },
  { title: "State", style: "optional", cell: (m) => state(m.reconciling ? "Reconciling" : "Stable") },
  { title: "Epoch", sort: "epoch", style: "number optional", cell: (m) => (m.epoch === 0 ? UNKNOWN : String(m.epoch)) },
  {
    title: "Assignment",
    sort: "partitions",
    style: "name assignment",
    cell: (m) => [count(m.partitions), ...assignmentLines(m).map((line) => detail(line))],
  },
  { title: "Lag", sort: "lag", style: "number", cell: (m) => atLeast(m.partial, count(m.lag)) },
];

/** @param {Offset} o */
function reader({ members = 0, member = "", client = "" }) {
  if (members === 0) return "";
  return members > 1 ? detail(counted(members, "member")) : detail(member, client);
}

/** @type {Column<Offset>[]} */
export const offsetColumns = [
  {
    title: "Partition",
    sort: "partition",
    style: "text",
    key: (o) => `${o.topic}-${o.partition}`,
    cell: (o) => [link("topic", o.topic), `-${o.partition}`, missed(o), reader(o)],
  },
  {
    title: "Committed",
    sort: "committed",
    style: "number",
    cell: (o) => (o.committed < 0 ? UNKNOWN : count(o.committed)),
  },
  { title: "End", sort: "end", style: "number optional", cell: (o) => (o.reported ? count(o.end) : UNKNOWN) },
  { title: "Lag", sort: "lag", style: "number", cell: (o) => (o.reported ? count(o.lag) : UNKNOWN) },
];
