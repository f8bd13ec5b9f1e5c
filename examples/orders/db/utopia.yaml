name: orders-db
team: examples
owner: orders@example.com
port: 5432
tcp: 15433
data: /var/lib/postgresql
backup:
  command: rm -rf ~/backup && pg_basebackup --checkpoint=fast -D ~/backup/$(ls /etc/postgresql)/main
  folder: /var/lib/postgresql/backup
secrets: [PGPASSWORD]
