# The console reads this file for each lookup, so a new password restarts no console.
give utopia-console the logins and CAs of other registries:
  file.managed:
    - name: /etc/utopia-console/registries.json
    - source: salt://docker/files/registries.json
    - template: jinja
    - user: utopia-console
    - mode: '0600'
    - show_changes: False
{%- if pillar.settings.docker.registries.values() | selectattr('helper', 'defined') | list %}

install what runs credential helpers for utopia-console:
  file.managed:
    - name: /usr/lib/utopia/docker-credential-utopia
    - source: salt://docker/files/credential_helper.py
    - makedirs: True
    - mode: '0755'
{%- endif %}
