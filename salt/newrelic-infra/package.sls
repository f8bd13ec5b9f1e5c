{%- set newrelic_infra = pillar.settings['newrelic-infra'] %}

# The package may start the agent, so its configuration comes first.
install newrelic-infra:
  pkg.installed:
    - name: newrelic-infra
{%- if newrelic_infra.version %}
    - version: {{ newrelic_infra.version | json }}
{%- endif %}
    - refresh: True
    - install_recommends: False
    - require:
      - file: configure newrelic-infra
      - file: configure the unit of newrelic-infra
