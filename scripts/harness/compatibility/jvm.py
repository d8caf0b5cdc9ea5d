"""A small web application with Flyway, Liquibase and Hibernate, each with default settings; see projects/jvm."""
import hashlib
import re
import shutil
from pathlib import Path

from ..tools import output
from .answers import Answers, Key
from .client import Client
from .driver import PROJECTS, Driver

PROJECT = PROJECTS / "jvm"


def _version(library: str) -> str:
    return str(re.findall(f"<{library}.version>([0-9.]*[0-9])", (PROJECT / "pom.xml").read_text(encoding="utf-8"))[0])


def _build_folder(packages: Path) -> Path:
    sources = b"".join(path.read_bytes() for path in sorted(PROJECT.rglob("*")) if path.is_file())
    return packages / f"jvm-{hashlib.sha256(sources).hexdigest()[:12]}"


class Jvm(Driver):
    """Flyway creates the authors, Liquibase the books, and Hibernate's `update` the reviews."""

    name, version = "jvm", "/".join(map(_version, ("hibernate", "flyway", "liquibase")))

    @classmethod
    def install(cls, packages: Path) -> None:
        folder = _build_folder(packages)
        if not (folder / "complete").exists():
            shutil.copytree(PROJECT, folder, dirs_exist_ok=True)
            output("mvn", "-B", "-q", "compile", "dependency:copy-dependencies", cwd=folder)
            (folder / "complete").touch()

    def start(self) -> None:
        folder = _build_folder(self.site.packages)
        self.environment |= {"LIQUIBASE_ANALYTICS_ENABLED": "false", "REDGATE_DISABLE_TELEMETRY": "true"}
        self.serve(self.name, ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
                               f"{folder}/target/classes:{folder}/src:{folder}/target/dependency/*", "Library",
                               f"jdbc:sqlite:{self.site.database}", str(self.port)], self.port)

    def write(self, batch: int) -> Answers:
        return {"migrations": self._ask("GET", "/migrations"), "created": self._ask("POST", f"/write?{batch}")}

    def read(self) -> Answers:
        return {"migrations": self._ask("GET", "/migrations"), "reviews": self._ask("GET", "/reviews")}

    def _ask(self, method: str, path: str) -> list[list[object]]:
        """The response has a row on each line, with tabs between values. `author#7` is a key."""
        return [[Key(found[1], int(found[2])) if (found := re.fullmatch(r"(\w+)#(\d+)", value)) else value
                 for value in line.split("\t")] for line in Client(self.port).send(method, path).splitlines()]
