{%- set flags = pillar.settings['mesos-agent'].flags %}
{%- set helpers = pillar.settings.docker.registries.values() | selectattr('helper', 'defined') | list %}
{%- if helpers %}

install what runs credential helpers for the mesos agent:
  file.managed:
    - name: /usr/lib/utopia/docker-credential-utopia
    - source: salt://docker/files/credential_helper.py
    - makedirs: True
    - mode: '0755'

give the mesos agent the credential helpers of registries:
  file.managed:
    - name: /etc/mesos/registries/helpers.json
    - source: salt://docker/files/registries.json
    - template: jinja
    - makedirs: True
    - mode: '0600'
    - dir_mode: '0700'
    - show_changes: False
{%- else %}

remove the credential helpers of registries from the mesos agent:
  file.absent:
    - name: /etc/mesos/registries/helpers.json
{%- endif %}
{%- if pillar.registry or helpers or pillar.settings.docker.registries.values() | selectattr('user', 'defined') | list %}

give the mesos agent the logins of registries:
  file.managed:
    - name: /etc/mesos/registries/config.json
    - source: salt://mesos-agent/files/docker-config.json
    - template: jinja
    - context: {others: True}
    - makedirs: True
    - mode: '0600'
    - dir_mode: '0700'
    - show_changes: False

# It stays after the last login is removed, because running executors call it.
install what pulls with the logins of registries:
  file.managed:
    - name: /usr/lib/utopia/docker-with-logins
    - source: salt://mesos-agent/files/docker-with-logins
    - template: jinja
    - context: {{ {'flags': flags} | json }}
    - makedirs: True
    - mode: '0755'
{%- else %}

remove the logins of other registries from the mesos agent:
  file.absent:
    - name: /etc/mesos/registries
{%- endif %}
