"""Hand the WAL of PostgreSQL to the backup service, and recover from it. See services/backup/README.md."""
