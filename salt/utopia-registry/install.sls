{%- set utopia_registry = pillar.settings['utopia-registry'] %}

install docker-registry:
  pkg.installed:
    - pkgs: {{ utopia_registry.packages | json }}
    - install_recommends: False
{%- if 'node' in pillar %}{# not in the machine image: the ids belong to the environment #}

give the user of the registry its ids:
{%- include 'utopia-registry/account.jinja' %}
    - require:
      - pkg: install docker-registry
{%- endif %}
