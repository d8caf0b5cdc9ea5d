"""The plug-in that makes a node leave out a rule of the protocol. The shipped jar cannot do that by itself."""
import functools
import os
import pathlib

from ..node import SCRIPTS, marmot
from ..tools import output

PACKAGE = "dev.marmot.node.replication.order"
NODE = pathlib.Path(SCRIPTS).parent / "node"
SOURCE = NODE.joinpath("engine/src/test/java", *PACKAGE.split("."), "PlantedBug.java")


@functools.cache
def _plugin(home: str) -> str:
    """Compiles it; returns its class path."""
    marmot("--version")  # builds the jar if there is none
    classes = pathlib.Path(home, "planted")
    services = classes / "META-INF/services"
    services.mkdir(parents=True, exist_ok=True)
    (services / "dev.marmot.sqlite.ProtocolRules$Omissions").write_text(f"{PACKAGE}.PlantedBug\n", "utf-8")
    output("javac", "--release", "25", "-proc:none", "-cp", str(NODE / "target/marmot.jar"), "-d", str(classes),
           str(SOURCE))
    return os.path.abspath(classes)


def environment(home: str, rule: str) -> dict[str, str]:
    """The variables of a node that leaves out this rule."""
    return {"MARMOT_PLUGINS": _plugin(home), "JDK_JAVA_OPTIONS": f"-Dmarmot.planted.bug={rule}"}
