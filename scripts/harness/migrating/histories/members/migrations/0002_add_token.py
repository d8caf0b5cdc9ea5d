"""Adds the token, nullable at first."""
import uuid

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("members", "0001_first")]
    operations = [migrations.AddField("Member", "token", models.UUIDField(default=uuid.uuid4, null=True))]
