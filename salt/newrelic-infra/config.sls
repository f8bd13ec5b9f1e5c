{%- set newrelic_infra = pillar.settings['newrelic-infra'] %}

# The file contains the licence key.
configure newrelic-infra:
  file.managed:
    - name: /etc/newrelic-infra.yml
    - source: salt://newrelic-infra/files/newrelic-infra.yml.jinja
    - template: jinja
    - mode: '0600'
    - show_changes: False
    - context: {{ {'agent': newrelic_infra} | json }}

install what watches newrelic-infra:
  file.managed:
    - name: /usr/lib/utopia/newrelic-watch
    - source: salt://newrelic-infra/files/newrelic_watch.py
    - makedirs: True
    - mode: '0755'

configure the unit of newrelic-infra:
  file.managed:
    - name: /etc/systemd/system/newrelic-infra.service.d/watch.conf
    - source: salt://newrelic-infra/files/watch.conf
    - template: jinja
    - makedirs: True
    - context: {{ {'level': newrelic_infra.config.log.level} | json }}
    - require:
      - file: install what watches newrelic-infra
