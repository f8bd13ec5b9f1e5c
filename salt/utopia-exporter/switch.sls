{#- Only an agent that we set up has this file. It goes last, so that the next run finishes an interrupted switch. #}
{%- set ours = '/etc/systemd/system/newrelic-infra.service.d/watch.conf' %}
{%- if salt['file.file_exists'](ours) %}

stop newrelic-infra for utopia-exporter:
  service.dead:
    - name: newrelic-infra
    - enable: False
    - require:
      - readiness: wait until utopia-exporter is ready

# The package stays, because the owner may have installed it. Without the licence key it sends nothing.
remove newrelic-infra for utopia-exporter:
  file.absent:
    - names:
      - /etc/newrelic-infra.yml
{%- for name in ['docker', 'zookeeper', 'haproxy', 'elasticsearch'] %}
      - /etc/newrelic-infra/integrations.d/utopia-{{ name }}.yml
{%- endfor %}
      - /etc/apt/sources.list.d/newrelic-infra.sources
      - /etc/utopia/apt/newrelic-infra.sources
      - /var/lib/utopia/last-ready/newrelic-infra.files
      - /var/lib/utopia/last-ready/newrelic-infra.watched
      - /var/lib/utopia/restart-needed/newrelic-infra
    - require:
      - service: stop newrelic-infra for utopia-exporter

forget newrelic-infra:
  file.absent:
    - name: {{ ours }}
    - require:
      - file: remove newrelic-infra for utopia-exporter
{%- endif %}
