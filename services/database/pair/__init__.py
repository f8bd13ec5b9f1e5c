"""Run PostgreSQL as one member of a pair, under Patroni. services/console/standby/README.md has the whole design."""
