"""Turns a Markdown page into shell steps, and compares their output with what the page shows. Runs nothing."""
import re
import shlex
from dataclasses import dataclass, replace
from pathlib import Path

TOKEN = re.compile(r"^ *<!-- check: (?P<verb>\w+) ?(?P<argument>[^\n]*?) -->$"
                   r"|^(?P<indent> *)```(?P<language>\w*)\n(?P<body>.*?)^(?P=indent)```$"
                   r"|^#+ (?P<heading>[^\n]+)$", re.MULTILINE | re.DOTALL)
# A block without a known language could hide commands from the check.
NOT_COMMANDS = {"text", "json", "yaml", "ini", "sql", "python", "ruby", "js", "go", "java"}
PORT_PREFIXES = ("601", "861", "800")


class PageError(Exception):
    """The page's blocks or directives are malformed."""


@dataclass(frozen=True)
class Step:
    """One code block. `skipped` is the reason why it cannot run; `shown` is the output that the page prints."""
    place: str
    section: str
    commands: str
    shown: str = ""
    skipped: str = ""


def steps_of(page: Path) -> list[Step]:
    """The steps of a page in order, with those of the sections that it includes."""
    text = page.read_text(encoding="utf-8")
    steps: list[Step] = []
    section = verb = argument = ""
    commands_end = -1
    for token in TOKEN.finditer(text):
        line = text.count("\n", 0, token.start()) + 1
        place = f"{page.name}:{line}"
        if verb and token["body"] is None:
            raise PageError(f"{place}: the directive `{verb}` above needs a code block")
        if token["heading"]:
            section = re.sub(r"[^\w\- ]", "", token["heading"].lower()).replace(" ", "-")
        elif token["verb"] == "include":
            steps += _included(page, token["argument"], place)
        elif token["verb"]:
            verb, argument = token["verb"], token["argument"]
        else:
            body = re.sub(f"(?m)^{token['indent']}", "", token["body"])
            if verb or token["language"] == "sh":
                steps.append(_directed(Step(place, section, body), verb, argument))
                verb, commands_end = "", token.end()
            elif token["language"] not in NOT_COMMANDS:
                raise PageError(f"{place}: mark commands as `sh` and output as `text`")
            elif token["language"] == "text" and steps and not text[commands_end:token.start()].strip():
                steps[-1] = replace(steps[-1], shown=body)
    return steps


def _included(page: Path, link: str, place: str) -> list[Step]:
    file, _, section = link.partition("#")
    steps = [step for step in steps_of(page.parent / file) if step.section == section]
    if not steps:
        raise PageError(f"{place}: {link} has no commands")
    return steps


def _directed(step: Step, verb: str, argument: str) -> Step:
    if not verb:
        return step
    if verb not in ("skip", "by", "save", "append") or not argument:
        raise PageError(f"{step.place}: expected `skip REASON`, `by CHECK`, `save FILE` or `append FILE`")
    if verb == "skip":
        return replace(step, skipped=argument)
    if verb == "by":
        return replace(step, skipped=f"scripts/check {argument} runs it")
    redirection = ">" if verb == "save" else ">>"
    return replace(step, commands=f"printf %s {shlex.quote(step.commands)} {redirection} {shlex.quote(argument)}\n")


def with_ports(commands: str, first_port: int) -> str:
    """Moves the manual's ports 601x, 861x and 800x to the thirty ports from `first_port`, a multiple of ten."""
    for offset, prefix in enumerate(PORT_PREFIXES):
        commands = commands.replace(f"localhost:{prefix}", f"localhost:{first_port // 10 + offset}")
    return commands


def missing_lines(shown: str, output: str) -> list[str]:
    """The shown lines that the output lacks, in this order. Numbers and spacing may differ; `...` matches anything."""
    missing = []
    lines = [_normalized(line) for line in output.splitlines()]
    for line in shown.splitlines():
        pattern = ".*".join(re.escape(part.strip()) for part in _normalized(line).split("..."))
        if pattern in ("", ".*"):
            continue
        found = next((index for index, actual in enumerate(lines) if re.fullmatch(pattern, actual)), None)
        if found is None:
            missing.append(line)
        else:
            lines = lines[found + 1:]
    return missing


def _normalized(line: str) -> str:
    return " ".join(re.sub(r"\d+([.,]\d+)*", "0", line).split())
