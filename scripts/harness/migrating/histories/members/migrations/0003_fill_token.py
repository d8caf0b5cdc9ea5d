"""Gives each member a token of its own."""
import uuid
from typing import Any

from django.db import migrations


def fill(apps: Any, _: object) -> None:
    for member in apps.get_model("members", "Member").objects.all():
        member.token = uuid.uuid4()
        member.save(update_fields=["token"])


class Migration(migrations.Migration):
    dependencies = [("members", "0002_add_token")]
    operations = [migrations.RunPython(fill)]
