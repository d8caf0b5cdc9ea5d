"""Foreign keys hold beside concurrent deletes, and beside tags that several nodes create."""
import random
import sqlite3
from collections import Counter

from ..network import CabledNode
from .trial import Outcome, Trial, application, paced, values

WRITES = 2_000  # on each node
RATE = 50  # per second and node
SCHEMA = """
CREATE TABLE post(id INTEGER PRIMARY KEY, created INT);
CREATE INDEX post_created ON post(created);
CREATE TABLE comment(id INTEGER PRIMARY KEY, post INT NOT NULL REFERENCES post ON DELETE CASCADE, body TEXT);
CREATE TABLE tag(id INTEGER PRIMARY KEY, name TEXT UNIQUE);
CREATE TABLE link(post INT REFERENCES post ON DELETE CASCADE, tag INT REFERENCES tag, PRIMARY KEY(post, tag));
"""


def _tag(db: sqlite3.Connection, post: int, name: str) -> None:
    db.execute("INSERT INTO tag(name) SELECT ?1 WHERE NOT EXISTS(SELECT 1 FROM tag WHERE name=?1)", (name,))
    db.execute("INSERT OR IGNORE INTO link SELECT ?, id FROM tag WHERE name=?", (post, name))


def parents(trial: Trial) -> Outcome:
    """A comment may go only with its post, and then a delete has seen it or the conflict log has it."""
    trial.begin(SCHEMA)

    def write(node: CabledNode) -> tuple[set[str], set[str], set[tuple[int, str]]]:
        chance = random.Random(node.number)
        written, deleted, tagged = set(), set(), set()
        with application(node) as db:
            for number in paced(WRITES, RATE):
                db.execute("BEGIN IMMEDIATE")
                newest = [key for (key,) in db.execute("SELECT id FROM post ORDER BY created DESC LIMIT 5")]
                choice = chance.random()
                if choice < 0.15 or not newest:
                    db.execute("INSERT INTO post(created) VALUES(?)", (number,))
                elif choice < 0.22:
                    post = chance.choice(newest)
                    deleted |= {body for (body,) in db.execute("SELECT body FROM comment WHERE post=?", (post,))}
                    db.execute("DELETE FROM post WHERE id=?", (post,))
                elif choice < 0.8:
                    written.add(f"{node.number}-{number}")
                    db.execute("INSERT INTO comment(post, body) VALUES(?, ?)",
                               (chance.choice(newest), f"{node.number}-{number}"))
                else:
                    link = chance.choice(newest), f"tag {number // 20}"
                    tagged.add(link)
                    _tag(db, *link)
                db.execute("COMMIT")
        return written, deleted, tagged

    written, deleted, tagged = (set().union(*sets) for sets in zip(*trial.under_faults(write)))
    kept = {body for (body,) in trial.read("SELECT body FROM comment")}
    logged = {values(entry).get("body") for entry in trial.lost("comment")}
    problems = [f"comment {body} is lost" for body in written - kept - deleted - logged]
    posts = {key for (key,) in trial.read("SELECT id FROM post")}
    links = set(trial.read("SELECT post, name FROM link JOIN tag ON tag.id=link.tag"))
    problems += [f"post {post} has lost {name}" for post, name in tagged - links if post in posts]
    reasons = Counter(entry["reason"] for entry in trial.nodes[0].conflicts())
    return trial.outcome(f"{len(kept):,} comments and {len(links):,} links stay;"
                         f" {reasons['ORPHANED']} orphans resolved, {reasons['DISPLACED']} tags displaced", problems)
