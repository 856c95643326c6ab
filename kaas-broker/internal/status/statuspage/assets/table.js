import { html, update } from "./dom.js";
import { count } from "./format.js";

/** @import { Column, TablePage } from "./types.js" */

const REQUEST_TIMEOUT_MS = 15_000;
const TYPING_DELAY_MS = 150;

/**
 * @param {string} name
 * @param {Record<string, string>} parameters
 * @returns {Promise<unknown>}
 */
export async function load(name, parameters = {}) {
  const response = await fetch(`status/${name}?${new URLSearchParams(parameters)}`, {
    signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/**
 * A titled table.
 * @template Row
 */
export class Table {
  /** @type {Map<string | number, Element>} The visible rows, by their keys. */
  shown = new Map();

  /**
   * @param {Element} section Its content is replaced.
   * @param {string} title
   * @param {Column<Row>[]} columns
   */
  constructor(section, title, columns) {
    this.columns = columns;
    this.header = html("header", {}, html("h2", {}, title));
    this.headings = columns.map((column) => html("th", { scope: "col", class: column.style ?? "" }, column.title));
    this.body = html("tbody");
    this.table = html(
      "table",
      { "aria-label": title, tabindex: -1 },
      html("thead", {}, html("tr", {}, ...this.headings)),
      this.body,
    );
    const notes = columns
      .filter((column) => column.note)
      .map((column) => html("p", { class: `note ${column.style}` }, html("b", {}, column.title), ` ${column.note}`));
    section.replaceChildren(this.header, html("div", { class: "scroll" }, this.table), ...notes);
  }

  /**
   * @param {Row[]} rows
   * @param {string} empty Shown in place of no rows.
   */
  show(rows, empty) {
    const identify = this.columns.find((column) => column.key)?.key;
    const before = this.shown;
    this.shown = new Map();
    rows.forEach((row, i) => {
      const key = identify?.(row) ?? i;
      const element = before.get(key) ?? html("tr");
      const cells = this.columns.map((c) => html("td", { class: c.style ?? "" }, ...[c.cell(row)].flat()));
      update(element, ...cells);
      this.shown.set(key, element);
    });
    if (rows.length > 0) this.arrange([...this.shown.values()]);
    else this.arrange([html("tr", {}, html("td", { class: "empty", colspan: this.columns.length }, empty))]);
  }

  /**
   * The keyboard focus follows its row. If that row has left, it stays in the table.
   * @param {Element[]} elements
   */
  arrange(elements) {
    const current = this.body.children;
    if (current.length === elements.length && elements.every((element, i) => element === current[i])) return;
    const focused = this.body.contains(document.activeElement) && document.activeElement;
    this.body.replaceChildren(...elements);
    if (focused instanceof HTMLElement) (focused.isConnected ? focused : this.table).focus({ preventScroll: true });
  }
}

/**
 * A table that the broker filters, sorts and pages.
 * @template Row
 * @extends {Table<Row>}
 */
export class PagedTable extends Table {
  offset = 0;
  requests = 0;

  /**
   * @param {Element} section
   * @param {object} options
   * @param {string} options.title
   * @param {string} options.name The broker's name for the table.
   * @param {Column<Row>[]} options.columns
   * @param {string} options.sort A column, descending after "-".
   * @param {number} options.limit
   * @param {string} options.empty
   * @param {(error: unknown) => void} options.onError
   * @param {Record<string, string>} [options.parameters]
   * @param {(rows: Row[]) => void} [options.onRows] Called before the rows are shown.
   */
  constructor(section, options) {
    super(section, options.title, options.columns);
    this.options = options;
    this.sort = options.sort;

    this.filter = html("input", { type: "search", placeholder: "Filter", "aria-label": `Filter ${options.name}` });
    let typing = 0;
    this.filter.addEventListener("input", () => {
      clearTimeout(typing);
      typing = setTimeout(() => this.turnTo(0), TYPING_DELAY_MS);
    });
    this.range = html("span", { class: "muted range" });
    this.previous = html("button", { type: "button", "aria-label": `Previous page of ${options.name}` }, "‹");
    this.next = html("button", { type: "button", "aria-label": `Next page of ${options.name}` }, "›");
    this.previous.addEventListener("click", () => this.turnTo(Math.max(this.offset - options.limit, 0)));
    this.next.addEventListener("click", () => this.turnTo(this.offset + options.limit));
    this.header.append(this.filter, html("div", { class: "pager" }, this.range, this.previous, this.next));

    this.columns.forEach(({ title, sort, style }, i) => {
      if (!sort) return;
      const button = html("button", { type: "button", "data-sort": sort }, title);
      const [first, second] = style?.includes("number") ? [`-${sort}`, sort] : [sort, `-${sort}`];
      button.addEventListener("click", () => {
        this.sort = this.sort === first ? second : first;
        this.turnTo(0);
      });
      this.headings[i]?.replaceChildren(button);
    });
  }

  /** @param {number} offset */
  turnTo(offset) {
    this.offset = offset;
    this.refresh().catch(this.options.onError);
  }

  async refresh() {
    const { name, limit, parameters, empty, onRows } = this.options;
    const request = ++this.requests;
    const query = { filter: this.filter.value, sort: this.sort, offset: String(this.offset), limit: String(limit) };
    const page = /** @type {TablePage<Row>} */ (await load(name, { ...parameters, ...query }));
    if (request !== this.requests) return; // a newer request has overtaken this one

    const rows = page.rows ?? [];
    const end = page.offset + rows.length;
    this.offset = page.offset;
    onRows?.(rows);
    this.show(rows, page.total > 0 ? "Nothing matches the filter." : empty);
    update(this.range, rows.length > 0 ? `${count(page.offset + 1)}–${count(end)} of ${count(page.matched)}` : "");
    this.previous.disabled = page.offset === 0;
    this.next.disabled = end >= page.matched;
    this.previous.hidden = page.matched <= limit;
    this.next.hidden = page.matched <= limit;
    this.columns.forEach(({ sort }, i) => {
      const direction = { [`${sort}`]: "ascending", [`-${sort}`]: "descending" }[this.sort];
      if (direction) this.headings[i]?.setAttribute("aria-sort", direction);
      else this.headings[i]?.removeAttribute("aria-sort");
    });
  }
}
