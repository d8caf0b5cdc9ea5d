"""Prints what Django and SQLAlchemy read from a file. Arguments: the file and the tables."""
import json
import sys
from typing import Any

import django
import sqlalchemy
from django.conf import settings
from django.db import connection


def by_django(tables: list[str]) -> dict[str, Any]:
    """As inspectdb and migrations ask."""
    reader = connection.introspection
    with connection.cursor() as cursor:
        return {"django tables": [name for name in reader.table_names(cursor) if not name.startswith("__marmot_")],
                **{f"django {table}": [reader.get_table_description(cursor, table), reader.get_relations(cursor, table),
                                       reader.get_constraints(cursor, table)] for table in tables}}


def by_sqlalchemy(path: str, tables: list[str]) -> dict[str, Any]:
    """As Alembic asks. Reflecting everything must work, Marmot's views included."""
    engine = sqlalchemy.create_engine(f"sqlite:///{path}")
    sqlalchemy.MetaData().reflect(engine, views=True)
    reader = sqlalchemy.inspect(engine)
    return {f"sqlalchemy {table}": [reader.get_columns(table), reader.get_pk_constraint(table),
                                    reader.get_foreign_keys(table), reader.get_unique_constraints(table),
                                    reader.get_check_constraints(table), reader.get_indexes(table)] for table in tables}


if __name__ == "__main__":
    settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": sys.argv[1]}})
    django.setup()
    print(json.dumps({**by_django(sys.argv[2:]), **by_sqlalchemy(sys.argv[1], sys.argv[2:])}, default=str))
