{%- set links = pillar.settings['utopia-links'] %}
include:
{%- if pillar.links and pillar.node.name not in links.except %}
  - utopia-services
  - utopia-links.install
  - utopia-links.config
  - utopia-links.service
{%- else %}
  - utopia-links.off
{%- endif %}
