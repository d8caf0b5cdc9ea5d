"""The page of a run, in Markdown and in HTML."""
import html
import math
import pathlib
import shlex
import sys
from collections import Counter

MOST_PRINTED = 40
LIMITS = (1, 2, 3, 5, 7, 10, 15, 30, math.inf)
STYLE = "body{font:15px sans-serif;max-width:60em;margin:2em auto}td{padding:.1em 1em .1em 0;vertical-align:top}"


def histogram(recoveries):
    """Rows of a table."""
    counts = {f"{low} to {high} s" if high < math.inf else f"over {low} s":
              sum(low <= seconds < high for _, seconds in recoveries) for low, high in zip((0, *LIMITS), LIMITS)}
    most = max(1, *counts.values())
    kind, longest = max(recoveries, key=lambda one: one[1], default=("nothing", 0))
    return ({span: f"{'█' * math.ceil(30 * count / most)} {count}" for span, count in counts.items()}
            | {"the longest": f"{longest:.1f} s, after: {kind}"})


def conclude(run, tables):
    """Prints the tables and the verdict of a run, and writes its pages."""
    tables = tables | run.faults.recoveries.table()
    for title, counts in tables.items():
        print(f"{title}: " + "; ".join(f"{kind} {number}" for kind, number in counts.items()))
    told = [str(anomaly)[:2000] for anomaly in run.anomalies[:MOST_PRINTED]]
    verdict = "no anomaly"
    if told:
        verdict = f"{len(run.anomalies)} anomalies: {dict(Counter(anomaly.kind for anomaly in run.anomalies))}"
        print(*run.faults.log[-12:], *told, f"files, logs and journals: {run.cluster.home}", sep="\n")
    if run.chosen.report:
        write(run.chosen.report, f"Torture with seed {run.chosen.seed}: {verdict}", {
            "Again": {"command": shlex.join(["scripts/torture", *sys.argv[1:], f"--seed={run.chosen.seed}"])},
            "Anomalies": dict(enumerate(told, 1)), **tables, "Course": dict(enumerate(run.faults.log, 1))})
    print(verdict, flush=True)


def write(stem, title, tables):
    """tables: by their headings, each a mapping."""
    markdown = [f"# {title}"]
    page = [f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title><style>{STYLE}</style>',
            f"<h1>{title}</h1>"]
    for heading, table in tables.items():
        rows = [[html.escape(" ".join(str(cell).split()), quote=False).replace("|", "&#124;") for cell in row]
                for row in table.items()]
        if rows:
            markdown += ["", f"## {heading}", "", "| | |", "| --- | --- |", *(f"| {a} | {b} |" for a, b in rows)]
            page += [f"<h2>{heading}</h2><table>", *(f"<tr><td>{a}<td>{b}" for a, b in rows), "</table>"]
    for suffix, lines in ((".md", markdown), (".html", page)):
        pathlib.Path(stem + suffix).write_text("\n".join(lines) + "\n", "utf-8")
