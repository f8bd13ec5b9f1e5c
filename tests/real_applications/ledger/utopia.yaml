name: ledger
team: trust
port: 8000
health: /
instances: 1
memory: 96
update: {watch: 0, stop: 1s}
databases:
  POSTGRES: {engine: postgres, version: 15}
  MARIADB: {engine: mariadb, version: "10.11"}
