{%- set flags = pillar.settings['mesos-agent'].flags %}
{%- set port = (pillar.firewall.ports['mesos-agent'] | selectattr('what', 'eq', 'mesos-agent data') | first).ports %}
{%- set folder = '/var/lib/utopia-data' %}

# Commands without a container see the files of the host, and a data folder can belong to their user.
close the data folders to the users of the host:
  file.directory:
    - name: {{ folder }}
    - mode: '0700'
    - follow_symlinks: True
{%- for name, field in {'node.crt': 'certificate', 'node.key': 'key'}.items() %}

give utopia-data its {{ name }}:
  file.managed:
    - name: /etc/utopia-data/{{ name }}
    - contents_pillar: {{ field }}
    - makedirs: True
    - mode: '0600'
    - show_changes: False
{%- endfor %}

# It is read for each connection, so a change needs no restart.
configure utopia-data:
  file.managed:
    - name: /etc/utopia-data/config.json
    - source: salt://mesos-agent/files/data.json
    - template: jinja
    - makedirs: True
    - context: {{ {'flags': flags} | json }}
{%- for unit in ['utopia-data.service', 'utopia-data.socket'] %}

write the unit {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://mesos-agent/files/{{ unit }}
    - template: jinja
    - context: {{ {'flags': flags, 'folder': folder, 'port': port} | json }}
{%- endfor %}

remove the unit that started a process for each connection:
  file.absent:
    - name: /etc/systemd/system/utopia-data@.service

let systemd know the socket of utopia-data:
  units.reread:
    - name: utopia-data
    - units: [utopia-data.socket, utopia-data.service]

listen for requests about data folders:
  units.running:
    - name: utopia-data.socket
    - require:
      - pkg: install mesos
      - file: configure utopia-data
      - file: write the unit utopia-data.service
      - units: let systemd know the socket of utopia-data
    - watch:
      - file: write the unit utopia-data.socket
