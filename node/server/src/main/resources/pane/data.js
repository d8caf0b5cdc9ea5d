// The tables, conflicts, rejected rows and sinks.
import { ask, may } from "./api.js";
import { isReplicating } from "./health.js";
import { bytes, count, h, name, plural, rate, time, words } from "./text.js";

const { useEffect, useState } = globalThis.preactHooks;

/** SQLite ignores the case of ASCII letters in names. */
const folded = (table) => table.replace(/[A-Z]/g, (letter) => letter.toLowerCase());

export function Tables({ status, history }) {
  const rates = new Map(history.tables.map((table) => [folded(table.table), table]));
  const [mood, state] = isReplicating(status) ? ["good", "replicating"] : ["bad", "paused"];
  const tables = [...status.tables].sort((a, b) => a.replicated - b.replicated);
  const cell = (table, field) => h("td", { class: "number" }, table.replicated ? rate(rates.get(folded(table.table))?.[field] ?? 0) : "–");
  return h("section", { "aria-labelledby": "tables" },
    h("header", {}, h("h2", { id: "tables" }, "Tables"),
      h("span", { class: "empty" }, `${plural(tables.length, "table", "tables")} on ${name(status.node)}, without excluded ones. Rates cover the last minute.`)),
    h("div", { class: "card scroll long", tabIndex: 0, role: "group", "aria-label": "list of tables" },
      tables.length === 0 ? h("p", { class: "empty" }, status.state === "FILE_IN_DOUBT" ? "The database file is not read in this state." : "No tables yet.")
        : h("table", { class: "tables" },
          h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "table"), h("th", { scope: "col" }, "state"),
            h("th", { scope: "col", class: "number" }, "local rows/s"), h("th", { scope: "col", class: "number" }, "remote rows/s"))),
          h("tbody", {}, tables.map((table) => h("tr", { key: table.table },
            h("th", { scope: "row" }, table.table),
            table.replicated ? h("td", { class: mood }, state) : h("td", { class: "warn" }, "not replicated: ", table.reason),
            cell(table, "localPerSecond"), cell(table, "remotePerSecond")))))));
}

const shown = (value) => !value ? "–" : value.storageClass === "NULL" ? "NULL" : (value.hex ? "x" : "") + value.value + (value.truncated ? " …" : "");

const listed = (values, show) => values.map((value, i) => [i > 0 && ", ", show(value)]);

function Side({ title, values, other, none }) {
  return h("div", {}, h("h3", {}, title), values.length === 0 ? h("p", { class: "empty" }, none)
    : h("table", {}, h("tbody", {}, values.map((value) => {
        const same = other.find((one) => one.column === value.column);
        return h("tr", { key: value.column, class: other.length && shown(same) !== shown(value) ? "differs" : "" },
          h("th", { scope: "row" }, value.column), h("td", {}, h("code", {}, shown(value))));
      }))));
}

const REASONS = {
  OVERWRITTEN: "A concurrent write to the same row won (last-writer-wins).", INSERTED_TWICE: "Two nodes inserted the same key. The later insert won.",
  DELETED: "A concurrent delete won.", DISPLACED: "Another row took this row's UNIQUE value.",
  EQUAL: "Both nodes wrote the same values.", DROPPED: "The table or column was dropped concurrently.", SCHEMA: "A concurrent schema change won.",
  RENUMBERED: "Both rows were kept. This one got a new key.", PENDING: "The row conflicted with a pending local write.",
  ORPHANED: "The row that this version references was deleted or lost.",
  UNDONE: "Together with a concurrent write, these values violated a UNIQUE index or a CHECK.",
  ROLLED_BACK: "Its node was not the primary any more, and had not sent it.",
};

function Conflict({ entry, open }) {
  const key = listed(entry.key, (value) => [h("bdi", {}, value.column), " ", h("bdi", {}, shown(value))]);
  const lost = !["SCHEMA", "RENUMBERED", "EQUAL", "ORPHANED"].includes(entry.reason);
  const merged = ["OVERWRITTEN", "ORPHANED", "UNDONE"].includes(entry.reason) && entry.lostColumns?.length > 0;
  return h("details", { class: "card", id: "conflict-" + entry.id }, h("summary", {},
      h("strong", {}, entry.table), " ", h("code", {}, key), " ", h("span", { class: "tag" }, words(entry.reason)),
      ` ${entry.losingOrigin ? name(entry.losingOrigin) : "an unknown node"} lost to ${entry.winningOrigin ? name(entry.winningOrigin) : "an unknown node"}, ${time(entry.timeMillis)}`),
    h("p", {}, REASONS[entry.reason]),
    entry.lostColumns?.length > 0 && h("p", { class: "lost-columns" }, "Lost columns: ", listed(entry.lostColumns, (column) => h("bdi", {}, h("code", {}, column)))),
    h("div", { class: "sides" },
      h(Side, { title: "Losing version", values: entry.losing, other: entry.present, none: "The losing write was a delete." }),
      h(Side, { title: "Current row", values: entry.present, other: entry.losing, none: "The row does not exist." })),
    may("admin") && lost && h("p", {}, h("button", { onClick: () => open({ kind: "restore", entry, merged }) }, merged ? "Restore the lost columns" : "Restore the losing version")));
}

