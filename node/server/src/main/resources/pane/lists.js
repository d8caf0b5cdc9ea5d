// Lists that the page asks the node for. A list is empty only if the node has said so.
import { ask } from "./api.js";
import { h } from "./text.js";

const { useEffect, useRef, useState } = globalThis.preactHooks;

const PATIENCE_MILLIS = 10_000;
export const PAGE = 50;

/** Asks again whenever the stamp changes. Returns { answer }, { problem }, or {} while a new path is pending. */
export function useAnswer(path, stamp) {
  const [last, setLast] = useState({});
  const pending = useRef(null);
  useEffect(() => {
    if (pending.current?.path === path) return;
    const request = { path };
    pending.current = request;
    const settle = (result) => {
      if (pending.current !== request) return;
      pending.current = null;
      setLast({ path, ...result });
    };
    ask("GET", path, {}, AbortSignal.timeout(PATIENCE_MILLIS)).then((answer) => settle({ answer }), (problem) => settle({ problem }));
  }, [path, stamp]);
  return last.path === path ? last : {};
}

/** Stands in for an answer that is not there. */
export function Missing({ what, problem }) {
  return problem ? h("p", { class: "bad", role: "alert" }, `Cannot load ${what}: `, problem.message)
    : h("p", { class: "empty" }, `Loading ${what} …`);
}

/** pages: the cursors of the pages up to the one that is shown. next: that of the following page, if there is one. */
export function Pager({ pages, setPages, next, labels }) {
  return (pages.length > 1 || next !== undefined) && h("div", { class: "pager" },
    h("button", { class: "previous", disabled: pages.length === 1, onClick: () => setPages(pages.slice(0, -1)) }, labels[0]),
    h("span", { class: "empty" }, `page ${pages.length}`),
    h("button", { class: "next", disabled: next === undefined, onClick: () => setPages([...pages, next]) }, labels[1]));
}
