"""Archive the WAL of our PostgreSQL databases, and give it back. The README of the service has the design."""
