// The web UI. It displays /api/v1/stream and /api/v1/history, and makes changes only through /api/v1.
import { ask, loadSession, may, session, work } from "./api.js";
import { Charts, DirectoryCharts } from "./charts.js";
import { canLead, Logs, Member } from "./cluster.js";
import { Conflicts, restoreQuestion } from "./conflicts.js";
import { changeSink, Held, Sinks, Tables } from "./data.js";
import { Directory, hasDirectory } from "./directory.js";
import { role, Verdict } from "./health.js";
import { Missing, useAnswer } from "./lists.js";
import { count, h, name, time } from "./text.js";

const { useEffect, useRef, useState } = globalThis.preactHooks;

const SILENCE_MILLIS = 4000;
const REOPEN_MILLIS = 20_000;
const KEPT_EVENTS = 1000; // as many as the node keeps
const SLOW = 5; // long lists are asked for once in so many statuses, and after an action
const NO_HISTORY = { missing: true, timesMillis: [], nodes: [], tables: [] };

/** The stream does not say that there are no events. */
function NoEvents({ stamp }) {
  const { answer, problem } = useAnswer("/api/v1/events?limit=1", stamp);
  return answer?.events.length === 0 ? h("p", { class: "empty" }, "No events yet.") : h(Missing, { what: "the events", problem });
}

function Events({ events, stamp }) {
  return h("section", { "aria-labelledby": "events" }, h("header", {}, h("h2", { id: "events" }, "Events on this node"),
      events.length === KEPT_EVENTS && h("span", { class: "empty" }, `The newest ${count(KEPT_EVENTS)}. The node's log has the older ones.`)),
    h("div", { class: "card" }, events.length === 0 ? h(NoEvents, { stamp })
      : h("ul", { class: "events", tabIndex: 0, "aria-label": "events, newest first" }, events.map((event) => h("li", { key: event.id },
          h("time", {}, time(event.timeMillis)),
          h("div", {}, h("span", { class: event.level === "INFO" ? "" : event.level === "WARN" ? "warn" : "bad" }, event.what),
            event.details && h("div", { class: "details" }, event.details)))))));
}

// --- what has to be confirmed --------------------------------------------------------------------

/** What the status says of the node or Raft group that a question is about. */
function subject(asked, status) {
  const member = status.members.find((one) => one.node === asked.node);
  return JSON.stringify([member && [member.reachable, member.address, role(status, member)], status.logs.find((log) => log.log === asked.log?.log)?.leader]);
}

/** Returns the title, the explanation, the buttons, and perhaps details. */
function questions(asked, status, act, close) {
  const node = asked.node && name(asked.node);
  const answer = (done, what) => () => { close(); act(done, what); };
  const run = (done, path) => answer(done, (tell) => work(path, tell));
  switch (asked.kind) {
    case "drain": return [`Move all leaders off ${node}?`, "The node keeps replicating. It leads no Raft group until you rebalance or restart it. A primary hands over.",
      [["Drain", "main", run(`${node} is drained.`, `/api/v1/drain?node=${asked.node}`)]]];
    case "primary": return [`Make ${node} the primary?`, "The present primary stops its application and sends its last commits first. The proxy holds requests meanwhile.",
      [["Make primary", "main", run(`${node} is the primary.`, `/api/v1/primary/move?to=${asked.node}`)]]];
    case "rebalance": return ["Spread leaders evenly?", "This cancels manual moves and drains.", [["Rebalance", "main", run("Leaders rebalanced.", "/api/v1/rebalance")]]];
    case "remove": return [`Permanently remove ${node} from the cluster?`,
      "The node id cannot be reused. A running node must first send all its writes. If it is down, its unsent writes remain only on its disk.",
      [["Remove " + node, "danger", run(`${node} was removed.`, `/api/v1/remove?node=${asked.node}`)]]];
    case "restore": return restoreQuestion(asked, answer);
    case "sink": return [`Replay or remove the sink ${asked.sink.name}?`,
      `It delivers to ${asked.sink.target}. A replay delivers a snapshot of all rows, then new changes. Events already delivered are kept.`,
      [["Replay", "main", answer("Replay started.", () => changeSink(asked.sink, "replay", "&from=snapshot"))],
        ["Remove", "danger", answer("Sink removed.", () => changeSink(asked.sink, "remove"))]]];
    case "verify": return ["Verify that all nodes have the same data?", "Verification reads all data on every node. Writes continue meanwhile.",
      [["Verify", "main", () => { close(); act((found) => found.report.equal ? `All nodes have the same ${found.report.directory ? `${count(found.report.files)} files` : `${count(found.report.rows)} rows`}.` : "Nodes differ, keep rows to themselves, or did not answer. Run marmot verify for details.",
        (tell) => work("/api/v1/verify", tell)); }]]];
    default: return [`Choose the leader of ${asked.log.name}`, "The node keeps the leadership until it fails or you rebalance.",
      status.members.map((member) => {
        const possible = canLead(member) && member.node !== asked.log.leader;
        return [name(member.node), possible ? "main" : "", () => { close(); asked.move(asked.log, member.node); }, !possible];
      })];
  }
}

