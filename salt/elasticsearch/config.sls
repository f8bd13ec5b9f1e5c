{%- set elasticsearch = pillar.settings.elasticsearch %}
{%- set compact = salt['machine.index_heap'](pillar.compact.index_heap) if 'compact' in pillar and not elasticsearch.heap else 0 %}
{%- set heap = compact ~ 'm' if compact else elasticsearch.heap or salt['machine.java_heap'](2, 30720) %}

# No owner here: members share the snapshot folder, and one that still has its old ids must not take it back.
create the folders of elasticsearch:
  file.directory:
    - names:
      - {{ elasticsearch.data_dir }}
      - {{ elasticsearch.log_dir }}
      - {{ elasticsearch.snapshot_dir }}
    - mode: '0750'

give the elasticsearch user its ids:
{%- include 'elasticsearch/account.jinja' %}
    - require:
      - user: create the elasticsearch user
      - file: create the folders of elasticsearch

give elasticsearch its folders:
  file.directory:
    - names:
      - {{ elasticsearch.data_dir }}
      - {{ elasticsearch.log_dir }}
    - user: elasticsearch
    - group: elasticsearch
    - require:
      - account: give the elasticsearch user its ids

create the folder of elasticsearch's configuration:
  file.directory:
    - name: /etc/elasticsearch
    - user: root
    - group: elasticsearch
    - mode: '2770'

configure elasticsearch:
  file.managed:
    - name: /etc/elasticsearch/elasticsearch.yml
    - source: salt://elasticsearch/files/elasticsearch.yml.jinja
    - template: jinja
    - context: {{ {'elasticsearch': elasticsearch} | json }}

list the members of elasticsearch:
  file.managed:
    - name: /etc/elasticsearch/unicast_hosts.txt
    - source: salt://elasticsearch/files/unicast_hosts.txt
    - template: jinja

give elasticsearch its java options:
  file.managed:
    - name: /etc/elasticsearch/jvm.options
    - source: salt://elasticsearch/files/jvm.options
    - template: jinja
    - context: {{ {'elasticsearch': elasticsearch, 'heap': heap, 'small': 0 < compact < 1024} | json }}

configure the log of elasticsearch:
  file.managed:
    - name: /etc/elasticsearch/log4j2.properties
    - source: salt://elasticsearch/files/log4j2.properties
