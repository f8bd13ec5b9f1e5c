{%- set log_canary = pillar.settings['log-canary'] %}
{%- set shipper = pillar.logs.shipper %}
{#- rsyslog writes its counters into a file; Fluentd publishes them on loopback. #}
{%- set group = 'log-shipper' if shipper == 'rsyslog' else '' %}
{#- If a switch fails, the old shipper keeps its report. #}
{%- set replaced = 'replace fluentd by rsyslog' if shipper == 'rsyslog' else 'replace rsyslog by fluentd' %}
{%- for kind in ['service', 'timer'] %}

write the {{ kind }} of the log canary:
  file.managed:
    - name: /etc/systemd/system/log-canary.{{ kind }}
    - source: salt://log-canary/files/log-canary.{{ kind }}
    - template: jinja
    - context: {{ {'seconds': log_canary.seconds, 'group': group} | json }}
    - require:
      - log_shipper: {{ replaced }}
{%- endfor %}

reload the units of the log canary:
  units.reread:
    - name: log-canary
    - units: [log-canary.service, log-canary.timer]
    - require:
      - file: write the service of the log canary
      - file: write the timer of the log canary

install the report of the log canary:
  file.managed:
    - name: /usr/lib/utopia/log-shipper-report
    - source: salt://{{ shipper }}/files/report
    - mode: '0755'
    - makedirs: True
    - require:
      - log_shipper: {{ replaced }}

start the log canary:
  units.running:
    - name: log-canary.timer
    - require:
      - file: write the service of the log canary
      - file: install the report of the log canary
    - watch:
      - file: write the timer of the log canary

repeat a failed run of log-canary:
  units.retried:
    - name: log-canary.service
    - require:
      - units: log-canary.timer
