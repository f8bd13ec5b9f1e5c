record which settings of docker are ours:
  engine.shared:
    - name: docker

configure docker:
  file.managed:
    - name: /etc/docker/daemon.json
    - source: salt://docker/files/daemon.json
    - template: jinja
    - makedirs: True
{%- if salt['docker_settings.owners']() %}
    - show_changes: False  # the owner's settings may have the password of a proxy
{%- endif %}
    - require:
      - engine: record which settings of docker are ours
{%- if pillar.registry %}

let docker trust the registry:
  file.symlink:
    - name: /etc/docker/certs.d/{{ pillar.registry.pull }}/ca.crt
    - target: /etc/utopia/ca.crt
    - makedirs: True
{%- endif %}
{#- The file's name tells ours from those that operators have put there. Docker reads the folder for each pull. #}
{%- set folder, name, wanted = '/etc/docker/certs.d', 'utopia-setting.crt', [] %}
{%- for host, entry in pillar.settings.docker.registries | dictsort if 'ca' in entry %}
{%- do wanted.append([folder, host, name] | join('/')) %}

let docker trust the registry {{ host }}:
  file.managed:
    - name: {{ wanted[-1] | json }}
    - contents: {{ entry.ca | json }}
    - makedirs: True
    - mode: '0644'
    - dir_mode: '0755'
{%- endfor %}
{%- for file in salt['file.find'](folder, name=name) if file not in wanted %}

remove the former CA {{ file }}:
  file.absent:
    - name: {{ file | json }}
{%- endfor %}
