include:
  - base.apt
  - base.install
  - base.names
  - base.config
{%- if pillar.node.lab %}
  - base.lab
{%- else %}
  - base.kernel
{%- endif %}
{%- if 'edge-address' not in pillar.node.roles %}
  - base.no-edge-address
{%- endif %}
