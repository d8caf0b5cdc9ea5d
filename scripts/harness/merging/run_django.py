"""Django's own users and sessions. Arguments: the file, how many users, what to do, and when to begin."""
import sys
import time
from typing import Any, Iterator

import django
from django.conf import settings
from django.contrib.auth import get_user_model
from django.contrib.auth.hashers import make_password
from django.core.management import call_command
from django.test import Client

RATE = 12  # users per second


def users(count: int, begin: float) -> Iterator[Any]:
    """Each at its time."""
    for number in range(count):
        time.sleep(max(0.0, begin + number / RATE - time.time()))
        yield get_user_model().objects.get(username=f"user{number}")


def run(count: int, action: str, begin: float) -> int:
    """How many users it has created or changed, how many logins met the old password, or how many have the new one."""
    model = get_user_model()
    if action == "create":
        call_command("migrate", verbosity=0)
        return len(model.objects.bulk_create(
            model(username=f"user{number}", password=make_password("old")) for number in range(count)))
    counted = 0
    for user in users(count, begin):
        if action == "change":
            user.set_password("new")
            user.save()
        if action == "login":
            stale = Client().login(username=user.username, password="old")
            if not stale and not Client().login(username=user.username, password="new"):
                Client().force_login(user)  # the password has changed between the two attempts
            counted += stale
        else:
            counted += user.check_password("new")
    return counted


if __name__ == "__main__":
    settings.configure(
        SECRET_KEY="only-for-this-check", USE_TZ=True,
        INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions"],
        PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
        DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": sys.argv[1],
                               "OPTIONS": {"transaction_mode": "IMMEDIATE", "timeout": 60}}})
    django.setup()
    print(run(int(sys.argv[2]), sys.argv[3], float(sys.argv[4]) if sys.argv[4:] else 0))
