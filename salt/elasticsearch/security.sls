{%- set elasticsearch = pillar.settings.elasticsearch %}

create the folder of elasticsearch's certificate:
  file.directory:
    - name: /etc/elasticsearch/tls
    - user: root
    - group: elasticsearch
    - mode: '0750'
    - require:
      - file: create the folder of elasticsearch's configuration
{%- for name, field in {'node.crt': 'certificate', 'node.key': 'key'}.items() %}

give elasticsearch its {{ name }}:
  file.managed:
    - name: /etc/elasticsearch/tls/{{ name }}
    - contents_pillar: {{ field }}
    - user: elasticsearch
    - mode: '0600'
    - show_changes: False
{%- endfor %}

# A copy, because the server reads no files outside its configuration folder.
give elasticsearch the certificate authority:
  file.managed:
    - name: /etc/elasticsearch/tls/ca.crt
    - source: /etc/utopia/ca.crt

{%- for name in ['users', 'users_roles', 'roles.yml'] %}

give elasticsearch its {{ name }}:
  file.managed:
    - name: /etc/elasticsearch/{{ name }}
    - source: salt://elasticsearch/files/{{ name }}
    - template: jinja
    - user: elasticsearch
    - mode: '0600'
    - show_changes: False
    - context: {{ {'elasticsearch': elasticsearch} | json }}
{%- endfor %}

check the keystore of elasticsearch:
  elasticsearch.keystore:
    - name: /etc/elasticsearch/elasticsearch.keystore
    - has_keys: {{ elasticsearch.snapshots.type == 's3' }}
    - require_in:
      - units: start elasticsearch
