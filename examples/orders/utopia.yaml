name: orders
team: examples
owner: orders@example.com
port: 8000
health: /health
instances: 2
memory: 192
databases: {DATABASE_URL: postgres}
release: django-admin migrate
processes:
  worker: {command: django-admin confirm, memory: 96}
jobs:
  nightly:
    command: django-admin expire
    schedule: "30 2 * * *"
    timezone: Europe/Berlin
    timeout: 10m
    retries: 2
