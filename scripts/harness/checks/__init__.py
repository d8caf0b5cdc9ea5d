"""scripts/check: the one entry point of all checks.

table     every check with its command, packages, tiers and time budgets
packages  finds or installs what a check needs
runner    runs checks and reports their times
main      the command line
"""
