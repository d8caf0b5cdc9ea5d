// The tables, rejected rows and sinks.
import { ask, may } from "./api.js";
import { isReplicating } from "./health.js";
import { Missing, PAGE, Pager, useAnswer } from "./lists.js";
import { bytes, count, h, name, plural, rate, rowKey } from "./text.js";

const { useState } = globalThis.preactHooks;

/** SQLite ignores the case of ASCII letters in names. */
const folded = (table) => table.replace(/[A-Z]/g, (letter) => letter.toLowerCase());

export function Tables({ status, history }) {
  const rates = new Map(history.tables.map((table) => [folded(table.table), table]));
  const [mood, state] = isReplicating(status) ? ["good", "replicating"] : ["bad", "paused"];
  const tables = [...status.tables].sort((a, b) => a.replicated - b.replicated);
  const cell = (table, field) => h("td", { class: "number" }, table.replicated && !history.missing ? rate(rates.get(folded(table.table))?.[field] ?? 0) : "–");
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

function Rows({ label, rows, detail }) {
  return h("div", { class: "card scroll long", tabIndex: 0, role: "group", "aria-label": label }, h("table", {}, h("tbody", {}, rows.map((row) =>
    h("tr", {}, row.id && h("td", { class: "id" }, "#" + row.id), h("th", { scope: "row" }, row.table), h("td", {}, h("code", {}, rowKey(row.key))), h("td", {}, detail(row)))))));
}

/** Rejected rows. Nothing is shown while the node says that it has none. */
export function Held({ status, act, slowStamp }) {
  const [pages, setPages] = useState([0]);
  const { answer, problem } = useAnswer(`/api/v1/held?after=${pages.at(-1)}&limit=${PAGE}`, `${slowStamp} ${status.heldRows}`);
  const retry = () => act(({ settled, held }) => `${plural(settled, "row", "rows")} stored, ${count(held)} still rejected.`, () => ask("POST", "/api/v1/retry"));
  return [
    (!answer || answer.total > 0 || pages.length > 1) && h("section", { "aria-labelledby": "rejected" },
      h("header", {}, h("h2", { id: "rejected" }, "Rejected rows"), answer && h("span", { class: "empty" }, `${plural(answer.total, "row", "rows")} on ${name(status.node)}`),
        answer?.total > 0 && h("div", { class: "more" }, h("button", { onClick: retry }, "Retry all"))),
      answer?.rows.length ? h(Rows, { key: pages.at(-1), label: "list of rejected rows", rows: answer.rows, detail: (row) => row.reason })
        : h("div", { class: "card" }, answer ? h("p", { class: "empty" }, "No further rows.") : h(Missing, { what: "the rejected rows", problem })),
      h(Pager, { pages, setPages, next: answer?.more ? answer.rows.at(-1).id : undefined, labels: ["Older", "Newer"] })),
  ];
}

/** Another admin may have replaced the sink of that name since it was shown. */
export async function changeSink(sink, verb, more = "") {
  const { sinks } = await ask("GET", "/api/v1/feed");
  if (!sinks.some((now) => now.name === sink.name && now.target === sink.target)) {
    throw new Error(`The sink ${sink.name} has changed since it was shown, so nothing was done.`);
  }
  return ask("POST", `/api/v1/feed/${verb}?name=${encodeURIComponent(sink.name)}${more}`);
}

export function Sinks({ act, open, stamp }) {
  const { answer: feed, problem } = useAnswer("/api/v1/feed", stamp);
  if (!feed) {
    return h("section", { "aria-labelledby": "feed" }, h("header", {}, h("h2", { id: "feed" }, "Change feed")),
      h("div", { class: "card" }, h(Missing, { what: "the sinks", problem })));
  }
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
            h("button", { onClick: () => open({ kind: "sink", sink }) }, "Replay or remove")))))),
      may("admin") && !feed.waiting && h("form", { class: "sink", onSubmit: add },
        h("label", {}, "Name, URL and options", h("input", { name: "sink", required: true, placeholder: "orders nats://localhost:4222 tables=orders" })),
        h("button", {}, "Add a sink"))));
}
