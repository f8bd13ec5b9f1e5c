{%- set mesos_agent = pillar.settings['mesos-agent'] %}
{%- for unit in ['mesos-tasks', 'mesos-agent'] %}

write the {{ unit }} unit:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}.service
    - source: salt://mesos-agent/files/{{ unit }}.service
    - template: jinja
    - context: {{ {'flags': mesos_agent.flags} | json }}
{%- endfor %}

install what repairs the state of the mesos agent:
  file.managed:
    - name: /usr/lib/utopia/repair-agent-state
    - source: salt://mesos-agent/files/repair_agent_state.py
    - makedirs: True
    - mode: '0755'

mark mesos-agent for a restart when it runs with old files:
  restart.marked:
    - name: mesos-agent
    - files:
      - /etc/systemd/system/mesos-agent.service
      - /etc/systemd/system/mesos-tasks.service
      - /etc/mesos/agent.env
      - /etc/mesos/agent-credential.json
      - /etc/mesos/agent-http-credentials.json
      - /etc/mesos/agent-acls.json
      - /etc/mesos/next-executor-secret
{%- if pillar.registry %}
      - /etc/mesos/docker-config.json
{%- endif %}
      - /var/lib/dpkg/info/utopia-mesos.list

start mesos-agent:
  units.running:
    - name: mesos-agent
    - require:
      - pkg: install mesos
      - file: write the mesos-agent unit
      - file: write the mesos-tasks unit
      - file: configure the mesos agent
      - file: install what repairs the state of the mesos agent

wait until mesos-agent is ready:
  readiness.wait:
    - name: mesos-agent
    - require:
      - units: start mesos-agent

report whether mesos-agent waits for a restart:
  restart.pending:
    - name: mesos-agent
