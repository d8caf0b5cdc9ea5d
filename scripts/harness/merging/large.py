"""A large transaction that meets a small concurrent write ends as a small transaction does."""
import time
from dataclasses import dataclass

from .trial import Outcome, Trial, application

ROWS = 300_000
SMALL = 100
PART = 20_000  # rows of a change set
# In all statements, @ stands for the names of one race's tables, and # for its number of rows.
SERIES = "WITH s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s LIMIT #)"


@dataclass(frozen=True)
class Race:
    """Node 1's transaction is ordered first. All of the rows must then pass the query."""
    schema: str
    first: str
    second: str
    query: str


TEAMS = f"""CREATE TABLE @_team(name TEXT PRIMARY KEY NOT NULL); INSERT INTO @_team VALUES('red');
CREATE TABLE @(id INTEGER PRIMARY KEY, team TEXT NOT NULL REFERENCES @_team ON UPDATE CASCADE);
CREATE INDEX @_by_team ON @(team); {SERIES} INSERT INTO @ SELECT i, 'red' FROM s"""
RACES = {
    "shift": Race(
        f"CREATE TABLE @(id INTEGER PRIMARY KEY, place INT NOT NULL UNIQUE); {SERIES} INSERT INTO @ SELECT i, i FROM s",
        "INSERT INTO @ VALUES(0, # + 1)", "UPDATE @ SET place=-place-1; UPDATE @ SET place=-place",
        "SELECT count(*) FROM @ WHERE place=id"),
    "rename": Race(
        TEAMS, "UPDATE @_team SET name='green'", "UPDATE @_team SET name='blue'",
        "SELECT count(*) FROM @ JOIN @_team ON name=team WHERE name='green'"),
    "import": Race(
        """CREATE TABLE @_customer(id INTEGER PRIMARY KEY, code TEXT UNIQUE);
        INSERT INTO @_customer VALUES(1, 'former');
        CREATE TABLE @(id TEXT PRIMARY KEY NOT NULL,
                       customer TEXT NOT NULL REFERENCES @_customer(code) DEFERRABLE INITIALLY DEFERRED);
        CREATE INDEX @_by_customer ON @(customer)""",
        "DELETE FROM @_customer",
        f"{SERIES} INSERT INTO @ SELECT 'order ' || i, 'acme' FROM s; INSERT INTO @_customer(code) VALUES('acme')",
        "SELECT count(*) FROM @ JOIN @_customer ON code=customer"),
}


def _sql(text: str, name: str, rows: int) -> str:
    return text.replace("@", f"{name}_{rows}").replace("#", str(rows))


def _seconds(trial: Trial, name: str, rows: int) -> float:
    """From the second commit until all nodes have applied it."""
    with application(trial.nodes[0]) as first, application(trial.nodes[1]) as second:
        first.executescript(_sql("BEGIN IMMEDIATE;" + RACES[name].first, name, rows))
        second.executescript(_sql("BEGIN IMMEDIATE;" + RACES[name].second, name, rows))
        first.execute("COMMIT")
        trial.await_sent(trial.nodes[0])
        second.execute("COMMIT")
    begun = time.monotonic()
    trial.await_applied(f"the {name} of {rows:,} rows")
    return time.monotonic() - begun


def large(trial: Trial) -> Outcome:
    """The time per row should not grow with the transaction."""
    most = trial.options.transaction
    sizes = [SMALL, most // 10, most] if most // 10 > PART else [SMALL, most]
    trial.begin(";".join(_sql(race.schema, name, rows) for name, race in RACES.items() for rows in sizes))
    remarks, problems = [], []
    for name, race in RACES.items():
        for rows in sizes:
            seconds = _seconds(trial, name, rows)
            remarks += [f"{name} of {rows:,} rows in {seconds:.0f} s"] if rows > SMALL else []
            if (right := trial.read(_sql(race.query, name, rows))[0][0]) != rows:
                problems.append(f"after the {name}, {right:,} of {rows:,} rows are right")
    return trial.outcome("; ".join(remarks), problems)
