"""Checks of the change feed and of snapshot stores, with real servers: see docs/internals/testing.md."""
