// What the web UI shows of a cluster with --data-dir.
import { bytes, count, duration, h, millis } from "./text.js";

const directories = (status) => status.members.map((member) => member.summary?.directory).filter((it) => it?.path);

/** A witness knows it only from the servers. */
export const hasDirectory = (status) => Boolean(status.directory?.path) || directories(status).length > 0;

/** The two large figures on a server's card. */
export function headlines(summary, behind) {
  if (summary.role === "PRIMARY") {
    return [["confirmation, p50", millis(summary.proxy?.confirmP50Millis)], ["confirmation, p99", millis(summary.proxy?.confirmP99Millis)]];
  }
  return [["changes behind", summary.directory ? count(behind) : "–"], ["yet to write", summary.directory ? bytes(summary.directory.missingBytes) : "–"]];
}

export function directoryFacts({ directory, raftBytes }) {
  return directory ? [
    ["files / databases", `${count(directory.files)} / ${count(directory.databases)}`],
    ["directory / Raft logs", `${bytes(directory.bytes)} / ${bytes(raftBytes)}`],
    ["set aside", bytes(directory.setAsideBytes)],
  ] : [];
}

export function Directory({ status }) {
  const saved = Math.max(0, ...directories(status).map((it) => it.backupMillis));
  const paths = status.members.find((member) => member.reachable && member.summary?.role === "PRIMARY")?.summary.directory?.costliest;
  return h("section", { "aria-labelledby": "paths" },
    h("header", {}, h("h2", { id: "paths" }, "Costliest paths"), h("span", { class: "empty" }, "Since the primary's start."),
      h("div", { class: saved ? "more" : "more warn", id: "backup" },
        saved ? `Last backup: ${duration(Math.max(0, Date.now() - saved))} ago` : "No backup since the nodes started")),
    h("div", { class: "card scroll" }, !paths?.length ? h("p", { class: "empty" }, paths ? "No file has changed yet." : "Unknown, because no primary reports.") : h("table", {},
      h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "path"),
        ["read", "sent"].map((title) => h("th", { scope: "col", class: "number" }, title)))),
      h("tbody", {}, paths.map((cost) => h("tr", { key: cost.path }, h("th", { scope: "row" }, cost.path),
        [cost.readBytes, cost.capturedBytes].map((value) => h("td", { class: "number" }, bytes(value)))))))));
}
