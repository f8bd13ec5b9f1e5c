{%- set alertmanager = pillar.settings.alertmanager %}

write the alertmanager unit:
  file.managed:
    - name: /etc/systemd/system/alertmanager.service
    - source: salt://alertmanager/files/alertmanager.service
    - template: jinja
    - context: {{ {'alertmanager': alertmanager} | json }}

mark alertmanager for a restart when it runs with old files:
  restart.marked:
    - name: alertmanager
    - files:
      - /etc/systemd/system/alertmanager.service
{%- if pillar.alerts.servers | length > 1 %}
      # It reads the CA for its peer only at the start.
      - /etc/alertmanager/gossip.yml
      - /etc/utopia/ca.crt
{%- endif %}

start alertmanager:
  units.running:
    - name: alertmanager
    - require:
      - pkg: install alertmanager
      - file: write the alertmanager unit
      - file: configure alertmanager
      - file: require a login for alertmanager

# Alertmanager reads certificate and login for each connection, so they need no reload.
reload alertmanager when its configuration is new:
  restart.reloaded:
    - name: alertmanager
    - files:
      - /etc/alertmanager/alertmanager.yml
    - require:
      - units: start alertmanager

wait until alertmanager is ready:
  readiness.wait:
    - name: alertmanager
    - require:
      - units: start alertmanager

report whether alertmanager waits for a restart:
  restart.pending:
    - name: alertmanager
