"""Follows docs/operations/recovery.md#undo-a-mistake on real servers, also through kills."""
