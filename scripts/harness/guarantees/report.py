"""The page of a run, in Markdown and in HTML."""
import html
import math
import pathlib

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
