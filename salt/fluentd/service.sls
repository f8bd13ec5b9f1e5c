{%- from 'fluentd/files/plugins.jinja' import plugins %}
{%- set fluentd = pillar.settings.fluentd %}

write the fluentd unit:
  file.managed:
    - name: /etc/systemd/system/fluentd.service
    - source: salt://fluentd/files/fluentd.service
    - template: jinja
    - context: {{ {'fluentd': fluentd} | json }}
    - require:
      - log_shipper: replace rsyslog by fluentd

mark fluentd for a restart when it runs with old files:
  restart.marked:
    - name: fluentd
    - files:
      - /etc/systemd/system/fluentd.service
      - /etc/fluent/fluentd.conf
      - /etc/utopia/ca.crt
      - /usr/lib/utopia/log-shipper-prepare
      - /var/lib/dpkg/info/fluent-package.list
{%- for plugin in plugins %}
      - /etc/fluent/plugin/{{ plugin }}
{%- endfor %}

start fluentd:
  units.running:
    - name: fluentd
    - require:
      - fluent_package: install fluent-package
      - file: write the fluentd unit
      - file: configure fluentd
      - file: install the preparation of fluentd
      - file: create the folder of fluentd

wait until fluentd is ready:
  readiness.wait:
    - name: logs
    - unit: fluentd
    - require:
      - units: start fluentd

report whether fluentd waits for a restart:
  restart.pending:
    - name: fluentd
