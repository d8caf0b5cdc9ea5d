// Text for people. Every element is made by the h of this file, so no name or value reaches the page unescaped.

// Control, direction and invisible characters. Joiners and variation selectors are part of the spelling
// after a letter of another script or an emoji, so they are escaped only after ASCII.
const SPELLING = "\\u200c|\\u200d|\\ufe0e|\\ufe0f";
const UNSAFE = new RegExp(
  `((?!${SPELLING})[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}\\p{Default_Ignorable_Code_Point}]|(?<!\\P{ASCII})(?:${SPELLING}))`, "u");
const SHORT_ESCAPES = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

/** As in JSON, and as the command line shows it. */
const escape = (character) => SHORT_ESCAPES[character] ??
  character.split("").map((unit) => "\\u" + unit.charCodeAt(0).toString(16).padStart(4, "0")).join("");

const pieces = (text, mark) => text.split(UNSAFE).map((piece, i) => (i % 2 ? mark(escape(piece)) : piece));

/** An escape is highlighted, so it differs from a backslash that is in the data. */
function visible(child) {
  if (Array.isArray(child)) return child.map(visible);
  return typeof child === "string" && UNSAFE.test(child)
    ? pieces(child, (escaped) => globalThis.preact.h("span", { class: "escape" }, escaped)) : child;
}

/** Preact's h, with unsafe characters escaped in text, tooltips and labels for screen readers. */
export function h(type, properties, ...children) {
  const safe = { ...properties };
  for (const key of typeof type === "string" ? ["title", "aria-label"] : []) {
    if (safe[key]) safe[key] = pieces(safe[key], String).join("");
  }
  return globalThis.preact.h(type, safe, ...children.map(visible));
}

export const count = (n) => Math.round(n).toLocaleString("en");
export const plural = (n, one, many) => `${count(n)} ${n === 1 ? one : many}`;

export function millis(value) {
  if (!value) return "–";
  return value < 1000 ? `${value < 10 ? value.toFixed(1) : Math.round(value)} ms` : duration(value);
}

export function duration(value) {
  const seconds = Math.round(value / 1000);
  if (seconds < 100) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  if (minutes < 100) return `${minutes} min`;
  const hours = Math.round(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} days`;
}

export function bytes(value) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${value < 10 && unit ? value.toFixed(1) : Math.round(value)} ${units[unit]}`;
}

export const time = (at) => new Date(at).toLocaleTimeString("en-GB");
export const name = (node) => "n" + node;
export const words = (constant) => constant.toLowerCase().replaceAll("_", " ");
export const rate = (value) => (value > 0 && value < 10 ? Math.max(value, 0.1).toFixed(1) : count(value));

/** A value of a column. */
export const shown = (value) => !value ? "–" : value.storageClass === "NULL" ? "NULL" : (value.hex ? "x" : "") + value.value + (value.truncated ? " …" : "");
export const listed = (values, show) => values.map((value, i) => [i > 0 && ", ", show(value)]);
export const rowKey = (key) => listed(key, (value) => [h("bdi", {}, value.column), " ", h("bdi", {}, shown(value))]);
