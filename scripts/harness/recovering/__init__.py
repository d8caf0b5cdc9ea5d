"""Follows docs/operations/restore.md on real servers, also through kills."""
