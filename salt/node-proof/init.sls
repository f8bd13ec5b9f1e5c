{%- set programs = ['node_proof.py', 'node_steps.py', 'agent_steps.py'] %}
{%- for program in programs %}

install {{ program }} of node-proof:
  file.managed:
    - name: /usr/lib/utopia/node-proof/{{ program }}
    - source: salt://node-proof/files/{{ program }}
    - makedirs: True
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

let systemd know the unit of node-proof:
  units.reread:
    - name: node-proof
    - units: [node-proof.service]

start node-proof:
  units.running:
    - name: node-proof
    - require:
      - file: configure node-proof
      - units: let systemd know the unit of node-proof
    - watch:
      - file: write the node-proof unit
{%- for program in programs %}
      - file: install {{ program }} of node-proof
{%- endfor %}
