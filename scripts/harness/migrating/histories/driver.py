"""Shared by the scripts in this folder, each of which runs a project's own migrations in its virtual environment.

The environment names the file (DATABASE) and the pace (STEPWISE). A script reports to the check on its standard
output, and waits on its standard input while the check lets the cluster settle and seeds the tables.
"""
import os
import sys
from typing import Any, Callable

DATABASE = os.environ["DATABASE"]
URL = f"sqlite:///{DATABASE}"
STEPWISE = os.environ["STEPWISE"] == "yes"


def applied(count: int) -> None:
    """Reports that so many further migrations were applied."""
    print(f"\n@applied {count}", flush=True)


def pause() -> None:
    """Returns when the check has seeded the empty tables."""
    print("\n@pause", flush=True)
    sys.stdin.readline()


def alembic_revisions(config: Any) -> list[str]:
    """All revisions of an Alembic project, the oldest first."""
    from alembic.script import ScriptDirectory  # pylint: disable=import-outside-toplevel
    return [script.revision for script in ScriptDirectory.from_config(config).walk_revisions()][::-1]


def upgrade_to_head(revisions: list[str], current: str | None, upgrade: Callable[[str], object]) -> None:
    """Applies the revisions that follow `current`: in one call, or one by one with pauses."""
    remaining = revisions[revisions.index(current) + 1:] if current else revisions
    if STEPWISE:
        for revision in remaining[:-1]:
            upgrade(revision)
            pause()
    upgrade(remaining[-1])
    applied(len(remaining))


def django_migrate(*arguments: str) -> None:
    """Runs `manage.py migrate`; stepwise, it pauses after each migration."""
    # pylint: disable=import-outside-toplevel
    from django.core.management import call_command
    from django.core.management.commands.migrate import Command

    class Reporting(Command):
        """Reports each migration to the check."""

        def migration_progress_callback(self, action: str, migration: object = None, fake: bool = False) -> None:
            """Called by Django before and after each migration."""
            super().migration_progress_callback(action, migration, fake)
            if action == "apply_success":
                applied(1)
                if STEPWISE:
                    pause()

    call_command(Reporting(), *arguments, interactive=False)
