{%- if pillar.node.roles | select('in', ['zookeeper', 'mesos-master', 'elasticsearch', 'alerts', 'registry']) | list %}
{%- for name in [
  'store_reading', 'store_aside', 'store_record', 'paged_log',
  'zookeeper_files', 'mesos_files', 'index_files', 'prometheus_files', 'registry_files', 'store_check',
] %}

install {{ name }}.py of store-check:
  program.managed:
    - name: /usr/lib/utopia/store-check/{{ name }}.py
    - source: salt://store-check/files/{{ name }}.py
{%- endfor %}
{%- for unit in ['utopia-store-check.service', 'utopia-store-check.timer'] %}

write {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://store-check/files/{{ unit }}
    - template: jinja
{%- endfor %}

let systemd know the units of store-check:
  units.reread:
    - units: [utopia-store-check.service, utopia-store-check.timer]

read the stores regularly:
  units.running:
    - name: utopia-store-check.timer
    - require:
      - units: let systemd know the units of store-check
{%- else %}

read no stores on a node that has none:
  units.stopped:
    - name: utopia-store-check.timer

remove the timer of store-check:
  file.absent:
    - name: /etc/systemd/system/utopia-store-check.timer
    - require:
      - units: read no stores on a node that has none
{%- endif %}
