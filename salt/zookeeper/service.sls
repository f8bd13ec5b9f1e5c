{%- from 'zookeeper/release.jinja' import jars with context %}
{%- set zookeeper = pillar.settings.zookeeper %}

write the zookeeper unit:
  file.managed:
    - name: /etc/systemd/system/zookeeper.service
    - source: salt://zookeeper/files/zookeeper.service
    - template: jinja
    - context: {{ {'zookeeper': zookeeper, 'jars': jars} | json }}
    - require:
      - once: unpack zookeeper

mark zookeeper for a restart when it runs with old files:
  restart.marked:
    - name: zookeeper
    - files:
      - /etc/systemd/system/zookeeper.service
      - /etc/zookeeper/zoo.cfg
      - /etc/zookeeper/jvm.options
      - /etc/zookeeper/node.pem
      - /etc/zookeeper/simplelogger.properties
      - {{ jars }}/.whole  # a repair writes it again, and Java has skipped the damaged jars

start zookeeper:
  units.running:
    - name: zookeeper
    - require:
      - file: write the zookeeper unit
      - pinned: pin the id of the zookeeper server

join a single zookeeper to the others:
  restart.joined:
    - name: zookeeper
    - require:
      - units: start zookeeper

wait until zookeeper is ready:
  readiness.wait:
    - name: zookeeper
    - require:
      - restart: join a single zookeeper to the others

report whether zookeeper waits for a restart:
  restart.pending:
    - name: zookeeper
