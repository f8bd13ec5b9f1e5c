"""Keep the second member of each database with a standby. Patroni elects the primary."""
