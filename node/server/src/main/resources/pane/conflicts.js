// The conflict log and its archive, and the restore of an entry.
import { ask, may } from "./api.js";
import { Missing, PAGE, Pager, useAnswer } from "./lists.js";
import { count, h, listed, name, plural, rowKey, shown, words } from "./text.js";

const { useState } = globalThis.preactHooks;

const NEWEST = Number.MAX_SAFE_INTEGER;

const REASONS = {
  OVERWRITTEN: "A concurrent write to the same row won (last-writer-wins).", INSERTED_TWICE: "Two nodes inserted the same key. The other insert won.",
  DELETED: "A concurrent delete won.", DISPLACED: "Another row took this row's UNIQUE value.",
  EQUAL: "Both nodes wrote the same values.", DROPPED: "The table or column was dropped concurrently.", SCHEMA: "A concurrent schema change won.",
  RENUMBERED: "Both rows were kept. This one got a new key.", PENDING: "The row conflicted with a pending local write.",
  ORPHANED: "The row that this version references was deleted or lost.",
  UNDONE: "Together with a concurrent write, these values violated a UNIQUE index or a CHECK.",
  ROLLED_BACK: "Its node was not the primary any more, and had not sent it.",
};

const isMerged = (entry) => ["OVERWRITTEN", "ORPHANED", "UNDONE"].includes(entry.reason) && entry.lostColumns.length > 0;
const writer = (node) => (node ? name(node) : "an unknown node");

function Side({ title, values, other, none }) {
  return h("div", {}, h("h3", {}, title), values.length === 0 ? h("p", { class: "empty" }, none)
    : h("table", {}, h("tbody", {}, values.map((value) => {
        const same = other.find((one) => one.column === value.column);
        return h("tr", { key: value.column, class: other.length && shown(same) !== shown(value) ? "differs" : "" },
          h("th", { scope: "row" }, value.column), h("td", {}, h("code", {}, shown(value))));
      }))));
}

function Sides({ entry }) {
  const keyOnly = "Only the row's key is available.";
  return h("div", { class: "sides" },
    h(Side, { title: "Losing version", values: entry.losing, other: entry.present, none: entry.tombstone ? "The losing write was a delete." : keyOnly }),
    h(Side, { title: "Current row", values: entry.present, other: entry.losing, none: entry.preview.rowExists ? keyOnly : "The row does not exist." }));
}

/** The dialog keeps the row as it was shown, and the node compares with that. */
export function restoreQuestion({ entry, archived }, run) {
  const lost = (values) => values.filter((value) => !isMerged(entry) || entry.lostColumns.includes(value.column));
  const effect = entry.tombstone ? "This deletes the current row" : isMerged(entry) ? "This writes only the lost columns" : "This writes the losing version";
  const done = ({ logged }) => `Conflict ${entry.id} restored.` + (logged.length === 0 ? "" : logged.length === 1
    ? ` The replaced version is now conflict ${logged[0]}.` : ` The ${count(logged.length)} replaced rows are now conflicts ${logged[0]} to ${logged.at(-1)}.`);
  const path = `/api/v1/conflicts/restore?id=${entry.id}&archived=${archived}&safe=true&version=${entry.preview.version}`;
  return [[`Restore conflict ${entry.id}, `, h("bdi", {}, entry.table), " ", h("code", {}, rowKey(entry.key)), "?"],
    `${effect} on all nodes. What it replaces is kept in the conflict log. If the values below change first, nothing is written.`,
    [["Restore", "main", run(done, () => ask("POST", path))]],
    h(Sides, { entry: { ...entry, losing: lost(entry.losing), present: lost(entry.present) } })];
}

