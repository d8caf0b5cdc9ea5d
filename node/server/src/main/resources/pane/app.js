"use strict";
// The web UI. It displays /api/v1/stream and makes changes only through /api/v1.
(() => {
  const { h, render } = preact;
  const { useEffect, useRef, useState } = preactHooks;

  const KEPT_SECONDS = 900;
  const COLOURS = ["#0d9488", "#d97706", "#7c3aed", "#db2777", "#2563eb", "#65a30d"];

  // --- asking the node -------------------------------------------------------------------------

  class Problem extends Error {
    constructor(status, message) {
      super(message);
      this.status = status;
    }
  }

  /** Who is logged in: user, role, and what proves that a change comes from this page. */
  let session = { user: "", role: "viewer", csrfToken: "" };
  const ROLES = ["viewer", "operator", "admin"];
  const may = (role) => ROLES.indexOf(session.role) >= ROLES.indexOf(role);

  async function ask(method, path, headers = {}) {
    let answer;
    try {
      answer = await fetch(path, { method, headers: { "X-CSRF-Token": session.csrfToken, ...headers } });
    } catch {
      throw new Problem(0, "The node is unreachable.");
    }
    const body = await answer.json().catch(() => ({}));
    if (!answer.ok) throw new Problem(answer.status, body.detail || answer.statusText);
    return body;
  }

  /** Long work: the node says at once that it has begun, and later what came of it. */
  async function work(path, tell) {
    const { id } = await ask("POST", path, { Prefer: "respond-async" });
    for (;;) {
      const job = await ask("GET", "/api/v1/jobs?id=" + id);
      if (job.state === "DONE") return job.result;
      if (job.state === "FAILED") throw new Problem(job.problem.status, job.problem.detail);
      if (job.progress) tell({ ...job.progress, id });
      await new Promise((done) => setTimeout(done, 500));
    }
  }

  // --- words -----------------------------------------------------------------------------------

  const count = (n) => Math.round(n).toLocaleString("en");
  const plural = (n, one, many) => `${count(n)} ${n === 1 ? one : many}`;

  function millis(value) {
    if (!value) return "–";
    return value < 1000 ? `${value < 10 ? value.toFixed(1) : Math.round(value)} ms` : duration(value);
  }

  function duration(value) {
    const seconds = Math.round(value / 1000);
    if (seconds < 100) return `${seconds} s`;
    const minutes = Math.round(seconds / 60);
    if (minutes < 100) return `${minutes} min`;
    const hours = Math.round(minutes / 60);
    return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} days`;
  }

  function bytes(value) {
    const units = ["B", "KiB", "MiB", "GiB", "TiB"];
    let unit = 0;
    while (value >= 1024 && unit < units.length - 1) {
      value /= 1024;
      unit++;
    }
    return `${value < 10 && unit ? value.toFixed(1) : Math.round(value)} ${units[unit]}`;
  }

  const time = (at) => new Date(at).toLocaleTimeString("en-GB");
  const name = (node) => "n" + node;

  // --- what was, for the charts and the rates ----------------------------------------------------

  class History {
    constructor() {
      this.times = [];
      this.nodes = new Map(); // node -> {median, late, applied, captured}, parallel to times
      this.last = new Map();
      this.positions = []; // the newest of all nodes, of the last looks
    }

    /** What every node should have by now: they tell where they stand once a second. */
    due() {
      return this.positions[0] ?? -1;
    }

    add(status) {
      const now = Date.now() / 1000;
      this.times.push(now);
      this.positions = [...this.positions, Math.max(...status.members.map((one) => one.position))].slice(-4);
      for (const member of status.members) {
        if (!this.nodes.has(member.node)) {
          const none = () => new Array(this.times.length - 1).fill(null);
          this.nodes.set(member.node, { median: none(), late: none(), applied: none(), captured: none() });
        }
      }
      for (const [node, series] of this.nodes) {
        const member = status.members.find((one) => one.node === node);
        const told = member && member.reachable ? member.summary : undefined;
        const before = this.last.get(node);
        const rate = (field) =>
          told && before && told[field] >= before[field] ? (told[field] - before[field]) / (now - before.now) : null;
        series.median.push(told && told.delayMedianMillis ? told.delayMedianMillis : null);
        series.late.push(told && told.delay99Millis ? told.delay99Millis : null);
        series.applied.push(rate("appliedRows"));
        series.captured.push(rate("capturedRows"));
        if (told) this.last.set(node, { ...told, now });
      }
      while (this.times.length > KEPT_SECONDS) {
        this.times.shift();
        for (const series of this.nodes.values()) for (const values of Object.values(series)) values.shift();
      }
    }

    newest(node, field) {
      const series = this.nodes.get(node);
      return series ? series[field][series[field].length - 1] : null;
    }
  }

  // --- the first thing to see --------------------------------------------------------------------

  const allWrite = (status) => !status.primary || status.primary.writers !== "primary";

  function verdict(status, live) {
    if (!live) return ["bad", "This node is unreachable", "Reconnecting. The data shown is out of date."];
    const down = status.members.filter((member) => !member.reachable);
    const all = allWrite(status);
    if (down.length) {
      const who = down.map((member) => name(member.node)).join(", ");
      const since = Math.max(...down.map((member) => member.silentMillis));
      return ["bad", `${who} ${down.length === 1 ? "is" : "are"} down${since ? ` (${duration(since)})` : ""}`,
        status.ready ? "The other nodes are replicating." + (all ? " Writes on a node that is down replicate when it returns." : "")
                     : status.reasons[0] || "Replication is paused." + (all ? " Applications can still write." : "")];
    }
    if (!status.ready) return ["bad", `${name(status.node)} is not replicating`, status.reasons[0] || "The node is starting."];
    const problem = status.members.find((member) => member.summary && member.summary.problem);
    if (problem) return ["warn", `${name(problem.node)} needs attention`, problem.summary.problem];
    if (status.catchingUp) return ["warn", `${name(status.node)} is catching up`, status.catchingUp];
    if (status.warnings.length) return ["warn", `Healthy, ${plural(status.warnings.length, "warning", "warnings")}`, status.warnings[0]];
    const delays = status.members.map((member) => (member.summary ? member.summary.delayMedianMillis : 0)).filter(Boolean);
    return ["good", "Healthy", `${plural(status.members.length, "node", "nodes")} replicating.` +
      (delays.length ? ` Replication lag (p50): ${millis(Math.max(...delays))}.` : "")];
  }

  function Verdict({ status, live }) {
    const [mood, words, more] = verdict(status, live);
    return h("div", { class: "verdict " + mood, role: "status", id: "verdict" },
      h("span", { class: "dot", "aria-hidden": true }),
      h("div", {}, h("strong", {}, words), h("p", {}, more)));
  }

  // --- nodes -------------------------------------------------------------------------------------

  function Node({ member, status, history, open }) {
    const told = (member.reachable && member.summary) || {};
    const known = (field, show) => (told[field] === undefined ? "–" : show(told[field]));
    const mood = !member.reachable ? "bad" : told.problem || told.state !== "REPLICATING" ? "warn" : "good";
    const role = !allWrite(status) && (status.primary.primary === member.node ? "primary" : "standby");
    const rate = (field) => {
      const value = history.newest(member.node, field);
      return value === null ? "–" : count(value);
    };
    const facts = [
      ["position", member.position < 0 ? "–" : count(member.position) +
        (history.due() > member.position ? `, ${count(history.due() - member.position)} behind` : "")],
      ["rows/s, applied / captured", `${rate("applied")} / ${rate("captured")}`],
      ["pending changes", known("pendingChanges", count)],
      ["conflicts", known("conflicts", count)],
      ["rejected rows", known("heldRows", count)],
      ["longest write lock", millis(told.longestApplyMillis)],
      ["database / Raft logs", `${known("databaseBytes", bytes)} / ${known("raftBytes", bytes)}`],
      ["uptime", told.uptimeSeconds ? duration(told.uptimeSeconds * 1000) : "–"],
    ];
    return h("article", { class: "card node", id: "node-" + member.node },
      h("h2", {}, h("span", { class: "dot " + mood, "aria-hidden": true }), name(member.node), " ",
        role && [h("span", { class: "tag role" }, role), " "],
        h("span", { class: "tag" }, member.reachable ? (told.state || "STARTING").toLowerCase().replaceAll("_", " ")
          : `down${member.silentMillis ? " for " + duration(member.silentMillis) : ""}`)),
      h("p", { class: "address" }, member.address + (member.witness ? ", witness" : member.nonVoting ? ", non-voting" : "")),
      h("dl", { class: "big" },
        h("div", {}, h("dt", {}, "lag, p50"), h("dd", { class: "number" }, millis(told.delayMedianMillis))),
        h("div", {}, h("dt", {}, "lag, p99"), h("dd", { class: "number" }, millis(told.delay99Millis)))),
      h("dl", { class: "facts number" }, facts.flatMap(([what, value]) => [h("dt", {}, what), h("dd", {}, value)])),
      (told.problem || member.reason) && h("p", { class: "problem " + mood }, member.reason || told.problem),
      h("div", { class: "actions" },
        may("operator") && h("button", { onClick: () => open({ kind: "drain", node: member.node }) }, "Drain"),
        may("admin") && member.node !== status.node &&
          h("button", { onClick: () => open({ kind: "remove", node: member.node }) }, "Remove")));
  }

  // --- raft logs ---------------------------------------------------------------------------------

  function Logs({ status, act, open }) {
    const [over, setOver] = useState("");
    const nodes = status.members.map((member) => member.node);
    const move = (log, to) => act(`Leader of ${log.name} moved to ${name(to)}.`,
      () => ask("POST", `/api/v1/move?shards=${log.log}&to=${to}`));
    const drop = (log, node) => (event) => {
      setOver("");
      if (event.dataTransfer.getData("text/plain") === "log " + log.log) {
        event.preventDefault();
        if (log.leader !== node) move(log, node);
      }
    };
    return h("section", { "aria-labelledby": "logs" },
      h("header", {}, h("h2", { id: "logs" }, "Raft groups"),
        may("operator") && h("span", { class: "empty" }, "Drag a leader to another node, or click it."),
        may("operator") && h("div", { class: "more" }, h("button", { onClick: () => open({ kind: "rebalance" }) }, "Rebalance"))),
      h("div", { class: "card scroll" }, h("table", { class: "logs" },
        h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "group"), nodes.map((node) => h("th", { scope: "col", key: node }, name(node))),
          h("th", { scope: "col", class: "number" }, "term"), h("th", { scope: "col", class: "number" }, "lag"))),
        h("tbody", {}, status.logs.map((log) => h("tr", { key: log.log },
          h("th", { scope: "row" }, log.name),
          nodes.map((node) => {
            const cell = log.log + "/" + node;
            return h("td", { key: node, class: over === cell ? "over" : "", "data-log": log.log, "data-node": node,
              onDragOver: (event) => { event.preventDefault(); setOver(cell); }, onDragLeave: () => setOver(""), onDrop: drop(log, node) },
              log.leader === node
                ? h("button", { class: "leads", draggable: may("operator"), disabled: !may("operator"), title: "Move this leader",
                    "aria-label": `Move the leader of ${log.name} from ${name(node)}`,
                    onDragStart: (event) => event.dataTransfer.setData("text/plain", "log " + log.log),
                    onClick: () => open({ kind: "move", log, nodes, move }) }, "leader")
                : h("span", { class: "follows", role: "img", "aria-label": "follower" }));
          }),
          h("td", { class: "number" }, count(log.term)), h("td", { class: "number" }, count(log.lag))))))));
  }

  // --- charts ------------------------------------------------------------------------------------

  function Chart({ title, history, field, unit, stamp }) {
    const place = useRef(null);
    const plot = useRef(null);
    const nodes = [...history.nodes.keys()].sort((a, b) => a - b);
    const data = () => [history.times, ...nodes.map((node) => history.nodes.get(node)[field])];
    useEffect(() => {
      const style = getComputedStyle(document.documentElement);
      const axis = { stroke: style.getPropertyValue("--soft"), grid: { stroke: style.getPropertyValue("--line"), width: 1 }, ticks: { show: false } };
      plot.current = new uPlot({
        width: place.current.clientWidth, height: 190,
        legend: { live: false },
        axes: [{ ...axis, space: 90, size: 30, values: (u, ticks) => ticks.map((at) => time(at * 1000)) },
          { ...axis, size: 62, values: (u, values) => values.map((value) => value.toLocaleString("en") + unit) }],
        scales: { x: { range: (u, first, last) => [Math.min(first, last - 60), last] },
          y: { range: (u, low, high) => [0, Math.max(high || 0, 1) * 1.1] } },
        series: [{}, ...nodes.map((node, i) => ({ label: name(node), stroke: COLOURS[i % COLOURS.length], width: 2, points: { show: false } }))],
      }, data(), place.current);
      const sizes = new ResizeObserver(() => plot.current.setSize({ width: place.current.clientWidth, height: 190 }));
      sizes.observe(place.current);
      return () => { sizes.disconnect(); plot.current.destroy(); };
    }, [nodes.join()]);
    useEffect(() => plot.current.setData(data()), [stamp]);
    return h("div", { class: "card chart" }, h("h2", {}, title), h("div", { ref: place }));
  }

  // --- events ------------------------------------------------------------------------------------

  function Events({ events }) {
    return h("section", { "aria-labelledby": "events" }, h("header", {}, h("h2", { id: "events" }, "Events on this node")),
      h("div", { class: "card" }, events.length === 0 ? h("p", { class: "empty" }, "No events yet.")
        : h("ul", { class: "events", tabIndex: 0, "aria-label": "events, newest first" }, events.map((event) => h("li", { key: event.id },
            h("time", {}, time(event.timeMillis)),
            h("div", {}, h("span", { class: event.level === "INFO" ? "" : event.level === "WARN" ? "warn" : "bad" }, event.what),
              event.details && h("div", { class: "details" }, event.details)))))));
  }

  // --- conflicts and held rows -------------------------------------------------------------------

  const shown = (value) => !value ? "–" : value.storageClass === "NULL" ? "NULL" : (value.hex ? "x" : "") + value.value + (value.truncated ? " …" : "");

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
    ROLLED_BACK: "Its node was not the primary any more, and had not sent it.",
  };

  function Conflict({ entry, open }) {
    const key = entry.key.map((value) => `${value.column} ${shown(value)}`).join(", ");
    const lost = !["SCHEMA", "RENUMBERED", "EQUAL"].includes(entry.reason);
    return h("details", { class: "card", id: "conflict-" + entry.id }, h("summary", {},
        h("strong", {}, entry.table), " ", h("code", {}, key), " ", h("span", { class: "tag" }, entry.reason.toLowerCase().replaceAll("_", " ")),
        ` ${entry.losingOrigin ? name(entry.losingOrigin) : "an unknown node"} lost to ${entry.winningOrigin ? name(entry.winningOrigin) : "an unknown node"}, ${time(entry.timeMillis)}`),
      h("p", {}, REASONS[entry.reason]),
      h("div", { class: "sides" },
        h(Side, { title: "Losing version", values: entry.losing, other: entry.present, none: "The losing write was a delete." }),
        h(Side, { title: "Current row", values: entry.present, other: entry.losing, none: "The row does not exist." })),
      may("admin") && lost && h("p", {}, h("button", { onClick: () => open({ kind: "restore", entry }) }, "Restore the losing version")));
  }

  function Kept({ status, act, open, stamp }) {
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
      held.length > 0 && h("div", {}, h("header", {}, h("h2", {}, "Rejected rows"),
        h("button", { onClick: () => act("Retried the rejected rows.", () => ask("POST", "/api/v1/retry")) }, "Retry")),
        h("div", { class: "card scroll" }, h("table", {}, h("tbody", {}, held.map((row) => h("tr", { key: row.id },
          h("th", { scope: "row" }, row.table), h("td", {}, h("code", {}, row.key.map(shown).join(", "))), h("td", {}, row.reason)))))) ));
  }

  // --- the change feed ---------------------------------------------------------------------------

  function Sinks({ act, open, stamp }) {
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
            h("td", { class: sink.error ? "bad" : "" }, sink.error || (sink.position < 0 ? "starting" : sink.lag ? `${count(sink.lag)} behind` : "up to date")),
            h("td", {}, may("admin") && !sink.name.startsWith("_") &&
              h("button", { onClick: () => open({ kind: "sink", sink: sink.name }) }, "Replay or remove")))))),
        may("admin") && !feed.waiting && h("form", { class: "sink", onSubmit: add },
          h("label", {}, "Name, URL and options", h("input", { name: "sink", required: true, placeholder: "orders nats://localhost:4222 tables=orders" })),
          h("button", {}, "Add a sink"))));
  }

  // --- what has to be confirmed --------------------------------------------------------------------

  function questions(asked, act, close) {
    const node = asked.node && name(asked.node);
    const run = (done, path) => () => { close(); act(done, (tell) => work(path, tell)); };
    switch (asked.kind) {
      case "drain": return [`Move all leaders off ${node}?`, "The node keeps replicating. It leads no Raft group until you rebalance or restart it.",
        [["Drain", "main", run(`${node} is drained.`, `/api/v1/drain?node=${asked.node}`)]]];
      case "rebalance": return ["Spread leaders evenly?", "This cancels manual moves and drains.", [["Rebalance", "main", run("Leaders rebalanced.", "/api/v1/rebalance")]]];
      case "remove": return [`Permanently remove ${node} from the cluster?`,
        "The node id cannot be reused. Writes that the node has not yet replicated remain only in its database file.",
        [["Remove " + node, "danger", run(`${node} was removed.`, `/api/v1/remove?node=${asked.node}`)]]];
      case "restore": return ["Restore the losing version?", "It replaces the current row on all nodes, as a new write. The current row is not saved in the conflict log.",
        [["Restore", "main", run("Row restored.", `/api/v1/conflicts/restore?id=${asked.entry.id}`)]]];
      case "sink": return [`Replay or remove the sink ${asked.sink}?`, "A replay delivers a snapshot of all rows, then new changes. Events already delivered are kept.",
        [["Replay", "main", run("Replay started.", `/api/v1/feed/replay?name=${asked.sink}&from=snapshot`)],
          ["Remove", "danger", run("Sink removed.", `/api/v1/feed/remove?name=${asked.sink}`)]]];
      case "verify": return ["Verify that all nodes have the same rows?", "Verification reads every row on every node. Writes continue meanwhile.",
        [["Verify", "main", () => { close(); act((found) => found.report.equal ? `All nodes have the same ${count(found.report.rows)} rows.` : "Nodes differ or did not answer. Run marmot verify for details.",
          (tell) => work("/api/v1/verify", tell)); }]]];
      default: return [`Choose the leader of ${asked.log.name}`, "The node keeps the leadership until it fails or you rebalance.",
        asked.nodes.map((to) => [name(to), to === asked.log.leader ? "" : "main", () => { close(); asked.move(asked.log, to); }, to === asked.log.leader])];
    }
  }

  function Question({ asked, act, close }) {
    const dialog = useRef(null);
    useEffect(() => dialog.current.showModal(), []);
    const [title, more, answers] = questions(asked, act, close);
    return h("dialog", { ref: dialog, onClose: close, "aria-labelledby": "question" }, h("h2", { id: "question" }, title), h("p", {}, more),
      h("div", { class: "buttons" }, h("button", { onClick: close }, "Cancel"),
        answers.map(([words, mood, onClick, disabled]) => h("button", { key: words, class: mood, onClick, disabled }, words))));
  }

  // --- logging in ----------------------------------------------------------------------------------

  function Login({ done }) {
    const [wrong, setWrong] = useState("");
    const submit = async (event) => {
      event.preventDefault();
      const { user, key } = event.target.elements;
      const both = String.fromCharCode(...new TextEncoder().encode(`${user.value.trim()}:${key.value}`));
      try {
        await ask("POST", "/login", { Authorization: "Basic " + btoa(both) });
        done();
      } catch (problem) {
        const refused = user.value ? "Incorrect user name or password." : "Incorrect key.";
        setWrong(problem.status === 401 ? refused : problem.message);
      }
    };
    return h("main", { class: "card login" }, h("h1", {}, "Marmot"), h("form", { onSubmit: submit },
      h("label", {}, "User", h("input", { name: "user", autocomplete: "username", autofocus: true })),
      h("label", {}, "Password (or AUTH_KEY, with an empty user)", h("input", { name: "key", type: "password", autocomplete: "current-password", required: true })),
      wrong && h("p", { class: "bad", role: "alert" }, wrong),
      h("button", { class: "main" }, "Log in")));
  }

  // --- all of it -----------------------------------------------------------------------------------

  function App() {
    const [status, setStatus] = useState(null);
    const [live, setLive] = useState(true);
    const [stranger, setStranger] = useState(false);
    const [events, setEvents] = useState([]);
    const [stamp, setStamp] = useState(0);
    const [asked, setAsked] = useState(null);
    const [notice, setNotice] = useState("");
    const [running, setRunning] = useState(null);
    const history = useRef(new History());

    useEffect(() => {
      if (stranger) return undefined;
      let stream;
      let again;
      let silent;
      const heard = () => {
        clearTimeout(silent);
        silent = setTimeout(() => setLive(false), 4000);
        setLive(true);
      };
      const listen = async () => {
        try {
          session = await ask("GET", "/api/v1/session");
          setStatus(await ask("GET", "/api/v1/status"));
        } catch (problem) {
          if (problem.status === 401) {
            setStranger(true);
            return;
          }
          setLive(false);
          again = setTimeout(listen, 1000);
          return;
        }
        setEvents([]);
        stream = new EventSource("/api/v1/stream");
        stream.addEventListener("status", (message) => {
          const now = JSON.parse(message.data);
          history.current.add(now);
          setStatus(now);
          setStamp((before) => before + 1);
          heard();
        });
        stream.addEventListener("event", (message) => setEvents((before) => [JSON.parse(message.data), ...before].slice(0, 300)));
        stream.onerror = () => {
          stream.close();
          setLive(false);
          again = setTimeout(listen, 1000);
        };
      };
      listen();
      return () => { clearTimeout(again); clearTimeout(silent); if (stream) stream.close(); };
    }, [stranger]);

    useEffect(() => {
      const end = notice && setTimeout(() => setNotice(""), 6000);
      return () => clearTimeout(end);
    }, [notice]);

    const act = async (done, what) => {
      setNotice("Working …");
      try {
        const found = await what(setRunning);
        setNotice(typeof done === "function" ? done(found) : done);
      } catch (problem) {
        setNotice(problem.message);
      }
      setRunning(null);
      setStamp((before) => before + 1);
    };

    if (stranger) return h(Login, { done: () => setStranger(false) });
    if (!status) return h("p", { class: "empty" }, live ? "Connecting …" : "The node is unreachable. Reconnecting …");
    const past = history.current;
    const mayOnData = (role) => may(role) && !status.members.some((member) => member.node === status.node && member.witness);
    return h("main", {},
      h("div", { class: "top" }, h("img", { src: "icon.svg", alt: "" }), h("h1", {}, "Marmot"),
        h("span", { class: "cluster" }, status.cluster.replace(/ \(.*/, ""), ` · connected to ${name(status.node)} · version ${status.version}`),
        h("nav", {}, mayOnData("operator") && h("button", { onClick: () => setAsked({ kind: "verify" }) }, "Verify data"),
          mayOnData("admin") && h("a", { class: "button", href: "/api/v1/snapshot", download: "" }, "Download a backup"),
          session.csrfToken && h("button", { id: "logout", onClick: () => act("", () => ask("POST", "/logout").then(() => setStranger(true))) },
            `Log out ${session.user}`))),
      h(Verdict, { status, live }),
      h("section", { "aria-label": "Nodes" }, h("div", { class: "nodes" },
        status.members.map((member) => h(Node, { key: member.node, member, status, history: past, open: setAsked })))),
      h("section", { class: "charts", "aria-label": "Charts" },
        h(Chart, { title: "Replication lag, p50", history: past, field: "median", unit: " ms", stamp }),
        h(Chart, { title: "Replication lag, p99", history: past, field: "late", unit: " ms", stamp }),
        h(Chart, { title: "Rows applied per second", history: past, field: "applied", unit: "", stamp })),
      h(Logs, { status, act, open: setAsked }),
      mayOnData("operator") && h(Kept, { status, act, open: setAsked, stamp: Math.floor(stamp / 30) }),
      mayOnData("operator") && h(Sinks, { act, open: setAsked, stamp }),
      h(Events, { events }),
      asked && h(Question, { asked, act, close: () => setAsked(null), key: JSON.stringify(asked) }),
      running && h("div", { class: "notice running" }, h("label", {}, `${running.what}: ${running.step} `,
          h("progress", running.total ? { value: running.done, max: running.total } : {})),
        h("button", { onClick: () => ask("POST", "/api/v1/jobs/cancel?id=" + running.id).catch((problem) => setNotice(problem.message)) }, "Cancel")),
      h("div", { role: "alert", class: notice && !running ? "notice" : "hidden" }, notice));
  }

  render(h(App), document.getElementById("app"));
})();
