name: uploads
team: trust
port: 8000
health: /
instances: 1
memory: 64
update: {watch: 0, stop: 1s}