function Question({ asked, status, live, act, close }) {
  const dialog = useRef(null);
  const [shown] = useState(subject(asked, status));
  useEffect(() => dialog.current.showModal(), []);
  const [title, more, answers, details] = questions(asked, status, act, close);
  const outdated = !live ? "The page is out of date. Wait until the node answers again."
    : shown !== subject(asked, status) && `${asked.node ? name(asked.node) : "The leader"} has changed since this was shown. Cancel, and look again.`;
  return h("dialog", { ref: dialog, onClose: close, "aria-labelledby": "question" }, h("h2", { id: "question" }, title), h("p", {}, more), details,
    outdated && h("p", { class: "bad", role: "alert" }, outdated),
    h("div", { class: "buttons" }, h("button", { onClick: close }, "Cancel"),
      answers.map(([words, mood, onClick, disabled]) => h("button", { key: words, class: mood, onClick, disabled: disabled || Boolean(outdated) }, words))));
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

/** Follows the node's stream. A stream that ends or falls silent is opened again, unless the login has ended. */
function useStream(loggedOut) {
  const [seen, setSeen] = useState({ status: null, at: 0, stamp: 0, heads: [] }); // heads: the highest position in each of the last statuses
  const [live, setLive] = useState(true);
  const [events, setEvents] = useState([]);
  const [refusal, setRefusal] = useState("");
  useEffect(() => {
    let stream;
    let timer;
    let ended = false;
    const after = (millis, then) => {
      clearTimeout(timer);
      if (!ended) timer = setTimeout(then, millis);
    };
    const lost = () => {
      stream?.close();
      setLive(false);
      after(1000, listen);
    };
    const watch = () => after(SILENCE_MILLIS, () => { setLive(false); after(REOPEN_MILLIS, lost); });
    const heard = (status) => {
      const head = Math.max(-1, ...status.members.map((member) => member.position));
      setSeen((before) => ({ status, at: Date.now(), stamp: before.stamp + 1, heads: [...before.heads, head].slice(-4) }));
      setLive(true);
      watch();
    };
    async function listen() {
      watch();
      try {
        await loadSession(AbortSignal.timeout(REOPEN_MILLIS));
      } catch (problem) {
        if (problem.status === 401) {
          loggedOut();
        } else if (problem.status === 403) { // another user of the server
          clearTimeout(timer);
          setLive(false);
          setRefusal(problem.message);
        } else {
          lost();
        }
        return;
      }
      if (ended) return;
      setEvents([]);
      stream = new EventSource("/api/v1/stream");
      stream.addEventListener("status", (message) => heard(JSON.parse(message.data)));
      stream.addEventListener("event", (message) => setEvents((before) => [JSON.parse(message.data), ...before].slice(0, KEPT_EVENTS)));
      stream.onerror = lost;
    }
    listen();
    return () => { ended = true; clearTimeout(timer); stream?.close(); };
  }, []);
  return { ...seen, live, events, refusal };
}

function Cluster({ status, at, stamp: statuses, heads, live, events, loggedOut }) {
  const [actions, setActions] = useState(0);
  const [asked, setAsked] = useState(null);
  const [notice, setNotice] = useState({});
  const [running, setRunning] = useState(null);
  const stamp = statuses + actions;
  const slowStamp = Math.floor(statuses / SLOW) + actions;
  const { answer: history = NO_HISTORY, problem: noHistory } = useAnswer("/api/v1/history", slowStamp);

  useEffect(() => {
    const end = notice.passing && setTimeout(() => setNotice({}), 6000);
    return () => clearTimeout(end);
  }, [notice]);

  const failed = (problem) => setNotice({ text: problem.message, failure: true });
  const act = async (done, what) => {
    setNotice({ text: "Working …" });
    try {
      const found = await what(setRunning);
      setNotice({ text: typeof done === "function" ? done(found) : done, passing: true });
    } catch (problem) {
      failed(problem);
    }
    setRunning(null);
    setActions((before) => before + 1);
  };

  const started = status.members.length > 0;
  const hasData = started && status.database !== ""; // a witness and a node with a directory have none
  const mayOnFiles = (least) => may(least) && (hasData || Boolean(status.directory?.path));
  const lists = { status, act, open: setAsked, stamp, slowStamp };
  return h("main", { class: live ? "" : "stale" },
    !live && h("p", { id: "stale", role: "alert" }, `Out of date: ${name(status.node)} has not answered since ${time(at)}. Reconnecting …`),
    h("div", { class: "top" }, h("img", { src: "icon.svg", alt: "" }), h("h1", {}, "Marmot"),
      h("span", { class: "cluster" }, status.cluster.replace(/ \(.*/, ""), ` · connected to ${name(status.node)} · version ${status.version}`),
      h("nav", {}, mayOnFiles("operator") && h("button", { disabled: !live, onClick: () => setAsked({ kind: "verify" }) }, "Verify data"),
        mayOnFiles("admin") && h("a", { class: "button", href: "/api/v1/snapshot", download: "" }, "Download a backup"),
        session.csrfToken && h("button", { id: "logout", onClick: () => act("", () => ask("POST", "/logout").then(loggedOut)) },
          `Log out ${session.user}`))),
    h(Verdict, { status, live }),
    h("fieldset", { disabled: !live },
      h("section", { "aria-label": "Nodes" }, h("div", { class: "nodes" }, // members report their positions a little later
        status.members.map((member) => h(Member, { key: member.node, member, status, history, due: heads[0], open: setAsked })))),
      started && (history.missing ? h("section", { class: "card", "aria-label": "Charts" }, h(Missing, { what: "the history", problem: noHistory }))
        : h(hasDirectory(status) ? DirectoryCharts : Charts, { history })),
      hasDirectory(status) && h(Directory, { status }),
      status.logs.length > 0 && h(Logs, { status, act, open: setAsked }),
      hasData && h(Tables, { status, history }),
      hasData && may("operator") && [h(Conflicts, lists), h(Held, lists), h(Sinks, lists)],
      h(Events, { events, stamp })),
    asked && h(Question, { asked, status, live, act, close: () => setAsked(null), key: JSON.stringify(asked) }),
    running && h("div", { class: "notice running" }, h("label", {}, `${running.what}: ${running.step} `,
        h("progress", running.total ? { value: running.done, max: running.total } : {})),
      h("button", { onClick: () => ask("POST", "/api/v1/jobs/cancel?id=" + running.id).catch(failed) }, "Cancel")),
    h("div", { role: "alert", class: notice.text && !running ? "notice" : "hidden" }, h("span", {}, notice.text),
      notice.failure && h("button", { onClick: () => setNotice({}) }, "Close")));
}

function Connected({ loggedOut }) {
  const stream = useStream(loggedOut);
  return stream.status && !stream.refusal ? h(Cluster, { ...stream, loggedOut })
    : h("p", { class: "empty" }, stream.refusal || (stream.live ? "Connecting …" : "The node sends no status. Reconnecting …"));
}

/** A logout drops everything that the page has shown. */
function App() {
  const [stranger, setStranger] = useState(false);
  return stranger ? h(Login, { done: () => setStranger(false) }) : h(Connected, { loggedOut: () => setStranger(true) });
}

globalThis.preact.render(h(App), document.getElementById("app"));
