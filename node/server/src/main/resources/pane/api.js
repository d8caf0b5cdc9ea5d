// Calls of the control API.
class Problem extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Who is logged in: user, role, and what proves that a change comes from this page. */
export let session = { user: "", role: "viewer", csrfToken: "" };
const ROLES = ["viewer", "operator", "admin"];
export const may = (role) => ROLES.indexOf(session.role) >= ROLES.indexOf(role);

export async function ask(method, path, headers = {}, signal = null) {
  let answer;
  let text;
  try {
    answer = await fetch(path, { method, signal, headers: { "X-CSRF-Token": session.csrfToken, ...headers } });
    text = await answer.text();
  } catch {
    throw new Problem(0, method === "GET" ? "The node does not answer." : "The node did not answer. The change may or may not have been made.");
  }
  if (answer.status === 401) throw new Problem(401, "Your login has ended. Log in again.");
  if (answer.status === 204) return {};
  const isJson = /^application\/(problem\+)?json/.test(answer.headers.get("Content-Type"));
  if (answer.ok && isJson) return JSON.parse(text);
  throw new Problem(answer.status, (isJson && JSON.parse(text).detail) || `Unexpected answer with HTTP status ${answer.status}; check the proxy in front of the node.`);
}

export async function loadSession(signal) {
  session = await ask("GET", "/api/v1/session", {}, signal);
}

/** Long work: the node says at once that it has begun, and later what came of it. */
export async function work(path, tell) {
  const { id } = await ask("POST", path, { Prefer: "respond-async" });
  for (;;) {
    const job = await ask("GET", "/api/v1/jobs?id=" + id);
    if (job.state === "DONE") return job.result;
    if (job.state === "FAILED") throw new Problem(job.problem.status, job.problem.detail);
    if (job.progress) tell({ ...job.progress, id });
    await new Promise((done) => setTimeout(done, 500));
  }
}
