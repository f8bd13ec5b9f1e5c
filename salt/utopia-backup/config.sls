{%- set private = {'node.crt': 'certificate', 'node.key': 'key'} %}
{%- for secret in pillar.backup.given %}{% do private.update({secret: 'secrets:' ~ secret}) %}{% endfor %}
{%- if pillar.settings['utopia-backup'].ca %}{% do private.update({'s3-ca.crt': 'settings:utopia-backup:ca'}) %}{% endif %}

create the folder of utopia-backup:
  file.directory:
    - name: /etc/utopia-backup
    - mode: '0700'
{%- for name, field in private.items() %}

give utopia-backup its {{ name }}:
  file.managed:
    - name: /etc/utopia-backup/{{ name }}
    - contents_pillar: {{ field }}
    - mode: '0600'
    - show_changes: False
{%- endfor %}
{%- for file, login in pillar.backup.logins.items() %}

give utopia-backup the login {{ file }}:
  file.managed:
    - name: /etc/utopia-backup/{{ file }}-login
    - source: salt://utopia-services/files/login
    - template: jinja
    - context: {{ dict(login, both=file == 'api' or (file == 'zookeeper' and 'peer' in pillar.backup.config)) | json }}
    - mode: '0600'
    - show_changes: False
{%- endfor %}

# The service reads this file for each backup, so a new agent interrupts none.
list the agents for utopia-backup:
  file.managed:
    - name: /etc/utopia-backup/agents.json
    - source: salt://utopia-console/files/agents.json
    - template: jinja

configure utopia-backup:
  file.managed:
    - name: /etc/utopia-backup/config.json
    - source: salt://utopia-backup/files/config.json
    - template: jinja
