"""Large directories: what their changes cost (measuring/directory.py), and real applications on them (main.py)."""
