name: guestbook-db
team: examples
port: 6379
private: true    # no route: applications that use it reach it at guestbook-db:6379
data: /data      # stays on one host, where the only instance always runs
memory: 128