export function Kept({ status, act, open, stamp }) {
  const [conflicts, setConflicts] = useState([]);
  const [held, setHeld] = useState([]);
  const [total, setTotal] = useState(0);
  const mine = (status.members.find((member) => member.node === status.node) || {}).summary || {};
  useEffect(() => {
    (async () => {
      const { newestId } = await ask("GET", "/api/v1/conflicts?limit=1");
      const page = await ask("GET", `/api/v1/conflicts?after=${Math.max(0, newestId - 50)}&limit=50&present=true`);
      setConflicts(page.conflicts.reverse());
      setTotal(page.total);
      setHeld((await ask("GET", "/api/v1/held?limit=50")).rows);
    })().catch(() => {}); // the verdict says that the node does not answer
  }, [mine.conflicts, mine.heldRows, stamp]);
  return h("section", { "aria-labelledby": "kept" },
    h("header", {}, h("h2", { id: "kept" }, "Conflicts"), h("span", { class: "empty" }, total > 50 ? `newest 50 of ${count(total)}` : "")),
    conflicts.length === 0 ? h("div", { class: "card" }, h("p", { class: "empty" }, "No conflicts."))
      : h("div", { id: "conflicts" }, conflicts.map((entry) => h(Conflict, { key: entry.id, entry, open }))),
    held.length > 0 && h("section", { "aria-labelledby": "rejected" }, h("header", {}, h("h2", { id: "rejected" }, "Rejected rows"),
      h("button", { onClick: () => act("Retried the rejected rows.", () => ask("POST", "/api/v1/retry")) }, "Retry")),
      h("div", { class: "card scroll" }, h("table", {}, h("tbody", {}, held.map((row) => h("tr", { key: row.id },
        h("th", { scope: "row" }, row.table), h("td", {}, h("code", {}, listed(row.key, (value) => h("bdi", {}, shown(value))))), h("td", {}, row.reason)))))) ));
}

export function Sinks({ act, open, stamp }) {
  const [feed, setFeed] = useState(null);
  useEffect(() => {
    ask("GET", "/api/v1/feed").then(setFeed, () => {}); // the verdict says that the node does not answer
  }, [stamp]);
  if (!feed) return null;
  const add = (event) => {
    event.preventDefault();
    const form = event.target;
    act("Sink added.", () => ask("POST", "/api/v1/feed/add?sink=" + encodeURIComponent(form.elements.sink.value)).then(() => form.reset()));
  };
  return h("section", { "aria-labelledby": "feed" },
    h("header", {}, h("h2", { id: "feed" }, "Change feed"), !feed.waiting &&
      h("span", { class: "empty" }, `This node retains ${bytes(feed.bytes)} of changes after position ${count(feed.oldest)}.`)),
    h("div", { class: "card scroll" },
      feed.waiting && h("p", { class: "empty" }, `Feed unavailable: ${feed.waiting}.`),
      feed.sinks.length > 0 && h("table", {},
        h("thead", {}, h("tr", {}, ["sink", "target", "delivered by", "state"].map((title) => h("th", { scope: "col", key: title }, title)), h("td"))),
        h("tbody", {}, feed.sinks.map((sink) => h("tr", { key: sink.name, id: "sink-" + sink.name },
          h("th", { scope: "row" }, sink.name), h("td", {}, h("code", {}, sink.target)), h("td", {}, sink.node ? name(sink.node) : "–"),
          h("td", { class: sink.error || !sink.node ? "bad" : "" }, sink.error || (!sink.node ? "no node delivers" : sink.position < 0 ? "starting" : sink.lag ? `${count(sink.lag)} behind` : "up to date")),
          h("td", {}, may("admin") && !sink.name.startsWith("_") &&
            h("button", { onClick: () => open({ kind: "sink", sink: sink.name }) }, "Replay or remove")))))),
      may("admin") && !feed.waiting && h("form", { class: "sink", onSubmit: add },
        h("label", {}, "Name, URL and options", h("input", { name: "sink", required: true, placeholder: "orders nats://localhost:4222 tables=orders" })),
        h("button", {}, "Add a sink"))));
}
