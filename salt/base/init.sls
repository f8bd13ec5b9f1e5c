include:
  - base.originals
  - base.apt
  - base.install
  - base.names
  - base.config
  - base.commands
  - base.boot
  - base.priority
{%- if not pillar.node.lab %}
  - base.kernel
{%- endif %}
{%- if 'edge-address' not in pillar.node.roles %}
  - base.no-edge-address
{%- endif %}
{%- if 'backup' not in pillar.node.roles %}
  - base.no-backup
{%- endif %}
