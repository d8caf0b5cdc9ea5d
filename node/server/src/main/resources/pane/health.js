// What a status means: the verdict at the top, and every warning of every node.
import { duration, h, millis, name, plural, words } from "./text.js";

const names = (members) => members.map((member) => name(member.node)).join(", ");
const report = (member) => (member.reachable && member.summary) || {};

/** A witness has no status of the primary, and learns the roles from the reports of the others. */
function hasOnePrimary(status) {
  return status.primary ? status.primary.writers === "primary"
    : status.members.some((member) => ["PRIMARY", "STANDBY"].includes(member.summary?.role));
}

function lacksQuorum(status) {
  const voters = status.members.filter((member) => !member.nonVoting);
  const down = voters.filter((member) => !member.reachable && member.reason);
  return status.state === "WAITING_FOR_QUORUM" || (down.length > 0 && 2 * down.length >= voters.length);
}

/** The member that is known to accept writes as the primary, if any. */
function servingPrimary(status) {
  if (lacksQuorum(status)) return undefined;
  return status.members.find((member) => member.reachable && (status.primary
    ? member.node === status.primary.primary && (member.node !== status.node || status.primary.serving)
    : report(member).role === "PRIMARY"));
}

/** "witness", "primary", "standby", or nothing when all nodes write and for a node that is down. */
export function role(status, member) {
  if (member.witness) return "witness";
  if (!hasOnePrimary(status) || !member.reachable) return "";
  if (member === servingPrimary(status)) return "primary";
  return member.node === status.primary?.primary || (!status.primary && report(member).role === "PRIMARY") ? "primary, not serving" : "standby";
}

export const isReplicating = (status) => status.ready && !lacksQuorum(status);

/** Reasons and warnings of all nodes, reasons first. Nodes with the same text share an entry. */
function notices(status) {
  const found = new Map();
  const add = (node, mood, texts) => {
    for (const text of texts.filter(Boolean)) {
      if (!found.has(text)) found.set(text, { text, mood, nodes: new Set() });
      found.get(text).nodes.add(node);
    }
  };
  const others = status.members.filter((member) => member.node !== status.node && report(member).state);
  add(status.node, "bad", status.reasons);
  for (const { node, summary } of others) add(node, "bad", summary.state === "REPLICATING" ? [] : [summary.problem]);
  add(status.node, "warn", [...status.warnings, status.catchingUp, status.largeTransaction]);
  for (const { node, summary } of others) add(node, "warn", [summary.problem, ...summary.warnings]);
  for (const { node, summary } of status.members.filter((member) => !member.reachable && member.summary)) {
    add(node, "warn", summary.warnings.filter((text) => !found.has(text)).map((text) => "Last report: " + text));
  }
  return [...found.values()];
}

function writes(status) {
  if (!hasOnePrimary(status)) return "Applications can still read and write their own files; their writes replicate later.";
  return status.primary?.standbyWrites === "replicate" ? "There is no primary; writes on standbys replicate later." : "There is no primary, so writes fail.";
}

function withoutQuorum(status, down) {
  const voters = status.members.filter((member) => !member.nonVoting);
  const reached = voters.filter((member) => member.reachable).length;
  const needed = Math.floor(voters.length / 2) + 1;
  const cause = reached >= needed ? "No Raft group has a leader."
    : `${name(status.node)} reaches ${reached} of ${voters.length} voters and needs ${needed}. ` +
      `Start or reconnect ${names(down)}; if they run and reach each other, they may continue without ${name(status.node)}.`;
  return status.positionIndex < 0 ? ["bad", "Replication has not started", `Waiting for ${names(down) || "the first election"}.`]
    : ["bad", "Replication has stopped: no quorum", `${cause} ${writes(status)}`];
}

function verdict(status, listed) {
  const down = status.members.filter((member) => !member.reachable);
  if (lacksQuorum(status)) return withoutQuorum(status, down);
  const since = Math.max(0, ...down.map((member) => member.silentMillis));
  const outage = down.length ? `${names(down)} ${down.length === 1 ? "is" : "are"} down${since ? ` (${duration(since)})` : ""}` : "";
  const stalled = status.members.filter((member) => member.node !== status.node && member.reachable && report(member).state !== "REPLICATING");
  const also = outage && outage + ".";
  if (!status.ready) return ["bad", `${name(status.node)} is not replicating`, also];
  const primary = servingPrimary(status);
  if (hasOnePrimary(status) && !primary) return ["bad", "No primary", `${also} ${writes(status)}`];
  const writer = hasOnePrimary(status) ? ` ${name(primary.node)} is the primary.` : "";
  if (stalled.length) return ["bad", `${names(stalled)} ${stalled.length === 1 ? "is" : "are"} not replicating`, also + writer];
  const application = primary && report(primary).application;
  if (application && application !== "HEALTHY") {
    return [application === "STARTING" ? "warn" : "bad", `The application is ${words(application)}`, also + writer];
  }
  if (outage) {
    const late = !writer && down.some((member) => !member.witness) ? " Writes on a node that is down replicate when it returns." : "";
    return ["bad", outage, `The other nodes are replicating.${writer}${late}`];
  }
  if (status.catchingUp) return ["warn", `${name(status.node)} is catching up`, writer];
  const servers = status.members.filter((member) => !member.witness);
  const lag = Math.max(0, ...servers.map((member) => report(member).delayMedianMillis || 0));
  const summary = `${plural(servers.length, "node", "nodes")} replicating.${writer}${lag ? ` Replication lag (p50): ${millis(lag)}.` : ""}`;
  return listed.length ? ["warn", `Healthy, ${plural(listed.length, "warning", "warnings")}`, summary] : ["good", "Healthy", summary];
}

export function Verdict({ status, live }) {
  const listed = notices(status);
  const [mood, title, more] = live ? verdict(status, listed) : ["bad", "This node is unreachable", "Reconnecting."];
  return [
    h("div", { class: "verdict " + mood, role: "status", id: "verdict" },
      h("span", { class: "dot", "aria-hidden": true }),
      h("div", {}, h("strong", {}, title), h("p", {}, more))),
    listed.length > 0 && h("section", { "aria-label": "Warnings" }, h("ul", { class: "card notices", id: "warnings" },
      listed.map((notice) => h("li", { key: notice.text },
        h("strong", { class: notice.mood }, [...notice.nodes].sort((a, b) => a - b).map(name).join(", ")), h("span", {}, notice.text))))),
  ];
}
