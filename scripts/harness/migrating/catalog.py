"""The projects whose migration histories are checked. The scripts that run them are in the folder histories."""
from dataclasses import dataclass, field

from .. import pins

ONCE, STEPWISE = "once", "stepwise"


@dataclass(frozen=True)
class Project:
    """A project from a registry, unmodified."""
    name: str
    scripts: dict[str, tuple[str, ...]]  # run in this order, each with its packages
    proof: str  # a query that must give a true value on the plain file and on each node
    paces: tuple[str, ...] = (ONCE, STEPWISE)  # those that run unless --pace is given
    rows: int = 20  # seeded into each table
    values: dict[str, str] = field(default_factory=dict)  # see seeding.seed


EMPTY_PICKLE = "x'80047d942e'"
# Airflow always sets these nullable columns, and later revisions rely on that.
AIRFLOW_VALUES = {
    **{name: f"'{name}-' || :n" for name in ("dag_id", "task_id", "run_id", "conn_id", "conn_type", "key", "pool")},
    "execution_date": "datetime('2020-01-01', :n || ' hours') || '.000000'",
    "state": "CASE :n % 3 WHEN 0 THEN 'failed' ELSE 'success' END",
    "conf": EMPTY_PICKLE, "executor_config": EMPTY_PICKLE, "xcom.value": EMPTY_PICKLE,
}

PROJECTS = [
    Project("django-unique", {"run_django_unique.py": pins.WAGTAIL},
            "SELECT count(DISTINCT token) = 200 FROM members_member", rows=200),
    Project("wagtail", {"run_wagtail.py": pins.WAGTAIL},
            "SELECT count(*) = 1 FROM wagtailcore_site JOIN wagtailcore_page page ON page.id = root_page_id"
            " JOIN home_homepage ON page_ptr_id = page.id", paces=(ONCE,), rows=0),
    Project("mlflow", {"run_mlflow.py": pins.MLFLOW_SKINNY},
            "SELECT count(*) = 20 FROM latest_metrics JOIN runs USING(run_uuid)"),
    Project("jupyterhub", {"run_old_jupyterhub.py": pins.OLD_JUPYTERHUB, "run_jupyterhub.py": pins.JUPYTERHUB},
            "SELECT count(*) = 20 FROM spawners JOIN users ON users.id = user_id"),
    Project("airflow", {"run_airflow.py": pins.AIRFLOW},
            "SELECT count(*) = 20 FROM task_instance JOIN dag_run USING(dag_id, run_id)", paces=(ONCE,),
            values=AIRFLOW_VALUES),
]