function Comparison({ id, archived, open, stamp }) {
  const { answer, problem } = useAnswer(`/api/v1/conflicts?after=${id - 1}&limit=1&archived=${archived}&preview=true`, stamp);
  if (!answer) return h(Missing, { what: "the current row", problem });
  const entry = answer.conflicts.find((one) => one.id === id);
  if (!entry) return h("p", { class: "empty" }, "This entry has left the list. It may be in the archive.");
  const obstacle = entry.preview.obstacle || (may("admin") ? "" : "that needs the role admin");
  return [h(Sides, { entry }), obstacle ? h("p", { class: "empty obstacle" }, "Cannot be restored here: ", obstacle, ".")
    : h("p", {}, h("button", { onClick: () => open({ kind: "restore", entry, archived }) }, isMerged(entry) ? "Restore the lost columns" : "Restore the losing version"))];
}

function Conflict({ entry, ...rest }) {
  const [unfolded, setUnfolded] = useState(false);
  const cause = entry.byRestore ? `replaced by a restore on ${writer(entry.winningOrigin)}` : `${writer(entry.losingOrigin)} lost to ${writer(entry.winningOrigin)}`;
  return h("details", { class: "card", id: "conflict-" + entry.id, onToggle: (event) => setUnfolded(event.target.open) },
    h("summary", {}, h("span", { class: "id number" }, "#" + entry.id), " ", h("strong", {}, entry.table), " ", h("code", {}, rowKey(entry.key)), " ",
      h("span", { class: "tag" }, words(entry.reason)), ` ${cause}, ${new Date(entry.timeMillis).toLocaleString("en-GB")}`),
    h("p", {}, entry.byRestore ? "Restoring another entry replaced this version." : REASONS[entry.reason]),
    entry.lostColumns.length > 0 && h("p", { class: "lost-columns" }, "Lost columns: ", listed(entry.lostColumns, (column) => h("bdi", {}, h("code", {}, column)))),
    unfolded && h(Comparison, { id: entry.id, ...rest }));
}

function Search({ find }) {
  const submit = (event) => {
    event.preventDefault();
    const { table, from, archived } = event.currentTarget.elements;
    find({ table: table.value, from: from.valueAsNumber || 0, archived: archived.checked });
  };
  return h("form", { class: "more search", onSubmit: submit },
    h("label", {}, "Table", h("input", { name: "table" })),
    h("label", {}, "Up to id", h("input", { name: "from", type: "number", min: 1, max: NEWEST - 1 })),
    h("label", {}, h("input", { name: "archived", type: "checkbox", onChange: (event) => event.target.form.requestSubmit() }), "Archive"),
    h("button", {}, "Show"));
}

export function Conflicts({ status, open, stamp, slowStamp }) {
  const [{ table, from, archived }, setWanted] = useState({ table: "", from: 0, archived: false });
  const [pages, setPages] = useState([NEWEST]);
  const { answer, problem } = useAnswer(
    `/api/v1/conflicts?before=${pages.at(-1)}&limit=${PAGE}&archived=${archived}&table=${encodeURIComponent(table)}`, `${slowStamp} ${status.conflicts}`);
  const find = (wanted) => {
    setWanted(wanted);
    setPages([wanted.from ? wanted.from + 1 : NEWEST]);
  };
  const entries = answer?.conflicts ?? [];
  const none = () => (table || from || pages.length > 1 ? "No entry matches." : archived ? "The archive is empty."
    : answer.archived ? "All conflicts are in the archive." : "No conflicts.");
  return h("section", { "aria-labelledby": "kept" },
    h("header", {}, h("h2", { id: "kept" }, "Conflicts"),
      answer && h("span", { class: "empty" }, `${plural(answer.total, "entry", "entries")} ${archived ? "in the archive" : "in the log"} of ${name(status.node)}`,
        !archived && answer.archived > 0 && `, ${count(answer.archived)} in the archive`),
      h(Search, { find })),
    entries.length === 0 ? h("div", { class: "card" }, answer ? h("p", { class: "empty" }, none()) : h(Missing, { what: "the conflicts", problem }))
      : h("div", { id: "conflicts" }, entries.map((entry) => h(Conflict, { key: entry.id, entry, archived, open, stamp }))),
    h(Pager, { pages, setPages, next: answer?.more ? entries.at(-1).id : undefined, labels: ["Newer", "Older"] }));
}
