# Only for nodes of a site's role with saved folders. bootstrap/salt/role_files.py builds the program.
install the program of role-data:
  file.managed:
    - name: /usr/lib/utopia/role-data.pyz
    - source: salt://role-data/files/role-data.pyz
    - makedirs: True
    - mode: '0644'
    - show_changes: False
{%- for name, field in {'node.crt': 'certificate', 'node.key': 'key'}.items() %}

give role-data its {{ name }}:
  file.managed:
    - name: /etc/utopia-role-data/{{ name }}
    - contents_pillar: {{ field }}
    - makedirs: True
    - mode: '0600'
    - show_changes: False
{%- endfor %}

# It is read for each connection, so a change needs no restart.
configure role-data:
  file.managed:
    - name: /etc/utopia-role-data/config.json
    - source: salt://role-data/files/config.json
    - template: jinja
    - makedirs: True
{%- for unit in ['role-data@.service', 'role-data.socket'] %}

write the unit {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://role-data/files/{{ unit }}
    - template: jinja
{%- endfor %}

let systemd know the socket of role-data:
  units.reread:
    - name: role-data
    - units: [role-data.socket]

listen for the backup service:
  units.running:
    - name: role-data.socket
    - require:
      - file: install the program of role-data
      - file: configure role-data
      - file: write the unit role-data@.service
      - units: let systemd know the socket of role-data
    - watch:
      - file: write the unit role-data.socket
