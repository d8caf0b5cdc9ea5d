// The members and the Raft groups.
import { ask, may } from "./api.js";
import { directoryFacts, hasDirectory, headlines } from "./directory.js";
import { role } from "./health.js";
import { bytes, count, duration, h, millis, name, rate, words } from "./text.js";

const { useState } = globalThis.preactHooks;

/** Whether leadership can be moved to a member. */
export const canLead = (member) => member.reachable && !member.witness && !member.nonVoting && !member.drained;

function applicationState({ application, applicationUntried, role: own }) {
  if (applicationUntried) return "has never run here";
  return own === "STANDBY" && application === "STOPPED" ? "runs only on the primary" : words(application);
}

function facts(member, told, history, due, files) {
  const known = (field, show) => (told[field] === undefined ? "–" : show(told[field]));
  const newest = (field) => {
    const value = history.nodes.find((series) => series.node === member.node)?.[field].at(-1);
    return member.reachable && value >= 0 ? rate(value) : "–";
  };
  const position = ["position", member.position < 0 ? "–"
    : count(member.position) + (due > member.position ? `, ${count(due - member.position)} behind` : "")];
  const uptime = ["uptime", told.uptimeSeconds ? duration(told.uptimeSeconds * 1000) : "–"];
  const served = [
    ...(told.application ? [["application", applicationState(told) + (told.release ? `, ${told.release}` : "")]] : []),
    ...(told.proxy ? [["proxy: open / waiting / failed", [told.proxy.connections, told.proxy.held, told.proxy.failed].map(count).join(" / ")]] : []),
  ];
  if (files && !member.witness) return [position, ...served, ...directoryFacts(told), uptime];
  return member.witness ? [position, ["Raft logs", known("raftBytes", bytes)], uptime] : [
    position,
    ["rows/s, applied / captured", `${newest("appliedPerSecond")} / ${newest("capturedPerSecond")}`],
    ...served,
    ["pending changes", known("pendingChanges", count)],
    ["conflicts", known("conflicts", count)],
    ["rejected rows", known("heldRows", count)],
    ["longest write lock", millis(told.longestApplyMillis)],
    ["database / Raft logs", `${known("databaseBytes", bytes)} / ${known("raftBytes", bytes)}`],
    uptime,
  ];
}

/** due: the position that every member should have reported by now. */
export function Member({ member, status, history, due, open }) {
  const told = (member.reachable && member.summary) || {};
  const warns = told.problem || told.warnings?.length || (member.node === status.node && status.warnings.length);
  const mood = told.state !== "REPLICATING" ? "bad" : warns ? "warn" : "good";
  const state = !member.reachable ? `down${member.silentMillis ? " for " + duration(member.silentMillis) : ""}`
    : member.witness && told.state === "REPLICATING" ? "voting" : words(told.state || "STARTING");
  const tag = (kind, text) => text && h("span", { class: "tag " + kind }, text);
  const own = role(status, member);
  const files = hasDirectory(status);
  const large = files ? headlines(told, Math.max(0, due - member.position))
    : [["lag, p50", millis(told.delayMedianMillis)], ["lag, p99", millis(told.delay99Millis)]];
  return h("article", { class: "card node" + (member.reachable ? "" : " dead"), id: "node-" + member.node },
    h("h2", {}, h("span", { class: "dot " + mood, "aria-hidden": true }), name(member.node),
      tag(own === "primary" ? "role primary" : "role", own), tag(mood === "bad" ? "state bad" : "state", state),
      tag("", member.nonVoting && "non-voting"), tag("drained warn", member.drained && "drained")),
    h("p", { class: "address" }, member.address),
    member.witness ? h("p", { class: "big empty" }, "Votes, and has no database.") : h("dl", { class: "big" },
      large.map(([what, value]) => h("div", {}, h("dt", {}, what), h("dd", { class: "number" }, value)))),
    h("dl", { class: "facts number" }, facts(member, told, history, due, files).flatMap(([what, value]) => [h("dt", {}, what), h("dd", {}, value)])),
    member.reason && h("p", { class: "problem bad" }, member.reason),
    h("div", { class: "actions" },
      may("operator") && isServer(status) && own === "standby" && !member.nonVoting &&
        h("button", { onClick: () => open({ kind: "primary", node: member.node }) }, "Make primary"),
      may("operator") && canLead(member) && h("button", { onClick: () => open({ kind: "drain", node: member.node }) }, "Drain"),
      may("admin") && isServer(status) && member.node !== status.node &&
        h("button", { onClick: () => open({ kind: "remove", node: member.node }) }, "Remove")));
}

// A witness has neither a database nor a directory.
const isServer = (status) => Boolean(status.database || status.directory?.path);

function Replica({ log, member, onClick }) {
  if (!member.reachable) return h("span", { class: "bad" }, "✕ down");
  if (log.leader !== member.node) return h("span", { class: "follows", role: "img", "aria-label": "follower" });
  return h("button", { class: "leads", draggable: may("operator"), disabled: !may("operator"), title: "Move this leader",
    "aria-label": `Move the leader of ${log.name} from ${name(member.node)}`,
    onDragStart: (event) => event.dataTransfer.setData("text/plain", "log " + log.log), onClick }, "leader");
}

export function Logs({ status, act, open }) {
  const [over, setOver] = useState("");
  const { members } = status;
  const move = (log, to) => act(`Leader of ${log.name} moved to ${name(to)}.`,
    () => ask("POST", `/api/v1/move?shards=${log.log}&to=${to}`));
  const target = (log, node) => ({
    onDragOver: (event) => { event.preventDefault(); setOver(log.log + "/" + node); },
    onDragLeave: () => setOver(""),
    onDrop: (event) => {
      setOver("");
      if (event.dataTransfer.getData("text/plain") === "log " + log.log) {
        event.preventDefault();
        if (log.leader !== node) move(log, node);
      }
    },
  });
  const note = (member) => [member.witness && "witness", member.nonVoting && "non-voting", member.drained && "drained"].filter(Boolean).join(", ");
  const led = (log) => members.some((member) => member.node === log.leader && member.reachable);
  return h("section", { "aria-labelledby": "logs" },
    h("header", {}, h("h2", { id: "logs" }, "Raft groups"),
      may("operator") && h("span", { class: "empty" }, "Drag a leader to another node, or click it."),
      may("operator") && h("div", { class: "more" }, h("button", { onClick: () => open({ kind: "rebalance" }) }, "Rebalance"))),
    h("div", { class: "card scroll" }, h("table", { class: "logs" },
      h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "group"),
        members.map((member) => h("th", { scope: "col", key: member.node, class: member.reachable ? "" : "dead" },
          name(member.node), note(member) && ` (${note(member)})`)),
        h("th", { scope: "col", class: "number" }, "term"), h("th", { scope: "col", class: "number" }, "lag"),
        h("th", { scope: "col", class: "number", title: "Small commits pass only the order log" }, "entries/min"))),
      h("tbody", {}, status.logs.map((log) => h("tr", { key: log.log },
        h("th", { scope: "row" }, log.name, !led(log) && [" ", h("span", { class: "tag bad" }, "no leader")]),
        members.map((member) => h("td", { key: member.node, "data-log": log.log, "data-node": member.node,
          class: !member.reachable ? "dead" : over === log.log + "/" + member.node ? "over" : "", ...(canLead(member) && target(log, member.node)) },
          h(Replica, { log, member, onClick: () => open({ kind: "move", log, move }) }))),
        h("td", { class: "number" }, count(log.term)), h("td", { class: "number" }, count(log.lag)),
        h("td", { class: "number" }, count(log.recentEntries))))))));
}
