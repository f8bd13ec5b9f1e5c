{%- set garbage = pillar.settings['registry-garbage'] %}
{%- set utopia_registry = pillar.settings['utopia-registry'] %}
{%- for unit in ['registry-garbage.service', 'registry-garbage.timer'] %}

write {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://registry-garbage/files/{{ unit }}
    - template: jinja
    - context: {{ {'garbage': garbage, 'data_dir': utopia_registry.data_dir} | json }}
    - require_in:
      - units: reload the units of registry-garbage
      - units: delete unused layers regularly
{%- endfor %}

reload the units of registry-garbage:
  units.reread:
    - name: registry-garbage
    - units: [registry-garbage.service, registry-garbage.timer]

delete unused layers regularly:
  units.running:
    - name: registry-garbage.timer
    - watch:
      - file: write registry-garbage.timer

repeat a failed run of registry-garbage:
  units.retried:
    - name: registry-garbage.service
    - require:
      - units: registry-garbage.timer
