{%- if 'logs' in pillar.node.roles %}
include:
  - access-log.config
  - access-log.service
{%- endif %}
