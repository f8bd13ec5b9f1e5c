name: watcher
team: examples
memory: 64
uses: [clock]
config:
  PAGES: http://clock:8080/ http://clock:8080/health
  EVERY: 10
