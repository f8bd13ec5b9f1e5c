name: django
team: real
port: 8000
health: /health
uses: [postgres]
config:
  ALLOWED_HOSTS: django.localhost,django.local.utopia
  SECRET_KEY: example
  PGHOST: postgres.real
  PGPORT: 15732
  PGPASSWORD: example
