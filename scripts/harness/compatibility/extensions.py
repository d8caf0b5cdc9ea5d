"""The command scripts/check extensions: a schema that needs sqlite-vec, on a cluster and on a plain file."""
import sys
from pathlib import Path

from .. import command, pins
from ..cluster import Cluster, new_nodes
from ..migrating.single_writer import node_problems, settle
from ..tools import installed, output

SETTLE_LIMIT = 60  # seconds
STEPS = ["""CREATE TABLE document(id INTEGER PRIMARY KEY, vector TEXT);
            CREATE INDEX by_length ON document(vec_length(vector));
            CREATE VIRTUAL TABLE nearby USING vec0(vector float[2]);
            CREATE TRIGGER added AFTER INSERT ON document
              BEGIN INSERT INTO nearby(rowid, vector) VALUES(new.id, new.vector); END;
            CREATE TRIGGER removed AFTER DELETE ON document BEGIN DELETE FROM nearby WHERE rowid = old.id; END;
            INSERT INTO document VALUES(1, '[1,1]')""",
         "INSERT INTO document VALUES(2, '[5,5]'), (3, '[9,9]'), (4, '[7,7]')",
         "DELETE FROM document WHERE id = 4"]
QUESTIONS = """SELECT rowid, distance FROM nearby WHERE vector MATCH '[6,6]' AND k = 5;
               SELECT id FROM document INDEXED BY by_length WHERE vec_length(vector) = 2;
               PRAGMA integrity_check"""


def problems(home: str, library: Path) -> list[str]:
    """Runs the steps on node 1, and compares the answers of both nodes with those of a plain file."""
    def sql(database: str, statements: str) -> str:
        return str(output("sqlite3", "-bail", "-cmd", ".timeout 9000", "-cmd", f".load {library}", database,
                          statements))

    plain = str(Path(home, "plain.db"))
    nodes = new_nodes(home, 2, f"--load-extension={library}")
    for node in nodes:
        Path(node.db).touch()
    found: list[str] = []
    with Cluster(nodes) as cluster:
        cluster.start()
        for step in STEPS:
            sql(plain, step)
            sql(nodes[0].db, step)
            found += settle(nodes, SETTLE_LIMIT)
            expected = sql(plain, QUESTIONS)
            found += [f"{node.name} answers {answer!r} instead of {expected!r}"
                      for node in nodes if (answer := sql(node.db, QUESTIONS)) != expected]
        return found + node_problems(nodes)


def main() -> None:
    """scripts/check extensions."""
    chosen = command.parser("check extensions", """\
Installs sqlite-vec, and checks that a vector index which triggers fill answers on two nodes as on a plain file.

Needs the built jar and sqlite3. Exit code 0: it does.""").parse_args()
    library = next(Path(installed(*pins.SQLITE_VEC)).parent.glob("lib/*/site-packages/sqlite_vec/vec0.*"))
    with command.folder(chosen.dir, "check") as home:
        if found := problems(home, library):
            sys.exit("\n".join(found))
    print("ok")
