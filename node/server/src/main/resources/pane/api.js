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

export async function ask(method, path, headers = {}) {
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

export async function loadSession() {
  session = await ask("GET", "/api/v1/session");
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
