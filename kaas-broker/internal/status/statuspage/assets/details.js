// The views of one topic or group. The URL's fragment, #topic=NAME or #group=NAME, is the only state
// that says which view is open, so links, reloads and the browser's history all work alike.

import { latest } from "./charts.js";
import { memberColumns, offsetColumns, partitionColumns, readerColumns, settingColumns } from "./columns.js";
import { byId, html, update } from "./dom.js";
import { byteRate, bytes, count, counted, decimal, lowerBound } from "./format.js";
import { load, PagedTable } from "./table.js";

/** @import { Column, Group, Topic } from "./types.js" */

const KINDS = /** @type {const} */ (["topic", "group"]);

const MISSING = {
  topic: "There is no topic with this name. It may have been deleted.",
  group: "No broker reports a group with this name. It may have been deleted, or its coordinator may be unavailable.",
};

const dialog = /** @type {HTMLDialogElement} */ (byId("details"));

/** The open view. */
class View {
  /**
   * @param {"topic" | "group"} kind
   * @param {string} name
   * @param {(error: unknown) => void} onError
   */
  constructor(kind, name, onError) {
    this.kind = kind;
    this.name = name;
    this.onError = onError;
    this.hash = location.hash;
    this.title = `${kind === "topic" ? "Topic" : "Group"} ${name || '""'}`;
    this.sections = html("div", { hidden: "" });
    this.tables =
      kind === "topic"
        ? [
            this.table("table", "Partitions", "partitions", partitionColumns, "partition", "It has no partitions."),
            this.table("groups", "Groups", "readers", readerColumns, "-lag", "No group reads this topic."),
            this.table("settings", "Settings", "settings", settingColumns, "source", "It has no settings."),
          ]
        : [
            this.table("members", "Members", "members", memberColumns, "-lag", ""),
            this.table("table", "Offsets", "offsets", offsetColumns, "-lag", "The group reads no topic."),
          ];
    update(byId("details-name"), this.title);
    update(byId("details-summary"), "Loading");
    byId("details-tables").replaceChildren(this.sections);
  }

  /**
   * @template Row
   * @param {string} id
   * @param {string} title
   * @param {string} name
   * @param {Column<Row>[]} columns
   * @param {string} sort
   * @param {string} empty
   */
  table(id, title, name, columns, sort, empty) {
    const section = this.sections.appendChild(html("section", { id: `details-${id}` }));
    const parameters = { [this.kind]: this.name };
    return new PagedTable(section, { title, name, columns, sort, empty, parameters, limit: 15, onError: this.onError });
  }

  async refresh() {
    const found = /** @type {Topic | Group | null} */ (await load(this.kind, { [this.kind]: this.name }));
    if (found && "members" in found && this.tables[0]) {
      const omitted = `Broker ${found.coordinator} does not list them: it has too many.`;
      this.tables[0].options.empty = found.members > 0 ? omitted : "The group has no members.";
    }
    if (found) await Promise.all(this.tables.map((table) => table.refresh()));
    this.sections.hidden = !found;
    this.summarize(found ? facts(found).join(" · ") : MISSING[this.kind]);
  }

  /** @param {string} text */
  summarize(text) {
    if (this.sections.isConnected) update(byId("details-summary"), text);
  }
}

/** @param {Group} group */
function deadLetterFacts({ dead_letters: letters }) {
  if (!letters) return [];
  const topic = letters.topic ? `dead-letter topic ${letters.topic}` : "no dead-letter topic";
  return [topic, `${counted(letters.written, "dead letter")} written`, `${counted(letters.dropped, "record")} dropped`];
}

/** @param {Group} group */
function streamsFacts({ streams }) {
  if (!streams) return [];
  const processes = streams.processes === 1 ? "1 process" : `${streams.processes} processes`;
  return [processes, streams.not_ready ?? counted(streams.tasks, "task")];
}

/** @param {Topic | Group} of */
function facts(of) {
  return "members" in of
    ? [
        `${of.type} group`,
        of.state,
        ...(of.partitions > 0 ? [`total lag ${lowerBound(of.partial, count(of.lag))}`] : []),
        ...(of.missed > 0 ? [`${counted(of.missed, "record")} deleted unread`] : []),
        counted(of.members, "member"),
        `coordinated by broker ${of.coordinator}`,
        ...deadLetterFacts(of),
        ...streamsFacts(of),
      ]
    : [
        counted(of.partitions, "partition"),
        lowerBound(of.partial, bytes(of.bytes)),
        of.retention,
        lowerBound(of.partial, `${decimal(of.records)} records/s`),
        lowerBound(of.partial, `${byteRate(latest(of.bytes_in))} in`),
        lowerBound(of.partial, `${byteRate(of.bytes_out)} out`),
      ];
}

/**
 * Keeps the dialog and the URL in step.
 * @param {(view: View | undefined) => void} onChange
 * @param {(error: unknown) => void} onError
 */
export function followLinks(onChange, onError) {
  /** @type {View | undefined} */
  let view;
  const show = () => {
    const named = new URLSearchParams(location.hash.slice(1));
    const kind = KINDS.find((candidate) => named.has(candidate));
    view = kind && new View(kind, named.get(kind) ?? "", onError);
    onChange(view);
    if (!view) {
      dialog.close();
      byId("details-tables").replaceChildren();
      return;
    }
    if (!dialog.open) dialog.showModal();
    byId("details-close").focus(); // the link that had the focus may be gone
    view.refresh().catch(onError);
  };
  const leave = () => {
    if (view?.hash !== location.hash) return;
    history.pushState(null, "", location.pathname + location.search);
    show();
  };
  window.addEventListener("hashchange", show);
  dialog.addEventListener("submit", leave);
  dialog.addEventListener("close", () => dialog.open || leave()); // by Escape
  dialog.addEventListener("click", ({ target }) => target === dialog && leave()); // the backdrop
  show();
}
