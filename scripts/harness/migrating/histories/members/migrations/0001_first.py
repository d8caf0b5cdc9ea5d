"""Creates the members."""
from django.db import migrations, models


class Migration(migrations.Migration):
    operations = [
        migrations.CreateModel("Member", [
            ("id", models.BigAutoField(primary_key=True)),
            ("name", models.CharField(max_length=100)),
        ]),
    ]
