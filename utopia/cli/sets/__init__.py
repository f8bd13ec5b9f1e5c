"""Plan, deploy and remove all applications of a folder together: `--all`."""
