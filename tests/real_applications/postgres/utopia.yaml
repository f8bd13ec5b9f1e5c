name: postgres
team: real
port: 5432
tcp: 15732
data: /var/lib/postgresql
