"""Items, then their notes, with bulk_create. Arguments: the file, a prefix for names, and how many items."""
import json
import random
import sys
import time
from typing import Any

import django
from django.conf import settings
from django.db import models

MOST_ROWS = 1_000
ROWS_PER_SECOND = 1_000  # so that the load lasts through many faults


def model(table: str, **fields: Any) -> Any:
    """One for a table that exists."""
    meta = type("Meta", (), {"app_label": "bulk", "db_table": table})
    return type(table, (models.Model,), {"__module__": __name__, "Meta": meta, "name": models.TextField(), **fields})


def create(table: Any, rows: list[Any]) -> list[Any]:
    """In a transaction of its own; prints the keys that Django was told."""
    created: list[Any] = table.objects.bulk_create(rows)
    print(json.dumps([(table.__name__, row.name, row.pk) for row in created]))
    time.sleep(len(rows) / ROWS_PER_SECOND)
    return created


def run(prefix: str, count: int) -> None:
    """The notes of each batch follow the items of the next one."""
    item, note = model("item"), model("note", item_id=models.BigIntegerField())
    sizes = random.Random(prefix)
    earlier: list[Any] = []
    done = 0
    while earlier or done < count:
        numbers = range(done, min(count, done + sizes.choice((1, MOST_ROWS, sizes.randint(1, MOST_ROWS)))))
        items = create(item, [item(name=f"{prefix}.{number}") for number in numbers])
        create(note, [note(name=row.name, item_id=row.pk) for row in earlier])
        earlier, done = items, done + len(items)


if __name__ == "__main__":
    settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": sys.argv[1],
                                              "OPTIONS": {"transaction_mode": "IMMEDIATE", "timeout": 120}}})
    django.setup()
    run(sys.argv[2], int(sys.argv[3]))
