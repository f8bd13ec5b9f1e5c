{%- for unit in ['bamboo-reload.service', 'bamboo-reload.path', 'bamboo-reload.timer'] %}

write {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://bamboo/files/{{ unit }}
    - template: jinja
    - require_in:
      - units: reload the units of bamboo-reload
      - units: watch the files of bamboo
      - units: check the files of bamboo regularly
{%- endfor %}

reload the units of bamboo-reload:
  units.reread:
    - name: bamboo-reload
    - units: [bamboo-reload.service, bamboo-reload.path, bamboo-reload.timer]

write the reload step of bamboo:
  file.managed:
    - name: /usr/local/sbin/bamboo-reload
    - source: salt://bamboo/files/bamboo-reload
    - mode: '0755'

watch the files of bamboo:
  units.running:
    - name: bamboo-reload.path
    - require:
      - file: write the reload step of bamboo

check the files of bamboo regularly:
  units.running:
    - name: bamboo-reload.timer
    - require:
      - file: write the reload step of bamboo
