include:
  - artifact-server.install
  - artifact-server.config
  - artifact-server.service
{%- if 'backup' not in pillar.node.roles %}
  - artifact-server.no-backup
{%- endif %}
