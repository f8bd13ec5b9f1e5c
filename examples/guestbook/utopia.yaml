name: guestbook
team: examples
port: 8080
health: /health
instances: 2
memory: 64
uses: [guestbook-db]    # this is also its host name
config:
  DATABASE: redis://guestbook-db:6379
