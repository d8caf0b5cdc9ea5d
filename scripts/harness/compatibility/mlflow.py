"""MLflow's tracking server and model registry, through their REST API. The artifacts are in the shared folder."""
from pathlib import Path
from typing import Any

from .. import pins
from ..tools import installed
from .answers import Answers, Key
from .client import Client
from .driver import Driver


class MLflow(Driver):
    """Experiments, runs with parameters, metrics and an artifact, and model versions."""

    name, version = "mlflow", pins.version(pins.MLFLOW[0])

    @classmethod
    def install(cls, packages: Path) -> None:
        installed(*pins.MLFLOW)

    def start(self) -> None:
        self.environment["MLFLOW_DISABLE_TELEMETRY"] = "true"
        self.serve(self.name, [f"{installed(*pins.MLFLOW)}/mlflow", "server", "--host=127.0.0.1", f"--port={self.port}",
                               "--workers=1", f"--backend-store-uri=sqlite:///{self.site.database}",
                               f"--artifacts-destination={self.site.shared}/artifacts"], self.port)

    def write(self, batch: int) -> Answers:
        api = Client(self.port, "/api/2.0/mlflow")
        experiment = api.json("POST", "/experiments/create", {"name": f"experiment{batch}"})["experiment_id"]
        api.json("POST", "/registered-models/create", {"name": f"model{batch}"})
        versions = []
        for number in range(3):
            run = api.json("POST", "/runs/create",
                           {"experiment_id": experiment, "run_name": f"run{batch}.{number}"})["run"]["info"]
            this = {"run_id": run["run_id"]}
            api.json("POST", "/runs/log-batch", this | {
                "params": [{"key": "depth", "value": str(number)}], "tags": [{"key": "draft", "value": "yes"}],
                "metrics": [{"key": "loss", "value": (number + 1) / (step + 1), "step": step, "timestamp": step}
                            for step in range(7)]})
            api.json("POST", "/runs/delete-tag", this | {"key": "draft"})
            api.json("POST", "/runs/update", this | {"status": "FINISHED"})
            Client(self.port).send("PUT", _notes(run), f"notes of {run['run_name']}".encode())
            versions.append(api.json("POST", "/model-versions/create", this | {
                "name": f"model{batch}", "source": run["artifact_uri"]})["model_version"]["version"])
        api.json("POST", "/registered-models/alias", {"name": f"model{batch}", "alias": "best", "version": versions[0]})
        return {"experiment": Key("experiment", int(experiment)), "model versions": versions}

    def read(self) -> Answers:
        api = Client(self.port, "/api/2.0/mlflow")
        experiments = api.json("POST", "/experiments/search", {"max_results": 100, "order_by": ["name"]})["experiments"]
        runs = api.json("POST", "/runs/search", {
            "experiment_ids": [each["experiment_id"] for each in experiments], "filter": "metrics.loss < 0.4",
            "order_by": ["attributes.run_name"]})["runs"]
        history = api.get(f"/metrics/get-history?metric_key=loss&max_results=100&run_id={runs[0]['info']['run_id']}")
        return {"experiments": [(Key("experiment", int(each["experiment_id"])), each["name"]) for each in experiments],
                "search": [(run["info"]["run_name"], run["info"]["status"], run["data"]) for run in runs],
                "metric history": sorted((each["step"], each["value"]) for each in history["metrics"]),
                "artifacts": [Client(self.port).send("GET", _notes(run["info"])) for run in runs],
                "models": [(model["name"], model["aliases"], [each["version"] for each in model["latest_versions"]])
                           for model in api.get("/registered-models/search")["registered_models"]]}


def _notes(run: dict[str, Any]) -> str:
    return f"/api/2.0/mlflow-artifacts/artifacts/{run['experiment_id']}/{run['run_id']}/artifacts/notes.txt"
