{%- set retention = pillar.settings['elasticsearch-retention'] %}
{%- for unit in ['elasticsearch-retention.service', 'elasticsearch-retention.timer'] %}

write {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://elasticsearch-retention/files/{{ unit }}
    - template: jinja
    - context: {{ {'retention': retention} | json }}
    - require_in:
      - units: reload the units of elasticsearch-retention
      - units: delete old indices regularly
{%- endfor %}

reload the units of elasticsearch-retention:
  units.reread:
    - name: elasticsearch-retention
    - units: [elasticsearch-retention.service, elasticsearch-retention.timer]

delete old indices regularly:
  units.running:
    - name: elasticsearch-retention.timer
    - watch:
      - file: write elasticsearch-retention.timer
    - require:
      - file: install the program that deletes old indices
      - file: give elasticsearch's retention its password
      - file: configure elasticsearch's retention

repeat a failed run of elasticsearch-retention:
  units.retried:
    - name: elasticsearch-retention.service
    - require:
      - units: elasticsearch-retention.timer
