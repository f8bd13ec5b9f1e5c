{%- set programs = ['node_proof.py', 'node_steps.py', 'agent_steps.py', 'node_load.py', 'node_pending.py', 'registry_detour.py'] %}

install the Docker client of node-proof:
  program.managed:
    - name: /usr/lib/utopia/node-proof/utopia_lib/http/docker.py
    - source: salt://node-proof/files/docker.py
{%- for program in programs + ['node_updates.py', 'on_node.py'] %}

install {{ program }} of node-proof:
  program.managed:
    - name: /usr/lib/utopia/node-proof/{{ program }}
    - source: salt://node-proof/files/{{ program }}
{%- endfor %}

# Each round reads this file, so a change needs no restart.
configure node-proof:
  file.managed:
    - name: /etc/utopia/node-proof.json
    - source: salt://node-proof/files/config.json
    - template: jinja

write the node-proof unit:
  file.managed:
    - name: /etc/systemd/system/node-proof.service
    - source: salt://node-proof/files/node-proof.service
    - template: jinja
{%- for unit in ['utopia-pending.service', 'utopia-pending.timer'] %}

write {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://node-proof/files/{{ unit }}
    - template: jinja
{%- endfor %}

let systemd know the unit of node-proof:
  units.reread:
    - name: node-proof
    - units: [node-proof.service, utopia-pending.service, utopia-pending.timer]

count security updates regularly:
  units.running:
    - name: utopia-pending.timer
    - require:
      - units: let systemd know the unit of node-proof
    - watch:
      - file: write utopia-pending.timer

start node-proof:
  units.running:
    - name: node-proof
    - require:
      - file: configure node-proof
      - units: let systemd know the unit of node-proof
    - watch:
      - file: write the node-proof unit
      - program: install the Docker client of node-proof
{%- for program in programs %}
      - program: install {{ program }} of node-proof
{%- endfor %}
