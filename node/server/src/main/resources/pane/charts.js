// Charts of the history that the node keeps.
import { h, name, time } from "./text.js";

const { useEffect, useRef } = globalThis.preactHooks;

const COLOURS = ["#0d9488", "#d97706", "#7c3aed", "#db2777", "#2563eb", "#65a30d"];
const HEIGHT = 190;
const FONT = "12px system-ui, sans-serif";
const ruler = document.createElement("canvas").getContext("2d");
ruler.font = FONT;

/** Units as [size, suffix], the largest first. */
const MILLIS = [[1000, " s"], [1, " ms"]];
const ROWS = [[1e6, "M"], [1000, "k"], [1, ""]];
const BYTES = [[1e9, " GB"], [1e6, " MB"], [1000, " kB"], [1, " B"]];

/** All ticks of an axis share the unit that suits the highest. */
function labels(ticks, units) {
  const [size, suffix] = units.find(([least]) => ticks.at(-1) >= least) ?? units.at(-1);
  return ticks.map((tick) => (tick / size).toLocaleString("en") + (tick ? suffix : ""));
}

const widest = (texts) => Math.ceil(Math.max(0, ...(texts ?? []).map((text) => ruler.measureText(text).width)));

/** From the first sample to the last, and at least a minute. */
function period(times) {
  const last = times.at(-1) ?? Date.now() / 1000;
  return [Math.min(times[0] ?? last, last - 60), last];
}

function options(width, nodes, units) {
  const style = getComputedStyle(document.documentElement);
  const axis = { font: FONT, stroke: style.getPropertyValue("--soft"), grid: { stroke: style.getPropertyValue("--line"), width: 1 }, ticks: { show: false } };
  const clock = (u, ticks, index, space, step) => ticks.map((at) => time(at * 1000).slice(0, step < 60 ? 8 : 5));
  const halfLabel = widest(["00:00:00"]) / 2 + 2;
  return {
    width, height: HEIGHT, padding: [10, halfLabel, 0, 0],
    legend: { live: false },
    axes: [{ ...axis, space: 75, size: 30, values: clock },
      { ...axis, values: (u, ticks) => labels(ticks, units), size: (u, texts) => Math.max(widest(texts) + 10, halfLabel) }],
    scales: { x: { range: (u) => period(u.data[0]) },
      y: { range: (u, low, high) => [0, Math.max(high || 0, units === BYTES ? 100 : 1) * 1.1] } },
    series: [{}, ...nodes.map((node, i) => ({ label: name(node), stroke: COLOURS[i % COLOURS.length], width: 2, points: { show: false } }))],
  };
}

function Chart({ title, history, field, units }) {
  const place = useRef(null);
  const plot = useRef(null);
  const nodes = history.nodes.map((series) => series.node);
  const data = () => [history.timesMillis.map((at) => at / 1000),
    ...history.nodes.map((series) => series[field].map((value) => (value < 0 ? null : value)))];
  useEffect(() => {
    plot.current = new globalThis.uPlot(options(place.current.clientWidth, nodes, units), data(), place.current);
    const sizes = new ResizeObserver(() => plot.current.setSize({ width: place.current.clientWidth, height: HEIGHT }));
    sizes.observe(place.current);
    return () => { sizes.disconnect(); plot.current.destroy(); };
  }, [nodes.join()]);
  useEffect(() => plot.current.setData(data()), [history]);
  return h("div", { class: "card chart" }, h("h2", {}, title), h("div", { ref: place }));
}

export function DirectoryCharts({ history }) {
  return h("section", { class: "charts", "aria-label": "Charts" },
    h(Chart, { title: "Confirmation time, p99", history, field: "confirmP99Millis", units: MILLIS }),
    h(Chart, { title: "Bytes sent per second", history, field: "capturedBytesPerSecond", units: BYTES }),
    h(Chart, { title: "Bytes yet to write", history, field: "missingBytes", units: BYTES }));
}

export function Charts({ history }) {
  return h("section", { class: "charts", "aria-label": "Charts" },
    h(Chart, { title: "Replication lag, p50", history, field: "lagP50Millis", units: MILLIS }),
    h(Chart, { title: "Replication lag, p99", history, field: "lagP99Millis", units: MILLIS }),
    h(Chart, { title: "Rows applied per second", history, field: "appliedPerSecond", units: ROWS }));
}
