{%- set prometheus = pillar.settings.prometheus %}

# The exporter of this node reads it, and reports which of them do not answer.
list the other hosts for prometheus:
  file.managed:
    - name: /etc/prometheus/hosts.json
    - source: salt://prometheus/files/hosts.json
    - template: jinja
    - mode: '0644'

write the prometheus unit:
  file.managed:
    - name: /etc/systemd/system/prometheus.service
    - source: salt://prometheus/files/prometheus.service
    - template: jinja
    - context: {{ {'prometheus': prometheus} | json }}

mark prometheus for a restart when it runs with old files:
  restart.marked:
    - name: prometheus
    - files:
      - /etc/systemd/system/prometheus.service

start prometheus:
  units.running:
    - name: prometheus
    - require:
      - pkg: install prometheus
      - file: write the prometheus unit
      - file: configure prometheus
      - file: write the alert rules of prometheus
      - file: require a login for prometheus

# Prometheus reads certificate, login and passwords for each connection, so they need no reload.
reload prometheus when its targets or rules are new:
  restart.reloaded:
    - name: prometheus
    - files:
      - /etc/prometheus/prometheus.yml
      - /etc/prometheus/rules.yml
    - require:
      - units: start prometheus

wait until prometheus is ready:
  readiness.wait:
    - name: prometheus
    - require:
      - units: start prometheus

report whether prometheus waits for a restart:
  restart.pending:
    - name: prometheus
