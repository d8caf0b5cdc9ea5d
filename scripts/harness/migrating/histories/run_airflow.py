"""Airflow's metadata database, from an empty file, seeded at the schema of Airflow 1.10."""
import importlib
import os

from alembic import command

import driver

SEEDED_AT = "9635ae0956e7"

# Airflow reads its configuration when it is imported.
os.environ.update(AIRFLOW_HOME=os.getcwd(), AIRFLOW__DATABASE__SQL_ALCHEMY_CONN=driver.URL,
                  AIRFLOW__CORE__LOAD_EXAMPLES="False", AIRFLOW__USAGE_DATA_COLLECTION__ENABLED="False")
db = importlib.import_module("airflow.utils.db")
db.import_all_models()
config = db._get_alembic_config()  # pylint: disable=protected-access
revisions = driver.alembic_revisions(config)
command.upgrade(config, SEEDED_AT)
driver.applied(revisions.index(SEEDED_AT) + 1)
driver.pause()
driver.upgrade_to_head(revisions, SEEDED_AT, lambda revision: command.upgrade(config, revision))
