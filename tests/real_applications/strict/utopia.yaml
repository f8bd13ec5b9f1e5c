name: strict
team: real
port: 8080
memory: 64
user: app
entrypoint: python3 -m http.server
command: --directory $SERVED $PORT
update: {watch: 0}
data: /srv/one
files:
  /opt/tools/report: {source: report.sh, mode: "0555"}
secrets:
  KEY: {file: /home/app/.ssh/key, mode: "0600"}
config: {SERVED: /srv/one, URL: "db://app:${KEY}@db"}
release: {command: /opt/tools/report, entrypoint: [], config: {OWN: release}}
jobs:
  report: {command: /opt/tools/report, entrypoint: [], config: {OWN: job}, schedule: 0 3 1 1 *}
