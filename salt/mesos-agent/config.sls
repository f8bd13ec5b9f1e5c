{%- set mesos_agent = pillar.settings['mesos-agent'] %}
{%- set measured = '/var/lib/utopia/mesos-agent-resources' %}

create the folder of the mesos agent:
  file.directory:
    - name: {{ mesos_agent.flags.work_dir }}
    - mode: '0755'
{%- set files = ['agent-credential.json', 'agent-http-credentials.json'] %}
{%- for path in files + (['docker-config.json'] if pillar.registry else []) %}

give the mesos agent its {{ path }}:
  file.managed:
    - name: /etc/mesos/{{ path }}
    - source: salt://mesos-agent/files/{{ path }}
    - template: jinja
    - mode: '0600'
    - show_changes: False
{%- endfor %}
{%- if not pillar.node.resources %}

record the measured resources of the mesos agent:
  file.managed:
    - name: {{ measured }}
    - contents: {{ salt['machine.task_resources'](mesos_agent.ports, measured) | json }}
{%- endif %}

write the rights of logins at the mesos agent:
  file.managed:
    - name: /etc/mesos/agent-acls.json
    - source: salt://mesos-agent/files/acls.json

configure the mesos agent:
  file.managed:
    - name: /etc/mesos/agent.env
    - source: salt://mesos-agent/files/agent.env
    - template: jinja
    - context: {{ {'agent': mesos_agent, 'measured': measured} | json }}
