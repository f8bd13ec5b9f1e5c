{%- for unit in ['utopia-kept.service', 'utopia-kept.timer'] %}
write the unit {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://mesos-agent/files/{{ unit }}
    - template: jinja
    - context: {{ {'flags': pillar.settings['mesos-agent'].flags} | json }}
    - require_in:
      - units: let systemd know the timer of utopia-kept
{% endfor %}
let systemd know the timer of utopia-kept:
  units.reread:
    - name: utopia-kept
    - units: [utopia-kept.service, utopia-kept.timer]

keep the files of ended containers for seven days:
  units.running:
    - name: utopia-kept.timer
    - require:
      - pkg: install mesos
      - units: let systemd know the timer of utopia-kept
    - watch:
      - file: write the unit utopia-kept.timer

repeat a failed run of utopia-kept:
  units.retried:
    - name: utopia-kept.service
    - require:
      - units: utopia-kept.timer
