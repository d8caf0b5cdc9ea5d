"""Makes the token unique and required."""
import uuid

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("members", "0003_fill_token")]
    operations = [migrations.AlterField("Member", "token", models.UUIDField(default=uuid.uuid4, unique=True))]
