{%- set names = pillar.settings['container-names'] %}
{%- set files = {
  'edge-names': 'install the program that finds applications',
  'container-names': 'configure the name server for containers',
} %}
{%- for unit in files %}

write the {{ unit }} unit:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}.service
    - source: salt://container-names/files/{{ unit }}.service
    - template: jinja
    - context: {{ {'names': names} | json }}
    - require_in:
      - units: let systemd know the units of container-names
{%- endfor %}

let systemd know the units of container-names:
  units.reread:
    - name: container-names
    - units: [edge-names.service, container-names.service]

mark container-names for a restart when it runs with old files:
  restart.marked:
    - name: container-names
    - files:
      - /etc/systemd/system/container-names.service
      - /etc/systemd/system/edge-names.service
      - /etc/utopia/container-names.conf
      - /usr/lib/utopia/edge-names
{%- for unit, file in files.items() %}

start {{ unit }}:
  units.running:
    - name: {{ unit }}
    - require:
      - pkg: install the name server for containers
      - units: let systemd know the units of container-names
      - file: {{ file }}
{%- endfor %}

reload container-names when the nodes have changed:
  restart.reloaded:
    - name: container-names
    - files: [/etc/utopia/container-hosts]
    - require:
      - units: start container-names

wait until container-names is ready:
  readiness.wait:
    - name: container-names
    - require:
      - units: start container-names

report whether container-names waits for a restart:
  restart.pending:
    - name: container-names
