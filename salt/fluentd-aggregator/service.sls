{%- set fluentd = pillar.settings.fluentd %}
{%- set aggregator = pillar.settings['fluentd-aggregator'] %}

write the fluentd-aggregator unit:
  file.managed:
    - name: /etc/systemd/system/fluentd-aggregator.service
    - source: salt://fluentd-aggregator/files/fluentd-aggregator.service
    - template: jinja
    - context: {{ {'user': fluentd.user, 'aggregator': aggregator} | json }}

mark fluentd-aggregator for a restart when it runs with old files:
  restart.marked:
    - name: fluentd-aggregator
    - files:
      - /etc/systemd/system/fluentd-aggregator.service
      - /etc/fluent/aggregator.conf
      - /etc/fluent/tls/node.crt
      - /etc/fluent/tls/node.key
      - /etc/utopia/ca.crt
      - /var/lib/dpkg/info/fluent-package.list

start fluentd-aggregator:
  units.running:
    - name: fluentd-aggregator
    - require:
      - fluent_package: install fluent-package
      - file: write the fluentd-aggregator unit
      - file: configure fluentd-aggregator
      - file: create the folder of fluentd-aggregator

wait until fluentd-aggregator is ready:
  readiness.wait:
    - name: log-aggregator
    - unit: fluentd-aggregator
    - require:
      - units: start fluentd-aggregator

report whether fluentd-aggregator waits for a restart:
  restart.pending:
    - name: fluentd-aggregator
