name: front
team: real
port: 8000
health: /
instances: 2
secrets: [API_KEY]
