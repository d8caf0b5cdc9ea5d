"""The pure steps of a row's way, by JMH."""
import os
import pathlib
import subprocess

from ..node import SCRIPTS
from ..tools import output

SOURCE = "node/engine/src/test/java/dev/marmot/node/replication/apply/RowCosts.java"


def run(home, _):
    """JMH makes its harness here, so that the usual build need not."""
    root = os.path.dirname(SCRIPTS)
    output("mvn", "-B", "-q", "-pl", "node/engine", "-am", "compile",
           "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath",
           f"-Dmdep.outputFile={home}/path", cwd=root)
    path = f"{home}:{root}/node/engine/target/classes:{pathlib.Path(home, 'path').read_text('utf-8')}"
    output("javac", "-cp", path, "-processor", "org.openjdk.jmh.generators.BenchmarkProcessor", "-d", home, SOURCE,
           cwd=root)
    subprocess.run(["java", "-cp", path, "org.openjdk.jmh.Main", "-foe", "true"], check=True)
