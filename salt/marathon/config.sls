{%- from 'marathon/link.jinja' import classes, marathon with context %}

create the folder of marathon:
  file.directory:
    - name: /etc/marathon
    - mode: '0755'

give marathon its secret for mesos:
  file.managed:
    - name: /etc/marathon/mesos-secret
    - source: salt://marathon/files/mesos-secret
    - template: jinja
    - user: marathon
    - mode: '0600'
    - show_changes: False
    - require:
      - file: create the folder of marathon

keep passwords out of the log of marathon:
  file.managed:
    - name: /etc/marathon/logback.xml
    - source: salt://marathon/files/logback.xml
    - mode: '0644'
    - require:
      - file: create the folder of marathon
    - require_in:
      - file: configure marathon

configure marathon:
  file.managed:
    - name: /etc/marathon/java.args
    - source: salt://marathon/files/java.args
    - template: jinja
    - user: marathon
    - mode: '0600'
    - show_changes: False
    - context: {{ {'marathon': marathon, 'link': classes, 'heap': marathon.heap or salt['machine.java_heap']()} | json }}
    - require:
      - file: create the folder of marathon
