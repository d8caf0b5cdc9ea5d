"""Follows docs/guides/production.md on three machines with systemd."""
