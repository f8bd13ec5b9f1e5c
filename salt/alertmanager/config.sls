{%- set alertmanager = pillar.settings.alertmanager %}

create the folders of alertmanager:
  file.directory:
    - names: [/etc/alertmanager, /var/lib/alertmanager]
    - user: prometheus
    - mode: '0750'

{%- for name, field in {'node.crt': 'certificate', 'node.key': 'key'}.items() %}

give alertmanager its {{ name }}:
  file.managed:
    - name: /etc/alertmanager/{{ name }}
    - contents_pillar: {{ field }}
    - user: prometheus
    - mode: '0600'
    - show_changes: False
{%- endfor %}

require a login for alertmanager:
  file.managed:
    - name: /etc/alertmanager/web.yml
    - source: salt://alertmanager/files/web.yml.jinja
    - template: jinja
    - user: prometheus
    - mode: '0600'
    - show_changes: False
{%- if pillar.alerts.servers | length > 1 %}

require certificates between the alertmanagers:
  file.managed:
    - name: /etc/alertmanager/gossip.yml
    - source: salt://alertmanager/files/gossip.yml
    - user: prometheus
    - mode: '0600'
    - require_in:
      - units: start alertmanager
{%- endif %}

configure alertmanager:
  file.managed:
    - name: /etc/alertmanager/alertmanager.yml
    - source: salt://alertmanager/files/alertmanager.yml.jinja
    - template: jinja
    - user: prometheus
    - mode: '0600'
    - show_changes: False
    - context: {{ {'alertmanager': alertmanager} | json }}
    - check_cmd: amtool check-config
