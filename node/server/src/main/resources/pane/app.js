// The web UI. It displays /api/v1/stream and /api/v1/history, and makes changes only through /api/v1.
import { ask, loadSession, may, session, work } from "./api.js";
import { Charts, DirectoryCharts } from "./charts.js";
import { canLead, Logs, Member } from "./cluster.js";
import { Kept, Sinks, Tables } from "./data.js";
import { Directory, hasDirectory } from "./directory.js";
import { Verdict } from "./health.js";
import { count, h, name, time } from "./text.js";

const { useEffect, useRef, useState } = globalThis.preactHooks;

function Events({ events }) {
  return h("section", { "aria-labelledby": "events" }, h("header", {}, h("h2", { id: "events" }, "Events on this node")),
    h("div", { class: "card" }, events.length === 0 ? h("p", { class: "empty" }, "No events yet.")
      : h("ul", { class: "events", tabIndex: 0, "aria-label": "events, newest first" }, events.map((event) => h("li", { key: event.id },
          h("time", {}, time(event.timeMillis)),
          h("div", {}, h("span", { class: event.level === "INFO" ? "" : event.level === "WARN" ? "warn" : "bad" }, event.what),
            event.details && h("div", { class: "details" }, event.details)))))));
}

// --- what has to be confirmed --------------------------------------------------------------------

function questions(asked, act, close) {
  const node = asked.node && name(asked.node);
  const run = (done, path) => () => { close(); act(done, (tell) => work(path, tell)); };
  switch (asked.kind) {
    case "drain": return [`Move all leaders off ${node}?`, "The node keeps replicating. It leads no Raft group until you rebalance or restart it. A primary hands over.",
      [["Drain", "main", run(`${node} is drained.`, `/api/v1/drain?node=${asked.node}`)]]];
    case "primary": return [`Make ${node} the primary?`, "The present primary stops its application and sends its last commits first. The proxy holds requests meanwhile.",
      [["Make primary", "main", run(`${node} is the primary.`, `/api/v1/primary/move?to=${asked.node}`)]]];
    case "rebalance": return ["Spread leaders evenly?", "This cancels manual moves and drains.", [["Rebalance", "main", run("Leaders rebalanced.", "/api/v1/rebalance")]]];
    case "remove": return [`Permanently remove ${node} from the cluster?`,
      "The node id cannot be reused. Writes that the node has not yet replicated remain only in its database file.",
      [["Remove " + node, "danger", run(`${node} was removed.`, `/api/v1/remove?node=${asked.node}`)]]];
    case "restore": return [...(asked.merged
        ? ["Restore the lost columns?", "They replace their current values on all nodes, as a new write. Other columns stay. The current values are not saved in the conflict log."]
        : ["Restore the losing version?", "It replaces the current row on all nodes, as a new write. The current row is not saved in the conflict log."]),
      [["Restore", "main", run("Row restored.", `/api/v1/conflicts/restore?id=${asked.entry.id}&safe=true`)]]];
    case "sink": return [`Replay or remove the sink ${asked.sink}?`, "A replay delivers a snapshot of all rows, then new changes. Events already delivered are kept.",
      [["Replay", "main", run("Replay started.", `/api/v1/feed/replay?name=${asked.sink}&from=snapshot`)],
        ["Remove", "danger", run("Sink removed.", `/api/v1/feed/remove?name=${asked.sink}`)]]];
    case "verify": return ["Verify that all nodes have the same data?", "Verification reads all data on every node. Writes continue meanwhile.",
      [["Verify", "main", () => { close(); act((found) => found.report.equal ? `All nodes have the same ${found.report.directory ? `${count(found.report.files)} files` : `${count(found.report.rows)} rows`}.` : "Nodes differ or did not answer. Run marmot verify for details.",
        (tell) => work("/api/v1/verify", tell)); }]]];
    default: return [`Choose the leader of ${asked.log.name}`, "The node keeps the leadership until it fails or you rebalance.",
      asked.members.map((member) => {
        const possible = canLead(member) && member.node !== asked.log.leader;
        return [name(member.node), possible ? "main" : "", () => { close(); asked.move(asked.log, member.node); }, !possible];
      })];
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
  const [history, setHistory] = useState({ timesMillis: [], nodes: [], tables: [] });
  const heads = useRef([]); // the highest position in each of the last statuses; members report theirs a little later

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
        await loadSession();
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
        heads.current = [...heads.current, Math.max(-1, ...now.members.map((member) => member.position))].slice(-4);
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
    if (status) ask("GET", "/api/v1/history").then(setHistory, () => {}); // the verdict says that the node starts or does not answer
  }, [Boolean(status), Math.floor(stamp / 5)]);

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
  const started = status.members.length > 0;
  const hasData = started && status.database !== ""; // a witness and a node with a directory have none
  const mayOnData = (role) => may(role) && hasData;
  const mayOnFiles = (role) => may(role) && (hasData || Boolean(status.directory?.path));
  return h("main", { class: live ? "" : "stale" },
    h("div", { class: "top" }, h("img", { src: "icon.svg", alt: "" }), h("h1", {}, "Marmot"),
      h("span", { class: "cluster" }, status.cluster.replace(/ \(.*/, ""), ` · connected to ${name(status.node)} · version ${status.version}`),
      h("nav", {}, mayOnFiles("operator") && h("button", { onClick: () => setAsked({ kind: "verify" }) }, "Verify data"),
        mayOnFiles("admin") && h("a", { class: "button", href: "/api/v1/snapshot", download: "" }, "Download a backup"),
        session.csrfToken && h("button", { id: "logout", onClick: () => act("", () => ask("POST", "/logout").then(() => setStranger(true))) },
          `Log out ${session.user}`))),
    h(Verdict, { status, live }),
    h("section", { "aria-label": "Nodes" }, h("div", { class: "nodes" },
      status.members.map((member) => h(Member, { key: member.node, member, status, history, due: heads.current[0] ?? -1, open: setAsked })))),
    started && h(hasDirectory(status) ? DirectoryCharts : Charts, { history }),
    hasDirectory(status) && h(Directory, { status }),
    status.logs.length > 0 && h(Logs, { status, act, open: setAsked }),
    hasData && h(Tables, { status, history }),
    mayOnData("operator") && h(Kept, { status, act, open: setAsked, stamp: Math.floor(stamp / 30) }),
    mayOnData("operator") && h(Sinks, { act, open: setAsked, stamp }),
    h(Events, { events }),
    asked && h(Question, { asked, act, close: () => setAsked(null), key: JSON.stringify(asked) }),
    running && h("div", { class: "notice running" }, h("label", {}, `${running.what}: ${running.step} `,
        h("progress", running.total ? { value: running.done, max: running.total } : {})),
      h("button", { onClick: () => ask("POST", "/api/v1/jobs/cancel?id=" + running.id).catch((problem) => setNotice(problem.message)) }, "Cancel")),
    h("div", { role: "alert", class: notice && !running ? "notice" : "hidden" }, notice));
}

globalThis.preact.render(h(App), document.getElementById("app"));
