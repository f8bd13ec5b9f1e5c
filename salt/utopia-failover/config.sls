create the utopia-failover user:
  user.present:
    - name: utopia-failover
    - system: True
    - usergroup: True
    - home: /nonexistent
    - createhome: False
    - shell: /usr/sbin/nologin

create the folder of utopia-failover:
  file.directory:
    - name: /etc/utopia-failover
    - mode: '0755'
{%- for name, field in {'node.crt': 'certificate', 'node.key': 'key'}.items() %}

give utopia-failover its {{ name }}:
  file.managed:
    - name: /etc/utopia-failover/{{ name }}
    - contents_pillar: {{ field }}
    - user: utopia-failover
    - mode: '0600'
    - show_changes: False
{%- endfor %}

give utopia-failover the login of the platform:
  file.managed:
    - name: /etc/utopia-failover/api-login
    - source: salt://utopia-services/files/login
    - template: jinja
    - context: {user: operator, secret: failover-operator, both: true}
    - user: utopia-failover
    - mode: '0600'
    - show_changes: False

configure utopia-failover:
  file.managed:
    - name: /etc/utopia-failover/config.json
    - source: salt://utopia-failover/files/config.json
    - template: jinja

install the command that empties this member of the failover store:
  file.managed:
    - name: /usr/lib/utopia/failover-forget
    - source: salt://utopia-failover/files/failover-forget
    - mode: '0755'
    - makedirs: True
