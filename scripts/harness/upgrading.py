"""The command scripts/check-upgrade."""
import os
import subprocess

from . import command
from .cluster import Cluster, new_nodes
from .measuring.writers import TABLE, Writers
from .node import LAUNCHER, SCRIPTS


def build(commit, folder):
    """The launcher of another commit, which has built its jar."""
    os.makedirs(folder)
    sources = subprocess.run(["git", "archive", commit], cwd=os.path.dirname(SCRIPTS), stdout=subprocess.PIPE,
                             check=True).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=sources, check=True)
    launcher = os.path.join(folder, "scripts", "marmot")
    subprocess.run([launcher, "--version"], check=True)
    return launcher


def main():
    """scripts/check-upgrade."""
    parser = command.parser("check-upgrade", """\
Builds another commit, starts three nodes of it, and replaces one after the other by this version while applications
write and change the schema. Exit code 0: the versions replicated with each other, and nothing was lost.""")
    parser.add_argument("commit", nargs="?", default="HEAD~1", help="the older version (%(default)s)")
    options = parser.parse_args()
    with command.folder(options.dir, "upgrade") as home:
        old = build(options.commit, os.path.join(home, "old"))
        nodes = new_nodes(home, 3, "--shards=2")
        for node in nodes:
            node.launcher = old
            node.create(TABLE)
        with Cluster(nodes) as cluster:
            cluster.start()
            with Writers(nodes, 0.02) as writers:
                for node in nodes:
                    node.stop()
                    node.launcher = LAUNCHER
                    node.start()
                    cluster.await_ready()
                    for author in nodes:
                        author.create(f"CREATE TABLE by_{author.number}_after_{node.number}(id INTEGER PRIMARY KEY)")
                        author.ask("/api/v1/barrier?timeout=60s", 70, "POST")
                    print(f"  {node.name} is upgraded, and replicates with the others")
            writers.expect_everywhere(nodes[0])
