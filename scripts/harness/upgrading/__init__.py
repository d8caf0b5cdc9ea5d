"""Checks of upgrades from earlier releases, with their own builds: see docs/internals/testing.md."""
