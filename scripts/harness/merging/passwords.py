"""In Django, a password change survives concurrent logins on other nodes."""
import os
import time
from pathlib import Path

from .. import pins
from ..network import CabledNode
from ..tools import installed, output
from .trial import Outcome, Trial

USERS = 1_000
START = 8  # seconds for Django to load


def python() -> str:
    """One that has Django."""
    return os.path.join(installed(*pins.DJANGO), "python")


def _run(node: CabledNode, *words: str) -> int:
    said = output(python(), str(Path(__file__).with_name("run_django.py")), node.db, str(USERS), *words)
    return int(said.split()[-1])


def django(trial: Trial) -> Outcome:
    """All three nodes take the same user at the same moment."""
    trial.begin("")
    _run(trial.nodes[0], "create")
    trial.settle()
    begin = str(time.time() + START)
    _, *concurrent = trial.under_faults(lambda node: _run(node, "change" if node.number == 1 else "login", begin))
    changed, logged_in = _run(trial.nodes[1], "check"), trial.read("SELECT count(last_login) FROM auth_user")[0][0]
    problems = [f"{USERS - count} {what} are lost" for what, count in (("passwords", changed), ("logins", logged_in))
                if count < USERS]
    return trial.outcome(f"{changed:,} of {USERS:,} passwords stay; {sum(concurrent):,} logins had not seen the change",
                         problems)
