{%- from 'marathon/link.jinja' import marathon, sources with context %}

write the marathon unit:
  file.managed:
    - name: /etc/systemd/system/marathon.service
    - source: salt://marathon/files/marathon.service
    - template: jinja
    - context: {{ {'marathon': marathon} | json }}

mark marathon for a restart when it runs with old files:
  restart.marked:
    - name: marathon
    - files:
      - /etc/systemd/system/marathon.service
      - /etc/marathon/java.args
      - /etc/marathon/mesos-secret
      - /etc/marathon/logback.xml
      - /var/lib/utopia/marathon-release
{%- for path in sources.values() %}
      - {{ path }}
{%- endfor %}

start marathon:
  units.running:
    - name: marathon
    - require:
      - file: write the marathon unit
      - file: configure marathon
      - file: record the release of marathon

wait until marathon is ready:
  readiness.wait:
    - name: marathon
    - require:
      - units: start marathon

report whether marathon waits for a restart:
  restart.pending:
    - name: marathon
