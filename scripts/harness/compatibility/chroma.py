"""Chroma's server, through its REST API. The driver supplies the vectors, so Chroma downloads no model.

Documents, metadata and the full-text index are in the SQLite file. Each collection's HNSW index is a folder beside it,
which Chroma saves after 1,000 records; until then the vectors are in a queue in the file. The driver copies the folder
of one large collection from copy to copy, as an operator would, and leaves those of the other two behind.
"""
import shutil
from pathlib import Path

from .. import pins
from ..tools import installed
from .answers import Answers
from .client import Client
from .driver import Driver, Site

RECORDS = {"small": 30, "copied": 600, "left": 600}  # in each batch
ANIMALS = ("marmot", "beaver", "otter")


class Chroma(Driver):
    """Three collections, with queries by metadata, by text and by vector."""

    name, version = "chroma", pins.version(pins.CHROMA[0])

    def __init__(self, site: Site) -> None:
        super().__init__(site)
        self.api = Client(self.port, "/api/v2/tenants/default_tenant/databases/default_database/collections")
        self.data = self.link_database("chroma.sqlite3")
        self.published: list[Path] = []  # the folders that `stop` copies to the shared folder

    @classmethod
    def install(cls, packages: Path) -> None:
        installed(*pins.CHROMA)

    def start(self) -> None:
        for folder in self.site.shared.iterdir():
            shutil.copytree(folder, self.data / folder.name, dirs_exist_ok=True)
        self.environment["ANONYMIZED_TELEMETRY"] = "False"
        self.serve(self.name, [f"{installed(*pins.CHROMA)}/chroma", "run", "--host=127.0.0.1", f"--port={self.port}",
                               f"--path={self.data}"], self.port)

    def stop(self) -> None:
        super().stop()
        for folder in self.published:
            shutil.copytree(folder, self.site.shared / folder.name, dirs_exist_ok=True)

    def write(self, batch: int) -> Answers:
        counts: Answers = {}
        for name, size in RECORDS.items():
            before = set(self.data.glob("*/"))
            collection = "/" + self.api.json("POST", "", {"name": name, "get_or_create": True})["id"]
            numbers = range(batch * size, (batch + 1) * size)
            self.api.json("POST", f"{collection}/add", {
                "ids": [f"r{n}" for n in numbers], "embeddings": [[n, n % 7] for n in numbers],
                "documents": [f"the {ANIMALS[n % 3]} of burrow {n}" for n in numbers],
                "metadatas": [{"tens": n // 10} for n in numbers]})
            self.api.json("POST", f"{collection}/update", {
                "ids": [f"r{numbers[1]}"], "documents": ["a marmot moved in"], "embeddings": [[numbers[1], 0.5]]})
            self.api.json("POST", f"{collection}/delete", {"ids": [f"r{numbers[3]}"]})
            counts[f"count of {name}"] = self.api.get(f"{collection}/count")
            if name == "copied":
                self.published += [path for path in set(self.data.glob("*/")) - before if path.is_dir()]
        return counts

    def read(self) -> Answers:
        answers: Answers = {}
        for name in RECORDS:
            collection = "/" + self.api.get(f"/{name}")["id"]
            by_text = self.api.json("POST", f"{collection}/get", {"where_document": {"$contains": "marmot"}})
            by_metadata = self.api.json("POST", f"{collection}/get", {"where": {"tens": 0}})
            by_vector = self.api.json("POST", f"{collection}/query", {"query_embeddings": [[2.2, 2]], "n_results": 3})
            answers |= {f"count of {name}": self.api.get(f"{collection}/count"),
                        f"full-text query of {name}": (len(by_text["ids"]), " ".join(by_text["ids"])),
                        f"metadata query of {name}": list(zip(by_metadata["ids"], by_metadata["documents"])),
                        f"vector query of {name}": by_vector["ids"]}
        return answers
