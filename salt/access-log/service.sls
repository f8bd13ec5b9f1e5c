{%- set units = ['access-log.socket', 'access-log.service', 'access-log-sender.service'] %}
{%- for unit in units %}

write the unit {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://access-log/files/{{ unit }}
    - template: jinja
{%- endfor %}

reload the units of the access log:
  units.reread:
    - name: access-log
    - units: {{ units | json }}

# It holds the lines while its service restarts.
open the socket of the access log:
  units.running:
    - name: access-log.socket
    - require:
      - user: create the user of the access log
      - units: reload the units of the access log
    - watch:
      - file: write the unit access-log.socket
{%- for service in ['access-log', 'access-log-sender'] %}

start {{ service }}:
  units.running:
    - name: {{ service }}
    - require:
      - units: open the socket of the access log
    - watch:
      - file: write the unit {{ service }}.service
      - file: install the programs of the access log
{%- if loop.last %}
      - file: configure the sender of the access log
{%- endif %}
{%- endfor %}
